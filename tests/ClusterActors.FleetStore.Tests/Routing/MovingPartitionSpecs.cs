using System.Buffers;
using Akka.Actor;
using Akka.TestKit;
using ClusterActors.ActorTestKit;
using ClusterActors.FleetStore.Partitions;
using ClusterActors.FleetStore.Placement;
using ClusterActors.FleetStore.Routing;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Hosting;

namespace ClusterActors.FleetStore.Tests.Routing;

/// <summary>The router of the worker "self" while the only partition moves from "old" to "new". The test plays the links.</summary>
public sealed class MovingPartitionSpecs : ActorKit
{
    private static readonly StoreRequest Write = new(0, StoreOperation.Add, 0, "key"u8.ToArray()) { Number = 1 };

    private readonly SetClock _clock = new();
    private readonly StoreRouter _router;
    private readonly TestProbe _old;
    private readonly TestProbe _new;

    public MovingPartitionSpecs()
    {
        (_old, _new) = (CreateTestProbe(), CreateTestProbe());
        StoreLoopDispatcher.Register(Sys);
        _router = new StoreRouter(new PartitionStores("self", _clock) { IsUsed = true }, TimeSpan.FromHours(1), _clock);
        _router.Actor = Sys.ActorOf(StoreRouterActor.Props(_router));
        _router.Actor.Tell(new RouterCommands.Begin(ActorRefs.Nobody, ActorRefs.Nobody));
        Place("old", successor: "new");
        _router.Actor.Tell(new PeerLinkEvents.Opened(_old, "old"));
        _router.Actor.Tell(new PeerLinkEvents.Opened(_new, "new"));
    }

    [Fact]
    public async Task A_write_waits_for_an_old_primary_that_is_slow_but_responds()
    {
        var (slow, id) = await WriteAsync(_old);
        var (other, otherId) = await WriteAsync(_old);
        Place("new");
        _clock.Now += TimeSpan.FromSeconds(2);
        Respond(_old, new StoreResponse(otherId, StoreStatus.Done));
        await other;
        _clock.Now += TimeSpan.FromSeconds(2);
        await TickAsync();

        Respond(_old, new StoreResponse(id, StoreStatus.Done));

        Assert.Equal(StoreStatus.Done, (await slow).Status);
    }

    [Fact]
    public async Task A_write_to_a_replaced_primary_that_is_silent_ends_before_its_deadline()
    {
        var (write, _) = await WriteAsync(_old);

        Place("new");
        _clock.Now += TimeSpan.FromSeconds(3);

        Assert.Equal(StoreStatus.Unknown, (await write).Status);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_write_on_a_closing_link_is_retried_only_if_the_worker_reported_WritesEnded(bool hasEnded)
    {
        var (write, _) = await WriteAsync(_old);
        if (hasEnded)
            Respond(_old, new StoreResponse(0, StoreStatus.WritesEnded));

        _router.Actor.Tell(new PeerLinkEvents.Ended(_old, "this server is leaving"));
        Place("new");

        if (hasEnded)
            Respond(_new, new StoreResponse(await NextRequestAsync(_new), StoreStatus.Done));
        Assert.Equal(hasEnded ? StoreStatus.Done : StoreStatus.Unknown, (await write).Status);
    }

    [Fact]
    public async Task A_fenced_primary_names_its_successor_and_an_older_table_does_not_undo_that()
    {
        var caller = await AcceptLinkAsync();
        Place("self", successor: "new");
        var items = new ArrayBufferWriter<byte>();
        StoreCodec.Write(items, Write with { Id = 1 });
        caller.Reply(new PeerLinkEvents.Came(caller, new BackupMessage.Forwarded(0, items.WrittenMemory), 0));
        var refusal = await NextResponseAsync(caller);
        Assert.Equal(StoreStatus.Retry, refusal.Status);

        Place("old", successor: "new");
        var (_, id) = await WriteAsync(_old);
        Respond(_old, refusal with { Id = id });
        await NextRequestAsync(_new);
        Place("old", successor: "new");

        await WriteAsync(_new);
    }

    [Fact]
    public async Task A_worker_that_has_handed_over_sends_WritesEnded_on_old_and_new_links()
    {
        var early = await AcceptLinkAsync();

        _router.Actor.Tell(new PartitionEvents.HandedOver());

        Assert.Equal(StoreStatus.WritesEnded, (await NextResponseAsync(early)).Status);
        Assert.Equal(StoreStatus.WritesEnded, (await NextResponseAsync(await AcceptLinkAsync())).Status);
    }

    private static async Task<ReadOnlyMemory<byte>> NextItemsAsync(TestProbe link) =>
        Assert.IsType<BackupMessage.Forwarded>((await link.ExpectMsgAsync<PeerLinkCommands.Send>()).Message).Items;

    private static async Task<long> NextRequestAsync(TestProbe link) => Assert.Single(StoreCodec.ReadRequests(await NextItemsAsync(link))!).Id;

    private static async Task<StoreResponse> NextResponseAsync(TestProbe link) => Assert.Single(StoreCodec.ReadResponses(await NextItemsAsync(link))!);

    private void Place(string primary, string? successor = null)
    {
        _router.Partitions.Table = new PlacementTable
        {
            Store = new StoreIdentity("store", 1),
            Rows = [new PartitionRow { Primary = primary, Holders = ["new", "old"], Successor = successor }],
            Addresses = new Dictionary<string, string> { ["old"] = "127.0.0.1:1", ["new"] = "127.0.0.1:2" },
        };
        _router.Actor.Tell(new PartitionEvents.Placed(_router.Partitions.Table, null, IsRefused: false));
    }

    private async Task<(Task<StoreResponse> Response, long Id)> WriteAsync(TestProbe link) =>
        (_router.CallAsync(new AwaitedCall(Write), CancellationToken.None), await NextRequestAsync(link));

    /// <summary>Waits for the router's next check of its calls, which is also when it repeats a refused one.</summary>
    private async Task TickAsync()
    {
        var (_, id) = await WriteAsync(_new);
        Respond(_new, StoreResponse.Failed(id, StoreStatus.Retry, "not yet"));
        await NextRequestAsync(_new);
    }

    private void Respond(TestProbe link, StoreResponse response)
    {
        var items = new ArrayBufferWriter<byte>();
        StoreCodec.Write(items, response);
        _router.Actor.Tell(new PeerLinkEvents.Came(link, new BackupMessage.Forwarded(0, items.WrittenMemory), 0));
    }

    private async Task<TestProbe> AcceptLinkAsync()
    {
        var link = CreateTestProbe();
        _router.Actor.Tell(new PeerLinkEvents.Offered(link, FleetPartitions.Origin, StreamUse.Forward, "caller"));
        (await link.ExpectMsgAsync<PeerLinkCommands.Accept>()).Owner.Tell(new PeerLinkEvents.Opened(link, "caller"));
        return link;
    }
}
