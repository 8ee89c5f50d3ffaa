namespace ClusterActors.Manager.Leadership.Rules;

/// <summary>The leader's rules: renewal, claiming workers, sending commands, handover and expiry.</summary>
internal static class LeaderRules
{
    /// <summary>Drops an expired epoch permanently and starts one election for a higher epoch (A10).</summary>
    public static LeadershipStep Expire(LeadershipStep step, TimeSpan now)
    {
        var state = step.State;
        if (state.LeaderState is not { } leader || now < leader.ExpiresAt(state.Settings))
            return step;
        step = step.With(state with { LeaderState = null, GaveUpAt = now }).Log(new LeadershipNotice.Expired(leader.Epoch));
        return state.CandidateState is null ? state.Method.SeekHigherEpoch(step, now) : step;
    }

    /// <summary>Sends a renewal if one is due, and claims the workers that have not acknowledged yet.</summary>
    public static LeadershipStep Renew(LeadershipStep step, TimeSpan now)
    {
        if (step.State.LeaderState is not { } leader || now < leader.NextRenewalAt)
            return step;
        var state = step.State.NextSeq();
        var settings = state.Settings;
        leader = leader with
        {
            NextRenewalAt = now + settings.RenewEvery,
            Renewals = leader.Renewals.RemoveAll(old => old.SentAt + settings.Validity <= now).Add(new Renewal(state.Seq, now)),
        };
        step = step.With(state with { LeaderState = leader })
            .SendToVoters(new VoterRequest.Renew(state.Self, state.Voters.Id, state.Seq, leader.Epoch));
        return ClaimWorkers(step, now);
    }

    /// <summary>Handles a voter's reply if it belongs to a renewal.</summary>
    public static LeadershipStep HandleRenewalReply(LeadershipStep step, VoterReply reply, TimeSpan now)
    {
        var state = step.State;
        if (state.LeaderState is not { } leader || reply.Epoch != leader.Epoch || Find(leader, reply.Seq) is not { } renewal)
            return step;
        if (!reply.Granted)
            return HandleNewerEpoch(step, leader, reply.Promised, reply.From.Node, now);
        if (!state.Voters.Voters.Contains(reply.From.Node) || !state.Rules.Counts(state.Known, reply.From.Node, reply.Incarnation))
            return step;

        var acted = leader.MayAct(now);
        leader = VoteCount.Validate(state, Acknowledge(leader, new Acknowledgement(reply.From.Node, reply.Incarnation, renewal.SentAt)));
        step = step.With(state with { LeaderState = leader });
        if (!leader.MayAct(now))
            return step;
        step = step.With(step.State.ObserveLeader(state.Self.Node, leader.Epoch, now));
        return acted ? ChangeOfVoters.ElectIfDue(step, now) : ClaimWorkers(step.Log(new LeadershipNotice.BecameLeader(leader.Epoch)), now);
    }

    public static LeadershipStep HandleWorkerReply(LeadershipStep step, WorkerReply reply, TimeSpan now)
    {
        step = step.With(step.State.ObserveEpoch(reply.Fence));
        if (step.State.LeaderState is not { } leader || reply.Run != step.State.Self.Run || reply.Epoch != leader.Epoch)
            return step;
        if (reply.Verdict != FenceVerdict.Accepted)
            return HandleNewerEpoch(step, leader, reply.Verdict == FenceVerdict.AnotherLeader ? reply.Fence + 1 : reply.Fence, reply.From.Node, now);
        return leader.Claimed.Contains(reply.From.Node)
            ? step
            : step.With(step.State with { LeaderState = leader with { Claimed = leader.Claimed.Add(reply.From.Node) } });
    }

    /// <summary>Handles the report of a higher epoch.</summary>
    public static LeadershipStep HandleOutbid(LeadershipStep step, LeadershipInput.Outbid outbid, TimeSpan now)
    {
        step = step.With(step.State.ObserveEpoch(outbid.Epoch));
        return step.State.LeaderState is { } leader ? HandleNewerEpoch(step, leader, outbid.Epoch, outbid.Node, now) : step;
    }

    /// <summary>
    /// Claims a worker that has connected. A known worker is claimed again, because it may have lost its fence.
    /// </summary>
    public static LeadershipStep AddWorker(LeadershipStep step, LeadershipInput.WorkerConnected connected, TimeSpan now)
    {
        step = RemoveWorker(step, new LeadershipInput.WorkerLeft(connected.Node));
        return ClaimWorkers(step.With(step.State with { Workers = step.State.Workers.Add(connected.Node) }), now, connected.Node);
    }

    /// <summary>Removes a worker that has left the fleet.</summary>
    public static LeadershipStep RemoveWorker(LeadershipStep step, LeadershipInput.WorkerLeft left)
    {
        var state = step.State with { Workers = step.State.Workers.Remove(left.Node) };
        return step.With(state.LeaderState is { } leader ? state with { LeaderState = leader with { Claimed = leader.Claimed.Remove(left.Node) } } : state);
    }

    /// <summary>Sends a command if this node may command the worker now. Every command passes through here.</summary>
    public static LeadershipStep Send(LeadershipStep step, LeadershipInput.Order order, TimeSpan now)
    {
        var state = step.State;
        if (!state.MayAct(now))
            return step.Then(new LeadershipEffect.RefuseOrder(order, OrderRefusal.NotLeader));
        if (order.Worker is { } worker && !state.MayCommand(worker, now))
            return step.Then(new LeadershipEffect.RefuseOrder(order, OrderRefusal.NotClaimed));
        state = state.NextSeq();
        return step.With(state)
            .Send(order.Worker ?? "", new WorkerRequest.Command(state.Self, state.Voters.Id, state.Seq, state.LeaderState!.Epoch, order.Token));
    }

    /// <summary>Gives up the epoch permanently, and only then notifies the target (A9).</summary>
    public static LeadershipStep HandOver(LeadershipStep step, LeadershipInput.HandOver request, TimeSpan now)
    {
        var state = step.State;
        if (!state.MayAct(now))
            return step.Then(new LeadershipEffect.RefuseRequest(request, $"{state.Self.Node} is not the leader; send the request to the leader"));
        if (state.CandidateState is not null)
            return step.Then(new LeadershipEffect.RefuseRequest(request, $"{state.Self.Node} is being elected at a newer epoch; try again in a moment"));
        if (request.Target == state.Self.Node)
            return step.Then(new LeadershipEffect.RefuseRequest(request, $"{state.Self.Node} is already the leader; the target must be another server"));

        var epoch = state.LeaderState!.Epoch;
        return step.With(state with { LeaderState = null, Release = new Release(epoch, request.Target, now + state.Settings.SuccessorWithin) })
            .Log(new LeadershipNotice.Released(epoch, request.Target))
            .Send(request.Target, new Transfer(state.Self, state.Voters.Id, epoch));
    }

    /// <summary>Claims the workers that have not acknowledged this epoch, or only one of them.</summary>
    public static LeadershipStep ClaimWorkers(LeadershipStep step, TimeSpan now, string? only = null)
    {
        var state = step.State;
        if (!state.MayAct(now))
            return step;
        state = state.NextSeq();
        var claim = new WorkerRequest.Claim(state.Self, state.Voters.Id, state.Seq, state.LeaderState!.Epoch);
        step = step.With(state);
        foreach (var worker in state.Workers)
        {
            if (!state.LeaderState.Claimed.Contains(worker) && (only is null || worker == only))
                step = step.Send(worker, claim);
        }
        return step;
    }

    // The leader keeps its epoch during the election, because a majority may still acknowledge it.
    private static LeadershipStep HandleNewerEpoch(LeadershipStep step, LeaderState leader, long newer, string node, TimeSpan now)
    {
        if (newer <= leader.Epoch || step.State.CandidateState is not null)
            return step;
        return step.State.Method.SeekHigherEpoch(step.Log(new LeadershipNotice.Outdated(leader.Epoch, newer, node)), now);
    }

    private static Renewal? Find(LeaderState leader, long seq)
    {
        foreach (var renewal in leader.Renewals)
        {
            if (renewal.Seq == seq)
                return renewal;
        }
        return null;
    }

    private static LeaderState Acknowledge(LeaderState leader, Acknowledgement newer)
    {
        for (var i = 0; i < leader.Acknowledged.Length; i++)
        {
            var older = leader.Acknowledged[i];
            if (older.Voter != newer.Voter)
                continue;
            return older.Incarnation == newer.Incarnation && older.SentAt >= newer.SentAt
                ? leader
                : leader with { Acknowledged = leader.Acknowledged.SetItem(i, newer) };
        }
        return leader with { Acknowledged = leader.Acknowledged.Add(newer) };
    }
}
