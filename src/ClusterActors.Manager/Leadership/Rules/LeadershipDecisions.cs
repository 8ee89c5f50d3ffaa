using System.Collections.Immutable;
using ClusterActors.Manager.Leadership.Database;
using static ClusterActors.Manager.Leadership.Rules.LeadershipInput;

namespace ClusterActors.Manager.Leadership.Rules;

/// <summary>
/// The leadership state machine of one node, in its roles as voter, candidate, leader and worker. It is pure: time and
/// randomness are passed in. The rules A1 to A16 are in src/ClusterActors.Manager/RULES.md.
/// </summary>
internal static class LeadershipDecisions
{
    /// <summary>Creates the initial state in a fleet with voters. The node is not the leader and remembers no lease that it granted.</summary>
    public static LeadershipStep Start(LeadershipStart start, TimeSpan now)
    {
        var voters = start.Ballot is { IsSoleVoter: false, IsUnused: false } kept && kept.Voters.Id.Version >= start.Voters.Id.Version
            ? kept.Voters
            : start.Voters;
        var ballot = start.Ballot is { } old && old.Voters.Id != voters.Id ? old.MovedTo(start.Self.Node, voters) : start.Ballot;
        var state = new LeadershipState
        {
            Rules = start.Rules,
            Self = start.Self,
            Rank = start.Rank,
            RankedBefore = start.RankedBefore,
            Voters = voters,
            ConfiguredLease = start.Voters.Lease,
            Settings = start.Rules.Settings(voters.Lease),
            Random = start.Random,
            GaveUpAt = now,
            LeaseSince = now,
            Fencing = start.IsWorker ? new FencingState { Fence = start.Fence, NextAskAt = now, FirstValidSeq = 1 } : null,
        };
        var step = LeadershipStep.Of(state.DrawDelay().ObserveEpoch(start.Fence?.Epoch ?? 0));
        if (ballot is not null || voters.Voters.Contains(start.Self.Node))
            step = VoterRequestHandler.Open(step, ballot, start.FreshIncarnation, now, onDisk: ballot == start.Ballot, start.BallotDamaged);
        if (voters.Id.Hash != start.Voters.Id.Hash)
            step = step.Log(new LeadershipNotice.ConfigurationOverruled(start.Voters, voters));
        return state.Method.RunDue(step, now);
    }

    /// <summary>
    /// Applies an input. Read <paramref name="now"/> before the call, because it is the send time of the messages.
    /// </summary>
    public static LeadershipStep Step(LeadershipState state, LeadershipInput input, TimeSpan now)
    {
        var step = LeaderRules.Expire(LeadershipStep.Of(state), now);
        step = input switch
        {
            FenceWritten written => Fencing.Written(step, written, now),
            FenceFailed failed => Fencing.Failed(step, failed, now),
            WorkerConnected connected => LeaderRules.AddWorker(step, connected, now),
            WorkerLeft left => LeaderRules.RemoveWorker(step, left),
            Order order => LeaderRules.Send(step, order, now),
            HandOver handOver => LeaderRules.HandOver(step, handOver, now),
            Outbid outbid => LeaderRules.HandleOutbid(step, outbid, now),
            LeaderReported reported => step.With(step.State.ObserveLeader(reported.Leader, reported.Epoch, now, secondHand: true)),
            _ => state.Method.Handle(step, input, now),
        };
        return state.Method.RunDue(step, now);
    }

    /// <summary>When the next <see cref="Tick"/> is due. An early or late tick is safe; a late one only adds delay.</summary>
    public static TimeSpan? DueAt(LeadershipState state) =>
        Earliest(state.LeaderState?.ExpiresAt(state.Settings), state.Release?.ElectionAt, state.Method.DueAt(state));

    /// <summary>Returns the earliest of the times that are set.</summary>
    public static TimeSpan? Earliest(params ReadOnlySpan<TimeSpan?> times)
    {
        TimeSpan? earliest = null;
        foreach (var time in times)
            earliest = earliest is null || time < earliest ? time : earliest;
        return earliest;
    }
}

/// <summary>An input to the leadership state machine.</summary>
internal closed record LeadershipInput
{
    private LeadershipInput()
    {
    }

    /// <summary>A message from another node or from this node.</summary>
    public sealed record Received(LeadershipMessage Message) : LeadershipInput;

    /// <summary>Time has passed.</summary>
    public sealed record Tick : LeadershipInput
    {
        public static readonly Tick Instance = new();
    }

    /// <summary>The ballot is durable.</summary>
    public sealed record BallotWritten(long Ticket) : LeadershipInput;

    /// <summary>
    /// The ballot write failed. <c>OnDisk</c> is the file's content now, or null if it is missing or unreadable.
    /// </summary>
    public sealed record BallotFailed(long Ticket, Ballot? OnDisk) : LeadershipInput;

    /// <summary>The fence is durable.</summary>
    public sealed record FenceWritten(long Ticket) : LeadershipInput;

    /// <summary>
    /// The fence write failed. <c>OnDisk</c> is the file's content now, or null if it is missing or unreadable.
    /// </summary>
    public sealed record FenceFailed(long Ticket, Fence? OnDisk) : LeadershipInput;

    /// <summary>The database has replied to <see cref="LeadershipEffect.AskDatabase"/>.</summary>
    public sealed record DatabaseReplied(DatabaseView View) : LeadershipInput
    {
        /// <summary>The other nodes that have a link to this one.</summary>
        public IEnumerable<KnownServer> Linked { get; init; } = [];
    }

    /// <summary>That request has failed or timed out. It may still take effect.</summary>
    public sealed record DatabaseFailed(string Reason) : LeadershipInput;

    /// <summary>A worker has connected.</summary>
    public sealed record WorkerConnected(string Node) : LeadershipInput;

    /// <summary>A worker has left the fleet.</summary>
    public sealed record WorkerLeft(string Node) : LeadershipInput;

    /// <summary>Sends a command to a worker, but only if this node may command it now.</summary>
    /// <param name="Worker">Null for a CshBBrain server, which does not support epochs and is never claimed.</param>
    /// <param name="Token">Identifies the command.</param>
    public sealed record Order(string? Worker, string Token) : LeadershipInput;

    /// <summary>Hands leadership over to <c>Target</c>.</summary>
    public sealed record HandOver(string Target) : LeadershipInput;

    /// <summary>The operator asks this node to become leader immediately, if no lease prevents it.</summary>
    public sealed record TakeOver : LeadershipInput
    {
        public static readonly TakeOver Instance = new();
    }

    /// <summary>This node is shutting down and starts no more elections.</summary>
    public sealed record Leave : LeadershipInput
    {
        public static readonly Leave Instance = new();
    }

    /// <summary>Another node reported the leader. Used to answer queries and to detect the successor after a handover.</summary>
    public sealed record LeaderReported(string Leader, long Epoch) : LeadershipInput;

    /// <summary>
    /// <c>Node</c> has taken part in a higher epoch than this leader's, which is possible after a lost ballot. The leader
    /// must win an epoch above it.
    /// </summary>
    public sealed record Outbid(string Node, long Epoch) : LeadershipInput;

    /// <summary>The operator readmits this voter after it lost its ballot.</summary>
    public sealed record Readmit : LeadershipInput
    {
        public static readonly Readmit Instance = new();
    }

    /// <summary>
    /// The operator confirms that a majority is lost and that the other voters are stopped. The new <c>Voters</c> must
    /// include this node.
    /// </summary>
    public sealed record Force(ImmutableArray<string> Voters) : LeadershipInput;
}

/// <summary>An action that results from a decision. Effects run in order.</summary>
internal closed record LeadershipEffect
{
    private LeadershipEffect()
    {
    }

    /// <summary>Sends a message, which may be lost. A message to this node is delivered like one from the network.</summary>
    public sealed record Send(string To, LeadershipMessage Message) : LeadershipEffect;

    /// <summary>
    /// Makes the ballot durable (write a temporary file, fsync, rename, fsync the directory), one write at a time. Reports
    /// <see cref="LeadershipInput.BallotWritten"/>, or rereads the file and reports
    /// <see cref="LeadershipInput.BallotFailed"/>.
    /// </summary>
    public sealed record WriteBallot(long Ticket, Ballot Ballot) : LeadershipEffect;

    /// <summary>
    /// Like <see cref="WriteBallot"/>, with <see cref="LeadershipInput.FenceWritten"/> and
    /// <see cref="LeadershipInput.FenceFailed"/>.
    /// </summary>
    public sealed record WriteFence(long Ticket, Fence Fence) : LeadershipEffect;

    /// <summary>
    /// Sends a request to the database. Reports <see cref="LeadershipInput.DatabaseReplied"/> or <see cref="LeadershipInput.DatabaseFailed"/>.
    /// </summary>
    public sealed record AskDatabase(DatabaseRequest Request) : LeadershipEffect;

    /// <summary>
    /// Queues a command that passed the fence. It runs in turn if <see cref="LeadershipState.MayRun"/> is still true.
    /// </summary>
    public sealed record Queue(WorkerRequest.Command Command) : LeadershipEffect;

    /// <summary>Reports that a command was not sent.</summary>
    public sealed record RefuseOrder(LeadershipInput.Order Order, OrderRefusal Reason) : LeadershipEffect;

    /// <summary>
    /// Rejects an operator's handover, takeover, readmit or force request. <c>Reason</c> says why and what to do.
    /// </summary>
    public sealed record RefuseRequest(LeadershipInput Request, string Reason) : LeadershipEffect;

    /// <summary>Reports an event for the log.</summary>
    public sealed record Log(LeadershipNotice Notice) : LeadershipEffect;
}

/// <summary>The result of a decision: the next state and the effects to run, in order.</summary>
internal sealed record LeadershipStep(LeadershipState State, ImmutableArray<LeadershipEffect> Effects)
{
    public static LeadershipStep Of(LeadershipState state) => new(state, []);

    public LeadershipStep With(LeadershipState state) => new(state, Effects);

    public LeadershipStep Then(LeadershipEffect effect) => new(State, Effects.Add(effect));

    public LeadershipStep Then(ImmutableArray<LeadershipEffect> effects) => effects.IsEmpty ? this : new(State, Effects.AddRange(effects));

    public LeadershipStep Send(string to, LeadershipMessage message) => Then(new LeadershipEffect.Send(to, message));

    /// <summary>Sends a message to every voter, including this node if it is one.</summary>
    public LeadershipStep SendToVoters(LeadershipMessage message)
    {
        var effects = Effects.ToBuilder();
        foreach (var voter in State.Voters.Voters)
            effects.Add(new LeadershipEffect.Send(voter, message));
        return new LeadershipStep(State, effects.ToImmutable());
    }

    public LeadershipStep SendToOtherVoters(LeadershipMessage message)
    {
        var step = this;
        foreach (var voter in State.Voters.Voters)
        {
            if (voter != State.Self.Node)
                step = step.Send(voter, message);
        }
        return step;
    }

    public LeadershipStep Log(LeadershipNotice notice) => Then(new LeadershipEffect.Log(notice));

    /// <summary>Writes the ballot, and runs <paramref name="after"/> once it is durable.</summary>
    public LeadershipStep Write(Ballot ballot, params ImmutableArray<LeadershipEffect> after)
    {
        var ticket = State.Ticket + 1;
        var voter = State.Voter! with { Ballot = ballot, Pending = new PendingWrite(ticket, after) };
        return With(State with { Ticket = ticket, Voter = voter }).Then(new LeadershipEffect.WriteBallot(ticket, ballot));
    }

    /// <summary>Writes the fence, and runs <paramref name="after"/> once it is durable.</summary>
    public LeadershipStep Write(Fence fence, params ImmutableArray<LeadershipEffect> after)
    {
        var ticket = State.Ticket + 1;
        var fencing = State.Fencing! with { Fence = fence, Pending = new PendingWrite(ticket, after) };
        return With(State with { Ticket = ticket, Fencing = fencing }).Then(new LeadershipEffect.WriteFence(ticket, fence));
    }
}

/// <summary>The inputs for a node's initial state.</summary>
internal sealed record LeadershipStart
{
    /// <summary>This node, with a run id that was never used before.</summary>
    public required ManagerRun Self { get; init; }

    /// <summary>The configured voters. A newer set on disk overrides them.</summary>
    public required VoterSet Voters { get; init; }

    /// <summary>See <see cref="LeadershipState.Rank"/>. Null for a witness and a worker.</summary>
    public int? Rank { get; init; }

    /// <inheritdoc cref="LeadershipState.RankedBefore"/>
    public ImmutableArray<string> RankedBefore { get; init; } = [];

    /// <summary>Whether the node is a worker and therefore has a fence.</summary>
    public bool IsWorker { get; init; }

    /// <summary>
    /// The ballot on disk; null if it is missing or unreadable. Every node reads it, because a newer set may have made it a
    /// voter.
    /// </summary>
    public Ballot? Ballot { get; init; }

    /// <summary>Whether the ballot file exists but is unreadable, so that its promise is unknown.</summary>
    public bool BallotDamaged { get; init; }

    /// <summary>The fence on disk; null when it is missing or unreadable.</summary>
    public Fence? Fence { get; init; }

    /// <summary>A random id, used if a new ballot is needed.</summary>
    public required string FreshIncarnation { get; init; }

    public required RandomStream Random { get; init; }

    public LeadershipRules Rules { get; init; } = LeadershipRules.Standard;
}

/// <summary>Why a command was not sent to a worker.</summary>
internal enum OrderRefusal
{
    /// <summary>This node may not act as leader now (<c>not-authority</c>).</summary>
    NotLeader,

    /// <summary>The worker has not acknowledged the leader's claim yet (<c>unreachable</c>).</summary>
    NotClaimed,
}
