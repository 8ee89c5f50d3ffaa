using ClusterActors.Actors.Worker;
using ClusterActors.Core.Worker;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using static ClusterActors.Rooms.Tests.AccessSpecs;
using static ClusterActors.Rooms.Tests.ClubRoom;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
public sealed class AccessFleetSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>
{
    /// <summary>Subscribes a client as the user that it names. "unchecked" joins the room's group as a worker without the rules would.</summary>
    private sealed class ClubHandler(IRooms rooms, IBusinessHost host) : IAsyncBusinessHandler
    {
        public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
        {
            var room = rooms.Get<ClubRoom>("a");
            if (message.Text == "unchecked")
                await ((ISubscriberGroups)host.Groups).AddAsync(client, room.Group, most: 0);
            else if (message.Text != "ping")
                await (message.Text == "server" ? room.AsServer() : room.As(message.Text)).SubscribeAsync(client);
            client.Send("ok");
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Readers_on_another_worker_end_at_their_removal_after_the_worker_of_the_room_goes(bool isKilled)
    {
        await using var fleet = await TestFleet.StartAsync<ClubHandler>(3, AddTo, FleetRooms.LongLease);
        await fleet.Workers[0].Rooms.Get<ClubRoom>("a").AsServer().CallAsync(new Add("ann", "bob"));
        var host = await fleet.HostOfAsync(new RoomKey("club", "a"));
        var worker = fleet.Workers.First(each => each != host);
        var room = worker.Rooms.Get<ClubRoom>("a");
        await room.As("ann").CallAsync(new Say("hello"));
        await using var own = room.As("bob").WatchAsync<string>().Read();
        await using var entries = room.As("bob").WatchHistoryAsync<string>().Read();
        await using var annsEntries = room.As("ann").WatchHistoryAsync<string>(after: 1).Read();
        await own.NextAsync();
        await entries.NextAsync();

        await (isKilled ? host.KillAsync(loseDisk: true) : host.StopAsync());
        await room.As("ann").CallAsync(new Add());
        await using var bob = await SubscribeAsync(worker, "bob");
        await using var intruder = await SubscribeAsync(worker, "unchecked");
        await using var server = await SubscribeAsync(worker, "server");
        await room.As("ann").CallAsync(new Say("secret", Removes: "bob"));
        await room.As("ann").CallAsync(new Say("later"));

        Assert.Equal("secret", (await annsEntries.NextAsync()).Value);
        Assert.Equal(["\"secret\"", "\"later\""], [await server.ReceiveAsync(Eventually.Limit), await server.ReceiveAsync(Eventually.Limit)]);
        await AssertForbiddenAsync(own.NextAsync);
        await AssertForbiddenAsync(entries.NextAsync);
        await AssertForbiddenAsync(() => room.As("bob").ReadHistoryAsync<string>());
        Assert.StartsWith("""{"$refused":{"code":"forbidden",""", await bob.ReceiveAsync(Eventually.Limit), StringComparison.Ordinal);
        Assert.Equal("ok", await bob.AskAsync("ping"));
        Assert.Equal("ok", await intruder.AskAsync("ping"));
    }

    [SkippableFact]
    public async Task Readers_end_at_their_removal_with_the_rooms_in_PostgreSQL()
    {
        await using var node = await DatabaseNode.StartAsync(await server.CreateSchemaAsync());
        var room = node.Rooms.Get<ClubRoom>("a");
        await room.AsServer().CallAsync(new Add("bob"));
        for (var line = 1; line <= 100; line++)
            await room.As("bob").CallAsync(new Say($"line {line}"));
        await using var views = room.As("bob").WatchAsync<string>().Read();
        await using var entries = room.As("bob").WatchHistoryAsync<string>().Read();
        await views.NextAsync();
        await entries.UntilAsync(entry => entry.Number == 100);
        Assert.Equal(100, (await room.As("bob").ReadHistoryAsync<string>(limit: 1000)).Count);

        await room.AsServer().CallAsync(new Say("secret", Removes: "bob"));

        await AssertForbiddenAsync(views.NextAsync);
        await AssertForbiddenAsync(entries.NextAsync);
        await AssertForbiddenAsync(() => room.As("bob").ReadHistoryAsync<string>());
    }

    private static async Task<TestClient> SubscribeAsync(TestFleetWorker worker, string user)
    {
        var client = await worker.ConnectAsync();
        Assert.Equal("ok", await client.AskAsync(user, Eventually.Limit));
        return client;
    }
}
