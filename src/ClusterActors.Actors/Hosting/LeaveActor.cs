using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;
using ClusterActors.Membership.Hosting;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Loops;
using ClusterActors.Worker.Clients.Dispatch;

namespace ClusterActors.Actors.Hosting;

/// <summary>
/// Takes a node out of its fleet. A node gives up a duty only when neither its own code nor another stopping worker needs it.
/// Each step is a state, which is left when the step is done or has taken too long.
/// <list type="number">
/// <item>A worker stops its allocation, closes its ports and clients, and waits for the handler's last calls and their output.</item>
/// <item>The node waits until the other stopping workers have done so. Then it gives up leadership and membership.</item>
/// <item>A worker flushes what its rooms and actors have sent and stored, and waits until the others have done so.</item>
/// <item>The node leaves its managers, closes its links with those of the stores last, and ends its worker threads.</item>
/// </list>
/// </summary>
internal sealed class LeaveActor(
    IActorRef io, IActorRef? authority, IActorRef gateway, LeavingWorker? worker, LoopGroup loops, Action done, LeavingFleet? fleet) : PartActor
{
    private sealed record Completed(Task Task) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record StepTookTooLong : INoSerializationVerificationNeeded;

    // Each is rarely needed.
    private static readonly TimeSpan AuthorityLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ManagersLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan WithdrawLimit = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PortsLimit = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ConnectionsLimit = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan StreamsLimit = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ThreadsLimit = TimeSpan.FromSeconds(2);

    // What this flush leaves unconfirmed gets the time of the second one too.
    private static readonly TimeSpan FirstFlushLimit = TimeSpan.FromSeconds(3);

    // The last calls and their flush may use all of the phase (reference-akka.hocon), except for what the steps after them need.
    private static readonly TimeSpan AfterCalls = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AfterFlush = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan MinWait = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan FlushAfterActors = TimeSpan.FromSeconds(2);

    private static readonly FramedActor.CloseRequest Goodbye = new(CloseCode.GoingAway, "this server is leaving", TimeSpan.FromSeconds(3));

    private readonly StopProgress _progress = StopProgress.Of(Context.System);
    private TimeSpan _deadline = Now + CoordinatedShutdown.Get(Context.System).Timeout(CoordinatedShutdown.PhaseBeforeServiceUnbind);
    private IActorRef? _peers;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(
        IActorRef io, IActorRef? authority, IActorRef gateway, LeavingWorker? worker, LoopGroup loops, Action done, LeavingFleet? fleet = null) =>
        Akka.Actor.Props.Create(() => new LeaveActor(io, authority, gateway, worker, loops, done, fleet));

    // Without its child, each wait for the other workers ends at its limit.
    protected override SupervisorStrategy SupervisorStrategy() => new DutyStrategy(Directive.Stop);

    protected override void PreStart()
    {
        if (worker is null)
        {
            FollowPeers();
            AwaitCallsOfPeers();
        }
        else if (worker.Reporter is { } reporter)
        {
            StopAllocation(reporter);
        }
        else
        {
            ClosePorts();
        }
    }

    protected override void OnReceive(object message) => Unhandled(message);

    private static TimeSpan Longer(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static Task CallbackOf(Action<Action> begin) => NodeStages.StepAsync(begin, Timeout.InfiniteTimeSpan);

    private void FollowPeers() => _peers = fleet is null ? null : Context.ActorOf(StoppingPeersActor.Props(gateway, fleet.Gate), "peers");

    private void StopAllocation(IActorRef reporter)
    {
        gateway.Tell(new GatewayCommands.Withdraw(fleet!.Gate.Newest?.Servers.Keys ?? []));
        worker!.Actor.Tell(new WorkerCommands.Execute(0, new ServerCommand.Drain(true)), ActorRefs.NoSender);
        reporter.Tell(WorkerEvents.Changed.Instance, ActorRefs.NoSender);
        Await<GatewayEvents.Withdrawn>(WithdrawLimit, _ => ListWorkers());
    }

    private void ListWorkers()
    {
        var refreshed = worker!.RefreshWorkers();
        FollowPeers();
        Await<StoppingPeersActor.Listed>(MinWait, _ => Await(refreshed, MinWait, ClosePorts));
    }

    private void ClosePorts()
    {
        worker!.Actor.Tell(WorkerCommands.ClosePorts.Instance);
        Await<WorkerEvents.PortsClosed>(PortsLimit, _ => CloseClients());
    }

    private void CloseClients()
    {
        // A connection may have been accepted in the moment in which its port was closed.
        loops.TellConnections(Goodbye with { KeepsLinksOpen = true }, andLaterOnes: true);
        var finished = CallbackOf(worker!.Calls.WhenFinished);
        Await(finished, TimeLeft(AfterCalls), () =>
        {
            if (worker.Calls.Unfinished is > 0 and var count)
            {
                Log.Warning("The handler's last calls for {Count} clients did not complete in time and are cut off by the shutdown", count);
                _progress.NoteLoss($"the handler's last calls for {count} clients did not complete");
            }

            Await(worker.FlushCallsAsync(), Shorter(FirstFlushLimit, TimeLeft(AfterFlush) / 2), AwaitCallsOfPeers);
        });
    }

    private void AwaitCallsOfPeers()
    {
        // The others may still be handing over, so this wait also gets the time that this node's hand-over has left.
        var (began, spare) = (Now, fleet?.SpareTime() ?? TimeSpan.Zero);
        var (step, reserve) = worker is null ? (StopStep.Flushed, AfterFlush) : (StopStep.Flushing, AfterCalls);
        AwaitPeers(step, TimeLeft(reserve - spare), stopping =>
        {
            _deadline += Shorter(Now - began, spare);
            HandOverLeadership(stopping);
        });
    }

    private void HandOverLeadership(IReadOnlyList<string> stopping)
    {
        if (authority is null)
        {
            LeaveMembership();
            return;
        }

        authority.Tell(new LeadershipCommands.Leave { AlsoStopping = stopping });
        Await<LeadershipEvents.LeaveCompleted>(AuthorityLimit, _ => LeaveMembership());
    }

    private void LeaveMembership()
    {
        var handedOff = fleet?.Membership?.LeaveAsync() ?? Task.CompletedTask;

        // Users' actors have their own time limit.
        if (worker is null)
            LeaveManagers();
        else if (fleet?.Membership is { HasUsersActors: true })
            Await(handedOff, limit: null, () => Flush(handedOff, Longer(TimeLeft(AfterFlush), FlushAfterActors)));
        else
            Flush(handedOff, TimeLeft(AfterFlush));
    }

    private void Flush(Task handedOff, TimeSpan limit)
    {
        var flushes = worker!.Additions.Outputs.Select(output => (output.What, Task: FlushAsync(output.Flush))).ToList();
        Await(Task.WhenAll(flushes.Select(flush => flush.Task)), limit, () =>
        {
            string[] unconfirmed = [.. flushes.Where(flush => !flush.Task.IsCompletedSuccessfully).Select(flush => flush.What)];
            if (unconfirmed.Length > 0)
                Log.Warning("The handler's last {What} were not confirmed in time and may be lost in the shutdown", string.Join(" and ", unconfirmed));
            AwaitPeers(StopStep.Flushed, TimeLeft(AfterFlush), _ => LeaveManagers());
        });

        async Task FlushAsync(Func<Task> flush)
        {
            await handedOff.ConfigureAwait(false);
            await flush().ConfigureAwait(false);
        }
    }

    private void LeaveManagers()
    {
        if (_peers is not null)
            Context.Stop(_peers);
        gateway.Tell(GatewayCommands.Leave.Instance);
        Await<GatewayEvents.Left>(ManagersLimit, _ => CloseLinks());
    }

    private void CloseLinks() => Close(keepsStreams: true, ConnectionsLimit, () => Close(keepsStreams: false, StreamsLimit, EndThreads));

    private void EndThreads()
    {
        if (worker is null)
        {
            Finish();
            return;
        }

        worker.Actor.Tell(new WorkerCommands.EndThreads(ThreadsLimit));
        Await<WorkerEvents.ThreadsEnded>(ThreadsLimit * 2, _ => Finish());
    }

    private void Finish()
    {
        done();
        Context.Stop(Self);
    }

    private void Close(bool keepsStreams, TimeSpan limit, Action next)
    {
        loops.TellConnections(Goodbye with { KeepsStreamsOpen = keepsStreams }, andLaterOnes: true);
        Await(CallbackOf(emptied => io.Tell(new IoActor.WhenEmpty(emptied, keepsStreams))), limit, next);
    }

    /// <summary>Announces that this node has reached a step, and waits until the other stopping workers have. <paramref name="next"/> gets them.</summary>
    private void AwaitPeers(StopStep step, TimeSpan limit, Action<IReadOnlyList<string>> next)
    {
        _progress.Reach(step);
        if (_peers is null)
        {
            next([]);
            return;
        }

        _peers.Tell(new StoppingPeersActor.Wait(step, limit));
        Await<StoppingPeersActor.Waited>(limit + MinWait, waited => next(waited?.Stopping ?? []));
    }

    private void Await(Task task, TimeSpan? limit, Action next)
    {
        var completed = new Completed(task);
        task.PipeTo(Self, success: () => completed, failure: _ => completed);
        Await(completed.Equals, limit, _ => next());
    }

    /// <summary>Waits for a message. After the limit, <paramref name="next"/> gets null instead.</summary>
    private void Await<TMessage>(TimeSpan limit, Action<TMessage?> next)
        where TMessage : class => Await(message => message is TMessage, limit, message => next(message as TMessage));

    private void Await(Func<object, bool> isAwaited, TimeSpan? limit, Action<object> next)
    {
        if (limit is { } time)
            Timers.StartSingleTimer(nameof(StepTookTooLong), new StepTookTooLong(), time);
        else
            Timers.Cancel(nameof(StepTookTooLong));

        // Any other message is the late result of an earlier step.
        Become(message =>
        {
            if (message is StepTookTooLong || isAwaited(message))
                next(message);
        });
    }

    private TimeSpan TimeLeft(TimeSpan reserve) => Longer(_deadline - reserve - Now, MinWait);
}

/// <summary>The parts of a worker that a leaving node waits for.</summary>
/// <param name="Actor">The worker actor.</param>
/// <param name="Reporter">Reports to the managers; null if the worker is in no fleet.</param>
/// <param name="Calls">The handler's unfinished calls.</param>
/// <param name="RefreshWorkers">Updates the list of workers, to which the last calls may send.</param>
/// <param name="Additions">Has the outputs: what the handler sends and stores.</param>
internal sealed record LeavingWorker(IActorRef Actor, IActorRef? Reporter, HandlerWork Calls, Func<Task> RefreshWorkers, WorkerAdditions Additions)
{
    /// <summary>Waits for what the last calls have begun without awaiting it.</summary>
    public async Task FlushCallsAsync()
    {
        foreach (var step in Additions.BeforeFlush)
            await step().ConfigureAwait(false);
        await Task.WhenAll(Additions.Outputs.Select(output => output.Flush())).ConfigureAwait(false);
    }
}

/// <summary>What a leaving node has only in a fleet.</summary>
/// <param name="Gate">Knows the linked servers.</param>
/// <param name="Membership">Its membership in the Akka.Cluster, if any.</param>
/// <param name="SpareTime">Returns what is left of <c>fleetStore.handOverTimeout</c>.</param>
internal sealed record LeavingFleet(LeadershipGate Gate, FleetMembership? Membership, Func<TimeSpan> SpareTime);
