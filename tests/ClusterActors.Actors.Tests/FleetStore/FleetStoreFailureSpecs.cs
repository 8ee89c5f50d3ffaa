using Akka.Actor;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Hosting;
using ClusterActors.FleetStore.Routing;
using ClusterActors.Replication.Primaries;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Actors.Tests.FleetStore;

public class FleetStoreFailureSpecs
{
    private sealed class Counter(IFleetStore store) : IAsyncBusinessHandler
    {
        public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation) =>
            client.Send($"{await store.AddAsync(message.Text, 1, cancellation)}");
    }

    private sealed class Saver(IFleetStore store) : IAsyncBusinessHandler
    {
        public ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
        {
            client.Send(message.Text);
            return default;
        }

        public async ValueTask OnDisconnectedAsync(IClient client) => await store.PutAsync("save", "gold");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_last_worker_keeps_the_saves_of_its_stop_for_its_next_start()
    {
        await using var fleet = await TestFleet.StartAsync<Saver>(
            workers: 2, null, "fleetStore.partitions=1", "fleetStore.timeout=1m", "akkaMember=off", "backup.whenShort=refuse");
        var last = fleet.Workers[1];
        await PutAsync(last.Store, "first");
        await fleet.Workers[0].StopAsync();
        await Eventually.HoldsAsync(
            async () =>
            {
                using var patience = new CancellationTokenSource(TimeSpan.FromMilliseconds(200));
                return await Record.ExceptionAsync(async () => await last.Store.GetAsync("first", patience.Token)) is not null;
            },
            () => "the last worker has lost its lease");
        await using var client = await last.ConnectAsync();
        await client.AskAsync("hello", Eventually.Limit);

        await last.StopAsync();

        // The replica would take over if it came first, and it lacks the save.
        var restarted = last.RestartAsync();
        await Eventually.HoldsAsync(
            async () => await Fleet.StateAsync(fleet.ManagerPort, last.Name) is "up" or "draining", () => "the last worker is back");
        await Task.WhenAll(restarted, fleet.Workers[0].RestartAsync());
        Assert.Equal("gold", await last.Store.GetTextAsync("save"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Slow")]
    public async Task A_failed_write_fails_the_stop_unless_it_began_after_the_last_flush(bool isLate)
    {
        await using var fleet = await TestFleet.StartAsync(workers: 1, "fleetStore.holdPartitions=off", "fleetStore.partitions=1", "fleetStore.timeout=1s");
        var worker = fleet.Workers[0];
        var (store, system) = (worker.Store, worker.Services.GetRequiredService<ActorSystem>());
        var stop = StopProgress.Of(system);
        Exception? failure = null;
        system.OnStop(
            isLate ? StopStage.Services : StopStage.HandOver, "write", async () => failure = await Record.ExceptionAsync(() => store.PutAsync("key", "value")));

        await worker.StopAsync();

        Assert.IsType<FleetStoreException>(failure);
        Assert.Equal(isLate, stop.Loss is null);
        Assert.Equal(!isLate, worker.Log.Any(line => line.Contains("exit code 1, because a write", StringComparison.Ordinal)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_standalone_server_serves_the_store_without_any_other_node()
    {
        await using var worker = await TestWorker.StartAsync<Counter>(settings: ["clustersSwitch=0", "fleetStore.partitions=2", "fleetStore.timeout=2m"]);
        await using var client = await worker.ConnectAsync();

        Assert.Equal("1", await client.AskAsync("visits", Eventually.Limit));
        Assert.Equal("2", await client.AskAsync("visits", Eventually.Limit));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_stopping_worker_hands_over_without_a_failed_call_and_watchers_receive_a_reset()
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
    [Trait("Category", "Slow")]
    public async Task A_watch_reports_that_its_partition_is_unavailable_and_that_it_is_active_again()
    {
        await using var fleet = await TestFleet.StartAsync(workers: 1, "fleetStore.partitions=1", "fleetStore.timeout=3s");
        await PutAsync(fleet.Workers[0].Store, "key");
        var watching = await fleet.AddWorkerAsync("fleetStore.holdPartitions=off");
        using var limit = new CancellationTokenSource(Eventually.Limit);
        await using var changes = watching.Store.WatchAsync("", limit.Token).GetAsyncEnumerator(limit.Token);
        await using var client = await watching.ConnectAsync();
        Assert.Equal("ok=1", await client.AskAsync("op=watch&key=key", Eventually.Limit));
        Assert.Equal((StoreChangeKind.Reset, null), await NextAsync());

        await fleet.Workers[0].KillAsync();

        Assert.Contains("fleet/0 is unavailable", (await NextAsync()).Interruption, StringComparison.Ordinal);
        Assert.StartsWith("event=reset&key=key&interruption=partition", await client.ReceiveAsync(Eventually.Limit), StringComparison.Ordinal);
        await fleet.Workers[0].RestartAsync();
        Assert.Equal((StoreChangeKind.Reset, null), await NextAsync());

        async Task<(StoreChangeKind Kind, string? Interruption)> NextAsync() =>
            await changes.MoveNextAsync() ? (changes.Current.Kind, changes.Current.Interruption) : throw new InvalidOperationException("the watch has ended");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task With_explicit_settings_the_last_of_three_workers_continues_alone()
    {
        await using var fleet = await TestFleet.StartAsync(workers: 3, "fleetStore.partitions=1", "fleetStore.timeout=2m", "backup.copies=1", "backup.whenShort=degrade");
        var store = fleet.Workers[0].Store;
        await store.PutAsync("key", "value");

        await fleet.Workers[1].StopAsync();
        await fleet.Workers[2].KillAsync();

        await PutAsync(store, "other");
        Assert.Equal("value", await store.GetTextAsync("key"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_primary_that_finds_damage_while_it_serves_is_restored_and_its_worker_keeps_running()
    {
        await using var fleet = await TestFleet.StartAsync(workers: 2, "fleetStore.partitions=1", "fleetStore.timeout=2m");
        await PutAsync(fleet.Workers[0].Store, "key");
        await Eventually.HoldsAsync(() => fleet.Log.Any(line => line.Contains("The data of fleet/0 has replicas at", StringComparison.Ordinal)), "the partition has its replica");

        foreach (var worker in fleet.Workers)
            worker.Services.GetRequiredService<ActorSystem>().ActorSelection("/user/partitions/primary-0").Tell(new PrimaryCommands.Break("a block is corrupt"));

        await Eventually.HoldsAsync(() => fleet.Log.Any(line => line.Contains("The damaged store was moved to", StringComparison.Ordinal)), "the damaged store is set aside");
        foreach (var worker in fleet.Workers)
            Assert.Equal("value", await worker.Store.GetTextAsync("key"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Calls_without_a_primary_fail_within_the_limits_and_report_that_nothing_was_written()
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
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_last_worker_logs_that_it_has_the_only_copy_and_serves_it_after_a_restart()
    {
        await using var fleet = await TestFleet.StartAsync(workers: 1, "fleetStore.partitions=1", "fleetStore.timeout=2m");
        var worker = fleet.Workers[0];
        await worker.Store.PutAsync("key", "value");

        await worker.StopAsync();
        Assert.Contains(worker.Log, line => line.Contains("stops with the only complete copy of the partitions 0", StringComparison.Ordinal));
        await worker.RestartAsync();

        Assert.Equal("value", await worker.Store.GetTextAsync("key"));
    }

    /// <summary>Repeats a write until it is acknowledged.</summary>
    private static async Task PutAsync(IFleetStore store, string key)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (await Record.ExceptionAsync(() => store.PutAsync(key, "value", limit.Token)) is { } failure)
            Assert.IsType<FleetStoreException>(failure);
    }
}
