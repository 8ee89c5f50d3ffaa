using System.Buffers;
using System.Text;
using Akka.Actor;
using Akka.Cluster;
using ClusterActors.Membership;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Operations;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Rooms.Sharding;

/// <summary>
/// Answers one <see cref="RoomsRequest"/> by querying every worker that has rooms. It runs in the membership system, and stops
/// when all have replied or after a timeout. It has no children.
/// </summary>
internal sealed class RoomSurveyActor : UntypedActor, IWithTimers
{
    private sealed record TimedOut : INoSerializationVerificationNeeded;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly Dictionary<Address, (string Node, ArrayBufferWriter<byte> Report)> _pending = [];
    private readonly List<RoomsView> _views = [];
    private readonly List<string> _silent = [];
    private readonly RoomsRequest _request;
    private readonly IActorRef _replyTo;
    private Address? _storeReader;
    private string? _coordinator;

    public RoomSurveyActor(RoomsRequest request, IActorRef replyTo)
    {
        _request = request;
        _replyTo = replyTo;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(RoomsRequest request, IActorRef replyTo) => Akka.Actor.Props.Create(() => new RoomSurveyActor(request, replyTo));

    protected override void PreStart()
    {
        var state = _cluster.State;
        var hosts = state.Members.Where(member => member.HasRole(ShardedRooms.Role) && member.Status is not (MemberStatus.Exiting or MemberStatus.Down));
        foreach (var member in hosts.Order(Member.AgeOrdering))
        {
            // The coordinator is a singleton, which runs on the oldest member.
            var node = AkkaClusterConfig.NodeOf(member.Roles) ?? member.Address.ToString();
            _coordinator ??= node;
            if (_request.Deletes && node != _request.Node)
                continue;
            if (state.Unreachable.Contains(member) || !_pending.TryAdd(member.Address, (node, new ArrayBufferWriter<byte>())))
            {
                _silent.Add(node);
                continue;
            }

            if (_request.Node is null || node == _request.Node)
                _storeReader ??= member.Address;
            Context.ActorSelection(new RootActorPath(member.Address) / "user" / RoomReportActor.Name)
                .Tell(RoomReportActor.Query(_request, readsStore: member.Address.Equals(_storeReader)), Self);
        }

        var writes = _request.Deletes || _request.Resolve is not null;
        Timers.StartSingleTimer(nameof(TimedOut), new TimedOut(), writes ? RoomDeletion.Timeout + TimeSpan.FromSeconds(1) : Timeout);
        StopIfComplete();
    }

    // Replying here also covers the end of the membership system.
    protected override void PostStop()
    {
        _silent.AddRange(_pending.Values.Select(worker => worker.Node));
        var isStateUnknown = !_request.Deletes && (_request.Id ?? _request.Prefix) is not null && _silent.Count > 0
            && (_storeReader is null || _pending.ContainsKey(_storeReader));
        _replyTo.Tell(
            isStateUnknown
                ? Reply.Failed(FailureCode.Unreachable, $"the room's state cannot be read, because {string.Join(", ", _silent)} did not reply; try again")
                : (RoomsView.Merge(_views, _silent, _request) with { Coordinator = _coordinator }).ToReply(),
            ActorRefs.NoSender);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case byte[] part:
                Add(Sender.Path.Address.HasGlobalScope ? Sender.Path.Address : _cluster.SelfAddress, part);
                StopIfComplete();
                break;
            case TimedOut:
                Context.Stop(Self);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Add(Address from, byte[] part)
    {
        if (!_pending.TryGetValue(from, out var worker))
            return;
        worker.Report.Write(part);
        if (part.Length < RoomReportActor.PartBytes && RoomsView.Parse(Encoding.UTF8.GetString(worker.Report.WrittenSpan)) is { } view)
        {
            _views.Add(view);
            _pending.Remove(from);
        }
    }

    private void StopIfComplete()
    {
        if (_pending.Count == 0)
            Context.Stop(Self);
    }
}

/// <summary>Starts a <see cref="RoomSurveyActor"/> for each request of an operator, up to a limit. It stops a child that fails.</summary>
internal sealed class RoomSurveysActor : UntypedActor
{
    /// <summary>The reply to a request about rooms while this node is outside the cluster.</summary>
    public static readonly Reply NotAMember = Reply.Failed(
        FailureCode.Unreachable, "this server is not in the Akka.Cluster, so it cannot see rooms; it may still be joining, or akkaMember is off");

    private const int MaxSurveys = 32;

    public static Props Props() => Akka.Actor.Props.Create(() => new RoomSurveysActor());

    protected override SupervisorStrategy SupervisorStrategy() => Akka.Actor.SupervisorStrategy.StoppingStrategy;

    protected override void OnReceive(object message)
    {
        if (message is not RoomsRequest request)
            Unhandled(message);
        else if (Cluster.Get(Context.System).State.Members.Count == 0)
            Sender.Tell(RoomSurveysActor.NotAMember);
        else if (Context.GetChildren().Count() >= MaxSurveys)
            Sender.Tell(Reply.Failed(FailureCode.NoCapacity, $"{MaxSurveys} requests about rooms are already in progress; try again"));
        else
            Context.ActorOf(RoomSurveyActor.Props(request, Sender));
    }
}
