using System.Collections.Immutable;
using System.Globalization;
using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Leadership.Rules.LeadershipInput;

namespace ClusterActors.Manager.Leadership.Database;

/// <summary>
/// The election by a lease in a database (rules D1 to D11 in src/ClusterActors.Manager/RULES.md). Every write is a compare-and-set,
/// and every node measures time on its own clock. The virtual members let a test weaken a rule, and show that it is needed.
/// </summary>
internal class LeaseElection : ILeaderElection
{
    public static readonly LeaseElection Instance = new();

    // A heartbeat is half as frequent as a renewal, which keeps twenty nodes near twenty statements a second.
    private const int RenewalsPerHeartbeat = 2;

    // A small fleet can afford to look as often as the leader writes, and so notices its loss sooner.
    private const int SmallFleet = 5;
    private const int LeasesUntilUnlisted = 2;

    // Two candidates see the last renewal up to one heartbeat apart.
    private const int HeartbeatsOfHeadStart = 2;

    /// <summary>Creates the initial state of a node. Its fence stays unknown until the database has replied (D6).</summary>
    public LeadershipStep Start(ListedNode self, bool isWorker, TimeSpan lease, TimeSpan now) => RunDue(
        LeadershipStep.Of(new LeadershipState
        {
            Method = this,
            Database = new DatabaseState(self, new FleetLeases(lease, lease)) { NextAt = now },
            Rules = LeadershipRules.Standard,
            Self = self.Run,
            Voters = VoterSet.None,
            ConfiguredLease = lease,
            Settings = LeadershipSettings.Of(lease),
            Random = default,
            GaveUpAt = now,
            Fencing = isWorker ? new FencingState() : null,
        }),
        now);

    public LeadershipStep Handle(LeadershipStep step, LeadershipInput input, TimeSpan now) => input switch
    {
        DatabaseReplied replied => HandleReply(step, replied, now),
        DatabaseFailed failed => HandleFailure(step, failed.Reason, now),
        Received { Message: var foreign } when foreign.Set != VoterSet.None.Id => step.Log(new LeadershipNotice.OtherVoters(foreign.From.Node)),
        Received { Message: WorkerRequest request } => Fencing.Receive(step, request, now),
        Received { Message: WorkerReply reply } => LeaderRules.HandleWorkerReply(step, reply, now),
        Received { Message: Transfer } => AskNow(step, now),
        Leave => AskNow(step.With(step.State with { Leaving = true, LeaderState = null }), now),
        TakeOver => step.Then(new LeadershipEffect.RefuseRequest(input, $"there is no leader to hand over: {step.State.Database!.WhyNoLeader(now)}")),
        _ => step,
    };

    public LeadershipStep SeekHigherEpoch(LeadershipStep step, TimeSpan now) =>
        step.State.LeaderState is { } leader ? step.With(step.State.ObserveEpoch(leader.Epoch + 1)) : step;

    public LeadershipStep RunDue(LeadershipStep step, TimeSpan now)
    {
        if (step.State.Release is { } release && now >= release.ElectionAt)
            step = step.With(step.State with { Release = null }).Log(new LeadershipNotice.SuccessorMissing(release.Epoch, release.Target));
        if (!(now >= DueAt(step.State)))
            return step;

        var state = step.State.NextSeq();
        var (database, change) = (state.Database!, ChangeOf(state, now));

        // A node that has just started or stalled needs a moment to link to the leader.
        var hasHadTime = now - database.ReachableSince > state.Settings.Lease && !database.Standing.IsResuming(state.Settings.Lease, now);
        var side = database.Standing.CutOff is not null && hasHadTime ? database.Standing.Side : 0;
        var lifetime = state.Settings.Lease * LeasesUntilUnlisted;
        var request = new DatabaseRequest(database.Self with { Side = side }, state.HighestSeen, lifetime, state.Leaving, change)
        {
            Objection = database.Standing.Objection,
        };
        var sent = new SentRequest(request, now, IsRenewal: change is not null && change.Next.Epoch == state.LeaderState?.Epoch);
        var pace = state.Settings.RenewEvery * (database.Leases.Shortest / state.Settings.Lease);
        var interval = pace * (change?.Next.Holder is not null || database.View?.Others.Length < SmallFleet ? 1 : RenewalsPerHeartbeat);
        return step.With(state with { Database = database with { Pending = sent, NextAt = now + interval } }).Then(new LeadershipEffect.AskDatabase(request));
    }

    public TimeSpan? DueAt(LeadershipState state) => state.Database! switch
    {
        { Pending: not null } => null,
        { Failure: not null } database => database.NextAt,
        var database => LeadershipDecisions.Earliest(database.NextAt, MustRelease(state) ? database.UnchangedSince : MayTakeAt(state)),
    };

    /// <summary>Whether the lease shows every change that was ever acknowledged (D4).</summary>
    protected virtual bool IsCurrent(DatabaseView view) => view.IsLeaseCurrent;

    /// <summary>Whether two replies show that the lease was not written in between (D3).</summary>
    protected virtual bool IsUnchanged(DatabaseView before, DatabaseView after) => before.Server == after.Server && before.Lease?.Token == after.Lease?.Token;

    /// <summary>Until when a write lets its sender act. It counts from before the request, which may have been delayed (D2).</summary>
    protected virtual TimeSpan ValidUntil(LeadershipSettings settings, TimeSpan sentAt, TimeSpan now) => sentAt + settings.Validity;

    /// <summary>The longest lease of any leader whose writes a failover may have lost (D4, D10).</summary>
    private static TimeSpan LongestLease(LeadershipState state) =>
        state.Database!.CurrentDuration > state.Database.Leases.Longest ? state.Database.CurrentDuration : state.Database.Leases.Longest;

    private static LeadershipStep AskNow(LeadershipStep step, TimeSpan now) =>
        step.With(step.State with { Database = step.State.Database! with { NextAt = now } });

    private static LeadershipStep HandleFailure(LeadershipStep step, string reason, TimeSpan now)
    {
        var (state, database) = (step.State, step.State.Database!);

        // A single timeout can be a stall of this node, which more links would make worse (D11).
        var mayBeStall = database.Failure is null && now - database.Pending?.At > state.Settings.Validity && database.Standing.Candidate is null;
        var next = database with
        {
            Pending = null,
            Failure = reason,
            ReachableSince = null,
            NextAt = now + state.Settings.RenewEvery,
            Standing = database.Standing.Failed(),
            Links = mayBeStall ? database.Links : database.Links.Failed(now),
        };
        return step.With(state with { Database = next }).Log(new LeadershipNotice.DatabaseLost(reason));
    }

    /// <summary>Takes the epochs and the leader from a reply.</summary>
    private static LeadershipState Learn(LeadershipState state, DatabaseView view, bool isRenewed, TimeSpan now)
    {
        state = state.ObserveEpoch(view.Epoch).ObserveEpoch(view.Lease?.Epoch ?? 0);
        if (state.Fencing is { Fence: null } fencing)
            state = state with { Fencing = fencing with { Fence = new Fence(view.Lease?.Epoch ?? 0, null) } };
        if (isRenewed && view.Lease is { Holder: { } holder } lease && holder.Node != state.Self.Node)
            state = state.ObserveLeader(holder.Node, lease.Epoch, now);

        // A successor that has stopped meanwhile is not worth waiting for.
        return state is { Leaving: true, Release: { } release } && !IsListed(view, release.Target) ? state with { Release = null } : state;
    }

    /// <summary>Hands leadership to a node that has just reported more nodes on its side than this leader has (D9).</summary>
    private static LeadershipStep GiveWay(LeadershipStep step, TimeSpan now)
    {
        var (state, standing) = (step.State, step.State.Database!.Standing);

        // Until the nodes have noticed a new leader, their rows are about the previous one.
        if (!state.MayAct(now) || now - state.LeaderState!.WonAt < state.Settings.Validity)
            return step;
        var larger = state.Database!.View!.Others
            .Where(other => other.IsManager && other.Side > standing.Side && standing.Writers.TryGetValue(other.Run.Run, out var wroteAt) && wroteAt == now)
            .MaxBy(other => other.Side);
        return larger is null
            ? step
            : LeaderRules.HandOver(step.Log(new LeadershipNotice.Outnumbered(standing.Side, larger)), new HandOver(larger.Run.Node), now);
    }

    private static bool IsListed(DatabaseView view, string address) => view.Others.Any(other => other.Run.Node == address);

    /// <summary>Whether this node has given up an epoch that the lease still shows, so that no other node needs to wait for it (D5).</summary>
    private bool MustRelease(LeadershipState state) =>
        state is { LeaderState: null, Database.View: { } view } && (state.Leaving || state.Release is not null)
            && view.Lease?.Holder == state.Self && IsCurrent(view);

    /// <summary>Returns from when this node may take the lease at a higher epoch; null if it does not want to (D3, D4).</summary>
    private TimeSpan? MayTakeAt(LeadershipState state)
    {
        if (state is not
            {
                Leaving: false,
                Release: null,
                LeaderState: null,
                Database: { View: { } view, Self.IsManager: var isManager, UnchangedSince: var since },
            })
            return null;
        var longest = LongestLease(state);
        if (view.Lease is not { } lease)
            return isManager ? since + (state.HighestSeen == 0 ? TimeSpan.Zero : longest) : null;
        var isOwn = lease.Holder == state.Self || (lease.Holder is null && lease.Successor == state.Self.Node);

        // A candidate that all nodes are linked to goes first, because a member's lease ends when it has no link to a new leader (D9, D11).
        if (!isOwn && state.Database.Standing.Silent > 0 && LinkChoice.IsPartial(view))
            since += state.Settings.RenewEvery * RenewalsPerHeartbeat * HeartbeatsOfHeadStart;
        return lease switch
        {
            _ when !isManager && !isOwn => null,
            _ when !IsCurrent(view) => since + (lease.Duration > longest ? lease.Duration : longest),
            _ when isOwn => since,
            { Holder: not null } => since + lease.Duration,
            { Successor: { } successor } when IsListed(view, successor) => since + state.Settings.SuccessorWithin,
            _ => since,
        };
    }

    private LeaseChange? ChangeOf(LeadershipState state, TimeSpan now)
    {
        if (state.Database is not { View: { } view, Standing.Witness: null, Leases.Longest: var duration })
            return null;
        if (state.LeaderState is { } leader)
            return To(state.HighestSeen > leader.Epoch ? state.HighestSeen + 1 : leader.Epoch, state.Self, null);
        if (MustRelease(state))
            return To(view.Lease!.Epoch, null, state.Release?.Target);
        return now >= MayTakeAt(state) ? To(state.HighestSeen + 1, state.Self, null) : null;

        LeaseChange To(long epoch, ManagerRun? holder, string? successor) => new(
            view.Server,
            view.Lease?.Token,
            new LeaseRow(string.Create(CultureInfo.InvariantCulture, $"{state.Self.Run}-{state.Seq}"), view.Server, epoch, holder, successor, duration));
    }

    private LeadershipStep HandleReply(LeadershipStep step, DatabaseReplied replied, TimeSpan now)
    {
        var (database, lease) = (step.State.Database!, step.State.Settings.Lease);
        if (database.Pending is not { } sent)
            return step;
        ImmutableArray<KnownServer> peers = [.. replied.Linked.Where(peer => now - peer.At < lease)];
        var standing = database.Standing.Locate(replied.View.Identity, peers, lease, now);
        step = step.With(step.State with { Database = database with { Standing = standing, Leases = database.Leases.Observe(lease, replied.Linked, now) } });
        return standing.Objection is { } objection ? HandleFailure(step, objection, now) : GiveWay(HandleView(step, replied.View, sent, peers, now), now);
    }

    private LeadershipStep HandleView(LeadershipStep step, DatabaseView view, SentRequest sent, ImmutableArray<KnownServer> peers, TimeSpan now)
    {
        var (state, before) = (step.State, step.State.Database!);
        var isRenewed = before.View?.Lease?.Token != view.Lease?.Token;
        var isTwin = before.View is not null && view.Lease?.Holder is { } holder && holder.Node == state.Self.Node && holder != state.Self;
        var unchangedSince = before.View is { } last && IsUnchanged(last, view) ? before.UnchangedSince : now;
        var named = now - unchangedSince < state.Settings.Validity ? view.Lease?.Holder?.Node ?? view.Lease?.Successor : null;
        var standing = before.Standing.Observe(before.View, view, peers, named == state.Self.Node ? null : named, state.Settings.Lease, now);

        // A starting node links to the others only after their next heartbeat, so it looks for that more often.
        var soon = now + (state.Settings.RenewEvery / 2);
        var database = before with
        {
            View = view,
            CurrentDuration = view is { IsLeaseCurrent: true, Lease.Duration: var duration } ? duration : before.CurrentDuration,
            Standing = standing,
            NextAt = soon < before.NextAt && view.Others.Any(other => !standing.Writers.ContainsKey(other.Run.Run)) ? soon : before.NextAt,
            UnchangedSince = unchangedSince,
            AskedAt = sent.At,
            Pending = null,
            Failure = null,
            ReachableSince = before.View?.Identity == view.Identity ? before.ReachableSince ?? now : now,
            SharesAddress = isRenewed ? isTwin : before.SharesAddress,
        };
        database = database with { Links = before.Links.Observe(database, peers, state.Settings, now) };
        step = step.With(Learn(state with { Database = database }, view, isRenewed, now));
        if (before.Failure is not null)
            step = step.Log(new LeadershipNotice.DatabaseRegained());
        if (sent.Request.Change is { Next: var written } && written.Token == view.Lease?.Token)
            step = HandleWritten(step, written, sent, before.View!, now);
        else if (step.State.LeaderState is { } leader)
            step = view.Lease?.Holder == state.Self
                ? AskNow(step, now)
                : step.With(step.State with { LeaderState = null }).Log(new LeadershipNotice.Expired(leader.Epoch));

        var hasLeft = sent.Request.IsLeaving && !MustRelease(step.State);
        return step.With(step.State with { Database = step.State.Database! with { HasLeft = hasLeft } });
    }

    private LeadershipStep HandleWritten(LeadershipStep step, LeaseRow written, SentRequest sent, DatabaseView replaced, TimeSpan now)
    {
        var state = step.State;
        if (written.Holder is null)
            return written.Successor is { } successor ? step.Send(successor, new Transfer(state.Self, state.Voters.Id, written.Epoch)) : step;

        // An epoch that has expired or was handed over is never revived.
        var validUntil = ValidUntil(state.Settings, sent.At, now);
        if (now >= validUntil || state.Leaving || state.Release is not null || (sent.IsRenewal && state.LeaderState is null))
            return step;
        var hasExpired = IsCurrent(replaced) && replaced.Lease is { Holder: { } holder } old && holder != state.Self && old.Epoch == written.Epoch - 1;
        var leader = sent.IsRenewal
            ? state.LeaderState! with { LateUntil = state.LeaderState.LateAsOf(state.Settings, now) }
            : new LeaderState { Epoch = written.Epoch, WonAt = now, NextRenewalAt = now, ExpiredEpoch = hasExpired ? written.Epoch - 1 : null };
        step = step.With((state with { LeaderState = leader with { ValidUntil = validUntil } }).ObserveLeader(state.Self.Node, written.Epoch, now));
        return LeaderRules.ClaimWorkers(sent.IsRenewal ? step : step.Log(new LeadershipNotice.BecameLeader(written.Epoch)), now);
    }
}
