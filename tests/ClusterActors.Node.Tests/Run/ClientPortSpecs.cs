using System.Net;
using System.Net.NetworkInformation;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Worker;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.Testing;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Run;

/// <summary>Who can reach the client ports of a running node.</summary>
[Trait("Category", "Slow")]
public class ClientPortSpecs
{
    private sealed class Greeter : IBusinessHandler
    {
        public void OnMessage(IClient client, in ClientMessage message) => client.Send("Hello");
    }

    [Fact]
    public async Task A_worker_whose_data_would_be_open_to_the_network_does_not_start()
    {
        var refusal = await Assert.ThrowsAsync<ConfigurationException>(async () =>
        {
            await using var fleet = await TestFleet.StartAsync(workers: 1, "bind=any");
        });

        Assert.Contains("security.openData = on", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_handler_from_code_replaces_the_default_one_and_needs_no_switch()
    {
        await using var worker = await TestWorker.StartAsync(new Greeter(), settings: "bind=any");

        var listeners = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners();
        Assert.Contains(listeners, each => each.Port == worker.Port && !IPAddress.IsLoopback(each.Address));
    }

    [SkippableFact]
    public async Task A_port_that_is_bound_to_the_host_listens_only_there_and_passes_the_health_check()
    {
        Requires.Linux("a second loopback address");
        var port = FreePort.Next();
        string[] settings = ["host=127.0.0.2", "bind=host", $"port=[{port}]"];
        await using var worker = await TestWorker.StartAsync(new Greeter(), settings: settings);

        var listener = Assert.Single(IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners(), each => each.Port == port);

        Assert.Equal(IPAddress.Parse("127.0.0.2"), listener.Address);
        Assert.Equal(0, await CapturedConsole.WithRealTime().RunAsync(
            ["health", "--live", "--set", "http.enabled=off", "--set", "clustersPort=0", .. settings.SelectMany(setting => new[] { "--set", setting })]));
    }
}
