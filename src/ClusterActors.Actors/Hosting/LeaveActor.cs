using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Worker;
using ClusterActors.Core;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;
using ClusterActors.Membership.Hosting;
using ClusterActors.Protocol.Frames;
using ClusterActors.Transport.Loops;
using ClusterActors.Worker.Clients.Dispatch;
using ClusterActors.Worker.Hosting;

namespace ClusterActors.Actors.Hosting;

/// <summary>
/// Takes a node out of its fleet, one state per step. ListingWorkers finds the workers to which the handler's last calls may send.
/// HandingOver passes on leadership. TellingManagers stops allocation to this node.
/// ClosingPorts and EmptyingConnections send every client a close frame. FinishingCalls waits for the handler's last calls, and
/// Flushing for what they sent and stored. EndingStreams then closes the links to other workers, and EndingThreads ends the worker
/// threads. Each state is left when its step is done or has taken too long.
/// </summary>
internal sealed class LeaveActor : PartActor
{
    private sealed record Emptied : INoSerializationVerificationNeeded;

    private sealed record WorkersListed : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record CallsFinished : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Flushed(string What) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record ActorsStopped : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record StepTookTooLong : INoSerializationVerificationNeeded;

    // Each is rarely needed. All of them together end with the phase of the coordinated shutdown that this runs in (reference-akka.hocon).
    private static readonly TimeSpan AuthorityLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ManagersLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PortsLimit = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ConnectionsLimit = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan StreamsLimit = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ThreadsLimit = TimeSpan.FromSeconds(2);

    // The last calls and their flush may use all of the phase, except for what the steps after them need.
    private static readonly TimeSpan AfterCalls = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AfterFlush = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan MinWait = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan FlushAfterActors = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(3);
    private static readonly FramedActor.CloseRequest ShutdownCloseRequest = new(
        CloseCode.GoingAway, "this server is leaving", CloseTimeout, KeepsStreamsOpen: true);

    private readonly HashSet<string> _unflushed = [];
    private readonly TimeSpan _deadline;
    private readonly IActorRef _io;
    private readonly IActorRef? _authority;
    private readonly IActorRef _gateway;
    private readonly LeavingWorker? _worker;
    private readonly LoopGroup _loops;
    private readonly Action _done;

    public LeaveActor(IActorRef io, IActorRef? authority, IActorRef gateway, LeavingWorker? worker, LoopGroup loops, Action done)
    {
        _deadline = Now + CoordinatedShutdown.Get(Context.System).Timeout(CoordinatedShutdown.PhaseBeforeServiceUnbind);
        _io = io;
        _authority = authority;
        _gateway = gateway;
        _worker = worker;
        _loops = loops;
        _done = done;
    }

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(IActorRef io, IActorRef? authority, IActorRef gateway, LeavingWorker? worker, LoopGroup loops, Action done) =>
        Akka.Actor.Props.Create(() => new LeaveActor(io, authority, gateway, worker, loops, done));

    protected override void PreStart()
    {
        if (_worker is null || _authority is null)
        {
            HandOver();
            return;
        }

        _worker.RefreshWorkers().PipeTo(Self, success: static () => new WorkersListed());
        Limit(MinWait);
        Become(ListingWorkers);
    }

    protected override void OnReceive(object message) => Unhandled(message);

    private void ListingWorkers(object message)
    {
        if (message is WorkersListed or StepTookTooLong)
            HandOver();
        else
            Unhandled(message);
    }

    private void HandOver()
    {
        if (_authority is null)
        {
            NotifyManagers();
            return;
        }

        _authority.Tell(new LeadershipCommands.Leave());
        Limit(AuthorityLimit);
        Become(HandingOver);
    }

    private void HandingOver(object message)
    {
        if (message is LeadershipEvents.LeaveCompleted or StepTookTooLong)
            NotifyManagers();
        else
            Unhandled(message);
    }

    private void NotifyingManagers(object message)
    {
        if (message is not (GatewayEvents.Left or StepTookTooLong))
            Unhandled(message);
        else if (_worker is null)
            EmptyConnections();
        else
            ClosePorts(_worker.Actor);
    }

    private void ClosingPorts(object message)
    {
        if (message is WorkerEvents.PortsClosed or StepTookTooLong)
            EmptyConnections();
        else
            Unhandled(message);
    }

    private void EmptyingConnections(object message)
    {
        if (message is not (Emptied or StepTookTooLong))
            Unhandled(message);
        else if (_worker is null)
            EndStreams();
        else
            FinishCalls(_worker);
    }

    private void FinishingCalls(object message)
    {
        switch (message)
        {
            case CallsFinished:
                Flush(_worker!);
                break;
            case StepTookTooLong:
                Log.Warning(
                    "The handler's last calls for {Count} clients did not complete in time and are cut off by the shutdown", _worker!.Calls.Unfinished);
                Flush(_worker);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Flushing(object message)
    {
        switch (message)
        {
            case Flushed flushed:
                if (_unflushed.Remove(flushed.What) && _unflushed.Count == 0)
                    EndStreams();
                break;
            case ActorsStopped:
                LimitLeaving(AfterFlush, atLeast: FlushAfterActors);
                break;
            case StepTookTooLong:
                Log.Warning("The handler's last {What} were not confirmed in time and may be lost in the shutdown", string.Join(" and ", _unflushed));
                EndStreams();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void EndingStreams(object message)
    {
        switch (message)
        {
            case Emptied or StepTookTooLong when _worker is not null:
                EndThreads(_worker.Actor);
                break;
            case Emptied or StepTookTooLong:
                Finish();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void EndingThreads(object message)
    {
        if (message is WorkerEvents.ThreadsEnded or StepTookTooLong)
            Finish();
        else
            Unhandled(message);
    }

    private void NotifyManagers()
    {
        _gateway.Tell(GatewayCommands.Leave.Instance);
        Limit(ManagersLimit);
        Become(NotifyingManagers);
    }

    private void ClosePorts(IActorRef worker)
    {
        worker.Tell(WorkerCommands.ClosePorts.Instance);
        Limit(PortsLimit);
        Become(ClosingPorts);
    }

    private void EmptyConnections()
    {
        // A connection may have been accepted in the moment in which its port was closed.
        _loops.TellConnections(ShutdownCloseRequest, andLaterOnes: true);
        NotifyWhenEmpty(butForLast: true);
        Limit(ConnectionsLimit);
        Become(EmptyingConnections);
    }

    private void FinishCalls(LeavingWorker worker)
    {
        var self = Self;
        worker.Calls.WhenFinished(() => self.Tell(new CallsFinished(), ActorRefs.NoSender));
        LimitLeaving(AfterCalls);
        Become(FinishingCalls);
    }

    private void Flush(LeavingWorker worker)
    {
        foreach (var (what, flush) in worker.Outputs)
        {
            _unflushed.Add(what);
            flush().PipeTo(Self, success: () => new Flushed(what));
        }

        if (worker.ActorsStopped is { } stopped)
        {
            Timers.Cancel(nameof(StepTookTooLong));
            stopped.PipeTo(Self, success: static () => new ActorsStopped());
        }
        else
        {
            LimitLeaving(AfterFlush);
        }

        Become(Flushing);
    }

    private void EndStreams()
    {
        _loops.TellConnections(ShutdownCloseRequest with { KeepsStreamsOpen = false }, andLaterOnes: true);
        NotifyWhenEmpty(butForLast: false);
        Limit(StreamsLimit);
        Become(EndingStreams);
    }

    private void EndThreads(IActorRef worker)
    {
        worker.Tell(new WorkerCommands.EndThreads(ThreadsLimit));
        Limit(ThreadsLimit * 2);
        Become(EndingThreads);
    }

    private void Finish()
    {
        _done();
        Context.Stop(Self);
    }

    private void NotifyWhenEmpty(bool butForLast)
    {
        var self = Self;
        _io.Tell(new IoActor.WhenEmpty(() => self.Tell(new Emptied()), butForLast));
    }

    private void LimitLeaving(TimeSpan reserve) => LimitLeaving(reserve, MinWait);

    private void LimitLeaving(TimeSpan reserve, TimeSpan atLeast) => Limit(_deadline - reserve - Now is var left && left > atLeast ? left : atLeast);

    private void Limit(TimeSpan time) => Timers.StartSingleTimer(nameof(StepTookTooLong), new StepTookTooLong(), time);
}

/// <summary>The parts of a worker that a leaving node waits for.</summary>
/// <param name="Actor">The worker actor.</param>
/// <param name="Calls">The handler's unfinished calls.</param>
/// <param name="RefreshWorkers">Updates the list of workers.</param>
/// <param name="Outputs">What the handler sends and stores: a name for the log, and a function that waits for all that was accepted so far.</param>
internal sealed record LeavingWorker(
    IActorRef Actor, HandlerWork Calls, Func<Task> RefreshWorkers, IReadOnlyList<(string What, Func<Task> Flush)> Outputs)
{
    /// <summary>Completes when users' actors have stopped, which the flush waits for. They have their own time limit. Null if there are none.</summary>
    public Task? ActorsStopped { get; init; }
}

/// <summary>Makes a node leave its fleet gracefully when it stops, as on SIGTERM and Ctrl-C.</summary>
internal sealed class LeaveFeature : INodeFeature
{
    public void Start(StartStage stage, NodeContext node)
    {
        if (stage != StartStage.Listen)
            return;
        var additions = node.Get<WorkerAdditions>();
        var worker = node.Find<StartedWorker>() is { } started
            ? new LeavingWorker(
                started.Actor, started.Calls, started.RefreshWorkers, [.. additions.Outputs.Select(output => (output.What, Last(output.Flush)))])
            : null;
        var (io, leadership, gateway) = (node.GetActor<IoActor>(), node.FindActor<LeadershipActor>(), node.GetActor<GatewayActor>());
        if (node.Find<FleetMembership>() is { } membership)
        {
            worker = worker is null ? null : worker with { ActorsStopped = membership.ActorsStopped };
            membership.OnLeave("leave", LeaveAsync);
        }
        else
        {
            node.System.OnStop(StopStage.Leave, "leave", LeaveAsync);
        }

        Task LeaveAsync() => NodeStages.StepAsync(
            done => node.System.ActorOf(LeaveActor.Props(io, leadership, gateway, worker, node.Loops, done), "leave"), Timeout.InfiniteTimeSpan);

        Func<Task> Last(Func<Task> flush) => async () =>
        {
            foreach (var step in additions.BeforeFlush)
                await step().ConfigureAwait(false);
            await flush().ConfigureAwait(false);
        };
    }
}
