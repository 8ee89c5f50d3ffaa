using Akka.Actor;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Gateway;

namespace ClusterActors.Actors.Tests.Gateway.Clients;

/// <summary>What load balancers are told on business ports (PROTOCOL.md section 7).</summary>
public class HealthSpecs
{
    private const string Ok = "HTTP/1.1 200 OK";
    private const string NotNow = "HTTP/1.1 503 Service Unavailable";

    [Fact]
    public async Task A_worker_reports_healthy_except_while_it_is_draining()
    {
        await using var node = await TestNode.StartAsync("worker.maxClientCount = 1");
        await Fleet.ShowsAsync(node.ClusterPort, "node-1", "up");
        using var client = await FramePeer.OpenAsync(node.BusinessPort);
        using var @operator = await FramePeer.OpenAsync(node.ClusterPort);

        // Although it is full: it serves those it has, and a place may be free the next moment.
        Assert.Equal((Ok, "ok\n"), await AskAsync(node.BusinessPort));

        Assert.Equal("1", (await @operator.AskAsync("action=10&node=node-1&on=1"))["after"]);
        Assert.Equal((NotNow, "this server is draining\n"), await AskAsync(node.BusinessPort));
        Assert.Equal((NotNow, ""), await AskAsync(node.BusinessPort, "HEAD /healthz HTTP/1.1\r\nHost: x"));
        Assert.Equal((NotNow, "this server is draining\n"), await AskAsync(node.BusinessPort, "OPTIONS / HTTP/1.0")); // HAProxy, unless it is told otherwise

        Assert.Equal("0", (await @operator.AskAsync("action=10&node=node-1&on=0"))["after"]);
        Assert.Equal((Ok, "ok\n"), await AskAsync(node.BusinessPort, "GET /healthz?from=lb HTTP/1.0"));
        await client.SendTextAsync("still served");
        Assert.Equal("still served", await client.ReadTextAsync());
    }

    [Fact]
    public async Task A_manager_only_server_reports_healthy()
    {
        await using var node = await TestNode.StartManagerAsync();

        Assert.Equal((Ok, "ok\n"), await AskAsync(node.BusinessPort));
    }

    [Fact]
    public async Task A_node_is_not_ready_from_the_start_of_its_shutdown()
    {
        using var system = ActorSystem.Create("leaving", "akka { loglevel = OFF, stdout-loglevel = OFF }");
        var readiness = Readiness.Of(system);
        Assert.Null(readiness.NotReadyReason);
        var seen = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var shutdown = CoordinatedShutdown.Get(system);
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "look", () =>
        {
            seen.SetResult(readiness.NotReadyReason);
            return Task.FromResult(Akka.Done.Instance);
        });

        await shutdown.Run(CoordinatedShutdown.ClrExitReason.Instance);

        Assert.Equal("this server is leaving", await seen.Task);
    }

    [Fact]
    public async Task Health_checks_are_not_logged_and_repeated_refusals_are_logged_once()
    {
        await using var node = await TestNode.StartAsync("clustersSwitch = 0");
        for (var i = 0; i < 20; i++)
        {
            await AskAsync(node.BusinessPort);
            using (await FramePeer.ConnectAsync(node.BusinessPort))
            {
                // Is the port open at all?
            }

            Assert.StartsWith("HTTP/1.1 426 ", (await AskAsync(node.BusinessPort, "GET / HTTP/1.1\r\nHost: x")).Status, StringComparison.Ordinal);
        }

        // Later than all of them.
        await AskAsync(node.BusinessPort, "GET / HTTP/1.1");
        await node.HasLoggedAsync("There is no Host header");
        Assert.Equal(2, node.Log.Count(line => line.Contains("Refused", StringComparison.Ordinal)));
        Assert.DoesNotContain(node.Log, line => line.Contains("[WARNING]", StringComparison.Ordinal) || line.Contains("[ERROR]", StringComparison.Ordinal));
    }

    private static async Task<(string Status, string Body)> AskAsync(int port, string head = "GET /healthz HTTP/1.1\r\nHost: x")
    {
        using var balancer = await FramePeer.ConnectAsync(port);
        await balancer.Tcp.SendAsync(Wire.Ascii(head + "\r\n\r\n"));
        var answer = await balancer.ReadToEndAsync();
        var end = answer.IndexOf("\r\n\r\n", StringComparison.Ordinal);
        return (answer[..answer.IndexOf("\r\n", StringComparison.Ordinal)], answer[(end + 4)..]);
    }
}
