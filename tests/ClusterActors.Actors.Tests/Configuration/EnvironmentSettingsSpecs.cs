using ClusterActors.Actors.Configuration;
using ClusterActors.TestSupport;

namespace ClusterActors.Actors.Tests.Configuration;

public class EnvironmentSettingsSpecs
{
    private static NodeSettings Load(string variables, string? file = null, params string[] sets) => ConfigurationLoader.Load(
        file, sets, _ => null, "box", variables.Split(' ').Select(pair => pair.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1])).Settings;

    [Fact]
    public void A_variable_overrides_the_file_and_set_overrides_the_variable()
    {
        using var files = new TemporaryFiles();
        var file = files.Write("node.hocon", "clusterActors { node = file, worker { threads = 1, maxClientCount = 1, maxPorts = 7 } }");

        var settings = Load("ClusterActors__worker__threads=2 CLUSTERACTORS__WORKER__MAXCLIENTCOUNT=2", file, "worker.threads=3");

        Assert.Equal(("file", 3, 2, 7), (settings.Node, settings.Worker.Threads, settings.Worker.MaxClientCount, settings.Worker.MaxPorts));
    }

    [Theory]
    [InlineData("ClusterActors__port=7001,7002")]
    [InlineData("ClusterActors__port__1=7002 ClusterActors__port__0=7001")]
    public void A_list_has_commas_or_indexes(string variables) => Assert.Equal([7001, 7002], Load(variables).Ports);

    [Fact]
    public void Other_variables_are_ignored() =>
        Assert.Empty(Load("CLUSTERACTORS_PORT=tcp://10.0.0.1:9090 CLUSTERACTORS_SECRET_FILE=/missing port=1 ClusterActors=1").Changed);

    [Theory]
    [InlineData("ClusterActors__worker__threads=many", "environment variable ClusterActors__worker__threads: clusterActors.worker.threads = many")]
    [InlineData("ClusterActors__worker__treads=2", "environment variable ClusterActors__worker__treads: clusterActors.worker.treads")]
    [InlineData("ClusterActors__worker=2", "environment variable ClusterActors__worker: ")]
    [InlineData("ClusterActors__=2", "environment variable ClusterActors__: ")]
    [InlineData("ClusterActors__node=a CLUSTERACTORS__NODE=b", "CLUSTERACTORS__NODE also sets this setting")]
    [InlineData("ClusterActors__port=1 ClusterActors__port__0=2", "ClusterActors__port also sets this setting")]
    public void An_error_names_the_variable(string variables, string text) =>
        Assert.Contains(text, Assert.Single(Loading.Errors(() => Load(variables))).Sentence, StringComparison.Ordinal);
}
