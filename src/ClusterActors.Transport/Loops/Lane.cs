using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Transport.Loops;

/// <summary>
/// A group of connections that runs on one loop and moves between loops as a unit. Its actors and their supervisor share a
/// dispatcher that follows the lane. So loops can be added and removed without changing an actor's dispatcher, and two
/// threads never touch a connection concurrently.
/// </summary>
/// <remarks>The number of lanes follows the peak number of loops. Lanes live until the node stops.</remarks>
internal sealed class Lane(int number, IoLoop loop, bool isReserved = false)
{
    private readonly ConcurrentQueue<Arrival> _arrivals = new();
    private readonly List<Connection> _connections = [];
    private volatile IoLoop _loop = loop;
    private volatile bool _ended;

    // The mailboxes of this lane's actors whose connections have moved to the reserved lane.
    private ImmutableArray<(IRunnable Mailbox, Lane Lane)> _moved = [];
    private int _connectionCount;
    private int _lastCount;

    /// <summary>Number of the lane, from 0.</summary>
    public int Number { get; } = number;

    /// <summary>Whether it accepts only connections that request it, and stays on its own loop.</summary>
    public bool IsReserved { get; } = isReserved;

    /// <summary>The current loop. Reliable only on that loop's thread.</summary>
    public IoLoop Loop => _loop;

    /// <summary>The number of connections, including queued sockets. Thread-safe.</summary>
    public int ConnectionCount => Volatile.Read(ref _connectionCount);

    /// <summary>The number of connections that must close after all others. Thread-safe.</summary>
    public int LastCount => Volatile.Read(ref _lastCount);

    public string DispatcherId => IsReserved ? IoActor.ReservedDispatcher : $"io-lane-{Number}";

    /// <summary>Runs an actor's mailbox: immediately on the loop's thread, otherwise by posting it.</summary>
    public void Execute(IRunnable run) => LoopOf(run).Execute(this, run);

    /// <summary>Returns the loop that runs an actor's mailbox.</summary>
    public IoLoop LoopOf(IRunnable run)
    {
        foreach (var (mailbox, lane) in _moved)
        {
            if (mailbox == run)
                return lane.Loop;
        }

        return _loop;
    }

    /// <summary>
    /// Moves a connection to the reserved lane for good. Its actor stays a child of this lane's supervisor, and runs where the
    /// connection is. Call it on this lane's loop, while that actor is not running.
    /// </summary>
    public void Move(Connection connection, IRunnable mailbox, Lane reserved)
    {
        connection.LeaveLoop();
        Remove(connection);
        connection.Lane = reserved;

        // In this order, so that the connection is there before its actor runs.
        reserved.Loop.Post(new ActionRunnable(() => reserved.Receive(connection)));
        ImmutableInterlocked.Update(ref _moved, moved => moved.Add((mailbox, reserved)));
    }

    /// <summary>Forgets the mailbox of a moved connection whose actor has stopped. Thread-safe.</summary>
    public void Forget(IRunnable mailbox) => ImmutableInterlocked.Update(ref _moved, moved => moved.RemoveAll(one => one.Mailbox == mailbox));

    /// <summary>Queues a socket for this lane, or closes it if the lane has stopped. Thread-safe.</summary>
    public void Offer(Arrival arrival)
    {
        Interlocked.Increment(ref _connectionCount);
        _arrivals.Enqueue(arrival);
        Interlocked.MemoryBarrier();
        if (_ended)
            RejectArrivals();
    }

    public Arrival? TakeArrival()
    {
        if (!_arrivals.TryDequeue(out var arrival))
            return null;
        arrival.Admission?.Release();
        return arrival;
    }

    /// <summary>Creates a connection for a queued socket.</summary>
    /// <exception cref="SocketException">The socket is no longer connected. It has been closed.</exception>
    public Connection Own(Socket socket, LoopGroup group)
    {
        try
        {
            var connection = new Connection(group.NextId(), this, socket, group) { Slot = _connections.Count };
            _connections.Add(connection);
            return connection;
        }
        catch
        {
            socket.Dispose();
            Interlocked.Decrement(ref _connectionCount);
            throw;
        }
    }

    public void CountLast() => Interlocked.Increment(ref _lastCount);

    public void Remove(Connection connection)
    {
        // Decrement this first, so that the other connections are never undercounted.
        if (connection.IsLast)
            Interlocked.Decrement(ref _lastCount);
        var last = _connections[^1];
        _connections[connection.Slot] = last;
        last.Slot = connection.Slot;
        _connections.RemoveAt(_connections.Count - 1);
        Interlocked.Decrement(ref _connectionCount);
    }

    /// <summary>Closes the connection of a failed actor. This is a linear search, so use it only for failures.</summary>
    public void AbortConnectionOf(IActorRef actor) => _connections.Find(connection => connection.Actor.Equals(actor))?.Abort();

    public void AbortAll()
    {
        while (_connections.Count > 0)
            _connections[^1].Abort();
    }

    /// <summary>Stops accepting sockets.</summary>
    public void End()
    {
        _ended = true;
        Interlocked.MemoryBarrier();
        RejectArrivals();
    }

    /// <summary>Checks the timeouts of its connections.</summary>
    public void Sweep(long now)
    {
        for (var i = _connections.Count - 1; i >= 0; i--)
        {
            if (i < _connections.Count)
                _connections[i].Sweep(now);
        }
    }

    /// <summary>Returns the connections that count towards the total output or input limit.</summary>
    public IReadOnlyList<EvictionActor.Candidate> MeasureMemory(bool isOutput) =>
        [.. _connections.Select(connection => connection.MeasureMemory(isOutput)).Where(candidate => candidate.Weight > 0)];

    /// <summary>
    /// Moves the lane to another loop. Call it on the old loop's thread, which must not touch the lane afterwards. The new
    /// loop calls <see cref="Arrive"/>. Actors may run there earlier, but their sockets are not polled until then.
    /// </summary>
    public void Leave(IoLoop target)
    {
        foreach (var connection in _connections)
            connection.LeaveLoop();
        _loop = target;
    }

    /// <summary>Attaches the lane's sockets to the calling loop.</summary>
    public void Arrive()
    {
        // Backwards, since a connection that turns out to be broken leaves the list.
        for (var i = _connections.Count - 1; i >= 0; i--)
            _connections[i].ArriveAtLoop();
    }

    private void Receive(Connection connection)
    {
        connection.Slot = _connections.Count;
        _connections.Add(connection);
        Interlocked.Increment(ref _connectionCount);
        if (connection.IsLast)
            CountLast();
        if (Loop.IsStopping)
            connection.Abort();
        else
            connection.ArriveAtLoop();
    }

    private void RejectArrivals()
    {
        while (_arrivals.TryDequeue(out var arrival))
        {
            Interlocked.Decrement(ref _connectionCount);
            arrival.Reject();
        }
    }
}

/// <summary>Runs actors on their lane's current loop, which also owns their sockets.</summary>
internal sealed class LaneDispatcher(MessageDispatcherConfigurator configurator, Lane lane) : MessageDispatcher(configurator)
{
    /// <inheritdoc/>
    protected override void ExecuteTask(IRunnable run) => lane.Execute(run);

    /// <inheritdoc/>
    protected override void Shutdown()
    {
        // Lanes and loops briefly outlive their actors. IoActor stops them.
    }
}

/// <summary>Registers a lane as a dispatcher in a running actor system.</summary>
internal sealed class LaneDispatcherConfigurator : MessageDispatcherConfigurator
{
    private readonly LaneDispatcher _dispatcher;

    private LaneDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites, Lane lane)
        : base(config, prerequisites) => _dispatcher = new LaneDispatcher(this, lane);

    /// <summary>Registers <paramref name="lane"/> under its dispatcher id.</summary>
    /// <exception cref="InvalidOperationException">The id is in use, so actors would run on a loop that does not own their
    /// sockets.</exception>
    public static void Register(ActorSystem system, Lane lane)
    {
        var config = ConfigurationFactory.ParseString($"id = {lane.DispatcherId}")
            .WithFallback(system.Settings.Config.GetConfig(Dispatchers.DefaultDispatcherId));
        var configurator = new LaneDispatcherConfigurator(config, system.Dispatchers.Prerequisites, lane);
        if (!system.Dispatchers.RegisterConfigurator(lane.DispatcherId, configurator))
            throw new InvalidOperationException($"this actor system already has a dispatcher {lane.DispatcherId}: it can have one IoActor only");
    }

    /// <inheritdoc/>
    public override MessageDispatcher Dispatcher() => _dispatcher;
}

/// <summary>A planned move of a lane to another loop.</summary>
/// <param name="Lane">Index of the lane in the list that was planned with.</param>
/// <param name="Loop">Index of the loop that it moves to.</param>
internal readonly record struct LaneMove(int Lane, int Loop);

/// <summary>Work that is queued for a loop's thread.</summary>
/// <param name="Lane">The lane of the mailbox; <see langword="null"/> for the loop's own work.</param>
/// <param name="Run">What to run.</param>
internal readonly record struct LaneRun(Lane? Lane, IRunnable Run);
