using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;

namespace ClusterActors.Manager.Hosting;

/// <summary>
/// Keeps <see cref="Readiness.FleetProblem"/> and the impairments of a fleet on a database current, as <see cref="FleetContact"/>
/// decides. It has one behavior, no children, and at most one question in flight.
/// </summary>
internal sealed class FleetContactActor : PartActor
{
    private sealed record Tick : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Probed(bool IsAnyReachable) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private const int ChecksPerLease = 5;

    private static readonly TimeSpan StartInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(1);

    private readonly Readiness _readiness = Readiness.Of(Context.System);
    private readonly LeadershipGate _gate;
    private readonly IActorRef _gateway;
    private FleetContact _contact;
    private bool _isAsking;

    public FleetContactActor(bool isWorker, LeadershipGate gate, IActorRef gateway) =>
        (_contact, _gate, _gateway) = (new FleetContact(isWorker), gate, gateway);

    public static Props Props(bool isWorker, LeadershipGate gate, IActorRef gateway) =>
        Akka.Actor.Props.Create(() => new FleetContactActor(isWorker, gate, gateway));

    protected override void PreStart() => Self.Tell(new Tick());

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Tick:
                Timers.StartSingleTimer(nameof(Tick), message, NextInterval());
                if (_gate.Newest is { } newest)
                    HandleTick(newest);
                break;
            case GatewayEvents.WorkersAnswered answered:
                _isAsking = false;
                Check(_contact.Answered(answered, _gate.Newest!, _gate.Now));
                break;
            case GatewayEvents.WorkersUnavailable:
                Check(_contact.Unanswered());
                _isAsking = _contact.NeedsNeighbours(_gate.Newest!.State, _gate.Now);
                if (_isAsking)
                    HostProbe.IsAnyReachableAsync(_contact.Neighbours).PipeTo(Self, success: isAny => new Probed(isAny), failure: _ => new Probed(false));
                break;
            case Probed probed:
                _isAsking = false;
                Check(_contact with { IsIsolated = !probed.IsAnyReachable });
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private TimeSpan NextInterval() =>
        !_contact.HasJoined ? StartInterval
        : _gate.Newest!.State.Settings.Lease / ChecksPerLease is var share && share < MaxInterval ? share
        : MaxInterval;

    private void HandleTick(LeadershipSnapshot newest)
    {
        Check(_contact);
        if (_isAsking || !_contact.IsQuestionDue(newest.State.Settings.Lease, _gate.Now))
            return;
        _isAsking = true;
        _gateway.Tell(new GatewayCommands.AskWorkers(Ticket: 0, newest.Node));
    }

    private void Check(FleetContact contact)
    {
        var before = _contact;
        _contact = contact.Check(_gate.Newest!, _gate.Now);
        Report("heartbeat", _contact.DatabaseImpairment(_gate.Newest!, _gate.Now));
        Report("network", FleetContact.NetworkImpairment(_gate.Newest!, _gate.Now));

        // CshBBrain managers elect no leader.
        _readiness.FleetProblem = _readiness.HasCshBBrainManager && !_contact.HasJoined ? null : _contact.Problem;
        if (!before.HasJoined || before.Problem == _contact.Problem || CoordinatedShutdown.Get(Context.System).ShutdownReason is not null)
            return;
        if (_contact.Problem is { } problem)
            Log.Warning("/readyz fails: {Problem}", problem);
        else
            Log.Info("This server is in contact with its fleet again");
    }

    private void Report(string part, Impairment? impairment)
    {
        if (impairment is { IsLocal: true } && _readiness.Impairments.GetValueOrDefault(part) is not { IsLocal: true })
            Log.Warning("/readyz fails: {Problem}", impairment.Reason);
        _readiness.Report(part, impairment);
    }
}
