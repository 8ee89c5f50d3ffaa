using System.Buffers;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Sharding;
using Microsoft.Extensions.Time.Testing;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Actors.Tests.Rooms.Sharding;

/// <summary>A link in a real cluster of two. The test plays the region, and the link of the other worker.</summary>
public sealed class RoomLinkActorSpecs : TestKit, IAsyncLifetime, IRoomReplyTarget
{
    private static readonly Config Member = ConfigurationFactory.ParseString(
        $$"""
        akka {
          loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
          cluster { roles = ["{{ShardedRooms.Role}}"], gossip-interval = 50ms, leader-actions-interval = 50ms, periodic-tasks-initial-delay = 10ms }
          cluster.failure-detector.acceptable-heartbeat-pause = 5m
          coordinated-shutdown { run-by-clr-shutdown-hook = off, run-by-actor-system-terminate = off }
          test.single-expect-default = 2m
        }
        """).WithFallback(ShardedRooms.Serializers());

    private static readonly RoomKey Room = new("counter", "1");

    private readonly ActorSystem _other = ActorSystem.Create("fleet", Member.WithFallback(DefaultConfig));
    private readonly TestProbe _region;
    private readonly TestProbe _peer;
    private IActorRef _link;
    private Akka.Cluster.Member _otherMember = null!;

    public RoomLinkActorSpecs()
        : base(Member, "fleet")
    {
        (_region, _peer) = (CreateTestProbe(), CreateTestProbe(_other));
        _link = StartLink(TimeProvider.System);
    }

    public async Task InitializeAsync()
    {
        var (own, other) = (Cluster.Get(Sys), Cluster.Get(_other));
        own.Subscribe(TestActor, Akka.Cluster.ClusterEvent.InitialStateAsEvents, typeof(Akka.Cluster.ClusterEvent.MemberUp));
        await own.JoinAsync(own.SelfAddress).WaitAsync(Eventually.Limit);
        other.Join(own.SelfAddress);
        _otherMember = (await ReceiveNAsync(2, Eventually.Limit).ToListAsync())
            .Select(up => ((Akka.Cluster.ClusterEvent.MemberUp)up).Member).Single(member => member.Address == other.SelfAddress);

        // The test can get this event before the link does.
        _link.Tell(new Akka.Cluster.ClusterEvent.MemberUp(_otherMember));
    }

    public Task DisposeAsync() => _other.Terminate();

    void IRoomReplyTarget.OnReply(RoomReply reply) => TestActor.Tell(reply);

    [Fact]
    public async Task Requests_are_batched_to_the_worker_that_last_replied_until_it_refuses_one()
    {
        _link.Tell(RequestOf(0));
        await _region.ExpectMsgAsync<RoutedRequest>();
        await ReplyFromPeerAsync(RoomStatus.Done);

        for (var number = 0; number < 20; number++)
            _link.Tell(RequestOf(number) with { Body = new CallRequest(new SerializedCall("add", new byte[number % 5 == 0 ? 100_000 : 30_000])) });
        List<long> received = [];
        while (received.Count < 20)
            received.AddRange(RoomCodec.Read((await _peer.ExpectMsgAsync<LinkBatch>()).Bytes, null).Select(item => ((RoutedRequest)item).Request.Id.Sequence));
        Assert.Equal(Enumerable.Range(0, 20).Select(number => (long)number), received);

        await ReplyFromPeerAsync(RoomStatus.Retry);
        _link.Tell(RequestOf(20));
        Assert.Equal(20, (await _region.ExpectMsgAsync<RoutedRequest>()).Request.Id.Sequence);
    }

    [Fact]
    public async Task A_request_dropped_by_sharding_is_refused_immediately_for_local_and_remote_callers()
    {
        Sys.EventStream.Publish(new UnhandledMessage(RequestOf(1), TestActor, _region));
        await ExpectMsgAsync<RoomReply>(reply => reply is { Status: RoomStatus.Retry, Id.Sequence: 1 });

        SendFromPeer(batch => RoomCodec.Write(batch, RequestOf(2), wantsReply: true));
        Sys.DeadLetters.Tell(new Dropped(await _region.ExpectMsgAsync<RoutedRequest>(), "hand-off", _region));

        var item = Assert.Single(RoomCodec.Read((await _peer.ExpectMsgAsync<LinkBatch>()).Bytes, null));
        Assert.True(item is RoomCodec.ShardReply { Reply: { Status: RoomStatus.Retry, Id.Sequence: 2 } }, $"{item}");
    }

    [Fact]
    public async Task On_a_busy_link_polls_wait_for_a_call_or_for_the_interval_and_on_a_quiet_link_they_do_not()
    {
        var clock = await UseManualClockAsync();
        _link.Tell(PollOf(1));
        Assert.Equal([1], await NextBatchAsync());

        _link.Tell(PollOf(2));
        await ReplyFromPeerAsync(RoomStatus.Done);
        _link.Tell(PollOf(3));
        await ReplyFromPeerAsync(RoomStatus.Done);
        _link.Tell(RequestOf(4));
        Assert.Equal([2, 3, 4], await NextBatchAsync());

        for (var sequence = 5; sequence <= 6; sequence++)
        {
            _link.Tell(PollOf(sequence));
            await ReplyFromPeerAsync(RoomStatus.Done);
            clock.Advance(RoomLinkActor.PollInterval);
            Assert.Equal([sequence], await NextBatchAsync());
        }
    }

    [Fact]
    public async Task On_a_busy_link_the_reply_to_a_poll_waits_unless_the_room_refuses_it()
    {
        await UseManualClockAsync();
        _link.Tell(RequestOf(1));
        Assert.Equal([1], await NextBatchAsync());

        foreach (var (sequence, status) in new[] { (2, RoomStatus.Done), (3, RoomStatus.InProgress), (4, RoomStatus.Retry) })
        {
            SendFromPeer(batch => RoomCodec.Write(batch, PollOf(sequence), wantsReply: true));
            var poll = RoomExtractor.Replyable(await _region.ExpectMsgAsync<RoutedRequest>(), _link);
            poll.ReplyTo!.OnReply(RoomReply.Of(poll, status));
        }

        Assert.Equal([2, 3, 4], await NextBatchAsync());
    }

    private IActorRef StartLink(TimeProvider time)
    {
        var link = Sys.ActorOf(RoomLinkActor.Props(this, _ => false, () => { }, time));
        link.Tell(new RoomLinkActor.UseRegion(_region));
        return link;
    }

    /// <summary>Replaces the link with one that knows the peer as the room's worker.</summary>
    private async Task<FakeTimeProvider> UseManualClockAsync()
    {
        var clock = new FakeTimeProvider();
        _link = StartLink(clock);

        // The events of its own subscription may arrive after the reply.
        _link.Tell(new Akka.Cluster.ClusterEvent.MemberUp(_otherMember));
        await ReplyFromPeerAsync(RoomStatus.Done);
        return clock;
    }

    private async Task<List<long>> NextBatchAsync() =>
    [
        .. RoomCodec.Read((await _peer.ExpectMsgAsync<LinkBatch>()).Bytes, null)
            .Select(item => item is RoutedRequest routed ? routed.Request.Id.Sequence : ((RoomCodec.ShardReply)item).Reply.Id.Sequence),
    ];

    private RoomRequest PollOf(int sequence) => RequestOf(sequence) with { Body = new WatchRequest(new WatchPoll(1, sequence, [], [])) };

    private RoomRequest RequestOf(int sequence) => new(Room, new CallRequest(new SerializedCall("add", [])), new RoomCallId(1, 0, sequence), 0, 0) { ReplyTo = this };

    private async Task ReplyFromPeerAsync(RoomStatus status)
    {
        SendFromPeer(batch => RoomCodec.Write(batch, RoomShards.Of(Room), RoomReply.Of(RequestOf(0), status)));
        await ExpectMsgAsync<RoomReply>(reply => reply.Status == status);
    }

    private void SendFromPeer(Action<ArrayBufferWriter<byte>> write)
    {
        var batch = new ArrayBufferWriter<byte>();
        write(batch);
        _other.ActorSelection(_link.Path.ToStringWithAddress(Cluster.Get(Sys).SelfAddress)).Tell(new LinkBatch(batch.WrittenSpan.ToArray()), _peer);
    }
}
