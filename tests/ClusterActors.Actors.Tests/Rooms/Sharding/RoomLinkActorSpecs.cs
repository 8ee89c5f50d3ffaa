using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using Akka.TestKit;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Hosting;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Sharding;
using ClusterActors.Rooms.Time;
using Microsoft.Extensions.Time.Testing;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Actors.Tests.Rooms.Sharding;

/// <summary>A link in a real cluster of two. The test plays the region, and the link of the other worker.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class RoomLinkActorSpecs : ActorKit, IAsyncLifetime, IRoomReplyTarget
{
    private static readonly Config Member = ConfigurationFactory.ParseString(
        $$"""
        akka {
          loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
          cluster.roles = ["{{ShardedRooms.Role}}"]
          cluster { gossip-interval = 50ms, leader-actions-interval = 50ms, periodic-tasks-initial-delay = 10ms }
          cluster.failure-detector.acceptable-heartbeat-pause = 5m
          coordinated-shutdown { run-by-clr-shutdown-hook = off, run-by-actor-system-terminate = off }

          # A member that leaves keeps running, so that its last messages arrive.
          coordinated-shutdown.terminate-actor-system = off
        }
        """).WithFallback(ShardedRooms.Serializers());

    private static readonly RoomKey Room = new("counter", "1");

    private readonly ActorSystem _other = ActorSystem.Create("fleet", Member.WithFallback(DefaultConfig));
    private readonly TestProbe _region;
    private readonly TestProbe _peer;
    private readonly FakeTimeProvider _time = new();
    private readonly RoomClock _clock;
    private readonly LossEvidence _losses;
    private RoomLinkOutbox _outbox;
    private IActorRef _link;
    private Akka.Cluster.Member _otherMember = null!;

    public RoomLinkActorSpecs()
        : base(Member, "fleet")
    {
        (_region, _peer) = (CreateTestProbe(), CreateTestProbe(_other));
        _clock = new RoomClock(_time);
        _losses = new LossEvidence(_clock);
        StartLink(new Beat(), TimeProvider.System);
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
        _outbox.Send(RequestOf(0));
        await _region.ExpectMsgAsync<RoutedRequest>();
        await ReplyFromPeerAsync(RoomStatus.Done);

        for (var number = 0; number < 20; number++)
            _outbox.Send(RequestOf(number) with { Body = new CallRequest(new SerializedCall("add", new byte[number % 5 == 0 ? 100_000 : 30_000])) });
        List<long> received = [];
        while (received.Count < 20)
            received.AddRange(RoomCodec.Read((await _peer.ExpectMsgAsync<RoomLinkBatch>()).Bytes, null).Select(item => ((RoutedRequest)item).Request.Id.Sequence));
        Assert.Equal(Enumerable.Range(0, 20).Select(number => (long)number), received);

        await ReplyFromPeerAsync(RoomStatus.Retry);
        _outbox.Send(RequestOf(20));
        Assert.Equal(20, (await _region.ExpectMsgAsync<RoutedRequest>()).Request.Id.Sequence);
    }

    [Fact]
    public async Task A_request_dropped_by_sharding_is_refused_immediately_for_local_and_remote_callers()
    {
        Sys.EventStream.Publish(new UnhandledMessage(RequestOf(1), TestActor, _region));
        await ExpectMsgAsync<RoomReply>(reply => reply is { Status: RoomStatus.Retry, Id.Sequence: 1 });

        SendFromPeer(batch => RoomCodec.Write(batch, RequestOf(2), wantsReply: true));
        Sys.DeadLetters.Tell(new Dropped(await _region.ExpectMsgAsync<RoutedRequest>(), "hand-off", _region));

        var item = Assert.Single(RoomCodec.Read((await _peer.ExpectMsgAsync<RoomLinkBatch>()).Bytes, null));
        Assert.True(item is RoomCodec.ShardReply { Reply: { Status: RoomStatus.Retry, Id.Sequence: 2 } }, $"{item}");
    }

    [Fact]
    public async Task While_the_CPU_is_short_requests_and_pushes_share_one_batch_per_beat()
    {
        var clock = new FakeTimeProvider();
        var interval = TimeSpan.FromMilliseconds(10);
        StartLink(new Beat(clock, () => interval), clock);

        // The events of its own subscription may arrive after the reply.
        _link.Tell(new Akka.Cluster.ClusterEvent.MemberUp(_otherMember));
        await ReplyFromPeerAsync(RoomStatus.Done);
        _outbox.Send(RequestOf(1));
        Assert.Equal([1], await NextBatchAsync());
        SendFromPeer(batch => RoomCodec.Write(batch, RequestOf(3), wantsReply: true));
        var held = RoomExtractor.Replyable(await _region.ExpectMsgAsync<RoutedRequest>(), _outbox);

        _outbox.Send(RequestOf(2));
        held.ReplyTo!.OnReply(RoomReply.Of(held, RoomStatus.InProgress));
        await ReplyFromPeerAsync(RoomStatus.Done);
        held.ReplyTo.OnReply(RoomReply.Of(held, RoomStatus.Done));
        _outbox.Send(RequestOf(4));
        clock.Advance(interval);

        Assert.Equal([2, 3, 3, 4], await NextBatchAsync());
    }

    [Fact]
    public async Task Only_events_that_can_lose_a_call_count_as_evidence()
    {
        var own = Cluster.Get(Sys).SelfMember;
        await ReplyFromPeerAsync(RoomStatus.Done);
        await IsEvidenceAsync(() => { });

        Assert.False(await IsEvidenceAsync(() => _link.Tell(new Akka.Cluster.ClusterEvent.UnreachableMember(_otherMember))));
        Assert.False(await IsEvidenceAsync(() => Sys.EventStream.Publish(new ShardMoved(RoomShards.Of(Room) ^ 1))));
        Assert.False(await IsEvidenceAsync(() => Sys.EventStream.Publish(new ShardMoved(RoomShards.Of(Room), IsHandOff: false))));
        Assert.True(await IsEvidenceAsync(() =>
        {
            _losses.NoteForAll();
            _time.Advance(TimeSpan.FromSeconds(5));
            Sys.EventStream.Publish(new ShardMoved(RoomShards.Of(Room), IsHandOff: false));
        }));
        Assert.False(await IsEvidenceAsync(() => Sys.EventStream.Publish(new AssociatedEvent(own.Address, own.Address.WithPort(1), inbound: true))));
        Assert.True(await IsEvidenceAsync(() => Sys.EventStream.Publish(new AssociatedEvent(own.Address, _otherMember.Address, inbound: true))));
        Assert.True(await IsEvidenceAsync(() => Sys.EventStream.Publish(new ShardMoved(RoomShards.Of(Room)))));
        Assert.True(await IsEvidenceAsync(() => Sys.DeadLetters.Tell(new RoomLinkBatch([]))));
        Assert.True(await IsEvidenceAsync(() => _link.Tell(new Akka.Cluster.ClusterEvent.MemberUp(own))));
        Assert.True(await IsEvidenceAsync(() => _link.Tell(new Akka.Cluster.ClusterEvent.MemberLeft(_otherMember.Copy(Akka.Cluster.MemberStatus.Leaving)))));

        Assert.False(await IsEvidenceAsync(() => { }));
        await _other.Terminate();
        await Eventually.HoldsAsync(() => _losses.MayHaveLost(Room, _clock.Uptime), "the closed connection is noted");
    }

    [Fact]
    public async Task A_reset_that_only_one_worker_sees_becomes_evidence_for_the_other()
    {
        var own = Cluster.Get(Sys).SelfAddress;
        await ReplyFromPeerAsync(RoomStatus.Done);

        Sys.EventStream.Publish(new DisassociatedEvent(own, _otherMember.Address, inbound: false));
        Sys.EventStream.Publish(new AssociatedEvent(own, _otherMember.Address, inbound: false));

        var report = await _peer.ExpectMsgAsync<RoomLinkBatch>(Eventually.Limit);
        Assert.Empty(RoomCodec.Read(report.Bytes, null));
        Assert.True(await IsEvidenceAsync(() => _link.Tell(report, _peer)));
        Assert.False(_losses.MayHaveLost(Room, _clock.Uptime + 1));
    }

    [Fact]
    public async Task A_call_that_cannot_be_sent_to_the_host_of_a_guest_is_refused_immediately()
    {
        Sys.DeadLetters.Tell(new GuestEnvelope(1, 2, new GuestMessage.Call(1, new RoutedRequest(RequestOf(1), Cluster.Get(Sys).SelfAddress))));

        await ExpectMsgAsync<RoomReply>(reply => reply is { Status: RoomStatus.Retry, Id.Sequence: 1 });
    }

    private async Task<bool> IsEvidenceAsync(Action happen)
    {
        _time.Advance(TimeSpan.FromMinutes(1));
        happen();
        await _link.Ask<ActorIdentity>(new Identify(null), Eventually.Limit);
        return _losses.MayHaveLost(Room, _clock.Uptime);
    }

    [MemberNotNull(nameof(_outbox), nameof(_link))]
    private void StartLink(Beat beat, TimeProvider time)
    {
        _outbox = new RoomLinkOutbox(beat, time);
        _link = Sys.ActorOf(RoomLinkActor.Props(_outbox, this, _ => false, _losses, () => { }));
        _link.Tell(new RoomLinkActor.UseRegion(_region));
    }

    private async Task<List<long>> NextBatchAsync() =>
    [
        .. RoomCodec.Read((await _peer.ExpectMsgAsync<RoomLinkBatch>()).Bytes, null)
            .Select(item => item is RoutedRequest routed ? routed.Request.Id.Sequence : ((RoomCodec.ShardReply)item).Reply.Id.Sequence),
    ];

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
        _other.ActorSelection(_link.Path.ToStringWithAddress(Cluster.Get(Sys).SelfAddress)).Tell(new RoomLinkBatch(batch.WrittenSpan.ToArray()), _peer);
    }
}
