using ClusterActors.ActorTestKit;

namespace ClusterActors.Membership.Tests;

public class AkkaClusterConfigSpecs
{
    [Theory]
    [InlineData("127.0.0.1", "127.0.0.1")]
    [InlineData("::1", "host=\"::1\"")]
    [InlineData("::", "host=10.0.0.7", "security.insecure=on")]
    public void The_Akka_port_binds_to_the_same_address_as_the_cluster_port(string address, params string[] sets)
    {
        var tcp = MemberConfig.Of(Loading.Sets([.. sets.Where(set => set.Contains('=', StringComparison.Ordinal))])).GetConfig("akka.remote.dot-netty.tcp");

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

        Assert.Equal(prove, MemberConfig.Of(settings).HasPath("akka.remote.dot-netty.tcp.transport-class"));
        Assert.False(MemberConfig.Of(Loading.Sets()).HasPath("akka.remote.dot-netty.tcp.transport-class"));
    }

    [Fact]
    public void The_host_setting_is_the_public_hostname() => Assert.Equal(
        "box.example.org",
        MemberConfig.Of(Loading.Sets("host=box.example.org", "akkaPort=0")).GetString("akka.remote.dot-netty.tcp.public-hostname"));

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
        var roles = MemberConfig.Of(Loading.Sets("node=a:1", "clustersRole=2")).GetStringList("akka.cluster.roles");

        Assert.Equal(["node:a:1", "role:2"], roles);
        Assert.Equal("a:1", AkkaClusterConfig.NodeOf(roles));
    }

    [Fact]
    public void A_member_of_another_program_has_no_node_id() => Assert.Null(AkkaClusterConfig.NodeOf(["role:1", "nodes"]));

    [Fact]
    public void The_split_brain_resolver_keeps_the_majority_regardless_of_roles()
    {
        var cluster = MemberConfig.Of(Loading.Sets()).GetConfig("akka.cluster");

        Assert.Equal("Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster", cluster.GetString("downing-provider-class"));
        Assert.Equal("keep-majority", cluster.GetString("split-brain-resolver.active-strategy"));
        Assert.Empty(cluster.GetString("split-brain-resolver.keep-majority.role"));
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
