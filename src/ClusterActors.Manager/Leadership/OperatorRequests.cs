using System.Globalization;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Logs;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Leadership;

/// <summary>
/// Tracks the operators' pending leadership requests. One handover and one takeover may run at a time, and further ones are
/// refused. Used by one actor only.
/// </summary>
/// <param name="log">The audit log.</param>
/// <param name="throttle">Throttles repeated refusals.</param>
/// <param name="submit">Submits an input to the state machine.</param>
/// <param name="prepare">Promotes a server to manager.</param>
internal sealed class OperatorRequests(ILoggingAdapter log, LogThrottle throttle, Action<LeadershipInput> submit, Action<string> prepare)
{
    private sealed record TakeOver(IActorRef Requester, TimeSpan Since);

    /// <summary>A request that changes the ballot. <c>Outcome</c> returns its reply, or null while it is pending.</summary>
    private sealed record VoterOperation(IActorRef Requester, TimeSpan Until, Func<LeadershipSnapshot, TimeSpan, Reply?> Outcome);

    // Shorter than a link's reply timeout. A voter's silent period may be longer than that.
    private static readonly TimeSpan OperationTimeout = TimeSpan.FromSeconds(10);

    private (IActorRef Asker, Handover Handover)? _handover;
    private TakeOver? _takeOver;
    private VoterOperation? _operation;
    private string? _refusal;

    // The request being handled. An immediate refusal shares one throttled audit line with its request.
    private (string Kind, string What, string By, string From)? _asked;

    /// <summary>The earliest deadline of a pending request.</summary>
    public TimeSpan? DueAt => _operation is { } operation && !(_handover?.Handover.Until < operation.Until) ? operation.Until : _handover?.Handover.Until;

    public void Handle(object request, IActorRef asker, LeadershipSnapshot newest, LeadershipGate gate)
    {
        switch (request)
        {
            case LeadershipQueries.Move move:
                Audit(nameof(move), $"authority moves to {move.Request.Node}", move.Request.By, move.From);
                HandOver(move.Request.Node ?? "", asker, newest, gate);
                break;
            case LeadershipQueries.Force force:
                Audit(nameof(force), $"authority is forced, voters {string.Join(", ", force.Request.Voters)}", force.Request.By, force.From);
                Force(force.Request, asker, newest, gate.Now);
                break;
            case LeadershipQueries.Readmit readmit:
                Audit(nameof(readmit), "readmit this voter", readmit.Request.By, readmit.From);
                Readmit(asker, newest, gate.Now);
                break;
        }

        WriteAuditEntry();
    }

    /// <summary>
    /// Handles a refusal by the state machine. A handover or takeover is refused immediately, a voter request in its turn.
    /// </summary>
    public void Refused(LeadershipEffect.RefuseRequest refused)
    {
        if (refused.Request is LeadershipInput.HandOver or LeadershipInput.TakeOver)
        {
            _refusal = refused.Reason;
        }
        else if (_operation is { } operation)
        {
            _operation = null;
            Answer(operation.Requester, Reply.Failed(FailureCode.BadRequest, refused.Reason));
        }
    }

    /// <summary>Completes a request if the notice is its outcome.</summary>
    public void HandleNotice(LeadershipNotice notice, LeadershipSnapshot newest, TimeSpan now)
    {
        if (_takeOver is { } takeOver && notice is LeadershipNotice.BecameLeader or LeadershipNotice.ElectionLost)
        {
            _takeOver = null;
            Answer(takeOver!.Requester, notice is LeadershipNotice.BecameLeader holds
                ? Handover.Done(newest.Node, newest.State.Self.Node, holds.Epoch, now - takeOver.Since)
                : NotElected(newest, now));
        }

        if (_operation is { } operation && notice is LeadershipNotice.BallotNotWritten)
        {
            _operation = null;
            Answer(operation.Requester, Reply.Failed(FailureCode.Internal, "the ballot cannot be written to disk; nothing has changed"));
        }
    }

    /// <summary>Replies to the requests that have finished and advances the others.</summary>
    public void AnswerSettled(LeadershipSnapshot newest, TimeSpan now)
    {
        if (_operation is { } operation && Outcome(operation, newest, now) is { } done)
        {
            _operation = null;
            Answer(operation.Requester, done);
        }

        // An election also ends without a notice when the voter set changes.
        if (_takeOver is { } takeOver && newest.State is { CandidateState: null, LeaderState: null })
        {
            _takeOver = null;
            Answer(takeOver.Requester, NotElected(newest, now));
        }

        if (_handover is not { } open)
            return;
        var handover = open.Handover;
        if (handover.IsReady(newest.Servers.GetValueOrDefault(handover.Target), now))
            Release(open.Asker, handover, newest.State, now);
        else if (handover.Outcome(newest, now) is { } reply)
            End(reply);
    }

    private void HandOver(string node, IActorRef asker, LeadershipSnapshot newest, LeadershipGate gate)
    {
        var (state, now) = (newest.State, gate.Now);
        if (!state.MayAct(now))
        {
            if (node == newest.Node && !HasOtherLeader(state, now))
                StartElection(asker, newest, now);
            else
                Answer(asker, LeadershipReplies.NotAuthority(gate));
        }
        else if (node == newest.Node)
        {
            Answer(asker, Handover.Done(node, state.Self.Node, state.LeaderState!.Epoch, TimeSpan.Zero));
        }
        else if (_handover is { } open)
        {
            Answer(asker, Reply.Failed(FailureCode.Conflict, $"a handover to {open.Handover.Node} is already in progress; wait for its result"));
        }
        else if (Find(node, newest) is { } target)
        {
            StartHandover(asker, node, target, state, now);
        }
        else
        {
            Answer(asker, Reply.Failed(FailureCode.UnknownNode, Unknown(node, newest)));
        }
    }

    // A manager that votes already receives the reports of every worker.
    private void StartHandover(IActorRef asker, string node, KnownServer target, LeadershipState state, TimeSpan now)
    {
        var name = target.Status.Address;
        var isKnown = target.IsManager && state.Voters.Voters.Contains(name);
        _handover = (asker, new Handover(node, name, now, now + Handover.PreparationTimeout, isKnown ? 0 : state.Workers.Count));
        if (!isKnown)
            prepare(name);
    }

    private static Reply? Outcome(VoterOperation operation, LeadershipSnapshot newest, TimeSpan now)
    {
        if (newest.State.Voter?.Pending is null && operation.Outcome(newest, now) is { } done)
            return done;
        return now < operation.Until
            ? null
            : Reply.Failed(FailureCode.Timeout, "the ballot has not been written yet; check the voters with status before you try again");
    }

    // The state machine may still refuse the release.
    private void Release(IActorRef asker, Handover handover, LeadershipState state, TimeSpan now)
    {
        if (state.LeaderState is not { } leaderState)
        {
            End(Reply.Failed(FailureCode.Conflict, $"this server lost leadership before it could hand over to {handover.Node}"));
            return;
        }

        _handover = (asker, handover.Release(leaderState.Epoch, state.Settings, now));
        _refusal = null;
        submit(new LeadershipInput.HandOver(handover.Target));
        if (_refusal is { } reason)
            End(Reply.Failed(FailureCode.Conflict, reason));
    }

    private void StartElection(IActorRef asker, LeadershipSnapshot newest, TimeSpan now)
    {
        if (_takeOver is not null)
        {
            Answer(asker, Reply.Failed(FailureCode.Conflict, $"{newest.Node} is already taking over; wait for the result"));
            return;
        }

        _refusal = null;
        submit(LeadershipInput.TakeOver.Instance);
        if (_refusal is { } reason)
            Answer(asker, Reply.Failed(FailureCode.Conflict, reason));
        else
            _takeOver = new TakeOver(asker, now);
    }

    private void Force(ForceAuthorityRequest request, IActorRef asker, LeadershipSnapshot newest, TimeSpan now)
    {
        var before = newest.State.Voters.Id;
        Do(new LeadershipInput.Force([.. request.Voters]), asker, now, (after, _) => after.State.Voters.Id == before
            ? null
            : Reply.Done(
                new Parameter("node", newest.Node),
                new Parameter("voters", string.Join(',', after.State.Voters.Voters)),
                new Parameter("epoch", after.State.Voter!.Ballot.Promised.ToString(CultureInfo.InvariantCulture)),
                new Parameter("silent", Milliseconds(after.State.Voter.Ballot.LongestLease))));
    }

    private void Readmit(IActorRef asker, LeadershipSnapshot newest, TimeSpan since) => Do(
        LeadershipInput.Readmit.Instance, asker, since, (after, now) => after.State.Voter switch
        {
            { Ballot: { Admitted: true } ballot } => Reply.Done(
                new Parameter("node", newest.Node),
                new Parameter("epoch", ballot.Promised.ToString(CultureInfo.InvariantCulture)),
                new Parameter("took", Milliseconds(now - since))),
            { Readmission.AdmittedAt: { } at } when now - since >= OperationTimeout => Reply.Failed(
                FailureCode.Timeout, $"the other voters have replied; {newest.Node} can vote in {Milliseconds(at - now)} ms"),
            _ when now - since >= OperationTimeout => Reply.Failed(
                FailureCode.Timeout,
                $"{newest.Node} keeps trying and will be readmitted once a majority of the voters, not counting itself, "
                    + $"has replied: {NoLeader.Why(after, now)}"),
            _ => null,
        });

    private void Do(LeadershipInput input, IActorRef asker, TimeSpan now, Func<LeadershipSnapshot, TimeSpan, Reply?> outcome)
    {
        if (_operation is not null)
        {
            Answer(asker, Reply.Failed(FailureCode.Conflict, "another request to this voter is in progress; wait for its result"));
            return;
        }

        _operation = new VoterOperation(asker, now + OperationTimeout, outcome);
        submit(input);
    }

    private void End(Reply reply)
    {
        var asker = _handover!.Value.Asker;
        _handover = null;
        Answer(asker, reply);
    }

    private void Answer(IActorRef asker, Reply reply)
    {
        if (!reply.IsDone && _asked is { } asked)
        {
            _asked = null;
            throttle.Log(log, LogLevel.InfoLevel, $"{asked.Kind} {asked.From} {reply.Code}",
                "audit: {Request} by {By} from {From}: not done, {Code}: {Reason}", asked.What, asked.By, asked.From, reply.Code!, reply.Msg!);
        }
        else
        {
            WriteAuditEntry();
            log.Info("audit: a request about authority is {Outcome}", reply.IsDone ? "done" : $"not done, {reply.Code}: {reply.Msg}");
        }

        asker.Tell(new LeadershipQueries.Answer(reply));
    }

    private void Audit(string kind, string what, string? by, string from) => _asked = (kind, what, Wording.Name(by ?? "anonymous"), from);

    private void WriteAuditEntry()
    {
        if (_asked is not { } asked)
            return;
        _asked = null;
        log.Info("audit: {Request} by {By} from {From}", asked.What, asked.By, asked.From);
    }

    /// <summary>Whether another leader was seen so recently that the request must go to it.</summary>
    private static bool HasOtherLeader(LeadershipState state, TimeSpan now) =>
        state.Leader is { } leader && leader.Node != state.Self.Node && now - leader.LastSeenAt < state.Settings.Validity;

    private static KnownServer? Find(string node, LeadershipSnapshot newest) =>
        newest.Servers.Values.FirstOrDefault(server => server.IsLinked && server.Status.Node == node);

    private static string Unknown(string node, LeadershipSnapshot newest)
    {
        const int shown = 5;
        var known = newest.Servers.Values.Where(server => server.IsLinked).Select(server => server.Status.Node).Order(StringComparer.Ordinal).ToArray();
        var list = known.Length == 0 ? "no other server is connected" : $"connected servers: {string.Join(", ", known.Take(shown))}";
        return $"no server '{node}' that could become leader is connected to this one; {list}"
            + (known.Length > shown ? $" and {known.Length - shown} more" : "");
    }

    private static Reply NotElected(LeadershipSnapshot newest, TimeSpan now) =>
        Reply.Failed(FailureCode.NotAuthority, $"{newest.Node} was not elected: {NoLeader.Why(newest, now)}");

    private static string Milliseconds(TimeSpan time) => time.TotalMilliseconds.ToString("0", CultureInfo.InvariantCulture);
}

/// <summary>
/// A handover that an operator requested. It has two states, each with a timeout. While preparing, the target becomes a
/// manager and enough workers connect to it. After the release, the handover waits for a newer leader.
/// </summary>
/// <param name="Node">The target's node id.</param>
/// <param name="Target">The target's cluster address.</param>
/// <param name="Since">When the handover was requested.</param>
/// <param name="Until">The deadline of the current state.</param>
/// <param name="Workers">How many workers should report to the target before it takes over.</param>
/// <param name="Released">The released epoch; null while preparing.</param>
internal sealed record Handover(string Node, string Target, TimeSpan Since, TimeSpan Until, int Workers, long? Released = null)
{
    /// <summary>How long a new manager waits for the workers to connect. After that it takes over anyway.</summary>
    public static readonly TimeSpan PreparationTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Whether the target can take over now.</summary>
    public bool IsReady(KnownServer? target, TimeSpan now) =>
        Released is null && (now >= Until || (target is { IsManager: true } && target.Status.Workers >= Workers));

    /// <summary>The state after the release.</summary>
    public Handover Release(long epoch, LeadershipSettings settings, TimeSpan now) =>
        this with { Released = epoch, Until = now + settings.SuccessorWithin + settings.VoteTimeout };

    /// <summary>Returns the reply, or null while the handover is pending.</summary>
    public Reply? Outcome(LeadershipSnapshot newest, TimeSpan now)
    {
        if (Released is not { } released)
            return null;
        if (newest.State.Leader is { } leader && leader.Epoch > released)
        {
            return leader.Node == Target
                ? Done(Node, Target, leader.Epoch, now - Since)
                : Reply.Failed(FailureCode.Conflict, $"{newest.NodeOf(leader.Node)} took over instead of {Node}");
        }

        return now < Until
            ? null
            : Reply.Failed(FailureCode.Timeout, $"{Node} did not become leader after the handover; the managers will elect a new leader");
    }

    /// <summary>Builds the reply that names the new leader.</summary>
    public static Reply Done(string node, string name, long epoch, TimeSpan took)
    {
        var (host, port) = HostAndPort.TryParse(name, out var address) ? (address.Host, address.Port) : (name, 0);
        return Reply.Done(
            new Parameter("node", node),
            new Parameter("ip", host),
            new Parameter("port", port.ToString(CultureInfo.InvariantCulture)),
            new Parameter("epoch", epoch.ToString(CultureInfo.InvariantCulture)),
            new Parameter("took", took.TotalMilliseconds.ToString("0.##", CultureInfo.InvariantCulture)));
    }
}
