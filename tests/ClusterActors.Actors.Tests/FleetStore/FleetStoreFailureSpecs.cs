using ClusterActors.Actors.FleetStore;
using ClusterActors.Actors.Worker;
using ClusterActors.Testing;

namespace ClusterActors.Actors.Tests.FleetStore;

public class FleetStoreFailureSpecs
{
    private sealed class Counter(IFleetStore store) : IAsyncBusinessHandler
    {
        public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation) =>
            client.Send($"{await store.AddAsync(message.Text, 1, cancellation)}");
    }

    [Fact]
    public async Task A_standalone_server_serves_the_store_without_any_other_node()
    {
        await using var worker = await TestWorker.StartAsync<Counter>(settings: ["clustersSwitch=0", "fleetStore.partitions=2", "fleetStore.timeout=2m"]);
        await using var client = await worker.ConnectAsync();

        Assert.Equal("1", await client.AskAsync("visits", Eventually.Limit));
        Assert.Equal("2", await client.AskAsync("visits", Eventually.Limit));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_stopping_worker_hands_over_without_a_failed_call_and_watchers_are_told_to_read_again()
    {
        await using var fleet = await TestFleet.StartAsync(workers: 3, "fleetStore.partitions=6", "authority.lease=5s", "fleetStore.timeout=2m", "fleetStore.handOverTimeout=2m");
        var store = fleet.Workers[0].Store;
        await using var watcher = await fleet.Workers[0].ConnectAsync();
        Assert.Equal("ok=1", await watcher.AskAsync("op=watch&prefix=watched/", Eventually.Limit));
        using var stopped = new CancellationTokenSource();
        var counting = Task.WhenAll(Enumerable.Range(0, 12).Select(async key =>
        {
            for (var expected = 1; !stopped.IsCancellationRequested; expected++)
                Assert.Equal(expected, await store.AddAsync($"counter/{key}"));
        }));

        await fleet.Workers[1].StopAsync();
        await stopped.CancelAsync();
        await counting;

        Assert.Contains(fleet.Workers[1].Log, line => line.Contains("has handed over its partitions", StringComparison.Ordinal));
        Assert.Equal("event=reset&prefix=watched/", await watcher.ReceiveAsync(Eventually.Limit));
    }

    [Fact]
    public async Task Calls_without_a_primary_are_bounded_and_say_that_nothing_was_done()
    {
        await using var fleet = await TestFleet.StartAsync(workers: 1, "fleetStore.holdPartitions=off", "fleetStore.partitions=1", "fleetStore.timeout=1s");
        var value = new byte[1 << 20];

        var failures = await Task.WhenAll(Enumerable.Range(0, (int)(StoreRouter.MaxBytes >> 20) * 2)
            .Select(i => Assert.ThrowsAsync<FleetStoreException>(() => fleet.Workers[0].Store.PutAsync($"key/{i}", value))));

        Assert.DoesNotContain(failures, failure => failure.MayHaveHappened);
        Assert.Contains(failures, failure => failure.Message.Contains("64 MiB waiting", StringComparison.Ordinal));
        Assert.Contains(failures, failure => failure.Message.Contains("unavailable for 1 s (fleetStore.timeout)", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_last_worker_warns_that_it_has_the_only_copy_and_serves_it_after_a_restart()
    {
        await using var fleet = await TestFleet.StartAsync(workers: 1, "fleetStore.partitions=1", "fleetStore.timeout=2m");
        var worker = fleet.Workers[0];
        await worker.Store.PutAsync("key", "value");

        await worker.StopAsync();
        Assert.Contains(worker.Log, line => line.Contains("stops with the only complete copy of the partitions 0", StringComparison.Ordinal));
        await worker.RestartAsync();

        Assert.Equal("value", await worker.Store.GetTextAsync("key"));
    }
}
