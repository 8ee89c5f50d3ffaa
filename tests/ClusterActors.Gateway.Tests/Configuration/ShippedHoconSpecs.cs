using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;

namespace ClusterActors.Gateway.Tests.Configuration;

/// <summary>The files in hocon/ say what their names promise.</summary>
public class ShippedHoconSpecs
{
    private static readonly string Folder = Repository.PathOf("hocon");

    private static readonly Dictionary<string, string> NoEnvironment = [];

    public static TheoryData<string> Files => [.. Directory.GetFiles(Folder, "*.hocon").Select(file => Path.GetFileName(file)).Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Files))]
    public void Every_shipped_file_loads_without_errors(string name) => Assert.NotNull(Load(name));

    [Fact]
    public void The_shared_base_has_only_fleet_settings_at_their_defaults()
    {
        Assert.Empty(Load("node.hocon").Changed);
        Assert.Equal(["clustersSwitch", "clustersPort", "clustersRole"], Keys(Path.Combine(Folder, "node.hocon")));
    }

    // Up to version 0.6, node.hocon repeated all of reference.hocon.
    [Theory]
    [MemberData(nameof(Files))]
    public void A_file_that_includes_a_shipped_one_resolves_as_with_a_base_that_repeats_every_default(string name)
    {
        using var files = new TemporaryFiles();
        foreach (var shipped in Directory.GetFiles(Folder, "*.hocon"))
            files.Write(Path.GetFileName(shipped), File.ReadAllText(shipped));
        var own = files.Write("own.hocon", $$"""
            include "{{name}}"
            clusterActors {
              port += 7070
              tokens.roleClaims += groups
              worker.threads = ${clusterActors.worker.maxPorts}
              security.allowedOrigins = ${clusterActors.security.allowedOrigins} ["https://a.example"]
            }
            """);
        var withShortBase = Loading.File(own, NoEnvironment).Settings;

        files.Write("node.hocon", File.ReadAllText(Repository.PathOf("src/ClusterActors.Core/reference.hocon")));
        var withFullBase = Loading.File(own, NoEnvironment).Settings;

        Assert.Equal(withFullBase.Changed, withShortBase.Changed);
        Assert.Equal(["roles", "role", "groups"], withShortBase.Tokens.RoleClaims.ToArray());
    }

    [Fact]
    public void The_standalone_configuration_turns_clustersSwitch_off() => Assert.False(Load("lone.hocon").ClustersSwitch);

    [Theory]
    [InlineData("worker.hocon", NodeRole.Worker)]
    [InlineData("manager.hocon", NodeRole.Manager)]
    [InlineData("both.hocon", NodeRole.Both)]
    [InlineData("fleet-manager.hocon", NodeRole.Manager)]
    [InlineData("fleet-worker-1.hocon", NodeRole.Both)] // it stands in for the manager
    [InlineData("fleet-worker-2.hocon", NodeRole.Worker)]
    internal void A_member_of_a_fleet_has_its_role(string name, NodeRole role)
    {
        Assert.True(Load(name).ClustersSwitch);
        Assert.Equal(role, Load(name).ClustersRole);
    }

    [Fact]
    public void Three_nodes_on_one_machine_share_their_voters_and_no_port()
    {
        NodeSettings[] fleet = [Load("fleet-manager.hocon"), Load("fleet-worker-1.hocon"), Load("fleet-worker-2.hocon")];

        Assert.Equal([9292, 9301, 9302], fleet.Select(node => node.ClustersPort));
        Assert.Equal([9090, 9101, 9102], fleet.SelectMany(node => node.Ports));
        Assert.Equal(3, fleet.Select(node => node.Node).Distinct().Count());
        Assert.Equal(3, fleet.Select(node => node.AkkaPort).Distinct().Count());
        Assert.All(fleet, node => Assert.Equal(["127.0.0.1:9292", "127.0.0.1:9301", "127.0.0.1:9302"], node.Voters.Select(voter => voter.ToString())));
    }

    [Fact]
    public void A_container_reads_its_settings_from_the_environment()
    {
        using var files = new TemporaryFiles();
        var secret = files.Write("fleet.secret", "0123456789abcdef");
        var loaded = Loading.File(
            Path.Combine(Folder, "docker.hocon"),
            new Dictionary<string, string>
            {
                ["NODE"] = "w1",
                ["HOST"] = "worker-1",
                ["PORT"] = "9090,9091",
                ["CLUSTERS_ROLE"] = "1",
                ["CLUSTERS_SERVER"] = "manager-1:9292,manager-2:9292",
                ["WORKER_THREADS"] = "8",
                ["HANDLER"] = string.Empty,
                ["SECRET_FILE"] = secret,
                ["LOG_LEVEL"] = "DEBUG",
            });

        var settings = loaded.Settings;
        Assert.Equal("w1", settings.Node);
        Assert.Equal("worker-1", settings.Host);
        Assert.Equal([9090, 9091], settings.Ports);
        Assert.Equal(NodeRole.Worker, settings.ClustersRole);
        Assert.Equal([new HostAndPort("manager-1", 9292), new HostAndPort("manager-2", 9292)], settings.ClustersServer);
        Assert.Equal(8, settings.Worker.Threads);
        Assert.Equal("data", settings.Worker.Handler);
        Assert.True(settings.Security.AsksForProof);
        Assert.Equal("DEBUG", loaded.Akka.GetString("akka.loglevel"));
    }

    private static NodeSettings Load(string name) => Loading.File(Path.Combine(Folder, name), NoEnvironment).Settings;

    private static IEnumerable<string> Keys(string file) => File.ReadLines(file)
        .Select(line => line.Trim())
        .Where(line => line.Contains(" = ", StringComparison.Ordinal) && !line.StartsWith('#'))
        .Select(line => line[..line.IndexOf(' ', StringComparison.Ordinal)]);
}
