using ClusterActors.Manager.Leadership.Registers;

namespace ClusterActors.Manager.Leadership.Rules;

/// <summary>How a voter replies to candidates, leaders and workers that lost their fence.</summary>
internal static class VoterRules
{
    /// <summary>Replies to one request. If the ballot changes, the reply is sent once the ballot is durable.</summary>
    public static LeadershipStep Answer(LeadershipStep step, VoterRequest request, TimeSpan now)
    {
        var state = step.State;
        var voter = state.Voter!;

        // The voter set may have changed while the request was queued.
        if (request.Set != state.Voters.Id)
            return step;
        return request switch
        {
            VoterRequest.PreVote ask => step.Send(ask.From.Node, Reply(state, voter, ask, JudgePreVote(state, voter, ask, now))),
            VoterRequest.Vote ask => Vote(step, voter, ask, now),
            VoterRequest.Renew renewal => Renew(step, voter, renewal, now),
            VoterRequest.GetPromised =>
                step.Send(request.From.Node, Reply(state, voter, request, state.Rules.MayAnswer(voter.Ballot) ? VoterRefusal.None : VoterRefusal.NotAdmitted)),
        };
    }

    /// <summary>Builds a reply from the current ballot.</summary>
    public static VoterReply Reply(LeadershipState state, VoterState voter, VoterRequest request, VoterRefusal refusal) => new(
        state.Self,
        state.Voters.Id,
        request.From.Run,
        request.Seq,
        request.Epoch,
        refusal,
        voter.Ballot.Promised,
        voter.Ballot.Incarnation,
        voter.Ballot.Table);

    private static VoterRefusal JudgePreVote(LeadershipState state, VoterState voter, VoterRequest.PreVote ask, TimeSpan now) =>
        Judge(state, voter, ask, state.Rules.GrantsPreVoteDespiteLease(IsExempt(state, voter, ask, ask.Released)), now);

    private static LeadershipStep Vote(LeadershipStep step, VoterState voter, VoterRequest.Vote ask, TimeSpan now)
    {
        var state = step.State;
        var refusal = Judge(state, voter, ask, IsExempt(state, voter, ask, ask.Released), now);
        if (refusal != VoterRefusal.None)
            return step.Send(ask.From.Node, Reply(state, voter, ask, refusal));

        var handedOver = voter.LeaseHolder != ask.From && state.Rules.IsReleased(ask.Released, voter.Ballot.Promised);
        voter = voter with
        {
            Ballot = voter.Ballot with { Promised = ask.Epoch, VotedFor = ask.From },
            LeaseUntil = state.Rules.LeaseAfterVote(voter.LeaseUntil, now + state.Settings.VoteLease, handedOver),
            LeaseHolder = ask.From,
        };
        return WriteThenReply(step, voter, ask);
    }

    private static LeadershipStep Renew(LeadershipStep step, VoterState voter, VoterRequest.Renew renewal, TimeSpan now)
    {
        var state = step.State;
        if (!state.Rules.MayAnswer(voter.Ballot))
        {
            return step.With(state with { Voter = voter with { MayBeInNewFleet = false } })
                .Send(renewal.From.Node, Reply(state, voter, renewal, VoterRefusal.NotAdmitted));
        }

        if (!state.Rules.AcceptsRenewal(voter.Ballot, renewal))
            return step.Send(renewal.From.Node, Reply(state, voter, renewal, VoterRefusal.Promised));

        voter = voter with
        {
            LeaseUntil = Later(voter.LeaseUntil, now + state.Settings.Lease),
            SupportsUntil = Later(voter.SupportsUntil, now + state.Settings.Validity),
            LeaseHolder = renewal.From,
        };
        state = (state with { Voter = voter }).ObserveLeader(renewal.From.Node, renewal.Epoch, now);
        var ballot = renewal.Epoch > voter.Ballot.Promised ? voter.Ballot with { Promised = renewal.Epoch, VotedFor = renewal.From } : voter.Ballot;

        // The longer leases from before a change have run out, so a restart need not wait for them any more (A15).
        if (ballot.LongestLease > state.Voters.Lease && now >= Later(voter.SilentUntil, state.LeaseSince + ballot.LongestLease))
            ballot = ballot with { LongestLease = state.Voters.Lease };
        return ReferenceEquals(ballot, voter.Ballot)
            ? step.With(state).Send(renewal.From.Node, Reply(state, voter, renewal, VoterRefusal.None))
            : WriteThenReply(step.With(state), voter with { Ballot = ballot }, renewal);
    }

    private static TimeSpan Later(TimeSpan one, TimeSpan other) => one > other ? one : other;

    // The lease may be set before the ballot is durable, because it only restricts the voter.
    private static LeadershipStep WriteThenReply(LeadershipStep step, VoterState voter, VoterRequest request)
    {
        var state = step.State with { Voter = voter };
        return step.With(state).Write(voter.Ballot, new LeadershipEffect.Send(request.From.Node, Reply(state, voter, request, VoterRefusal.None)));
    }

    private static VoterRefusal Judge(LeadershipState state, VoterState voter, VoterRequest ask, bool inSpiteOfLease, TimeSpan now)
    {
        if (!state.Rules.MayAnswer(voter.Ballot))
            return VoterRefusal.NotAdmitted;
        if (now < voter.SilentUntil)
            return VoterRefusal.Silent;
        if (ask.Epoch <= voter.Ballot.Promised)
            return VoterRefusal.Promised;
        return now >= voter.LeaseUntil || inSpiteOfLease ? VoterRefusal.None : VoterRefusal.Leased;
    }

    private static bool IsExempt(LeadershipState state, VoterState voter, VoterRequest ask, long? released) =>
        voter.LeaseHolder == ask.From || state.Rules.IsReleased(released, voter.Ballot.Promised);
}

/// <summary>Passes inputs to a voter one at a time, and queues them while its ballot is being written.</summary>
internal static class VoterRequestHandler
{
    /// <summary>Starts a voter.</summary>
    /// <param name="step">The step so far.</param>
    /// <param name="ballot">The stored ballot; null if it is missing or unreadable.</param>
    /// <param name="incarnation">A random id, used if a new ballot is needed.</param>
    /// <param name="now">The current time.</param>
    /// <param name="onDisk">Whether the file matches <paramref name="ballot"/>.</param>
    /// <param name="damaged">Whether the file exists but is unreadable. Then even a single voter promises nothing.</param>
    public static LeadershipStep Open(
        LeadershipStep step, Ballot? ballot, string incarnation, TimeSpan now, bool onDisk = true, bool damaged = false)
    {
        var state = step.State;
        var used = ballot ?? Ballot.Fresh(state.Self.Node, incarnation, state.Voters);
        if (damaged)
            used = used with { Admitted = false };
        var longest = used.LongestLease > state.Voters.Lease ? used.LongestLease : state.Voters.Lease;

        // A single voter needs no silent period if it last voted for an earlier run of itself, which has ended.
        var silence = used.IsSoleVoter && (used.VotedFor?.Node ?? state.Self.Node) == state.Self.Node ? TimeSpan.Zero : longest;
        var isEmpty = state.Rules.StartsEmpty(hasBallotFile: ballot is not null || damaged, state.HighestSeen);
        state = state.ObserveEpoch(used.Promised) with
        {
            Voter = new VoterState { Ballot = used, LeaseUntil = now, SilentUntil = now + silence, NextAskAt = now, MayBeInNewFleet = isEmpty },
        };
        step = VoteCount.Learn(step.With(state), used.Table, now);
        if (ballot is null)
            step = VoteCount.Forget(step, incarnation, now);
        return ballot is null || !onDisk || ballot.LongestLease < longest ? step.Write(used with { LongestLease = longest }) : step;
    }

    /// <summary>Handles an input, or queues it during a ballot write.</summary>
    public static LeadershipStep Receive(LeadershipStep step, LeadershipInput input, TimeSpan now)
    {
        if (step.State.Voter is not { } voter)
        {
            return input is LeadershipInput.Readmit or LeadershipInput.Force
                ? step.Then(new LeadershipEffect.RefuseRequest(
                    input, $"{step.State.Self.Node} is not a voter; send the request to one of {string.Join(", ", step.State.Voters.Voters)}"))
                : step;
        }
        if (voter.Pending is null)
            return Handle(step, input, now);
        return voter.Waiting.Count >= LeadershipSettings.MaxWaiting
            ? step.Log(new LeadershipNotice.Dropped())
            : step.With(step.State with { Voter = voter with { Waiting = voter.Waiting.Add(input) } });
    }

    /// <summary>Runs the effects that waited for the ballot to be durable.</summary>
    public static LeadershipStep Written(LeadershipStep step, LeadershipInput.BallotWritten written, TimeSpan now)
    {
        if (step.State.Voter is not { Pending: { } pending } voter || pending.Ticket != written.Ticket)
            return step;
        return DrainQueue(step.With(step.State with { Voter = voter with { Pending = null } }).Then(pending.After), now);
    }

    /// <summary>Handles a failed write. No reply is sent. The voter has promised only what the file now contains.</summary>
    public static LeadershipStep Failed(LeadershipStep step, LeadershipInput.BallotFailed failed, TimeSpan now)
    {
        var state = step.State;
        if (state.Voter is not { Pending: { } pending } voter || pending.Ticket != failed.Ticket)
            return step;
        step = step.Log(new LeadershipNotice.BallotNotWritten(failed.OnDisk is not null));
        if (failed.OnDisk is { } ballot)
        {
            step = step.With(state with { Voter = voter with { Ballot = ballot, Pending = null, Readmission = null } });
            return DrainQueue(ballot.Voters.Id == state.Voters.Id ? step : ChangeOfVoters.SwitchTo(step, ballot.Voters, now), now);
        }

        var incarnation = state.Random.NextBits(out var rest).ToString("x16", null);
        var waiting = voter.Waiting;
        step = Open(step.With(state with { Random = rest }), null, incarnation, now);
        return step.With(step.State with { Voter = step.State.Voter! with { Waiting = waiting } });
    }

    private static LeadershipStep DrainQueue(LeadershipStep step, TimeSpan now)
    {
        while (step.State.Voter is { Pending: null, Waiting: { IsEmpty: false } waiting } voter)
        {
            step = step.With(step.State with { Voter = voter with { Waiting = waiting.RemoveAt(0) } });
            step = Handle(step, waiting[0], now);
        }
        return step;
    }

    private static LeadershipStep Handle(LeadershipStep step, LeadershipInput input, TimeSpan now) => input switch
    {
        LeadershipInput.Received { Message: VoterRequest request } => VoterRules.Answer(step, request, now),
        LeadershipInput.Received { Message: IncarnationMessage.Confirm confirm } => Admission.Answer(step, confirm, now),
        LeadershipInput.Received { Message: IncarnationMessage.Confirmed confirmed } => Admission.HandleConfirmed(step, confirmed, now),
        LeadershipInput.Received { Message: IncarnationMessage.Readmit readmit } => Readmitting.Answer(step, readmit, now),
        LeadershipInput.Received { Message: IncarnationMessage.Readmitted readmitted } => Readmitting.HandleReadmitted(step, readmitted, now),
        LeadershipInput.Received { Message: VoterSetMessage.Announcement announcement } => ChangeOfVoters.Adopt(step, announcement.Voters, now),
        LeadershipInput.Readmit => Readmitting.StartReadmission(step, now),
        LeadershipInput.Force force => ForcedAuthority.HandleForce(step, force, now),
        _ => step,
    };
}

/// <summary>Checks a message's voter set, records its epoch and incarnations, and routes it to the matching rules.</summary>
internal static class Inbox
{
    public static LeadershipStep HandleMessage(LeadershipStep step, LeadershipInput.Received received, TimeSpan now)
    {
        var message = received.Message;
        if (message is VoterSetMessage.Announcement announcement)
            return ChangeOfVoters.ShouldAdopt(step.State, announcement) ? ChangeOfVoters.HandleVoterSet(step, received, announcement, now) : step;
        if (message.Set != step.State.Voters.Id)
            return HandleOtherVoterSet(step, message, now);

        return message switch
        {
            VoterRequest request => VoterRequestHandler.Receive(step.With(step.State.ObserveEpoch(request.Epoch)), received, now),
            IncarnationMessage => VoterRequestHandler.Receive(step, received, now),
            VoterReply reply => HandleReply(step, reply, now),
            Transfer transfer => Election.HandleTransfer(step, transfer, now),
            WorkerRequest request => Fencing.Receive(step, request, now),
            WorkerReply reply => LeaderRules.HandleWorkerReply(step, reply, now),
            VoterSetMessage or RegisterReplicaRequest or RegisterReplicaReply => step,
        };
    }

    private static LeadershipStep HandleReply(LeadershipStep step, VoterReply reply, TimeSpan now)
    {
        if (reply.Run != step.State.Self.Run)
            return step;
        step = VoteCount.Learn(step.With(step.State.ObserveEpoch(reply.Promised)), reply.Table, now);
        return reply.Epoch == 0 ? Fencing.HandleVoterReply(step, reply) : Election.HandleVote(LeaderRules.HandleRenewalReply(step, reply, now), reply, now);
    }

    // A worker checks only the epoch. It needs the voters only if its fence is lost.
    private static LeadershipStep HandleOtherVoterSet(LeadershipStep step, LeadershipMessage message, TimeSpan now)
    {
        var own = step.State.Voters;
        var from = message.From.Node;
        if (message.Set.Version > own.Id.Version || (message.Set.Version == own.Id.Version && step.State.Voter is null && message is not VoterSetMessage))
            step = step.Send(from, new VoterSetMessage.Ask(step.State.Self, own.Id));
        else if (message.Set.Version < own.Id.Version)
            step = step.Send(from, new VoterSetMessage.Announcement(step.State.Self, own));
        else
            step = step.Log(new LeadershipNotice.OtherVoters(from));

        return message switch
        {
            WorkerRequest request => Fencing.Receive(step, request, now),
            WorkerReply reply => step.With(step.State.ObserveEpoch(reply.Fence)),
            VoterRequest request when message.Set.Version == own.Id.Version && step.State.Voter is { } voter =>
                step.Send(from, VoterRules.Reply(step.State, voter, request, VoterRefusal.OtherVoters)),
            _ => step,
        };
    }
}
