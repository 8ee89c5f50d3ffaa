using ClusterActors.Actors.Tests.Harness;

namespace ClusterActors.Actors.Tests.Exchange;

/// <summary>Reports, backups and exchanges can be followed in the log.</summary>
public sealed class DutyLogSpecs
{
    [Fact]
    public async Task The_worker_and_the_manager_log_the_figures_of_a_report()
    {
        await using var node = await TestNode.StartAsync("worker { threads = 5, maxClientCount = 77, readerWriters = 3 }");
        var figures = @": CPU [\d.]+ % of \d+ cores, memory \d+ of \d+ MiB, 5 worker threads, 0 of 77 clients, 3 event loops, 2 accept loops, "
            + $"ports {node.BusinessPort}$";

        await LogsAsync(node, @"^\[DEBUG.*/user/metrics-reporter.* node-1 reports" + figures);
        await LogsAsync(node, @"^\[DEBUG.*/user/manager.* Report from node-1" + figures);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Both_workers_log_an_exchange_and_the_receiver_counts_what_it_overwrites()
    {
        await using var manager = await TestNode.StartManagerAsync();
        await using var sender = await TestNode.StartWorkerAsync([manager.ClusterPort], "node = a, worker.handler = data, store.reserve = 0");
        await using var receiver = await TestNode.StartWorkerAsync([manager.ClusterPort], "node = b, worker.handler = data, store.reserve = 0");
        foreach (var (node, key) in new[] { (sender, "k1"), (sender, "k2"), (sender, "k3"), (receiver, "k2") })
            await AskUntilAsync(node.BusinessPort, $"op=put&key={key}&value=1", "ok", "1");

        await AskUntilAsync(manager.ClusterPort, "action=32&node=a&to=b&what=data&prefix=k", "action", "1000");

        await LogsAsync(sender, @"^\[DEBUG.*/user/exchange.* Exchange to b: \d+ bytes of store entries");
        await LogsAsync(receiver, @"^\[DEBUG.*/user/exchange.* Exchange from a: \d+ bytes of store entries");
        await LogsAsync(receiver, @"^\[INFO.*/user/exchange.* Received entries from a: 2 new, 1 overwritten");
    }

    private static Task LogsAsync(TestNode node, string pattern) =>
        Eventually.HoldsAsync(() => node.Log.Any(line => System.Text.RegularExpressions.Regex.IsMatch(line, pattern)), $"a log line matches {pattern}");

    private static async Task AskUntilAsync(int port, string request, string name, string value)
    {
        using var peer = await FramePeer.OpenAsync(port);
        await Eventually.HoldsAsync(async () => (await peer.AskAsync(request)).Find(name) == value, () => $"the reply to {request} has {name}={value}");
    }
}
