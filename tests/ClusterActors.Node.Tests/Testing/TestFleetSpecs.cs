using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.Node.Tests.Testing;

public class TestFleetSpecs
{
    private sealed class Ticker : BackgroundService
    {
        public bool HasStopped => ExecuteTask is { IsCompleted: true };

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.Delay(Timeout.Infinite, stoppingToken);
    }

    private sealed class Announcer(IBusinessHost host) : IAsyncBusinessHandler
    {
        public bool UsesData => true;

        public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
        {
            if (message.Text == "join")
            {
                await host.Groups.AddAsync(client, "all");
                client.Send($"joined at {host.Node}");
            }
            else
            {
                host.SendToGroup("all", message.Text);
            }
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Workers_reach_each_other_as_soon_as_the_fleet_has_started()
    {
        await using var fleet = await TestFleet.StartAsync<Announcer>(workers: 2);
        await using var listener = await fleet.Workers[1].ConnectAsync();
        await using var speaker = await fleet.Workers[0].ConnectAsync();

        Assert.Equal("joined at worker-2", await listener.AskAsync("join"));
        await speaker.SendAsync("hello");

        Assert.Equal("hello", await listener.ReceiveAsync());
        Assert.Contains(fleet.Log, line => line.StartsWith("manager | ", StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_manager_allocates_clients_as_soon_as_the_fleet_has_started()
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await using var fleet = await TestFleet.StartAsync(workers: 1, "authority.lease=10s", "report.interval=2s");

        using var response = await http.PostAsync($"http://127.0.0.1:{fleet.ManagerClientPort}/hub/negotiate?negotiateVersion=1", content: null);

        Assert.Contains($"127.0.0.1:{fleet.Workers[0].Port}/hub", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_stopped_worker_sends_a_close_frame_and_a_killed_one_does_not()
    {
        await using var fleet = await TestFleet.StartAsync<Announcer>(2, services => services.AddSingleton<Ticker>().AddHostedService(s => s.GetRequiredService<Ticker>()));
        var tickers = fleet.Workers.Select(worker => worker.Services.GetRequiredService<Ticker>()).ToList();
        await using var ofKilled = await fleet.Workers[0].ConnectAsync();
        await using var ofStopped = await fleet.Workers[1].ConnectAsync();

        await fleet.Workers[0].KillAsync();
        Assert.Equal([true, false], tickers.Select(ticker => ticker.HasStopped));
        await fleet.Workers[1].StopAsync();

        Assert.Null((await Assert.ThrowsAsync<ClientClosedException>(() => ofKilled.ReceiveAsync())).Code);
        Assert.Equal(1001, (await Assert.ThrowsAsync<ClientClosedException>(() => ofStopped.ReceiveAsync())).Code);
        Assert.True(tickers[1].HasStopped);
        Assert.Contains("worker-1 is not running", Assert.Throws<InvalidOperationException>(() => fleet.Workers[0].Port).Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_killed_worker_keeps_its_disk_unless_that_is_lost()
    {
        using var folder = new ScratchFolder();
        await using var fleet = await TestFleet.StartAsync<Announcer>(1, null, "backup.copies=0", $"dataDirectory=\"{folder.Path.Replace('\\', '/')}\"");
        var worker = fleet.Workers[0];
        Assert.Null((await worker.Services.GetRequiredService<IBusinessHost>().Data.PutAsync("apples", "5")).Refusal);

        await worker.KillAsync();
        await worker.RestartAsync();
        Assert.Equal("5", worker.Services.GetRequiredService<IBusinessHost>().Data.Read("apples"));

        await worker.KillAsync(loseDisk: true);
        Assert.Equal(["manager"], Directory.GetDirectories(folder.Path).Select(Path.GetFileName));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_Akka_cluster_sees_a_killed_worker_as_unreachable_and_not_as_leaving()
    {
        await using var fleet = await TestFleet.StartAsync(1, "worker.handler=echo", "akkaMember=on", "akka.cluster.log-info=on", "akka.cluster.failure-detector.acceptable-heartbeat-pause=2s");
        var added = await fleet.AddWorkerAsync();
        await using var client = await added.ConnectAsync();
        Assert.Equal(("worker-2", "hi"), (added.Name, await client.AskAsync("hi")));
        await Eventually.HoldsAsync(() => fleet.Log.Count(line => line.Contains("to [Up]", StringComparison.Ordinal)) >= 3, "all nodes are members");

        await added.KillAsync();

        await Eventually.HoldsAsync(
            () => fleet.Log.Any(line => line.Contains("cannot be reached (was", StringComparison.Ordinal)), "the cluster misses the worker");

        // The killed worker may still log its own leave, which reaches no other node.
        Assert.DoesNotContain(fleet.Log, line => !line.StartsWith(added.Name, StringComparison.Ordinal) && line.Contains("[Leaving]", StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task An_invalid_setting_is_reported() =>
        Assert.Contains("backup.copies", (await Assert.ThrowsAsync<ConfigurationException>(() => TestFleet.StartAsync(1, "backup.copies=99"))).Message, StringComparison.Ordinal);
}
