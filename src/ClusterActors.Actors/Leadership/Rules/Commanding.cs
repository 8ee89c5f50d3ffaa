namespace ClusterActors.Actors.Leadership.Rules;

/// <summary>The leader's rules: renewal, claiming workers, sending commands, handover and expiry.</summary>
internal static class Commanding
{
    /// <summary>Drops an expired epoch permanently and starts one election for a higher epoch (A10).</summary>
    public static LeadershipStep Lapse(LeadershipStep step, TimeSpan now)
    {
        var state = step.State;
        if (state.LeaderState is not { } holding || now < holding.LapsesAt(state.Settings))
            return step;
        step = step.With(state with { LeaderState = null, GaveUpAt = now }).Say(new LeadershipNotice.Lapsed(holding.Epoch));
        return state.CandidateState is null ? Election.Stand(step, now) : step;
    }

    /// <summary>Sends a renewal if one is due, and claims the workers that have not acknowledged yet.</summary>
    public static LeadershipStep Renew(LeadershipStep step, TimeSpan now)
    {
        if (step.State.LeaderState is not { } holding || now < holding.NextRenewalAt)
            return step;
        var state = step.State.NextSeq();
        var settings = state.Settings;
        holding = holding with
        {
            NextRenewalAt = now + settings.RenewEvery,
            Renewals = holding.Renewals.RemoveAll(old => old.SentAt + settings.Validity <= now).Add(new Renewal(state.Seq, now)),
        };
        step = step.With(state with { LeaderState = holding })
            .SendToVoters(new VoterRequest.Renew(state.Self, state.Voters.Id, state.Seq, holding.Epoch));
        return TakeWorkers(step, now);
    }

    /// <summary>Handles a voter's reply if it belongs to a renewal.</summary>
    public static LeadershipStep HandleRenewalReply(LeadershipStep step, VoterReply reply, TimeSpan now)
    {
        var state = step.State;
        if (state.LeaderState is not { } holding || reply.Epoch != holding.Epoch || Find(holding, reply.Seq) is not { } renewal)
            return step;
        if (!reply.Granted)
            return Outdate(step, holding, reply.Promised, reply.From.Node, now);
        if (!state.Voters.Voters.Contains(reply.From.Node) || !state.Rules.Counts(state.Known, reply.From.Node, reply.Incarnation))
            return step;

        var acted = holding.MayAct(now);
        holding = VoteCount.Validate(state, Acknowledge(holding, new Acknowledgement(reply.From.Node, reply.Incarnation, renewal.SentAt)));
        step = step.With(state with { LeaderState = holding });
        if (!holding.MayAct(now))
            return step;
        step = step.With(step.State.Hear(state.Self.Node, holding.Epoch, now));
        return acted ? step : TakeWorkers(step.Say(new LeadershipNotice.Holds(holding.Epoch)), now);
    }

    public static LeadershipStep HandleWorkerReply(LeadershipStep step, WorkerReply reply, TimeSpan now)
    {
        step = step.With(step.State.See(reply.Fence));
        if (step.State.LeaderState is not { } holding || reply.Run != step.State.Self.Run || reply.Epoch != holding.Epoch)
            return step;
        if (reply.Verdict != FenceVerdict.Accepted)
            return Outdate(step, holding, reply.Verdict == FenceVerdict.AnotherHolder ? reply.Fence + 1 : reply.Fence, reply.From.Node, now);
        return holding.Taken.Contains(reply.From.Node)
            ? step
            : step.With(step.State with { LeaderState = holding with { Taken = holding.Taken.Add(reply.From.Node) } });
    }

    /// <summary>Handles the report of a higher epoch.</summary>
    public static LeadershipStep HandleOutbid(LeadershipStep step, LeadershipInput.Outbid outbid, TimeSpan now)
    {
        step = step.With(step.State.See(outbid.Epoch));
        return step.State.LeaderState is { } holding ? Outdate(step, holding, outbid.Epoch, outbid.Node, now) : step;
    }

    /// <summary>
    /// Claims a worker that has connected. A known worker is claimed again, because it may have lost its fence.
    /// </summary>
    public static LeadershipStep Come(LeadershipStep step, LeadershipInput.WorkerCame came, TimeSpan now)
    {
        step = Go(step, new LeadershipInput.WorkerWent(came.Node));
        return TakeWorkers(step.With(step.State with { Workers = step.State.Workers.Add(came.Node) }), now, came.Node);
    }

    /// <summary>Removes a worker that has left the fleet.</summary>
    public static LeadershipStep Go(LeadershipStep step, LeadershipInput.WorkerWent went)
    {
        var state = step.State with { Workers = step.State.Workers.Remove(went.Node) };
        return step.With(state.LeaderState is { } holding ? state with { LeaderState = holding with { Taken = holding.Taken.Remove(went.Node) } } : state);
    }

    /// <summary>Sends a command if this node may command the worker now. Every command passes through here.</summary>
    public static LeadershipStep Send(LeadershipStep step, LeadershipInput.Order order, TimeSpan now)
    {
        var state = step.State;
        if (!state.MayAct(now))
            return step.Then(new LeadershipEffect.RefuseOrder(order, OrderRefusal.NotHolder));
        if (order.Worker is { } worker && !state.MayCommand(worker, now))
            return step.Then(new LeadershipEffect.RefuseOrder(order, OrderRefusal.NotTaken));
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
            .Say(new LeadershipNotice.Released(epoch, request.Target))
            .Send(request.Target, new Transfer(state.Self, state.Voters.Id, epoch));
    }

    private static LeadershipStep TakeWorkers(LeadershipStep step, TimeSpan now, string? only = null)
    {
        var state = step.State;
        if (!state.MayAct(now))
            return step;
        state = state.NextSeq();
        var take = new WorkerRequest.Take(state.Self, state.Voters.Id, state.Seq, state.LeaderState!.Epoch);
        step = step.With(state);
        foreach (var worker in state.Workers)
        {
            if (!state.LeaderState.Taken.Contains(worker) && (only is null || worker == only))
                step = step.Send(worker, take);
        }
        return step;
    }

    // The leader keeps its epoch during the election, because a majority may still acknowledge it.
    private static LeadershipStep Outdate(LeadershipStep step, LeaderState holding, long newer, string node, TimeSpan now)
    {
        if (newer <= holding.Epoch || step.State.CandidateState is not null)
            return step;
        return Election.Stand(step.Say(new LeadershipNotice.Outdated(holding.Epoch, newer, node)), now);
    }

    private static Renewal? Find(LeaderState holding, long seq)
    {
        foreach (var renewal in holding.Renewals)
        {
            if (renewal.Seq == seq)
                return renewal;
        }
        return null;
    }

    private static LeaderState Acknowledge(LeaderState holding, Acknowledgement newer)
    {
        for (var i = 0; i < holding.Acknowledged.Length; i++)
        {
            var older = holding.Acknowledged[i];
            if (older.Voter != newer.Voter)
                continue;
            return older.Incarnation == newer.Incarnation && older.SentAt >= newer.SentAt
                ? holding
                : holding with { Acknowledged = holding.Acknowledged.SetItem(i, newer) };
        }
        return holding with { Acknowledged = holding.Acknowledged.Add(newer) };
    }
}
