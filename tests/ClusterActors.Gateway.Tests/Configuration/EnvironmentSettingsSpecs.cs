using ClusterActors.Actors.Configuration;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;
using Microsoft.Extensions.Configuration;

namespace ClusterActors.Gateway.Tests.Configuration;

public class EnvironmentSettingsSpecs
{
    private static NodeSettings Load(string variables, string? file = null, params string[] sets) => ConfigurationLoader.Load(
        file, sets, _ => null, "box", variables.Split(' ').Select(pair => pair.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1])).Settings;

    [Fact]
    public void Without_the_option_a_variable_is_refused_unless_it_is_empty_or_the_file_reads_it()
    {
        using var files = new TemporaryFiles();
        var file = files.Write("node.hocon", "clusterActors.node = ${ClusterActors__node}");
        Dictionary<string, string> variables = new()
        {
            ["ClusterActors__tokens__keys"] = "keys.pem",
            ["ClusterActors__node"] = "one",
            ["ClusterActors__host"] = "",
            ["CLUSTERACTORS_SECRET_FILE"] = "fleet.secret",
        };

        var error = Assert.Single(Loading.Errors(() => ConfigurationLoader.Load(file, [], variables.GetValueOrDefault, "box", variables, readsVariables: false)));

        Assert.StartsWith("environment variable ClusterActors__tokens__keys: it is read only with the option --env", error.Sentence, StringComparison.Ordinal);
    }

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

    [Theory]
    [InlineData("\"/var/shop data\"", "/var/shop data")]
    [InlineData("'/var/shop'", "/var/shop")]
    [InlineData(" /var/shop \r", "/var/shop")]
    [InlineData("\"/var/shop\"\r", "/var/shop")]
    [InlineData("/var/shop  # the volume", "/var/shop")]
    [InlineData("\"/var/shop #1\"\t# it's the \"first\"", "/var/shop #1")]
    [InlineData("/var/c#/ann's", "/var/c#/ann's")]
    public void A_line_of_an_env_file_is_read_alike_with_the_option_in_a_host_and_in_a_substitution(string value, string expected)
    {
        using var files = new TemporaryFiles();
        var file = files.Write("node.hocon", "clusterActors.dataDirectory = ${DATA}");

        Assert.Equal(expected, ConfigurationLoader.Load(null, [], _ => null, "box", new Dictionary<string, string> { ["ClusterActors__dataDirectory"] = value }).Settings.DataDirectory);
        Assert.Equal(expected, ConfigurationLoader.Load(file, [], _ => value, "box").Settings.DataDirectory);
        Assert.Equal(expected, LoadInHost([], ("dataDirectory", value)).DataDirectory);
    }

    [Fact]
    public void In_a_host_a_variable_replaces_a_list_and_other_sources_stay_literal()
    {
        var settings = LoadInHost(["ClusterActors:port:0=9090", "ClusterActors:dataDirectory=/var/shop #1"], ("port", "\"7001,7002\""));

        Assert.Equal([7001, 7002], settings.Ports);
        Assert.Equal("/var/shop #1", settings.DataDirectory);
    }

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

    // The prefix keeps the variable from other tests.
    private static NodeSettings LoadInHost(string[] earlier, (string Name, string Value) variable)
    {
        var prefix = $"T{Guid.NewGuid():N}_";
        var name = $"{prefix}ClusterActors__{variable.Name}";
        Environment.SetEnvironmentVariable(name, variable.Value);
        try
        {
            return ConfigurationLoader.Load(new ConfigurationBuilder().AddCommandLine(earlier).AddEnvironmentVariables(prefix).Build()).Settings;
        }
        finally
        {
            Environment.SetEnvironmentVariable(name, null);
        }
    }
}
