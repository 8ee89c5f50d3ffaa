using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Leadership.Registers;

/// <summary>Serves register requests on the leader. Each register has its own queue and at most one change in flight.</summary>
internal static class RegisterRequests
{
    /// <summary>Queues a request to read or change a register.</summary>
    public static RegisterStep HandleRequest(RegisterLeaderState state, PendingRegister pending, TimeSpan now)
    {
        var (name, step) = (pending.Request.Name, RegisterStep.Of(state));
        var queue = state.Queues.GetValueOrDefault(name, RegisterQueue.Empty);
        if (state.Waiting >= RegisterLimits.MaxWaiting || queue.Waiting.Count >= RegisterLimits.MaxWaitingPerName)
            return step.Then(new RegisterEffect.Answer(
                pending.Ticket, Reply.Failed(FailureCode.NoCapacity, "too many register requests are pending; try again in a moment")));
        step = step.With(state with
        {
            Queues = state.Queues.SetItem(name, queue with { Waiting = queue.Waiting.Add(pending) }),
            Waiting = state.Waiting + 1,
        });
        return RegisterRules.AskVoters(ServeQueue(step, name, now), now);
    }

    /// <summary>Serves a register's queue until it is empty or must wait for a change to be stored.</summary>
    public static RegisterStep ServeQueue(RegisterStep step, string name, TimeSpan now)
    {
        while (step.State is { Serves: true } state && state.Queues.TryGetValue(name, out var queue))
        {
            var register = state.Find(name);
            if (queue.InFlight is { } change)
            {
                if (state.Replicas.Values.Count(replica => replica.Has(name)) < state.Voters.Majority)
                    return step;
                step = Put(step, name, queue with { InFlight = null }).Answer(change, CreateReply(register, isConflict: false));
                continue;
            }

            var next = queue.Waiting[0];
            queue = queue with { Waiting = queue.Waiting.RemoveAt(0) };
            if (next.Request is not { Revision: { } revision, Value: { } value })
                step = Put(step, name, queue).Answer(next, CreateReply(register, isConflict: false));
            else if (revision != register.Revision)
                step = Put(step, name, queue).Answer(next, CreateReply(register, isConflict: true));
            else if (revision == 0 && state.Registers!.Count >= RegisterLimits.MaxNames)
                step = Put(step, name, queue)
                    .Answer(next, Reply.Failed(FailureCode.OutOfRange, $"the limit of {RegisterLimits.MaxNames} registers is reached"));
            else
                step = Change(Put(step, name, queue with { InFlight = next }), new Register(name, state.Epoch, revision + 1, value));
        }

        return step;
    }

    /// <summary>
    /// Fails the requests that have timed out. They never run later, because the caller may have sent another one.
    /// </summary>
    public static RegisterStep Expire(RegisterStep step, TimeSpan now)
    {
        foreach (var (name, queue) in step.State.Queues)
        {
            var late = queue.Waiting.FindAll(pending => now - pending.Since >= RegisterLimits.QueueTimeout);
            if (late.IsEmpty)
                continue;
            step = Put(step, name, queue with { Waiting = queue.Waiting.RemoveRange(0, late.Count) });
            foreach (var pending in late)
                step = step.Answer(pending, Reply.Failed(FailureCode.Timeout, "too few voters are responding; the request was not executed"));
        }

        return step;
    }

    private static RegisterStep Change(RegisterStep step, Register register)
    {
        step = step.With(step.State with { Registers = step.State.Registers!.SetItem(register.Name, register) });
        foreach (var replica in step.State.Replicas.Values)
        {
            // A replica that is still being read is compared when the read finishes.
            if (replica.IsRead)
                step = step.With(replica with { Missing = replica.Missing.Add(register.Name) });
        }

        return step;
    }

    private static RegisterStep Put(RegisterStep step, string name, RegisterQueue queue) => step.With(step.State with
    {
        Queues = queue is { InFlight: null, Waiting.IsEmpty: true } ? step.State.Queues.Remove(name) : step.State.Queues.SetItem(name, queue),
    });

    private static Reply CreateReply(Register register, bool isConflict) => new RegisterReply(register.Revision, register.Value, isConflict).ToReply();
}
