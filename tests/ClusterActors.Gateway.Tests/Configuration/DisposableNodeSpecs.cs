using System.Net;
using ClusterActors.Actors.Configuration;
using ClusterActors.Core.Configuration;
using Microsoft.Extensions.Configuration;

namespace ClusterActors.Gateway.Tests.Configuration;

public static class DisposableNodeSpecs
{
    private const string Database = "postgreSql.connectionString=\"Host=db\"";

    [Fact]
    public static void Two_nodes_with_the_same_settings_get_different_ids_and_free_ports()
    {
        var (first, second) = (Load(), Load());

        Assert.Matches("^web-7d9f-[0-9a-f]{6}$", first.Node);
        Assert.NotEqual(first.Node, second.Node);
        Assert.Equal(("127.0.0.1", 0, 0), (first.Host, first.ClustersPort, first.AkkaPort));
        Assert.Empty(ConfigurationSummary.Warnings(first));
    }

    [Fact]
    public static void Values_that_are_set_stay_even_if_they_equal_the_defaults()
    {
        var settings = Load("node=mine", "host=127.0.0.1", "clustersPort=9292", "akkaPort=9393", "security.insecure=on");

        Assert.Equal(("mine", "127.0.0.1", 9292, 9393), (settings.Node, settings.Host, settings.ClustersPort, settings.AkkaPort));
    }

    [Fact]
    public static void A_reload_keeps_the_generated_id_and_needs_no_restart()
    {
        var (inUse, read) = (ConfigurationLoader.Load(null, [Database]), ConfigurationLoader.Load(null, [Database]));

        var plan = ReloadPlan.Of(inUse, read);

        Assert.Equal((inUse.Settings.Node, 0), (plan.Next.Settings.Node, plan.NeedRestart.Length));
    }

    [Theory]
    [InlineData("clustersServer=[\"10.0.0.1:9292\"]", "find each other in the database")]
    [InlineData("clustersWitness=[\"10.0.0.1:9292\"]", "has no voters")]
    [InlineData("worker.keepChanges=on", "write nothing to disk")]
    public static void A_setting_that_needs_voters_or_a_disk_is_refused(string setting, string problem) =>
        Assert.Contains(problem, Assert.Throws<ConfigurationException>(() => Load(setting)).Message, StringComparison.Ordinal);

    [Fact]
    public static void An_instance_of_dev_ignores_the_voters_that_dev_has_listed() => Assert.Empty(ConfigurationLoader
        .Load(null, [Database, "clustersServer=[\"127.0.0.1:9292\"]"], name => name == DisposableNode.DevVariable ? "1" : null, "web").Settings.ClustersServer);

    [Fact]
    public static void An_application_with_a_connection_string_is_a_fleet_and_needs_no_directory()
    {
        var settings = ApplicationSettings.Load(
            new ConfigurationBuilder().Build(), new Dictionary<string, string> { ["postgreSql.connectionString"] = "Host=db" }, _ => throw new InvalidOperationException()).Settings;

        Assert.Equal((true, true, 0), (settings.RunsManager, settings.JoinsAkkaCluster, settings.ClustersPort));
        Assert.NotEqual(ApplicationSettings.SingleNode, settings.Node);
    }

    [Theory]
    [InlineData("10.1.2.3", "172.17.0.1", "10.1.2.3 gateway")]
    [InlineData("10.1.2.3", "169.254.172.2 gateway", "fe80::1 gateway", "2001:db8::5 gateway", "10.1.2.3 gateway")]
    [InlineData("2001:db8::5", "127.0.0.1", "fe80::1", "2001:db8::5")]
    [InlineData(null, "127.0.0.1", "::1")]
    public static void The_detected_address_is_routable_and_on_the_adapter_with_a_gateway(string? expected, params string[] addresses) => Assert.Equal(
        expected, DisposableNode.Choose(addresses.Select(text => text.Split(' ')).Select(parts => (IPAddress.Parse(parts[0]), parts.Length > 1)))?.ToString());

    [Theory]
    [InlineData("10.0.1.254", "20000,20001", "node=a", "10.0.1.254 20000 20001")]
    [InlineData("10.0.1.254", "20000, 20001,20002", "clustersPort=20000", "10.0.1.254 20000 20001")]
    [InlineData("10.0.1.254", "20000,20001", "akkaPort=20000", "10.0.1.254 20001 20000")]
    [InlineData(null, "20000,20001", "host=10.9.9.9", "10.9.9.9 20000 20001")]
    [InlineData("10.0.1.254", "20000", "node=a", "10.0.1.254 20000 0 warning")]
    [InlineData("10.0.1.254", "many,70000", "node=a", "10.0.1.254 0 0 warning")]
    [InlineData("10.0.1.254", null, "node=a", "10.0.1.254 0 0 warning")]
    public static void On_App_Service_a_node_advertises_its_private_address_and_ports(string? address, string? ports, string setting, string expected)
    {
        var settings = LoadOnAppService(address, ports, "security.insecure=on", setting);

        Assert.Equal(expected, $"{settings.ClustersHost} {settings.ClustersPort} {settings.AkkaPort}{(settings.AddressWarning is null ? "" : " warning")}");
    }

    [Fact]
    public static void On_App_Service_without_a_virtual_network_a_node_starts_with_a_warning() =>
        Assert.Contains("virtual network", LoadOnAppService(null, null, "security.insecure=on").AddressWarning, StringComparison.Ordinal);

    [Fact]
    public static void On_App_Service_without_a_secret_a_node_stays_on_loopback()
    {
        var settings = LoadOnAppService("10.0.1.254", "20000,20001");

        Assert.Equal(("127.0.0.1", 0, IPAddress.Loopback), (settings.Host, settings.ClustersPort, settings.ClustersBindAddress));
    }

    private static NodeSettings LoadOnAppService(string? address, string? ports, params string[] settings)
    {
        var variables = new Dictionary<string, string?> { ["WEBSITE_INSTANCE_ID"] = "7d9f", ["WEBSITE_PRIVATE_IP"] = address, ["WEBSITE_PRIVATE_PORTS"] = ports };
        return ConfigurationLoader.Load(null, [Database, .. settings], name => variables.GetValueOrDefault(name), "web").Settings;
    }

    private static NodeSettings Load(params string[] settings) => ConfigurationLoader.Load(null, [Database, .. settings], _ => null, "web-7d9f").Settings;
}
