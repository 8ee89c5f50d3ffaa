using System.Buffers;
using System.Text;
using Akka.Actor;
using Akka.Cluster;
using ClusterActors.Core;
using ClusterActors.Membership;
using ClusterActors.Protocol.Activity;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Operations;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Rooms.Sharding;

/// <summary>
/// Answers one request of an operator by sending the queries of its <see cref="Survey"/> to the workers that it concerns. It runs in
/// the membership system, and stops when no query is open or after a timeout. It has no children.
/// </summary>
internal sealed class RoomSurveyActor : UntypedActor, IWithTimers
{
    private sealed record TimedOut : INoSerializationVerificationNeeded;

    private readonly Cluster _cluster = Cluster.Get(Context.System);

    // The parts that have arrived from each worker that was asked, by its index in the survey.
    private readonly Dictionary<int, ArrayBufferWriter<byte>> _reports = [];
    private readonly List<Address> _addresses;
    private readonly Message _request;
    private readonly IActorRef _replyTo;
    private Survey _survey;

    public RoomSurveyActor(Message request, IActorRef replyTo)
    {
        var state = _cluster.State;
        var role = request is ActivityRequest ? MemberRoles.Activity : ShardedRooms.Role;
        var hosts = state.Members
            .Where(member => member.HasRole(role) && member.Status is not (MemberStatus.Exiting or MemberStatus.Down))
            .Order(Member.AgeOrdering)
            .DistinctBy(member => member.Address)
            .ToList();
        _addresses = [.. hosts.Select(member => member.Address)];
        _request = request;
        _replyTo = replyTo;
        _survey = Survey.Of(request, [.. hosts.Select(Describe)]);

        SurveyedWorker Describe(Member member) => new(
            AkkaClusterConfig.NodeOf(member.Roles) ?? member.Address.ToString(),
            !state.Unreachable.Contains(member),
            member.HasRole(ProjectionsSurvey.Role));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(Message request, IActorRef replyTo) => Akka.Actor.Props.Create(() => new RoomSurveyActor(request, replyTo));

    protected override void PreStart()
    {
        Timers.StartSingleTimer(nameof(TimedOut), new TimedOut(), _survey.Timeout);
        Continue();
    }

    // Replying here also covers the end of the membership system.
    protected override void PostStop() => _replyTo.Tell(_survey.ToReply(), ActorRefs.NoSender);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case byte[] part:
                Add(_addresses.IndexOf(Sender.Path.Address.HasGlobalScope ? Sender.Path.Address : _cluster.SelfAddress), part);
                break;
            case TimedOut:
                Context.Stop(Self);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Add(int worker, byte[] part)
    {
        if (!_reports.TryGetValue(worker, out var report))
            return;
        report.Write(part);
        if (part.Length == RoomReportActor.PartBytes)
            return;
        _survey = _survey.With(worker, Encoding.UTF8.GetString(report.WrittenSpan));
        Continue();
    }

    private void Continue()
    {
        var open = _survey.Open.ToList();
        if (open.Count == 0)
            Context.Stop(Self);
        foreach (var query in open)
        {
            if (_reports.TryAdd(query.Worker, new ArrayBufferWriter<byte>()))
            {
                Context.ActorSelection(new RootActorPath(_addresses[query.Worker]) / "user" / RoomReportActor.Name)
                    .Tell(RoomReportActor.Query(_request, query.ReadsStore), Self);
            }
        }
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

    protected override SupervisorStrategy SupervisorStrategy() => new DutyStrategy(Directive.Stop);

    protected override void OnReceive(object message)
    {
        if (message is not Message request || request is not (RoomsRequest or JobsRequest or ProjectionsRequest or ActivityRequest))
            Unhandled(message);
        else if (Cluster.Get(Context.System).State.Members.Count == 0)
            Sender.Tell(NotAMember);
        else if (Context.GetChildren().Count() >= MaxSurveys)
            Sender.Tell(Reply.Failed(FailureCode.NoCapacity, $"{MaxSurveys} requests about rooms are already in progress; try again"));
        else
            Context.ActorOf(RoomSurveyActor.Props(request, Sender));
    }
}
