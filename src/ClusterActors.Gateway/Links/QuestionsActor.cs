using System.Globalization;
using Akka.Actor;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Gateway.Links;

/// <summary>Sends this node's requests to other servers. A request to the leader gets exactly one reply or a timeout.</summary>
internal sealed class QuestionsActor : UntypedActor, IWithTimers
{
    /// <summary>A request to the leader. <c>Dial</c> maintains the link; it is null if no leader is known or linked.</summary>
    public sealed record AskLeader(GatewayCommands.ILeaderQuestion Question, IActorRef? Dial) : INoSerializationVerificationNeeded;

    /// <summary>Queries the live Akka.Cluster (PROTOCOL.md section 4.7). Replies to earlier queries are then ignored.</summary>
    /// <param name="Known">The live members of this node's cluster.</param>
    /// <param name="Dials">The actors that maintain the links to the managers.</param>
    public sealed record AskCluster(IReadOnlyList<string> Known, IReadOnlyDictionary<HostAndPort, IActorRef> Dials) : INoSerializationVerificationNeeded;

    /// <summary>Ends the wait for a placement from any other leader, which may be frozen. A failover needs that report at the new one.</summary>
    public sealed record LeaderChanged(IActorRef? Dial) : INoSerializationVerificationNeeded;

    private sealed record Late : INoSerializationVerificationNeeded;

    private sealed record Question(Action<Reply?> Answer, Action<string> Fail);

    /// <summary>The prefix of <c>seq</c> in this actor's requests.</summary>
    public const string SeqPrefix = "ask-";

    /// <summary>The timeout of a request.</summary>
    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    private const int MaxPending = 1024;

    private readonly TimeProvider _time;
    private readonly TimeSpan _timeout;
    private readonly long _start;
    private PendingRequests<Question> _pending = new(MaxPending);
    private (long Number, IActorRef Dial)? _placement;
    private long _last;
    private long _clusterRound;

    public QuestionsActor(TimeProvider time, TimeSpan timeout)
    {
        _time = time;
        _timeout = timeout;
        _start = time.GetTimestamp();
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => _time.GetElapsedTime(_start);

    public static Props Props(TimeProvider time, TimeSpan timeout) => Akka.Actor.Props.Create(() => new QuestionsActor(time, timeout));

    protected override void OnReceive(object message)
    {
        var replyTo = Sender;
        switch (message)
        {
            case AskLeader { Dial: null } ask:
                Fail(replyTo, ask.Question, "no leader is known, or there is no link to it");
                break;
            case AskLeader ask:
                if (ask.Question is GatewayCommands.AskPlacement && !_pending.IsFull)
                    _placement = (_last + 1, ask.Dial);
                Send(
                    Request(ask.Question),
                    ask.Dial,
                    new Question(reply => Answer(replyTo, ask.Question, reply), reason => Fail(replyTo, ask.Question, reason)));
                break;
            case AskCluster ask:
                var round = ++_clusterRound;
                foreach (var (manager, dial) in ask.Dials)
                    Send(new ClusterQuery(ask.Known), dial, new Question(reply => Answer(replyTo, manager, round == _clusterRound ? reply : null), _ => { }));
                break;
            case LinkEvents.Answered answered
                when long.TryParse(answered.Seq.AsSpan(SeqPrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var number):
                (_pending, var question) = _pending.Complete(number);
                question?.Answer(answered.Reply);
                break;
            case LeaderChanged changed:
                if (_placement is not { } asked || asked.Dial.Equals(changed.Dial))
                    break;
                (_pending, var overtaken) = _pending.Complete(asked.Number);
                overtaken?.Fail("another node has become the leader");
                break;
            case Late:
                Expire();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Send(Message request, IActorRef dial, Question question)
    {
        if (_pending.IsFull)
        {
            question.Fail($"{MaxPending} requests to the leader are already pending");
            return;
        }

        _pending = _pending.Add(++_last, question, Now + _timeout);
        if (!Timers.IsTimerActive(nameof(Late)))
            Timers.StartSingleTimer(nameof(Late), new Late(), _timeout);
        dial.Tell(new LinkEvents.Ask(request with { Seq = string.Create(CultureInfo.InvariantCulture, $"{SeqPrefix}{_last}") }, Self));
    }

    private void Expire()
    {
        // Read the clock once: by a second reading the next deadline may have passed, and a timer rejects a negative delay.
        var now = Now;
        (_pending, var late) = _pending.Expire(now);
        foreach (var question in late)
            question.Fail($"the leader did not answer within {_timeout.TotalSeconds:0.#} s");
        if (!_pending.IsEmpty)
            Timers.StartSingleTimer(nameof(Late), new Late(), _pending.NextDue - now);
    }

    /// <summary>Forwards a manager's reply. A missing, late or malformed reply is dropped.</summary>
    private static void Answer(IActorRef replyTo, HostAndPort manager, Reply? reply)
    {
        if (reply?.Code == FailureCode.UnknownAction)
            replyTo.Tell(new GatewayEvents.ClusterAnswered(manager, [], Forming: false));
        else if (reply is not null && ClusterAnswer.TryRead(reply, out var answer, out _))
            replyTo.Tell(new GatewayEvents.ClusterAnswered(manager, answer!.Members, answer.Forming));
    }

    private static Message Request(GatewayCommands.ILeaderQuestion question) => question switch
    {
        GatewayCommands.AskRegister { Query: RegisterQuery.CompareAndSet set } => new RegisterRequest(set.Name) { Revision = set.Revision, Value = set.Value },
        GatewayCommands.AskRegister { Query: var read } => new RegisterRequest(read.Name),
        GatewayCommands.AskWorkers workers => new WorkersRequest(workers.Origin),
        GatewayCommands.AskPlacement placement => new PlacementRequest(placement.Report),
        GatewayCommands.AskLastCopies stopping => new InventoryRequest.Stopping(stopping.Node),
        GatewayCommands.AskView view => new ViewRequest { Events = view.Events },
        GatewayCommands.AskAllocation allocation => allocation.Request,
        _ => throw new ArgumentException($"{question.GetType().Name} is not a request to the leader.", nameof(question)),
    };

    private static void Answer(IActorRef replyTo, GatewayCommands.ILeaderQuestion question, Reply? reply)
    {
        if (reply is null)
            Fail(replyTo, question, "the link to the leader is not open");
        else if (question is GatewayCommands.AskRegister register && RegisterReply.TryRead(reply, out var result, out _))
            replyTo.Tell(new GatewayEvents.RegisterAnswered(register.Query.Ticket, Outcome(result!)));
        else if (question is GatewayCommands.AskWorkers asked && reply.IsDone && WorkerLists.Read(reply) is { } workers)
            replyTo.Tell(new GatewayEvents.WorkersAnswered(asked.Ticket, workers.Settled, workers.Workers));
        else if (question is GatewayCommands.AskPlacement)
            replyTo.Tell(new GatewayEvents.PlacementAnswered(reply));
        else if (question is GatewayCommands.AskLastCopies)
            replyTo.Tell(new GatewayEvents.LastCopiesAnswered(reply));
        else if (question is GatewayCommands.AskView)
            replyTo.Tell(new GatewayEvents.ViewAnswered(reply));
        else if (question is GatewayCommands.AskAllocation)
            replyTo.Tell(new GatewayEvents.AllocationAnswered(reply));
        else
            Fail(replyTo, question, reply.IsDone ? "the leader sent a reply that cannot be read" : $"{reply.Code}: {reply.Msg}");
    }

    private static RegisterOutcome Outcome(RegisterReply result) =>
        result.IsConflict ? new RegisterOutcome.Conflict(result.Revision, result.Value) : new RegisterOutcome.Value(result.Revision, result.Value);

    private static void Fail(IActorRef replyTo, GatewayCommands.ILeaderQuestion question, string reason)
    {
        if (question is GatewayCommands.AskRegister register)
            replyTo.Tell(new GatewayEvents.RegisterAnswered(register.Query.Ticket, new RegisterOutcome.Unavailable(reason)));
        else if (question is GatewayCommands.AskWorkers workers)
            replyTo.Tell(new GatewayEvents.WorkersUnavailable(workers.Ticket, reason));
        else if (question is GatewayCommands.AskPlacement)
            replyTo.Tell(new GatewayEvents.PlacementAnswered(Reply.Failed(FailureCode.Unreachable, reason)));
        else if (question is GatewayCommands.AskLastCopies)
            replyTo.Tell(new GatewayEvents.LastCopiesAnswered(Reply.Failed(FailureCode.Unreachable, reason)));
        else if (question is GatewayCommands.AskView)
            replyTo.Tell(new GatewayEvents.ViewAnswered(Reply.Failed(FailureCode.Unreachable, reason)));
        else
            replyTo.Tell(new GatewayEvents.AllocationAnswered(Reply: null));
    }
}
