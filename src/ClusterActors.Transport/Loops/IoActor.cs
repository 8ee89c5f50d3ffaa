using System.Collections.Immutable;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Polling;

namespace ClusterActors.Transport.Loops;

/// <summary>
/// Manages the event loops and their lanes. It starts and stops them, publishes each running lane in the
/// <see cref="LoopGroup"/>, and adds and removes loops under load. States: Running (until a resize) and Moving (until all
/// moved lanes run on their new loops and all removed loops have exited). A resize during Moving is queued.
/// </summary>
internal sealed class IoActor : UntypedActor, IWithTimers
{
    /// <summary>Requests <see cref="Ready"/>.</summary>
    public sealed record WhenReady : INoSerializationVerificationNeeded
    {
        /// <summary>An alternative reply, for callers that must not depend on this actor.</summary>
        public object Answer { get; init; } = Ready.Instance;

        public static WhenReady Instance { get; } = new();
    }

    /// <summary>All loops run: sockets may be handed to the group.</summary>
    public sealed record Ready : INoSerializationVerificationNeeded
    {
        public static Ready Instance { get; } = new();
    }

    /// <summary>
    /// Sets the number of loops without interrupting connections. The reply is <see cref="Resized"/> or
    /// <see cref="ResizeFailed"/>.
    /// </summary>
    /// <param name="Count">1 or more.</param>
    public sealed record Resize(int Count) : INoSerializationVerificationNeeded;

    /// <summary>All connections run on the new set of loops, and the removed loops have exited.</summary>
    public sealed record Resized(int Before, int After) : INoSerializationVerificationNeeded;

    /// <summary>A resize failed and changed nothing. <paramref name="Count"/> is the current number of loops.</summary>
    public sealed record ResizeFailed(int Count, string Reason) : INoSerializationVerificationNeeded;

    /// <summary>Calls back once no connection is left.</summary>
    /// <param name="Call">Called once, on the actor's thread; must not throw.</param>
    /// <param name="IgnoreLast">Whether to ignore connections with <see cref="Connections.Connection.IsLast"/>.</param>
    public sealed record WhenEmpty(Action Call, bool IgnoreLast = false) : INoSerializationVerificationNeeded;

    internal sealed record LaneStarted(Lane Lane, IActorRef Supervisor) : INoSerializationVerificationNeeded;

    private sealed record CountAgain : INoSerializationVerificationNeeded
    {
        public static CountAgain Instance { get; } = new();
    }

    private sealed record LaneEnded(Lane Lane) : INoSerializationVerificationNeeded;

    private sealed record LaneMoved(Lane Lane) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record LoopEnded(IoLoop Loop) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>More lanes spread the connections of a removed loop more evenly.</summary>
    public const int LanesPerLoop = 8;

    /// <summary>Runs actors on the reserved loop. Available once this actor is <see cref="Ready"/>.</summary>
    public const string ReservedDispatcher = "io-reserved";

    private static readonly TimeSpan CountEvery = TimeSpan.FromMilliseconds(10);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly LoopGroup _group;
    private readonly int _count;
    private readonly Func<IPoller> _newPoller;
    private readonly TimeProvider _time;
    private readonly bool _reserves;
    private readonly List<(IActorRef Asker, object Answer)> _waitForReady = [];
    private readonly Queue<(int Count, IActorRef Asker)> _resizes = new();
    private readonly HashSet<Lane> _starting = [];
    private readonly HashSet<Lane> _moving = [];
    private readonly HashSet<IoLoop> _ending = [];
    private ImmutableArray<Lane> _lanes = [];
    private ImmutableArray<IoLoop> _loops = [];
    private ImmutableArray<IoLoop> _leaving = [];
    private IoLoop? _reserved;
    private (int Before, IActorRef Asker)? _resize;
    private Action? _whenEmpty;
    private bool _ignoreLast;
    private int _nextLoop;
    private int _nextLane;

    public IoActor(LoopGroup group, int count, Func<IPoller> newPoller, TimeProvider time, bool reserves)
    {
        _reserves = reserves;
        _group = group;
        _count = count;
        _newPoller = newPoller;
        _time = time;
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Creates the actor's props.</summary>
    /// <param name="group">Where the lanes are published.</param>
    /// <param name="count">How many loops to start, 1 or more.</param>
    /// <param name="engine">How they wait for their sockets.</param>
    /// <param name="time">Clock of deadlines and idle limits.</param>
    /// <param name="reserves">Whether to add a reserved loop for connections that request it and actors on
    /// <see cref="ReservedDispatcher"/>. They may block there, for example on disk, without delaying other
    /// connections.</param>
    public static Props Props(LoopGroup group, int count, PollEngine engine, TimeProvider time, bool reserves = false) =>
        Props(group, count, () => engine.Create(), time, reserves);

    /// <summary>Creates props with a custom poller factory.</summary>
    internal static Props Props(LoopGroup group, int count, Func<IPoller> newPoller, TimeProvider time, bool reserves = false) =>
        Akka.Actor.Props.Create(() => new IoActor(group, count, newPoller, time, reserves));

    /// <inheritdoc/>
    protected override SupervisorStrategy SupervisorStrategy() => new LoggedStrategy(Decider.From(Directive.Stop));

    /// <inheritdoc/>
    protected override void PreStart()
    {
        StartTimers(Context.System.Scheduler);
        AddLoops(NewPollers(_count));
        _group.Count = _count;
        if (_reserves)
            Reserve();
        StartVital(EvictionActor.Props(_group, isOutput: true), "slow-readers");
        StartVital(EvictionActor.Props(_group, isOutput: false), "slow-senders");
    }

    /// <inheritdoc/>
    protected override void PostStop()
    {
        _group.WithdrawAll();
        foreach (var loop in _loops.Concat(_leaving))
            loop.Stop();
        _reserved?.Stop();
    }

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case LaneStarted started:
                _group.Publish(started.Lane, started.Supervisor);
                _starting.Remove(started.Lane);
                Advance();
                break;
            case LaneEnded ended:
                _log.Error("Lane {Lane} stopped unexpectedly; its connections are closed", ended.Lane.Number);
                _group.Withdraw(ended.Lane);
                _lanes = _lanes.Remove(ended.Lane);
                _starting.Remove(ended.Lane);
                Advance();
                break;
            case Resize resize:
                _resizes.Enqueue((resize.Count, Sender));
                Advance();
                break;
            case LaneMoved moved:
                _moving.Remove(moved.Lane);
                Advance();
                break;
            case LoopEnded ended:
                _ending.Remove(ended.Loop);
                Advance();
                break;
            case WhenReady asked:
                _waitForReady.Add((Sender, asked.Answer));
                Advance();
                break;
            case WhenEmpty empty:
                _whenEmpty += empty.Call;
                _ignoreLast = empty.IgnoreLast;
                CallWhenEmpty();
                break;
            case CountAgain:
                CallWhenEmpty();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    // Akka starts its scheduler on first use, on a pool thread, and blocks all callers until then. If hundreds of actors
    // (such as dialers) do that concurrently, they block every thread that the pool adds and stall the system for a minute.
    // So start the scheduler before the first connection.
    private static void StartTimers(IScheduler scheduler) => scheduler.Advanced.ScheduleOnce(TimeSpan.Zero, () => { });

    private static IActorRef StartVital(Props props, string name)
    {
        var child = Context.ActorOf(props, name);
        Context.System.EventStream.Publish(new VitalMark(child, IsVital: true));
        return child;
    }

    // Each step begins once the one before it is complete: lanes start, lanes move, loops end.
    private void Advance()
    {
        if (_starting.Count > 0)
            return;
        foreach (var (asker, answer) in _waitForReady)
            asker.Tell(answer);
        _waitForReady.Clear();
        if (_moving.Count > 0)
            return;
        StopLeaving();
        if (_ending.Count > 0)
            return;
        Answer();
        if (_resizes.TryDequeue(out var resize))
            Begin(resize.Count, resize.Asker);
    }

    private void Begin(int count, IActorRef asker)
    {
        var pollers = ImmutableArray<IPoller>.Empty;
        try
        {
            pollers = NewPollers(count - _loops.Length);
        }
        catch (Win32Exception failure)
        {
            _log.Warning("Cannot add an event loop; the count stays at {Count}: {Reason}", _loops.Length, failure.Message);
            asker.Tell(new ResizeFailed(_loops.Length, $"cannot create another event loop: {failure.Message}"));
            Advance();
            return;
        }

        _resize = (_loops.Length, asker);
        if (count > _loops.Length)
            AddLoops(pollers);
        else if (count < _loops.Length)
            RemoveLoops(_loops.Length - count);
        MoveLanes();
        Advance();
    }

    // All or nothing: acquire the system resources before changing any state.
    private ImmutableArray<IPoller> NewPollers(int count)
    {
        var pollers = ImmutableArray.CreateBuilder<IPoller>();
        try
        {
            while (pollers.Count < count)
                pollers.Add(_newPoller());
            return pollers.ToImmutable();
        }
        catch
        {
            foreach (var poller in pollers)
                poller.Dispose();
            throw;
        }
    }

    private void AddLoops(ImmutableArray<IPoller> pollers)
    {
        var self = Self;
        var added = pollers.Select(poller => new IoLoop(_nextLoop++, poller, _time, loop => self.Tell(new LoopEnded(loop), ActorRefs.NoSender))).ToList();
        _loops = _loops.AddRange(added);
        var lanes = Enumerable.Range(_nextLane, Math.Max(0, (_loops.Length * LanesPerLoop) - _lanes.Length))
            .Select(number => new Lane(number, _loops[number % _loops.Length]))
            .ToImmutableArray();
        _nextLane += lanes.Length;
        _lanes = _lanes.AddRange(lanes);
        foreach (var lane in lanes)
            LaneDispatcherConfigurator.Register(Context.System, lane);
        foreach (var loop in added)
            loop.Start();
        foreach (var lane in lanes)
            Start(lane);
    }

    private void Reserve()
    {
        _reserved = new IoLoop(_nextLoop++, _newPoller(), _time, static _ => { }, ReservedDispatcher);
        var lane = new Lane(_nextLane++, _reserved, isReserved: true);
        LaneDispatcherConfigurator.Register(Context.System, lane);
        _reserved.Start();
        Start(lane);
    }

    private void Start(Lane lane)
    {
        _starting.Add(lane);
        lane.Loop.Take(lane, () => { });
        var supervisor = StartVital(LaneSupervisor.Props(lane, _group), $"lane-{lane.Number}");
        Context.WatchWith(supervisor, new LaneEnded(lane));
    }

    /// <summary>Removes the loops with the fewest connections, to move as few as possible.</summary>
    private void RemoveLoops(int count)
    {
        var connections = _lanes.ToLookup(lane => lane.Loop, lane => lane.ConnectionCount);
        _leaving = [.. _loops.OrderBy(loop => connections[loop].Sum()).Take(count)];
        _loops = _loops.RemoveRange(_leaving);
    }

    private void MoveLanes()
    {
        var self = Self;
        var lanes = _lanes;
        foreach (var (index, target) in LaneBalancer.Balance([.. lanes.Select(lane => (_loops.IndexOf(lane.Loop), lane.ConnectionCount))], _loops.Length))
        {
            var lane = lanes[index];
            _moving.Add(lane);
            lane.Loop.TransferLane(lane, _loops[target], () => self.Tell(new LaneMoved(lane), ActorRefs.NoSender));
        }
    }

    private void StopLeaving()
    {
        foreach (var loop in _leaving)
        {
            _ending.Add(loop);
            loop.Stop();
        }

        _leaving = [];
    }

    private void Answer()
    {
        if (_resize is not { } resize)
            return;
        _resize = null;
        _group.Count = _loops.Length;
        _group.Regroup();
        _log.Info("Event loops resized from {Before} to {After}", resize.Before, _loops.Length);
        resize.Asker.Tell(new Resized(resize.Before, _loops.Length));
    }

    private void CallWhenEmpty()
    {
        if ((_ignoreLast ? _group.OtherCount : _group.ConnectionCount) > 0)
        {
            Timers.StartSingleTimer(nameof(CountAgain), CountAgain.Instance, CountEvery);
            return;
        }

        _whenEmpty?.Invoke();
        _whenEmpty = null;
    }
}

/// <summary>A connected socket that is queued for an event loop.</summary>
/// <param name="Socket">The socket.</param>
/// <param name="Factory">Creates its actor.</param>
/// <param name="Admission">Released when the socket is accepted or rejected.</param>
internal sealed record Arrival(Socket Socket, IConnectionFactory Factory, SemaphoreSlim? Admission)
{
    /// <summary>Closes a socket that no loop accepts.</summary>
    public void Reject()
    {
        Socket.Dispose();
        Admission?.Release();
    }
}

/// <summary>Balances connections and empty lanes across loops, without moving a lane that can stay.</summary>
internal static class LaneBalancer
{
    /// <summary>Returns the lanes that must move.</summary>
    /// <param name="lanes">Each lane's loop index (-1 if that loop is being removed) and connection count.</param>
    /// <param name="loops">How many loops there are, 1 or more.</param>
    public static ImmutableArray<LaneMove> Balance(IReadOnlyList<(int Loop, int Connections)> lanes, int loops)
    {
        var share = (int)Math.Ceiling((double)lanes.Sum(lane => (long)lane.Connections) / loops);
        var maxLanes = (lanes.Count + loops - 1) / loops;
        var connections = new long[loops];
        var counts = new int[loops];
        var moves = ImmutableArray.CreateBuilder<LaneMove>();

        // Place large lanes first. Small ones fill the gaps, and empty ones ensure that every loop has a lane.
        var largestFirst = Enumerable.Range(0, lanes.Count).OrderByDescending(lane => lanes[lane].Connections).ThenBy(lane => lane).ToList();
        Place(largestFirst.Where(lane => lanes[lane].Connections > 0));
        Place(largestFirst.Where(lane => lanes[lane].Connections == 0));
        return moves.ToImmutable();

        void Place(IEnumerable<int> some)
        {
            foreach (var lane in some.Where(lane => !Stays(lane)).ToList())
            {
                var best = Emptiest(lanes[lane].Loop);
                Put(lane, best);
                if (best != lanes[lane].Loop)
                    moves.Add(new LaneMove(lane, best));
            }
        }

        bool Stays(int lane)
        {
            var (loop, count) = lanes[lane];
            if (loop < 0 || connections[loop] + count > share || (count == 0 && counts[loop] >= maxLanes))
                return false;
            Put(lane, loop);
            return true;
        }

        void Put(int lane, int loop)
        {
            connections[loop] += lanes[lane].Connections;
            counts[loop]++;
        }

        int Emptiest(int home)
        {
            var best = 0;
            for (var loop = 1; loop < loops; loop++)
            {
                if (IsBetter(loop, best, home))
                    best = loop;
            }

            return best;
        }

        bool IsBetter(int loop, int best, int home) =>
            (connections[loop], counts[loop], loop == home ? 0 : 1).CompareTo((connections[best], counts[best], best == home ? 0 : 1)) < 0;
    }
}
