using ClusterActors.Client;
using ClusterActors.Client.Tests;
using ClusterActors.Protocol.Data;
using ClusterActors.Testing;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Client;

public class FleetStoreClientSpecs
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task Calls_and_watches_continue_when_the_worker_is_killed()
    {
        await using var fleet = await TestFleet.StartAsync(workers: 3);
        await using var managers = new ManagerClient([new ServerAddress("127.0.0.1", fleet.ManagerPort)]);
        await using var store = new FleetClient(managers).OpenStore(Eventually.Limit);
        using var limit = new CancellationTokenSource(Eventually.Limit);
        var first = await store.PutAsync("a", "1");
        Assert.Null(await store.TryPutAsync("a", "2", expected: null));
        Assert.NotNull(await store.TryPutAsync("a", "2", first.Version));
        Assert.False(await store.TryRemoveAsync("a", first.Version));
        Assert.Equal([1, 2, 3, 4, 5], (await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => store.AddAsync("count")))).Order());
        Assert.Equal(7, await store.UpdateJsonAsync<int>("count", count => count + 2));
        Assert.Equal(["a", "count"], await store.ListAsync().ToListAsync());
        await using var watch = store.WatchPrefixAsync("a", limit.Token).GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync() && watch.Current.Kind == WatchEventKind.Reset);

        await fleet.Workers.Single(worker => worker.Name == store.Worker!.Node).KillAsync(loseDisk: true);

        Assert.Equal(("2", 7), ((await store.GetAsync("a"))?.Text, await store.GetJsonAsync<int>("count")));
        Assert.True(await watch.MoveNextAsync() && watch.Current.Kind == WatchEventKind.Reset);
        do
            await store.PutAsync("a", "3");
        while (await watch.MoveNextAsync() && watch.Current.Kind == WatchEventKind.Reset);
        Assert.Equal(("a", "3"), (watch.Current.Key, watch.Current.Text));
        Assert.Equal("3", await fleet.Workers.First(worker => worker.IsRunning).Store.GetTextAsync("a"));
    }

    [Theory]
    [InlineData("data", "set worker.handler = store")]
    [InlineData("store", "set worker.handler = data")]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_handler_of_the_other_store_refuses_a_client_and_names_the_setting(string handler, string advice)
    {
        await using var fleet = await TestFleet.StartAsync(workers: 1, $"worker.handler={handler}");
        await using var managers = new ManagerClient([new ServerAddress("127.0.0.1", fleet.ManagerPort)]);
        var client = new FleetClient(managers);
        await Eventually.HoldsAsync(
            async () => await Record.ExceptionAsync(async () => await (await client.ConnectAsync()).DisposeAsync()) is null, () => "the worker takes clients");
        await using var data = new DataClient(await client.ConnectAsync());
        await using var store = client.OpenStore(Eventually.Limit);
        Func<Task>[] calls = handler == "store"
            ? [() => data.PutAsync("k", "v"), () => data.GetAsync("k"), () => data.RemoveAsync("k"), () => data.ListAsync(), () => data.WatchAsync("k")]
            :
            [
                () => store.PutAsync("k", "v"), () => store.GetAsync("k"), () => store.RemoveAsync("k"),
                async () => await store.ListAsync().ToListAsync(), async () => await store.WatchAsync("k").FirstAsync(),
            ];

        foreach (var call in calls)
            Assert.Contains(advice, (await Assert.ThrowsAnyAsync<FleetException>(call)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_write_whose_connection_is_lost_may_have_happened()
    {
        await using var worker = ScriptedServer.Start(async connection =>
        {
            await connection.AcceptAsync();
            Assert.Equal((0x82, "op=put&seq=1&store=fleet&key=k\nv"), await connection.ReadFrameAsync());
            await connection.SendTextAsync("ok=0&seq=1&code=unavailable&msg=later");
            Assert.Equal((0x82, "op=put&seq=2&store=fleet&key=k\nv"), await connection.ReadFrameAsync());
        });
        await using var manager = ScriptedServer.Start(connection => Managers.AllocateUntilClosed(connection, worker.Address));
        await using var managers = new ManagerClient([manager.Address]);
        await using var store = new FleetClient(managers).OpenStore(Eventually.Limit);

        Assert.True((await Assert.ThrowsAsync<StoreRequestException>(() => store.PutAsync("k", "v"))).MayHaveHappened);
        await worker.PlayedAsync();
    }

    [Fact]
    public async Task A_write_without_a_connection_has_not_happened()
    {
        await using var managers = new ManagerClient([ScriptedServer.Nobody()]);
        await using var store = new FleetClient(managers).OpenStore(TimeSpan.FromMilliseconds(200));

        var failure = await Assert.ThrowsAsync<StoreRequestException>(() => store.PutAsync("k", "v"));

        Assert.Equal((DataCode.Unavailable, false), (failure.Code, failure.MayHaveHappened));
    }
}
