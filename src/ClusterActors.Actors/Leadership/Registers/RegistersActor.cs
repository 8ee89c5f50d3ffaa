using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Leadership.Rules;
using ClusterActors.Actors.Logs;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Leadership.Registers;

/// <summary>
/// Serves registers by <see cref="RegisterRules"/> while this node is the leader, and forwards a leader's requests to the
/// local replica. It has one behavior. The state of an epoch is discarded when the epoch ends.
/// </summary>
internal sealed class RegistersActor : UntypedActor, IWithTimers
{
    private sealed record Tick : INoSerializationVerificationNeeded
    {
        public static Tick Instance { get; } = new();
    }

    private static readonly TimeSpan TickEvery = TimeSpan.FromMilliseconds(250);

    private readonly ILoggingAdapter _log = Context.GetPartLogger();
    private readonly LeadershipPlan _plan;
    private readonly Dictionary<long, (IActorRef Asker, string? Seq)> _askers = [];
    private IActorRef _replica = ActorRefs.Nobody;
    private RegisterLeaderState? _holding;
    private long _newest;
    private long _tickets;

    public RegistersActor(LeadershipPlan plan) => _plan = plan;

    public ITimerScheduler Timers { get; set; } = null!;

    private LeadershipGate Gate => _plan.Gate;

    private string Own => Gate.Newest!.State.Self.Node;

    public static Props Props(LeadershipPlan plan) => Akka.Actor.Props.Create(() => new RegistersActor(plan));

    // The child keeps what it has read from disk. A failed request is sent again.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(Decider.From(Directive.Resume));

    protected override void OnReceive(object message)
    {
        Follow();
        switch (message)
        {
            case RegisterCommands.Look:
                break;
            case Tick:
                if (_holding is not null)
                    Apply(RegisterRules.Tick(_holding, Gate.Now));
                break;
            case LeadershipQueries.Register query:
                HandleRequest(query.Request);
                break;
            case RegisterReplicaRequest request:
                Hand(request);
                break;
            case RegisterReplicaReply reply:
                if (_holding is not null)
                    Apply(RegisterRules.HandleReply(_holding, reply, Gate.Now));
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
    private void Follow()
    {
        var epoch = Gate.Epoch;
        if (_holding is not null && _holding.Epoch != epoch)
        {
            foreach (var (asker, seq) in _askers.Values)
                asker.Tell(new LeadershipQueries.RegisterAnswer(LeadershipReplies.Interrupted(seq), null));
            _askers.Clear();
            _holding = null;
            Timers.Cancel(nameof(Tick));
        }

        // Never start twice at one epoch: earlier and later writes of that epoch could not be distinguished.
        if (_holding is not null || epoch is not { } held || held <= _newest)
            return;
        _newest = held;
        Timers.StartPeriodicTimer(nameof(Tick), Tick.Instance, TickEvery);
        var state = Gate.Newest!.State;
        Apply(RegisterRules.StartReading(state.Self, state.Voters, held, Gate.Now));
    }

    private void HandleRequest(RegisterRequest request)
    {
        if (_holding is null)
        {
            Sender.Tell(new LeadershipQueries.RegisterAnswer(LeadershipReplies.NotAuthority(Gate) with { Seq = request.Seq }, null));
            return;
        }

        _askers[++_tickets] = (Sender, request.Seq);
        Apply(RegisterRequests.HandleRequest(_holding, new PendingRegister(_tickets, request, Gate.Now), Gate.Now));
    }

    private void Hand(RegisterReplicaRequest request)
    {
        // Created on demand, because most nodes do not vote and need no thread for a replica.
        if (_replica.IsNobody())
            _replica = Context.ActorOf(RegisterReplicaActor.Props(_plan.Registers, Gate), "shelf");
        _replica.Tell(request);
    }

    private void Apply(RegisterStep step)
    {
        _holding = step.State;
        foreach (var effect in step.Effects)
            Carry(effect);
    }

    private void Carry(RegisterEffect effect)
    {
        switch (effect)
        {
            case RegisterEffect.Send send when send.Voter == Own:
                Hand(send.Request);
                break;
            case RegisterEffect.Send send:
                Context.Parent.Tell(new RegisterCommands.Post(send.Voter, send.Request));
                break;
            case RegisterEffect.Answer answer when _askers.Remove(answer.Ticket, out var who):
                who.Asker.Tell(new LeadershipQueries.RegisterAnswer(answer.Reply with { Seq = who.Seq }, _holding!.Epoch));
                break;
            case RegisterEffect.Outbid outbid:
                Context.Parent.Tell(new LeadershipInput.Outbid(outbid.Voter, outbid.Epoch));
                break;
            case RegisterEffect.Found found:
                Write(found);
                break;
        }
    }

    private void Write(RegisterEffect.Found found)
    {
        var voters = _holding!.Voters;
        if (found.Whole >= voters.Majority || (found.Count == 0 && found.WereWhole == 0))
        {
            _log.Debug("{Count} registers at epoch {Epoch}", found.Count, _holding.Epoch);
        }
        else if (found.Whole == 0 && found.WereWhole > 0)
        {
            _log.Info("The voter set has changed. Merged {Count} registers at epoch {Epoch} from the voters' newest values", found.Count, _holding.Epoch);
        }
        else
        {
            _log.Error(
                "Only {Whole} of {Voters} voters still had all registers, but {Majority} are needed to rule out data loss. More disks were lost than the fleet tolerates. Recovered {Count} registers at epoch {Epoch} from the newest remaining values; the last changes may be lost.",
                found.Whole, voters.Voters.Length, voters.Majority, found.Count, _holding.Epoch);
        }
    }
}

/// <summary>Messages between the <see cref="RegistersActor"/> and the <see cref="LeadershipActor"/>.</summary>
internal static class RegisterCommands
{
    /// <summary>Notifies the registers that this node gained or lost an epoch. The gate has the current one.</summary>
    public sealed record Look : INoSerializationVerificationNeeded
    {
        public static Look Instance { get; } = new();
    }

    /// <summary>Asks the leadership actor to send a message to a server. The message may be lost.</summary>
    public sealed record Post(string To, LeadershipMessage Message) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}

/// <summary>A pending request. <c>Ticket</c> identifies the caller, and <c>Since</c> is the time of arrival.</summary>
internal sealed record PendingRegister(long Ticket, RegisterRequest Request, TimeSpan Since);
