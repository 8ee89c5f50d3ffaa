using System.Buffers;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Remote;
using Akka.TestKit;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Hosting;
using ClusterActors.Membership.Remote;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Sharding;
using ClusterActors.Rooms.Time;
using Microsoft.Extensions.Time.Testing;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Actors.Tests.Rooms.Sharding;

/// <summary>A link with a connection of its own to another worker. The test plays the transport, the region and that worker.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class LinkConnectionSpecs : ActorKit, IAsyncLifetime, IRoomReplyTarget, IBulkTransport
{
    private sealed class Connection(IActorRef wire) : IBulkConnection
    {
        public bool HasRoom { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = true;

        public bool IsClosed { get; private set; }

        public void Send(byte[] message) => RoomCodec.Read(message, null).ForEach(item => wire.Tell(item));

        public void Close() => IsClosed = true;
    }

    private const int Large = 50_000;

    private static readonly Config Member = ConfigurationFactory.ParseString(
        $$"""
        akka {
          loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
          cluster.roles = ["{{ShardedRooms.Role}}"]
          cluster { gossip-interval = 50ms, leader-actions-interval = 50ms, periodic-tasks-initial-delay = 10ms }
          cluster.failure-detector.acceptable-heartbeat-pause = 5m
          coordinated-shutdown { run-by-clr-shutdown-hook = off, run-by-actor-system-terminate = off }
        }
        """).WithFallback(ShardedRooms.Serializers());

    private static readonly RoomKey Room = new("counter", "1");

    private readonly ActorSystem _other = ActorSystem.Create("fleet", Member.WithFallback(DefaultConfig));
    private readonly FakeTimeProvider _time = new();
    private readonly RoomLinkOutbox _outbox = new(new Beat(), TimeProvider.System);
    private readonly TestProbe _region;
    private readonly TestProbe _wire;
    private readonly TestProbe _dials;
    private readonly RoomClock _clock;
    private readonly LossEvidence _losses;
    private IActorRef _link = null!;
    private Connection _connection = null!;
    private Akka.Cluster.Member _otherMember = null!;
    private int _overflows;
    private volatile bool _isLocal;

    public LinkConnectionSpecs()
        : base(Member, "fleet")
    {
        (_region, _wire, _dials) = (CreateTestProbe(), CreateTestProbe(), CreateTestProbe());
        _clock = new RoomClock(_time);
        _losses = new LossEvidence(_clock);
    }

    private Address Peer => _otherMember.Address;

    public async Task InitializeAsync()
    {
        var (own, other) = (Cluster.Get(Sys), Cluster.Get(_other));
        await own.JoinAsync(own.SelfAddress).WaitAsync(Eventually.Limit);
        other.Join(own.SelfAddress);
        await Eventually.EqualsAsync(2, () => own.State.Members.Count(member => member.Status == MemberStatus.Up), "members that are up");
        _otherMember = own.State.Members.Single(member => member.Address == other.SelfAddress);
        var connections = new RoomLinkConnections(this, _clock, _ => _overflows++, (_, route) => TestActor.Tell(route), _ => _isLocal)
        {
            MaxQueuedBytes = 10 * Large,
        };
        _link = Sys.ActorOf(RoomLinkActor.Props(_outbox, this, _ => false, _losses, () => { }, connections));
        _link.Tell(new RoomLinkActor.UseRegion(_region));
        await OpenAsync();
    }

    public async Task DisposeAsync()
    {
        _outbox.Dispose();
        await _other.Terminate();
    }

    void IRoomReplyTarget.OnReply(RoomReply reply) => TestActor.Tell(reply);

    void IBulkTransport.Receive(IActorRef receiver)
    {
    }

    void IBulkTransport.Connect(Address peer, IActorRef owner) => _dials.Tell(peer);

    [Fact]
    public async Task Large_requests_for_an_unknown_home_wait_for_a_probe_and_never_reach_the_region()
    {
        _outbox.Send(RequestOf(1));
        _outbox.Send(RequestOf(2, Large));
        _outbox.Send(RequestOf(3));

        Assert.Equal(1, (await _region.ExpectMsgAsync<RoutedRequest>()).Request.Id.Sequence);
        var probe = (await _region.ExpectMsgAsync<RoutedRequest>()).Request;
        Assert.Equal((Room, "", 0), (probe.Room, probe.Body.Name, probe.Body.Wire.Payload.Length));
        await ReplyFromPeerAsync(RoomStatus.Unknown);

        Assert.Equal([2, 3], await SentAsync(2));
        Assert.False(_region.HasMessages);
    }

    [Fact]
    public async Task A_resend_repeats_a_lost_probe_and_is_not_queued_twice()
    {
        _outbox.Send(RequestOf(1, Large));
        await _region.ExpectMsgAsync<RoutedRequest>();
        _time.Advance(TimeSpan.FromMilliseconds(50));

        _outbox.Send(RequestOf(1, Large) with { IsResend = true });

        await ExpectMsgAsync<RoomReply>(reply => reply.Status == RoomStatus.InProgress);
        var probe = RoomExtractor.Replyable(await _region.ExpectMsgAsync<RoutedRequest>(), _outbox);
        probe.ReplyTo!.OnReply(RoomReply.Of(probe, RoomStatus.Unknown));
        Assert.True(await _region.ExpectMsgAsync<RoutedRequest>() is { Request: { Id.Sequence: 1, IsResend: false } });
    }

    [Fact]
    public async Task A_request_that_does_not_fit_beside_those_that_wait_for_a_probe_is_refused_and_counted()
    {
        for (var sequence = 1; sequence <= 11; sequence++)
            _outbox.Send(RequestOf(sequence, Large));

        await ExpectMsgAsync<RoomReply>(reply => reply is { Status: RoomStatus.Retry, Id.Sequence: 11 });
        Assert.Equal(1, _overflows);
    }

    [Fact]
    public async Task Requests_that_start_rooms_on_this_worker_need_no_probe()
    {
        _isLocal = true;

        for (var sequence = 1; sequence <= 100; sequence++)
        {
            _outbox.Send(RequestOf(sequence));
            Assert.Equal("add", (await _region.ExpectMsgAsync<RoutedRequest>()).Request.Body.Name);
        }
    }

    [Fact]
    public async Task A_probe_that_sharding_drops_refuses_the_requests_that_wait_for_it()
    {
        _outbox.Send(RequestOf(1, Large));

        Sys.DeadLetters.Tell(await _region.ExpectMsgAsync<RoutedRequest>());

        await ExpectMsgAsync<RoomReply>(reply => reply is { Status: RoomStatus.Retry, Id.Sequence: 1 });
    }

    [Fact]
    public async Task The_requests_that_wait_for_a_probe_get_the_reason_of_its_refusal()
    {
        _outbox.Send(RequestOf(1, Large));
        var probe = RoomExtractor.Replyable(await _region.ExpectMsgAsync<RoutedRequest>(), _outbox);

        probe.ReplyTo!.OnReply(RoomReply.Of(probe, RoomStatus.Retry, "An import is running."));

        await ExpectMsgAsync<RoomReply>(reply => reply is { Status: RoomStatus.Retry, Id.Sequence: 1, Error: "An import is running." });
    }

    [Fact]
    public async Task Requests_and_small_replies_overtake_a_backlog_of_large_replies_and_timed_out_items_are_dropped()
    {
        await ReplyFromPeerAsync(RoomStatus.Done);
        _connection.HasRoom = false;
        await QueueReplyAsync(RequestOf(1) with { Deadline = _clock.Now + 1000 });
        _outbox.Send(RequestOf(2) with { Deadline = _clock.Now + 1000 });
        for (var sequence = 3; sequence < 6; sequence++)
            await QueueReplyAsync(RequestOf(sequence));
        _outbox.Send(RequestOf(6));
        await QueueReplyAsync(RequestOf(7), bytes: 10);
        _outbox.Send(RequestOf(8));
        await FlushedAsync();

        _time.Advance(TimeSpan.FromSeconds(4));
        Drain();

        Assert.Equal([6, 3, 7, 8, 4, 5], await SentAsync(6));
    }

    [Fact]
    public async Task A_resend_whose_first_attempt_is_still_queued_is_not_sent()
    {
        await ReplyFromPeerAsync(RoomStatus.Done);
        _connection.HasRoom = false;
        _outbox.Send(RequestOf(1));

        _outbox.Send(RequestOf(1) with { IsResend = true });
        _outbox.Send(RequestOf(2));
        await ExpectMsgAsync<RoomReply>(reply => reply is { Status: RoomStatus.InProgress, Id.Sequence: 1 });
        await FlushedAsync();
        Drain();

        Assert.Equal([1, 2], await SentAsync(2));
    }

    [Fact]
    public async Task Large_replies_that_have_to_wait_are_announced_before_the_backlog()
    {
        _connection.HasRoom = false;
        await QueueReplyAsync(RequestOf(1));
        await QueueReplyAsync(RequestOf(2), bytes: 10);
        await QueueReplyAsync(RequestOf(3));

        Drain();

        await _wire.ExpectMsgAsync<RoomCodec.Announcement>(item => item.Call.Sequence == 1);
        await _wire.ExpectMsgAsync<RoomCodec.Announcement>(item => item.Call.Sequence == 3);
        await _wire.ExpectMsgAsync<RoomCodec.ShardReply>();
    }

    [Fact]
    public async Task The_replies_to_a_poll_count_as_queued_and_outlast_its_deadline()
    {
        _connection.HasRoom = false;
        var poll = PollOf(1);
        SendFromPeer(batch => RoomCodec.Write(batch, poll, wantsReply: true));
        var path = (IQueuedReplyTarget)RoomExtractor.Replyable(await _region.ExpectMsgAsync<RoutedRequest>(), _outbox).ReplyTo!;
        path.OnReply(new RoomReply(poll.Id, RoomStatus.InProgress, new byte[Large]));
        await FlushedAsync();
        Assert.True(path.IsQueued);
        path.OnReply(new RoomReply(poll.Id, RoomStatus.Done, new byte[8]));
        await FlushedAsync();

        _time.Advance(TimeSpan.FromMinutes(1));
        await QueueReplyAsync(RequestOf(2));
        Assert.True(path.IsQueued);
        Drain();

        await _wire.ExpectMsgAsync<RoomCodec.Announcement>(item => item.Call.Sequence == 1);
        Assert.Equal([2, 1, 1], await SentAsync(3));
        Assert.False(path.IsQueued);
    }

    [Fact]
    public async Task Calls_and_their_large_replies_do_not_wait_behind_a_backlog_of_polls()
    {
        await ReplyFromPeerAsync(RoomStatus.Done);
        _connection.HasRoom = false;
        for (var sequence = 1; sequence <= 4; sequence++)
            await QueueReplyAsync(PollOf(sequence));
        await QueueReplyAsync(RequestOf(5), bytes: 5000);
        await QueueReplyAsync(RequestOf(6), bytes: 5000);
        for (var sequence = 11; sequence <= 13; sequence++)
            _outbox.Send(PollOf(sequence));
        _outbox.Send(RequestOf(14));
        await FlushedAsync();

        Drain();

        var sent = await SentAsync(10);
        Assert.Equal([5, 1, 6, 2, 3, 4], sent.Where(sequence => sequence < 10));
        Assert.Equal([14, 11, 12, 13], sent.Where(sequence => sequence > 10));
    }

    [Fact]
    public async Task A_queued_reply_that_no_watcher_needs_any_more_leaves_without_its_values()
    {
        _connection.HasRoom = false;
        var left = new FeedInterest();
        await QueueReplyAsync(PollOf(1), interest: left);
        await QueueReplyAsync(PollOf(2), interest: new FeedInterest());

        left.HasEnded = true;
        Drain();

        foreach (var bytes in (int[])[0, Large])
        {
            var sent = (RoomCodec.ShardReply)await _wire.FishForMessageAsync(item => item is RoomCodec.ShardReply, Eventually.Limit);
            Assert.Equal((RoomStatus.Done, bytes), (sent.Reply.Status, sent.Reply.Json.Length));
        }
    }

    [Fact]
    public async Task An_announced_reply_counts_as_lost_only_after_an_event_of_its_own_worker()
    {
        Assert.False(await BreaksRouteAsync(() => Sys.EventStream.Publish(new ShardMoved(RoomShards.Of(Room)))));
        Assert.False(await BreaksRouteAsync(() => _link.Tell(new RoomLinkBatch([]))));
        Assert.True(await BreaksRouteAsync(() => SendFromPeer(RoomCodec.WriteLossReport)));
        Assert.True(await BreaksRouteAsync(() => _link.Tell(new BulkEvent.InputEnded(Peer))));
        Assert.True(await BreaksRouteAsync(() => _link.Tell(new ClusterEvent.MemberRemoved(_otherMember.Copy(MemberStatus.Removed), MemberStatus.Down))));

        async Task<bool> BreaksRouteAsync(Action happen)
        {
            SendFromPeer(batch => RoomCodec.WriteAnnouncement(batch, RequestOf(1).Id));
            var route = await ExpectMsgAsync<ReplyRoute>();
            happen();
            await FlushedAsync();
            return route.IsBroken;
        }
    }

    [Fact]
    public async Task A_full_queue_refuses_requests_and_reports_dropped_replies_after_its_backlog()
    {
        await ReplyFromPeerAsync(RoomStatus.Done);
        _connection.HasRoom = false;
        for (var sequence = 1; sequence <= 11; sequence++)
            await QueueReplyAsync(RequestOf(sequence));

        _outbox.Send(RequestOf(12));
        await ExpectMsgAsync<RoomReply>(reply => reply is { Status: RoomStatus.Retry, Id.Sequence: 12 });
        Drain();

        Assert.Equal(Enumerable.Range(1, 10).Select(number => (long)number), await SentAsync(10));
        await _wire.ExpectMsgAsync<RoomCodec.LossReport>();
        Assert.Equal(2, _overflows);
    }

    [Fact]
    public async Task A_broken_connection_is_evidence_on_both_sides_and_is_dialed_again()
    {
        await ReplyFromPeerAsync(RoomStatus.Done);
        Assert.False(await IsEvidenceAsync(() => _link.Tell(new BulkEvent.Drained(Peer))));
        Assert.True(await IsEvidenceAsync(() => _link.Tell(new BulkEvent.InputEnded(Peer))));
        Assert.True(await IsEvidenceAsync(() => SendFromPeer(RoomCodec.WriteLossReport)));
        Assert.True(await IsEvidenceAsync(() => _link.Tell(new BulkEvent.Closed(Peer, _connection))));

        _outbox.Send(RequestOf(1));
        await FlushedAsync();
        await OpenAsync();

        Assert.Equal([1], await SentAsync(1));
        await _wire.ExpectMsgAsync<RoomCodec.LossReport>();
    }

    [Fact]
    public async Task A_failure_of_Akka_Remote_replaces_the_connection_unless_it_has_just_opened()
    {
        var (first, failure) = (_connection, new DisassociatedEvent(Cluster.Get(Sys).SelfAddress, Peer, inbound: false));
        _link.Tell(failure);
        await FlushedAsync();
        Assert.False(first.IsClosed);
        _time.Advance(TimeSpan.FromMinutes(1));

        _link.Tell(failure);
        await OpenAsync();

        await _wire.ExpectMsgAsync<RoomCodec.LossReport>();
        Assert.True(first.IsClosed);
    }

    [Fact]
    public async Task A_refused_dial_refuses_the_waiting_requests_and_is_repeated_after_a_pause()
    {
        await ReplyFromPeerAsync(RoomStatus.Done);
        _time.Advance(TimeSpan.FromMinutes(1));
        _link.Tell(new BulkEvent.Closed(Peer, _connection));
        await _dials.ExpectMsgAsync(Peer);
        _outbox.Send(RequestOf(1));
        await FlushedAsync();

        _link.Tell(new BulkEvent.Refused(Peer, "closed"));
        await ExpectMsgAsync<RoomReply>(reply => reply is { Status: RoomStatus.Retry, Id.Sequence: 1 });
        _outbox.Send(RequestOf(2));
        await FlushedAsync();
        Assert.False(_dials.HasMessages);
        _time.Advance(TimeSpan.FromSeconds(1));
        await OpenAsync();

        Assert.Equal([2], await SentAsync(1));
    }

    [Fact]
    public async Task The_requests_that_wait_for_a_removed_worker_are_refused()
    {
        await ReplyFromPeerAsync(RoomStatus.Done);
        _connection.HasRoom = false;
        _outbox.Send(RequestOf(1));
        await FlushedAsync();

        _link.Tell(new ClusterEvent.MemberRemoved(_otherMember.Copy(MemberStatus.Removed), MemberStatus.Down));

        await ExpectMsgAsync<RoomReply>(reply => reply is { Status: RoomStatus.Retry, Id.Sequence: 1 });
        Assert.True(_connection.IsClosed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_stop_waits_for_the_backlog_until_it_is_sent_or_its_worker_is_unreachable(bool isSent)
    {
        _connection.HasRoom = false;
        await QueueReplyAsync(RequestOf(1));
        var sent = new TaskCompletionSource();
        _link.Tell(new RoomLinkActor.AwaitBacklog(sent));
        await FlushedAsync();
        Assert.False(sent.Task.IsCompleted);

        if (isSent)
            Drain();
        else
            _link.Tell(new ClusterEvent.UnreachableMember(_otherMember));

        await sent.Task.WaitAsync(Eventually.Limit);
    }

    [Fact]
    public async Task A_stop_does_not_wait_for_items_that_come_after_it()
    {
        _connection.HasRoom = false;
        await QueueReplyAsync(RequestOf(1) with { Deadline = _clock.Now + 1000 });
        var sent = new TaskCompletionSource();
        _link.Tell(new RoomLinkActor.AwaitBacklog(sent));
        await FlushedAsync();

        _time.Advance(TimeSpan.FromSeconds(4));
        await QueueReplyAsync(RequestOf(2));

        await sent.Task.WaitAsync(Eventually.Limit);
    }

    private async Task OpenAsync()
    {
        await _dials.ExpectMsgAsync(Peer, Eventually.Limit);
        _connection = new Connection(_wire);
        _link.Tell(new BulkEvent.Opened(Peer, _connection));
        await FlushedAsync();
    }

    private void Drain()
    {
        _connection.HasRoom = true;
        _link.Tell(new BulkEvent.Drained(Peer));
    }

    private async Task FlushedAsync()
    {
        await _link.Ask<ActorIdentity>(new Identify(null), Eventually.Limit);
        await Eventually.EqualsAsync(0, () => _outbox.Count, "items in the outbox");
        await _link.Ask<ActorIdentity>(new Identify(null), Eventually.Limit);
    }

    private async Task<bool> IsEvidenceAsync(Action happen)
    {
        _time.Advance(TimeSpan.FromMinutes(1));
        happen();
        await FlushedAsync();
        return _losses.MayHaveLost(Room, _clock.Uptime);
    }

    /// <summary>Lets the other worker send a request, and replies to it.</summary>
    private async Task QueueReplyAsync(RoomRequest sent, int bytes = Large, FeedInterest? interest = null)
    {
        SendFromPeer(batch => RoomCodec.Write(batch, sent, wantsReply: true));
        var request = RoomExtractor.Replyable(await _region.ExpectMsgAsync<RoutedRequest>(), _outbox);
        request.ReplyTo!.OnReply(new RoomReply(request.Id, RoomStatus.Done, new byte[bytes]) { Interest = interest });
        await FlushedAsync();
    }

    /// <summary>Returns the sequence numbers of the next requests and replies.</summary>
    private async Task<List<long>> SentAsync(int count)
    {
        List<long> sent = [];
        while (sent.Count < count)
        {
            var item = await _wire.FishForMessageAsync(item => item is not RoomCodec.Announcement, Eventually.Limit);
            sent.Add(item is RoutedRequest routed ? routed.Request.Id.Sequence : ((RoomCodec.ShardReply)item).Reply.Id.Sequence);
        }

        return sent;
    }

    private RoomRequest RequestOf(int sequence, int bytes = 0) =>
        new(Room, new CallRequest(new SerializedCall("add", new byte[bytes])), new RoomCallId(1, 0, sequence), _clock.Now, _clock.Now + 30_000)
        {
            ReplyTo = this,
        };

    private RoomRequest PollOf(int sequence) => RequestOf(sequence) with { Body = new WatchRequest(new WatchPoll(sequence, 1, [], [])) };

    private async Task ReplyFromPeerAsync(RoomStatus status)
    {
        SendFromPeer(batch => RoomCodec.Write(batch, RoomShards.Of(Room), RoomReply.Of(RequestOf(0), status)));
        await ExpectMsgAsync<RoomReply>(reply => reply.Status == status);
    }

    private void SendFromPeer(Action<ArrayBufferWriter<byte>> write)
    {
        var batch = new ArrayBufferWriter<byte>();
        write(batch);
        _link.Tell(new BulkEvent.Received(Peer, batch.WrittenMemory));
    }
}
