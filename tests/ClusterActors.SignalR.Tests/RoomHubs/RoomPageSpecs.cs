using ClusterActors.RoomHubs;
using ClusterActors.TestSupport;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>Compiles page.mts with the npm package and the generated types, and runs it in Node.js.</summary>
[Trait("Category", "Slow")]
public sealed class RoomPageSpecs(Bank bank, JavaScriptClient javaScript) : IClassFixture<Bank>, IClassFixture<JavaScriptClient>
{
    [SkippableFact]
    public async Task A_checked_page_runs_and_each_of_its_mistakes_is_a_compiler_error()
    {
        Skip.If(javaScript.Problem is not null, javaScript.Problem);
        Skip.IfNot(Tools.Has("tsc"), RoomTypeSpecs.NeedsTypeScript);
        var folder = javaScript.Files.Root;
        var package = Directory.CreateDirectory(Path.Combine(folder, "node_modules", "clusteractors")).FullName;
        foreach (var file in new[] { "npm/package.json", "index.mjs", "signalr.cjs", "clusteractors.mjs", "clusteractors.d.mts", "clusteractors.js", "live.js" })
            File.Copy(Path.Combine(Repository.Root, "src/ClusterActors.Client", file), Path.Combine(package, Path.GetFileName(file)));
        File.Copy(Path.Combine(AppContext.BaseDirectory, "RoomHubs", "page.mts"), Path.Combine(folder, "page.mts"));
        var offers = new RoomOffers(bank.App.Services);
        Bank.Offer(offers);
        javaScript.Files.Write("rooms.d.ts", offers.ToTypeScript());

        // The generated file's own RoomClient must find the same mistakes.
        var page = await File.ReadAllTextAsync(Path.Combine(folder, "page.mts"));
        Assert.Contains("roomsOf<Rooms>(connection)", page, StringComparison.Ordinal);
        javaScript.Files.Write("short.mts", page.Replace("roomsOf<Rooms>(connection)", """{} as import("./rooms.js").RoomClient""", StringComparison.Ordinal));

        var compiled = await Tools.RunAsync("tsc", folder, "--strict", "--module", "node16", "--target", "es2022", "page.mts", "short.mts");
        Assert.True(compiled.ExitCode == 0, compiled.Output);
        var (exitCode, output) = await Tools.RunNodeAsync(folder, "page.mjs", bank.App.Urls.Single(), await bank.OpenAsync());

        Assert.True(exitCode == 0 && output.Contains("all specs passed", StringComparison.Ordinal), output);
    }
}
