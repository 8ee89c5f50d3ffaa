using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Client;

/// <summary>What clusteractors.js does by itself: its specs are written in its own language, beside this file.</summary>
public class JavaScriptClientSpecs
{
    [SkippableFact]
    public async Task The_JavaScript_client_passes_its_own_specs()
    {
        Skip.IfNot(Tools.Has("node"), "needs node");

        var (exitCode, output) = await Tools.RunNodeAsync(AppContext.BaseDirectory, "clusteractors.specs.js", "clusteractors.js");

        Assert.True(exitCode == 0, output);
        Assert.Contains("good: A frozen worker is left within a minute", output, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task The_JavaScript_client_can_be_imported_as_an_ES_module()
    {
        Skip.IfNot(Tools.Has("node"), "needs node");
        const string Script = "import('./clusteractors.mjs').then(({ FleetClient }) => { const fleet = new FleetClient({ worker: 'w:1', webSocket: class {} }); fleet.close(); console.log(fleet.send('x')); })";

        var (exitCode, output) = await Tools.RunNodeAsync(AppContext.BaseDirectory, "-e", Script);

        Assert.True(exitCode == 0, output);
        Assert.Equal("false", output.Trim());
    }
}
