namespace ClusterActors.Manager.Leadership.Rules;

/// <summary>The worker's rules (A5). It accepts the leader of its fence's epoch, and a newer one once that is durable.</summary>
internal static class Fencing
{
    /// <summary>When to query the voters, while the fence is lost.</summary>
    public static TimeSpan? DueAt(LeadershipState state) => state.Fencing is { Fence: null } fencing ? fencing.NextAskAt : null;

    /// <summary>Requests the voters' promised epochs, while the fence is lost.</summary>
    public static LeadershipStep RunDue(LeadershipStep step, TimeSpan now)
    {
        if (!(now >= DueAt(step.State)))
            return step;
        var state = step.State.NextSeq();
        state = state with { Fencing = state.Fencing! with { NextAskAt = now + state.Settings.RenewEvery } };
        return step.With(state).SendToVoters(new VoterRequest.GetPromised(state.Self, state.Voters.Id, state.Seq));
    }

    /// <summary>
    /// Collects promised epochs. The highest of a majority is at least as high as the epoch of any past leader.
    /// </summary>
    public static LeadershipStep HandleVoterReply(LeadershipStep step, VoterReply reply)
    {
        var state = step.State;
        if (state.Fencing is not { Fence: null } fencing
            || !reply.Granted
            || reply.Seq < fencing.FirstValidSeq
            || !state.Voters.Voters.Contains(reply.From.Node)
            || !state.Rules.Counts(state.Known, reply.From.Node, reply.Incarnation)
            || fencing.Replies.Any(reported => reported.From.Node == reply.From.Node))
            return step;

        var reported = fencing.Replies.Add(reply);
        step = step.With(state with { Fencing = fencing with { Replies = reported } });
        return reported.Length < state.Voters.Majority
            ? step
            : step.Write(
                new Fence(reported.Max(one => one.Promised), null),
                new LeadershipEffect.Log(new LeadershipNotice.FenceRestored(reported.Max(one => one.Promised))));
    }

    /// <summary>Checks a manager's request, or queues it during a fence write.</summary>
    public static LeadershipStep Receive(LeadershipStep step, WorkerRequest request, TimeSpan now)
    {
        if (step.State.Fencing is not { } fencing)
            return step;
        if (fencing.Pending is null)
            return Judge(step, fencing, request, now);
        return fencing.Waiting.Count >= LeadershipSettings.MaxWaiting
            ? step.Log(new LeadershipNotice.Dropped())
            : step.With(step.State with { Fencing = fencing with { Waiting = fencing.Waiting.Add(request) } });
    }

    /// <summary>Runs the effects that waited for the fence to be durable.</summary>
    public static LeadershipStep Written(LeadershipStep step, LeadershipInput.FenceWritten written, TimeSpan now)
    {
        if (step.State.Fencing is not { Pending: { } pending } fencing || pending.Ticket != written.Ticket)
            return step;
        return DrainQueue(step.With(step.State with { Fencing = fencing with { Pending = null } }).Then(pending.After), now);
    }

    /// <summary>Handles a failed write. No reply is sent. The fence reverts to the file's content, or is lost.</summary>
    public static LeadershipStep Failed(LeadershipStep step, LeadershipInput.FenceFailed failed, TimeSpan now)
    {
        if (step.State.Fencing is not { Pending: { } pending } fencing || pending.Ticket != failed.Ticket)
            return step;
        fencing = fencing with { Fence = failed.OnDisk, Pending = null, Replies = [], NextAskAt = now, FirstValidSeq = step.State.Seq + 1 };
        return DrainQueue(step.With(step.State with { Fencing = fencing }).Log(new LeadershipNotice.FenceNotWritten(failed.OnDisk is not null)), now);
    }

    private static LeadershipStep DrainQueue(LeadershipStep step, TimeSpan now)
    {
        while (step.State.Fencing is { Pending: null, Waiting: { IsEmpty: false } waiting } fencing)
        {
            fencing = fencing with { Waiting = waiting.RemoveAt(0) };
            step = Judge(step.With(step.State with { Fencing = fencing }), fencing, waiting[0], now);
        }
        return step;
    }

    private static LeadershipStep Judge(LeadershipStep step, FencingState fencing, WorkerRequest request, TimeSpan now)
    {
        var state = step.State;
        var verdict = GetVerdict(fencing.Fence, request);
        if (verdict != FenceVerdict.Accepted)
            return step.Send(request.From.Node, Reply(state, request, verdict));

        state = state.ObserveLeader(request.From.Node, request.Epoch, now);
        step = step.With(state);
        var raised = state.Rules.Raise(fencing.Fence, request);
        LeadershipEffect answer = request is WorkerRequest.Command command
            ? new LeadershipEffect.Queue(command)
            : new LeadershipEffect.Send(request.From.Node, Reply(state, request, FenceVerdict.Accepted) with { Fence = raised.Epoch });
        return raised == fencing.Fence ? step.Then(answer) : step.Write(raised, answer);
    }

    private static FenceVerdict GetVerdict(Fence? fence, WorkerRequest request)
    {
        if (fence is null)
            return FenceVerdict.Unknown;
        if (request.Epoch < fence.Epoch)
            return FenceVerdict.Stale;
        return request.Epoch > fence.Epoch || fence.Leader is null || fence.Leader == request.From ? FenceVerdict.Accepted : FenceVerdict.AnotherLeader;
    }

    private static WorkerReply Reply(LeadershipState state, WorkerRequest request, FenceVerdict verdict) => new(
        state.Self, state.Voters.Id, request.From.Run, request.Seq, request.Epoch, verdict, state.Fencing!.Fence?.Epoch ?? 0);
}
