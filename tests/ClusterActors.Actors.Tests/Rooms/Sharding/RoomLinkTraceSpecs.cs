using System.Buffers;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using Akka.Util;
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

/// <summary>
/// Takes a link through random events, and compares what it sends with a recording. The test plays the transport, the region and the worker
/// "new". In a fleet without a secret, it also plays the worker "old".
/// </summary>
public sealed class RoomLinkTraceSpecs() : ActorKit(Alone, "fleet"), IBulkTransport, IRoomReplyTarget
{
    private sealed class Recorder(ActorPath path, Action<object> record) : MinimalActorRef
    {
        public override ActorPath Path => path;

        public override IActorRefProvider Provider => throw new NotSupportedException();

        protected override void TellInternal(object message, IActorRef sender) => record(message);
    }

    private sealed class Connection(Action<string> note) : IBulkConnection
    {
        public bool HasRoom { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = true;

        public void Send(byte[] message) => note($"sends on the connection: {Describe(message)}");

        public void Close() => note("closes the connection");
    }

    private const int Large = 60_000;

    private static readonly Config Alone = ConfigurationFactory.ParseString(
        """
        akka {
          loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
          coordinated-shutdown { run-by-clr-shutdown-hook = off, run-by-actor-system-terminate = off }
        }
        """);

    private static readonly RoomKey Room = new("counter", "1");
    private static readonly Member New = MemberOf("new", ShardedRooms.Role);
    private static readonly Member Old = MemberOf("old", ShardedRooms.Role);

    private readonly ConcurrentQueue<string> _trace = new();
    private readonly ConcurrentQueue<RoutedRequest> _atRegion = new();
    private readonly FakeTimeProvider _time = new();
    private readonly HashSet<Member> _members = [];
    private Random _random = null!;
    private RoomClock _clock = null!;
    private RoomLinkOutbox _outbox = null!;
    private IActorRef _link = null!;
    private Connection? _connection;
    private RoomRequest? _lastRequest;
    private ReplyRoute? _route;
    private TaskCompletionSource? _backlog;
    private volatile bool _isDialing;
    private int _sequence;

    void IBulkTransport.Receive(IActorRef receiver)
    {
    }

    void IBulkTransport.Connect(Address peer, IActorRef owner)
    {
        _isDialing = true;
        Note($"dials {peer.System}");
    }

    void IRoomReplyTarget.OnReply(RoomReply reply) => Note($"tells the caller: {reply.Status} for {reply.Id.Sequence} {reply.Error}".TrimEnd());

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Scripts_of_events_make_it_send_what_is_recorded()
    {
        for (var seed = 0; seed < 12; seed++)
            await Task.Run(() => RunAsync(seed));

        Recording.Compare("tests/ClusterActors.Actors.Tests/Rooms/Sharding/link-traces.txt", string.Join('\n', _trace));
    }

    // Nothing dials its address, because its first batch names a recorder as its link.
    private static Member MemberOf(string name, params string[] roles)
    {
        return Create(new UniqueAddress(new Address("akka.tcp", name, "127.0.0.1", 1), 1), 1, MemberStatus.Up, [.. roles], AppVersion.Zero);

        [UnsafeAccessor(UnsafeAccessorKind.Constructor)]
        static extern Member Create(UniqueAddress address, int upNumber, MemberStatus status, ImmutableHashSet<string> roles, AppVersion version);
    }

    private static string Describe(byte[] batch) => batch.Length == 0 ? "nothing" : string.Join(", ", RoomCodec.Read(batch, null).Select(item => item switch
    {
        RoutedRequest routed => Describe(routed.Request),
        RoomCodec.ShardReply(_, var reply) => $"{reply.Status} for {reply.Id.Sequence}",
        RoomCodec.Announcement announced => $"announcement of {announced.Call.Sequence}",
        _ => "report of a loss",
    }));

    private static string Describe(RoomRequest request) =>
        request.Body.Name == "" ? "probe" : $"{(request.IsResend ? "resend" : request.Body.Name)} {request.Id.Sequence}";

    private async Task RunAsync(int seed)
    {
        (_random, _clock, _sequence) = (new Random(seed), new RoomClock(_time), 0);
        (_connection, _lastRequest, _route, _backlog, _isDialing) = (null, null, null, null, false);
        _atRegion.Clear();
        var losses = new LossEvidence(_clock);
        var connections = new RoomLinkConnections(this, _clock, _ => Note("counts an overflow"), (_, route) => _route = route, _ => false)
        {
            MaxQueuedBytes = 4 * Large,
        };
        _outbox = new RoomLinkOutbox(new Beat(_time, () => TimeSpan.Zero), _time);
        var hasSecret = seed % 6 != 5;
        _trace.Enqueue($"script {seed}");
        _link = Sys.ActorOf(RoomLinkActor.Props(_outbox, this, _ => false, losses, () => Note("reports a lost worker"), hasSecret ? connections : null));
        _link.Tell(new RoomLinkActor.UseRegion(new Recorder(TestActor.Path, message =>
        {
            _atRegion.Enqueue((RoutedRequest)message);
            Note($"passes to the region: {Describe(((RoutedRequest)message).Request)}");
        })));
        _members.Clear();
        foreach (var member in hasSecret ? [New] : (Member[])[New, Old])
        {
            _members.Add(member);
            _link.Tell(new ClusterEvent.MemberUp(member));
            _link.Tell(new RoomLinkBatch([3, 0, 0, 0, 0]), LinkOf(member));
        }

        for (var step = 0; step < 60; step++)
        {
            await SettleAsync();
            _time.Advance(TimeSpan.FromMilliseconds(1));
            await SettleAsync();
            var (before, hadEvidence) = (_clock.Uptime, losses.MayHaveLost(Room, _clock.Uptime));
            Happen(_members.Count == 0 ? null : _random.GetItems([.. _members], 1)[0], isLate: step > 45);
            await SettleAsync();
            NoteResults(!hadEvidence && losses.MayHaveLost(Room, before));
        }

        await _link.GracefulStop(Eventually.Limit);
    }

    private void NoteResults(bool isEvidence)
    {
        if (isEvidence)
            Note("has evidence of a loss");
        if (_route is { IsBroken: true })
            Note("gives up the announced replies");
        if (_backlog is { Task.IsCompleted: true })
            Note("has sent its backlog");
        (_route, _backlog) = (_route is { IsBroken: false } ? _route : null, _backlog is { Task.IsCompleted: false } ? _backlog : null);
    }

    private void Happen(Member? peer, bool isLate)
    {
        var self = Cluster.Get(Sys).SelfAddress;
        switch (_random.Next(100))
        {
            case < 40 when _isDialing:
                _isDialing = false;
                var opens = _random.Next(4) > 0;
                _connection = opens ? new Connection(Note) : null;
                Tell(
                    opens ? "the dial succeeds" : "the dial fails",
                    opens ? new BulkEvent.Opened(New.Address, _connection!) : new BulkEvent.Refused(New.Address, "no"));
                break;
            case < 16:
                _lastRequest = NextRequest() with { ReplyTo = this };
                Event($"a caller sends {Describe(_lastRequest)}");
                _outbox.Send(_lastRequest);
                break;
            case < 20 when _lastRequest is not null:
                Event($"a caller resends {_lastRequest.Id.Sequence}");
                _outbox.Send(_lastRequest with { IsResend = true });
                break;
            case < 38 when _atRegion.TryDequeue(out var routed):
                var (request, bytes) = (RoomExtractor.Replyable(routed, _outbox), _random.Next(2) * Large);
                Event($"a local room replies to {Describe(request)} with {bytes} bytes");
                request.ReplyTo!.OnReply(new RoomReply(request.Id, RoomStatus.Done, new byte[bytes]));
                break;
            case < 41 when _atRegion.TryDequeue(out var dropped):
                Tell($"sharding drops {Describe(dropped.Request)}", new DeadLetter(dropped, TestActor, TestActor));
                break;
            case < 52 when peer is not null:
                Receive(peer, batch => RoomCodec.Write(batch, NextRequest(), wantsReply: true));
                break;
            case < 62 when peer is not null:
                var status = _random.Next(5) == 0 ? RoomStatus.Retry : RoomStatus.Done;
                Receive(peer, batch => RoomCodec.Write(batch, RoomShards.Of(Room), RoomReply.Of(NextRequest(), status)));
                break;
            case < 65 when _members.Contains(New):
                Receive(New, _random.Next(3) == 0 ? RoomCodec.WriteLossReport : batch => RoomCodec.WriteAnnouncement(batch, default));
                break;
            case < 75 when _connection is { HasRoom: true }:
                Event("the connection is full");
                _connection.HasRoom = false;
                break;
            case < 71 when _connection is not null:
                _connection.HasRoom = true;
                Tell("the connection has room", new BulkEvent.Drained(New.Address));
                break;
            case < 78 when _connection is not null:
                Tell("the connection breaks", new BulkEvent.Closed(New.Address, _connection));
                break;
            case < 80:
                Tell("the input from new ends", new BulkEvent.InputEnded(New.Address));
                break;
            case < 85 when peer is not null:
                var (fails, isInbound) = (_random.Next(2) == 0, _random.Next(3) == 0);
                Tell(
                    $"Akka.Remote {(fails ? "loses" : isInbound ? "accepts" : "reaches")} {peer.Address.System}",
                    fails ? new DisassociatedEvent(self, peer.Address, isInbound) : new AssociatedEvent(self, peer.Address, isInbound));
                break;
            case < 88 when peer is not null:
                var isReachable = _random.Next(3) > 0;
                Tell(
                    $"{peer.Address.System} is {(isReachable ? "reachable" : "unreachable")}",
                    isReachable ? new ClusterEvent.ReachableMember(peer) : new ClusterEvent.UnreachableMember(peer));
                break;
            case < 90:
                var isHandOff = _random.Next(2) == 0;
                Tell(isHandOff ? "the shard is handed off" : "the shard has a new home", new ShardMoved(RoomShards.Of(Room), isHandOff));
                break;
            case < 93 when isLate && peer is not null:
                _members.Remove(peer);
                Tell($"{peer.Address.System} is removed", new ClusterEvent.MemberRemoved(peer.Copy(MemberStatus.Removed), MemberStatus.Down));
                break;
            case < 96 when isLate:
                _backlog = new TaskCompletionSource();
                _link.Tell(new RoomLinkActor.Leaving());
                Tell("this worker leaves", new RoomLinkActor.AwaitBacklog(_backlog));
                break;
            default:
                var seconds = _random.GetItems([3, 3, 3, 40], 1)[0];
                Event($"{seconds} s pass");
                _time.Advance(TimeSpan.FromSeconds(seconds));
                break;
        }
    }

    private RoomRequest NextRequest() => new(
        Room,
        _random.Next(4) switch
        {
            0 => new WatchRequest(new WatchPoll(1, 1, [], [])),
            1 => new CallRequest(new SerializedCall("upload", new byte[Large])),
            _ => new CallRequest(new SerializedCall("call", [])),
        },
        new RoomCallId(1, 0, ++_sequence),
        _clock.Now,
        _clock.Now + 30_000);

    private void Receive(Member peer, Action<IBufferWriter<byte>> write)
    {
        var batch = new ArrayBufferWriter<byte>();
        write(batch);
        Event($"{peer.Address.System} sends {Describe(batch.WrittenSpan.ToArray())}");
        _link.Tell(peer == New ? new BulkEvent.Received(peer.Address, batch.WrittenMemory) : new RoomLinkBatch(batch.WrittenSpan.ToArray()), LinkOf(peer));
    }

    private Recorder LinkOf(Member peer) => new(
        new RootActorPath(peer.Address) / "user" / RoomLinkActor.Name,
        message => Note($"sends {peer.Address.System} through Akka.Remote: {Describe(((RoomLinkBatch)message).Bytes)}"));

    // A flush can add items, such as the refusal of a request.
    private async Task SettleAsync()
    {
        for (var quiet = 0; quiet < 2; quiet = _outbox.Count == 0 ? quiet + 1 : 0)
            await _link.Ask<ActorIdentity>(new Identify(null), Eventually.Limit);
    }

    private void Tell(string what, object message)
    {
        Event(what);
        _link.Tell(message);
    }

    private void Event(string line) => _trace.Enqueue($"  {line}");

    private void Note(string line) => _trace.Enqueue($"    -> {line}");
}
