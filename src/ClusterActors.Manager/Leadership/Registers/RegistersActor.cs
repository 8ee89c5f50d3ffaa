using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Leadership.Registers;

/// <summary>
/// Serves registers by <see cref="RegisterRules"/> while this node is the leader, and forwards a leader's requests to the
/// local replica. It has one behavior. The state of an epoch is discarded when the epoch ends.
/// </summary>
internal sealed class RegistersActor : PartActor
{
    private sealed record Tick : INoSerializationVerificationNeeded;

    private static readonly TimeSpan TickEvery = TimeSpan.FromMilliseconds(250);

    // In a new fleet, the last voter normally replies a moment after the others.
    private static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(5);

    private readonly LeadershipOptions _options;
    private readonly Dictionary<long, (IActorRef Asker, string? Seq)> _requesters = [];
    private IActorRef _replica = ActorRefs.Nobody;
    private RegisterLeaderState? _leader;
    private long _newest;
    private long _tickets;
    private TimeSpan _readingSince;

    public RegistersActor(LeadershipOptions options) => _options = options;

    private LeadershipGate Gate => _options.Gate;

    private string Own => Gate.Newest!.State.Self.Node;

    public static Props Props(LeadershipOptions options) => Akka.Actor.Props.Create(() => new RegistersActor(options));

    // The child keeps what it has read from disk. A failed request is sent again.
    protected override SupervisorStrategy SupervisorStrategy() => new DutyStrategy(Directive.Resume);

    protected override void OnReceive(object message)
    {
        SyncEpoch();
        switch (message)
        {
            case RegisterCommands.EpochChanged:
                break;
            case Tick:
                if (_leader is not null)
                    Apply(RegisterRules.Tick(_leader, Gate.Now));
                break;
            case LeadershipQueries.Register query:
                HandleRequest(query.Request);
                break;
            case RegisterReplicaRequest request:
                ForwardToReplica(request);
                break;
            case RegisterReplicaReply reply:
                if (_leader is not null)
                    Apply(RegisterRules.HandleReply(_leader, reply, Gate.Now));
                break;
            case RegisterCommands.Post post when post.To == Own:
                Self.Tell(post.Message);
                break;
            case RegisterCommands.Post post:
                Context.Parent.Tell(post);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>Starts serving when this node may act at a new epoch, and stops when it no longer may.</summary>
    private void SyncEpoch()
    {
        var epoch = Gate.Epoch;
        if (_leader is not null && _leader.Epoch != epoch)
        {
            foreach (var (asker, seq) in _requesters.Values)
                asker.Tell(new LeadershipQueries.RegisterAnswer(LeadershipReplies.Interrupted(seq), null));
            _requesters.Clear();
            _leader = null;
            Gate.Registers = null;
            Gate.RegistersProblem = null;
            Timers.Cancel(nameof(Tick));
        }

        // Never start twice at one epoch: earlier and later writes of that epoch could not be distinguished.
        if (_leader is not null || epoch is not { } held || held <= _newest)
            return;
        _newest = held;
        _readingSince = Gate.Now;
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TickEvery);
        var state = Gate.Newest!.State;
        Apply(RegisterRules.StartReading(state.Self, state.Voters, held, Gate.Now));
    }

    private void HandleRequest(RegisterRequest request)
    {
        if (_leader is null)
        {
            Sender.Tell(new LeadershipQueries.RegisterAnswer(LeadershipReplies.NotAuthority(Gate) with { Seq = request.Seq }, null));
            return;
        }

        _requesters[++_tickets] = (Sender, request.Seq);
        Apply(RegisterRequests.HandleRequest(_leader, new PendingRegister(_tickets, request, Gate.Now), Gate.Now));
    }

    private void ForwardToReplica(RegisterReplicaRequest request)
    {
        // Created on demand, because most nodes do not vote and need no thread for a replica.
        if (_replica.IsNobody())
            _replica = Context.StartVital(RegisterReplicaActor.Props(_options.Registers, Gate), "shelf");
        _replica.Tell(request);
    }

    private void Apply(RegisterStep step)
    {
        _leader = step.State;
        Gate.Registers = _leader.Serves ? _leader.Registers : null;
        ReportAwaited(_leader);
        foreach (var effect in step.Effects)
            Execute(effect);
    }

    private void ReportAwaited(RegisterLeaderState leader)
    {
        var problem = leader.Awaited is { IsEmpty: false } awaited && Gate.Now - _readingSince >= WarnAfter
            ? $"the leader waits for {string.Join(" and ", awaited)}. Every voter must reply once if the fleet is new or has lost disks. "
                + "Start the missing voters, or leave them out with force-authority if they are permanently lost"
            : null;
        if (problem is not null && problem != Gate.RegistersProblem)
            Log.Warning("Stores cannot be placed and the voters cannot be changed, because {Problem}", problem);
        Gate.RegistersProblem = problem;
    }

    private void Execute(RegisterEffect effect)
    {
        switch (effect)
        {
            case RegisterEffect.Send send when send.Voter == Own:
                ForwardToReplica(send.Request);
                break;
            case RegisterEffect.Send send:
                Context.Parent.Tell(new RegisterCommands.Post(send.Voter, send.Request));
                break;
            case RegisterEffect.Answer answer when _requesters.Remove(answer.Ticket, out var caller):
                caller.Asker.Tell(new LeadershipQueries.RegisterAnswer(answer.Reply with { Seq = caller.Seq }, _leader!.Epoch));
                break;
            case RegisterEffect.Outbid outbid:
                Context.Parent.Tell(new LeadershipInput.Outbid(outbid.Voter, outbid.Epoch));
                break;
            case RegisterEffect.Found found:
                Write(found);
                break;
            case RegisterEffect.Answer:
                // The requester has gone.
                break;
        }
    }

    private void Write(RegisterEffect.Found found)
    {
        var voters = _leader!.Voters;
        if (found.Whole > voters.Voters.Length - voters.Majority || (found.Count == 0 && found.WereWhole == 0))
        {
            Log.Debug("{Count} registers at epoch {Epoch}", found.Count, _leader.Epoch);
        }
        else if (found.Whole == 0 && found.WereWhole > 0)
        {
            Log.Info("The voter set has changed. Merged {Count} registers at epoch {Epoch} from the voters' newest values", found.Count, _leader.Epoch);
        }
        else
        {
            Log.Error(
                "Only {Whole} of {Voters} voters still had all registers, but {Majority} are needed to rule out data loss. More disks were lost than "
                    + "the fleet tolerates. Recovered {Count} registers at epoch {Epoch} from the newest remaining values; the last changes may be lost.",
                found.Whole, voters.Voters.Length, voters.Majority, found.Count, _leader.Epoch);
        }
    }
}

/// <summary>Messages between the <see cref="RegistersActor"/> and the <see cref="LeadershipActor"/>.</summary>
internal static class RegisterCommands
{
    /// <summary>Notifies the registers that this node gained or lost an epoch. The gate has the current one.</summary>
    public sealed record EpochChanged : INoSerializationVerificationNeeded;

    /// <summary>Asks the leadership actor to send a message to a server. The message may be lost.</summary>
    public sealed record Post(string To, LeadershipMessage Message) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}

/// <summary>A pending request. <c>Ticket</c> identifies the caller, and <c>Since</c> is the time of arrival.</summary>
internal sealed record PendingRegister(long Ticket, RegisterRequest Request, TimeSpan Since);
