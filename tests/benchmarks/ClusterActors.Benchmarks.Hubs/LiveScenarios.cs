namespace ClusterActors.Benchmarks.Hubs;

/// <summary>Measures views and histories on two instances. The peer is an equal fleet, whose room publishes to subscribers.</summary>
internal sealed class LiveScenarios(Scenarios run, Servers fleet)
{
    private const int Watchers = 1000;

    public async Task RunAsync()
    {
        await GrowingTextAsync();
        await ChangesAsync();
        await AppendsAsync();
        await StalledWatcherAsync();
        await ReconnectAsync();
    }

    private static byte[] Watch(string room) =>
        HubClient.Encode(new { type = 4, invocationId = "0", target = "Watch", arguments = new[] { room } });

    private static async Task WatchAsync(HubClient client, string room)
    {
        await client.SendAsync(Watch(room));
        await client.ReceiveAsync();
    }

    /// <summary>The watcher receives every step, which is the worst case. The bytes include SignalR's envelope and the frame's header.</summary>
    private async Task GrowingTextAsync()
    {
        const int Steps = 2000;
        const string Step = "ten bytes ";
        using var clients = await HubClients.ConnectAsync(fleet.Ports, 2);
        await WatchAsync(clients[0], "text");
        var bytes = 0;
        for (var step = 0; step < Steps; step++)
        {
            await clients[1].CallAsync("Change", "text", new Change(Step, Replaces: false, Publishes: false));
            bytes += (await clients[0].ReceiveAsync()).Length + 3;
        }

        var ratio = bytes / (double)(Steps * Step.Length);
        run.Report($"bytes to a watcher while a text grows to 20 KB in {Steps} steps: {bytes}", $"{ratio:0.00}x", "<= 10x", ratio <= 10);
    }

    private Task ChangesAsync() => run.CompareCpuAsync($"CPU per change that {Watchers} clients watch", 1.5, depth: 1, async servers =>
    {
        var (clients, publishes) = (await HubClients.ConnectAsync(servers.Ports, Watchers), servers != fleet);
        await Task.WhenAll(clients.Select(client => publishes ? client.CallAsync("Subscribe", "crowd") : WatchAsync(client, "crowd")));
        var change = HubClient.Message("Change", "crowd", new Change(new string('x', 100), Replaces: true, publishes));
        return (clients, [async () =>
        {
            await clients[0].SendAsync(change);
            foreach (var client in clients)
                await client.ReceiveAsync();
        }]);
    });

    private async Task AppendsAsync()
    {
        using var clients = await HubClients.ConnectAsync(fleet.Ports, 2);
        for (var call = 0; call < 1000; call++)
            await clients[0].CallAsync("Append", "long", 1000);
        await clients[0].CallAsync("Append", "short", 1000);

        // Each time is the mean of a call from both instances, so it does not matter where the rooms are.
        List<double> longer = [], shorter = [];
        for (var call = 0; call < 320; call++)
        {
            foreach (var (times, room) in new[] { (longer, "long"), (shorter, "short") })
                times.Add((await clients[0].CallAsync("Append", room, 1) + await clients[1].CallAsync("Append", room, 1)) / 2);
        }

        var (ours, theirs) = (Scenarios.Median(longer), Scenarios.Median(shorter));
        run.Report($"append after 1,000,000 and 1,000 entries, median ms: {ours:0.00}/{theirs:0.00}", $"{ours / theirs:0.00}x", "<= 1.2x", ours / theirs <= 1.2);
    }

    /// <summary>The changes of the first round fill the socket's buffers.</summary>
    private async Task StalledWatcherAsync()
    {
        using var clients = await HubClients.ConnectAsync([fleet.Ports[0]], 2);
        await WatchAsync(clients[0], "stalled");
        var heaps = new List<double>();
        foreach (var count in new[] { 1000, 5000 })
        {
            for (var number = 0; number < count; number++)
                await clients[1].CallAsync("Change", "stalled", new Change($"{number}".PadRight(20_000), Replaces: true, Publishes: false));
            heaps.Add(await clients[1].CallAsync("Heap"));
        }

        var growth = (heaps[1] - heaps[0]) / 1e6;
        run.Report("growth of the heap during 100 MB of changes for a watcher that never reads", $"{growth:0.0} MB", "constant", growth < 2);
    }

    private async Task ReconnectAsync()
    {
        using var control = await HubClient.ConnectAsync(fleet.Ports[0]);
        await control.CallAsync("Append", "many", 1);
        var before = await control.CallAsync("Version", "many");
        var count = Scenarios.Setting("IDLE_CLIENTS", 10_000);
        for (var round = 0; round < 2; round++)
        {
            using var clients = await HubClients.ConnectAsync(fleet.Ports, count);
            await Task.WhenAll(clients.Select(client => WatchAsync(client, "many")));
        }

        var isUnchanged = await control.CallAsync("Version", "many") == before;
        run.Report($"writes of a room while {count} watchers connect, leave and connect again", isUnchanged ? "none" : "some", "none", isUnchanged);
    }
}
