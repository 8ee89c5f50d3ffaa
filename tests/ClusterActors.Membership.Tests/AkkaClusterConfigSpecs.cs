using ClusterActors.Actors.Configuration;
using ClusterActors.TestHarness;

namespace ClusterActors.Membership.Tests;

public class AkkaClusterConfigSpecs
{
    [Theory]
    [InlineData("127.0.0.1", "127.0.0.1")]
    [InlineData("::1", "host=\"::1\"")]
    [InlineData("::", "host=10.0.0.7", "security.insecure=on")]
    public void The_Akka_port_binds_to_the_same_address_as_the_cluster_port(string address, params string[] sets)
    {
        var tcp = AkkaClusterConfig.Of(Loading.Sets([.. sets.Where(set => set.Contains('=', StringComparison.Ordinal))])).GetConfig("akka.remote.dot-netty.tcp");

        Assert.Equal(System.Net.Sockets.Socket.OSSupportsIPv6 || address != "::" ? address : "0.0.0.0", tcp.GetString("hostname"));
        Assert.Equal(9393, tcp.GetInt("port"));
    }

    [Theory]
    [InlineData(true, "off")]
    [InlineData(false, "on")]
    public void Members_authenticate_when_a_secret_is_set_and_insecure_is_off(bool prove, string insecure)
    {
        using var files = new TemporaryFiles();
        var settings = Loading.Sets($"security.secretFile=\"{files.Write("secret", "sixteen bytes and more")}\"", $"security.insecure={insecure}");

        Assert.Equal(prove, AkkaClusterConfig.Of(settings).HasPath("akka.remote.dot-netty.tcp.transport-class"));
        Assert.False(AkkaClusterConfig.Of(Loading.Sets()).HasPath("akka.remote.dot-netty.tcp.transport-class"));
    }

    [Fact]
    public void The_host_setting_is_the_public_hostname() => Assert.Equal(
        "box.example.org",
        AkkaClusterConfig.Of(Loading.Sets("host=box.example.org", "akkaPort=0")).GetString("akka.remote.dot-netty.tcp.public-hostname"));

    [Theory]
    [InlineData(true, "node=a")]
    [InlineData(true, "host=10.0.0.7", "security.insecure=on")]
    [InlineData(true, "host=10.0.0.7", "clustersHost=127.0.0.1")]
    [InlineData(false, "clustersHost=10.0.0.7")]
    [InlineData(false, "host=10.0.0.7")] // told an address where its port is not open
    [InlineData(false, "akkaMember=off")]
    [InlineData(false, "clustersSwitch=0")]
    public void Only_a_server_that_the_others_can_reach_joins(bool joins, params string[] sets) =>
        Assert.Equal(joins, Loading.Sets(sets).JoinsAkkaCluster);

    [Fact]
    public void A_member_carries_its_node_id_and_its_role()
    {
        var roles = AkkaClusterConfig.Of(Loading.Sets("node=a:1", "clustersRole=2")).GetStringList("akka.cluster.roles");

        Assert.Equal(["node:a:1", "role:2"], roles);
        Assert.Equal("a:1", AkkaClusterConfig.NodeOf(roles));
    }

    [Fact]
    public void A_member_of_another_program_has_no_node_id() => Assert.Null(AkkaClusterConfig.NodeOf(["role:1", "nodes"]));

    [Fact]
    public void Cluster_settings_in_a_file_apply_to_the_membership_system_and_the_rest_to_the_node()
    {
        var file = ConfigurationLoader.Load(null, ["akka.loglevel=DEBUG", "akka.remote.dot-netty.tcp.public-port=1234", "akka.cluster.gossip-interval=2s", "akka.actor.provider=cluster"]);

        var (node, membership) = AkkaClusterConfig.Divide(file.Akka);

        Assert.Equal("DEBUG", node.GetString("akka.loglevel"));
        Assert.False(node.HasPath("akka.remote"));
        Assert.False(node.HasPath("akka.cluster"));
        Assert.False(node.HasPath("akka.actor.provider")); // the node would open a port of its own for strangers
        Assert.Equal(1234, membership.GetInt("akka.remote.dot-netty.tcp.public-port"));
        Assert.Equal(TimeSpan.FromSeconds(2), membership.GetTimeSpan("akka.cluster.gossip-interval"));
        Assert.False(membership.HasPath("akka.loglevel"));
    }

    [Fact]
    public async Task Cluster_settings_made_in_code_apply_to_the_membership_system()
    {
        using var system = Akka.Actor.ActorSystem.Create("shop", "akka { stdout-loglevel = OFF, loglevel = OFF, remote.dot-netty.tcp.public-port = 1234 }");

        Assert.Equal(1234, AkkaClusterConfig.SetInCode(system).GetInt("akka.remote.dot-netty.tcp.public-port"));
        await system.Terminate();
    }

    [Fact]
    public void A_configuration_without_an_Akka_section_yields_empty_Akka_settings()
    {
        var (node, membership) = AkkaClusterConfig.Divide(ConfigurationLoader.Load(null, []).Akka);

        Assert.True(node.IsEmpty);
        Assert.True(membership.IsEmpty);
    }

    [Fact]
    public void The_split_brain_resolver_keeps_the_majority_regardless_of_roles()
    {
        var cluster = AkkaClusterConfig.Of(Loading.Sets()).GetConfig("akka.cluster");

        Assert.Equal("Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster", cluster.GetString("downing-provider-class"));
        Assert.Equal("keep-majority", cluster.GetString("split-brain-resolver.active-strategy"));
        Assert.False(cluster.HasPath("split-brain-resolver.keep-majority.role"));
        Assert.False(cluster.GetBoolean("split-brain-resolver.down-all-when-unstable"));
        Assert.Equal(TimeSpan.FromSeconds(15), cluster.GetTimeSpan("split-brain-resolver.stable-after"));
        Assert.Equal(TimeSpan.FromSeconds(6), cluster.GetTimeSpan("failure-detector.acceptable-heartbeat-pause"));
        Assert.Equal(TimeSpan.FromSeconds(2), cluster.GetTimeSpan("retry-unsuccessful-join-after"));
    }

    [Theory]
    [InlineData(1, 200)]
    [InlineData(3, 500)]
    [InlineData(5, 1000)]
    public void A_host_misses_a_lost_member_before_its_lease_ends(int lease, int interval)
    {
        var detector = AkkaClusterConfig.HostDefaults(TimeSpan.FromSeconds(lease)).GetConfig("akka.cluster.failure-detector");

        Assert.Equal(TimeSpan.FromMilliseconds(interval), detector.GetTimeSpan("heartbeat-interval"));
        Assert.True(detector.GetTimeSpan("heartbeat-interval") + detector.GetTimeSpan("acceptable-heartbeat-pause") < TimeSpan.FromSeconds(lease));
    }
}
