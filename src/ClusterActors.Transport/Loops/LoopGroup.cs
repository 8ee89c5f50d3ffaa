using System.Collections.Immutable;
using System.Net.Sockets;
using Akka.Actor;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Transport.Loops;

/// <summary>
/// The event loops of a node, as accept loops and dialers see them. <see cref="IoActor"/> publishes a lane here once its
/// supervisor runs, and withdraws it before it stops.
/// </summary>
internal sealed class LoopGroup(ConnectionSettings settings)
{
    private sealed record Member(Lane Lane, IActorRef Supervisor);

    private ImmutableArray<Member> _members = [];
    private ImmutableArray<ImmutableArray<Member>> _byLoop = [];
    private Member? _reserved;
    private int _count;
    private long _lastId;
    private uint _turn;

    /// <summary>The default limits of every connection.</summary>
    public ConnectionSettings Settings { get; } = settings;

    internal MemoryTotal Output { get; } = new(settings.TotalOutputLimit);

    internal MemoryTotal Input { get; } = new(settings.TotalInputLimit);

    /// <summary>The pending output of all connections in bytes, excluding output that is sent immediately.</summary>
    public long HeldOutput => Output.Held;

    /// <summary>The bytes of incomplete messages that all connections buffer.</summary>
    public long HeldInput => Input.Held;

    /// <summary>The number of running loops.</summary>
    public int Count
    {
        get => Volatile.Read(ref _count);
        internal set => Volatile.Write(ref _count, value);
    }

    /// <summary>The number of connections, including sockets queued for a loop.</summary>
    public int ConnectionCount => _members.Sum(member => member.Lane.ConnectionCount);

    /// <summary>The number of connections without <see cref="Connection.IsLast"/>.</summary>
    public int OtherCount => _members.Sum(member => member.Lane.ConnectionCount - member.Lane.LastCount);

    /// <summary>The total number of rounds of the running loops. It decreases when a loop is removed.</summary>
    public long Rounds => _members.Select(member => member.Lane.Loop).Distinct().Sum(loop => loop.Rounds);

    /// <summary>Hands a connected socket to the loop with the fewest connections. May be called on any thread.</summary>
    /// <param name="socket">The socket; its loop owns and closes it from now on.</param>
    /// <param name="factory">Creates the connection's actor.</param>
    /// <param name="admission">Released when the loop accepts the socket, to limit the number of queued sockets.</param>
    /// <exception cref="InvalidOperationException">No loop runs: the node is starting or stopping.</exception>
    public void Adopt(Socket socket, IConnectionFactory factory, SemaphoreSlim? admission = null)
    {
        var loops = _byLoop;
        if (loops.IsEmpty)
            throw new InvalidOperationException("cannot serve the connection: no event loop is running");

        // Break ties round-robin. Otherwise the first loop would serve all short-lived connections.
        var best = factory.WantsReserved && Volatile.Read(ref _reserved) is { } reserved
            ? reserved
            : LeastLoaded(LeastLoaded(loops, (int)(Interlocked.Increment(ref _turn) % (uint)loops.Length)));
        best.Lane.Offer(new Arrival(socket, factory, admission));
        best.Supervisor.Tell(LaneSupervisor.Arrived.Instance, ActorRefs.NoSender);
    }

    /// <summary>Runs a callback on every lane's thread. Callbacks from one thread run in order on each lane.</summary>
    /// <param name="call">Gets the number of the lane; must not throw.</param>
    /// <returns>The number of lanes that will run it.</returns>
    public int RunOnEachLane(Action<int> call)
    {
        var members = _members;
        var visit = new LaneSupervisor.RunCallback(call);
        foreach (var member in members)
            member.Supervisor.Tell(visit, ActorRefs.NoSender);
        return members.Length;
    }

    /// <summary>Runs a callback on one lane's thread, in order with those of <see cref="RunOnEachLane"/>.</summary>
    /// <param name="lane">Number of the lane.</param>
    /// <param name="call">Gets that number; must not throw.</param>
    /// <returns>False if the lane no longer exists because the node is stopping.</returns>
    public bool RunOnLane(int lane, Action<int> call)
    {
        foreach (var member in _members)
        {
            if (member.Lane.Number != lane)
                continue;
            member.Supervisor.Tell(new LaneSupervisor.RunCallback(call), ActorRefs.NoSender);
            return true;
        }

        return false;
    }

    /// <summary>Sends a message to every connection's actor.</summary>
    /// <param name="message">The message.</param>
    /// <param name="andLaterOnes">Whether future connections also receive it, as their first message.</param>
    public void TellConnections(object message, bool andLaterOnes = false)
    {
        foreach (var member in _members)
            member.Supervisor.Tell(new LaneSupervisor.BroadcastToActors(message, andLaterOnes), ActorRefs.NoSender);
    }

    /// <summary>Sends a request to every lane supervisor and returns the number of replies to expect.</summary>
    internal int AskLanes(object question, IActorRef asker)
    {
        var members = _members;
        foreach (var member in members)
            member.Supervisor.Tell(question, asker);
        return members.Length;
    }

    /// <summary>Creates a buffer that many connections can send.</summary>
    /// <param name="capacity">The minimum capacity in bytes.</param>
    public SharedOutput Share(int capacity) => new(capacity, Output);

    /// <summary>The reserved lane; null unless it runs.</summary>
    internal Lane? Reserved => Volatile.Read(ref _reserved)?.Lane;

    internal ImmutableArray<Lane> Lanes => [.. _members.Select(member => member.Lane)];

    internal ConnectionId NextId() => new(Interlocked.Increment(ref _lastId));

    internal void Publish(Lane lane, IActorRef supervisor)
    {
        ImmutableInterlocked.Update(ref _members, members => members.Add(new Member(lane, supervisor)));
        Regroup();
    }

    internal void Withdraw(Lane lane)
    {
        ImmutableInterlocked.Update(ref _members, members => members.RemoveAll(member => member.Lane == lane));
        Regroup();
    }

    internal void WithdrawAll()
    {
        ImmutableInterlocked.Update(ref _members, _ => []);
        Regroup();
        Count = 0;
    }

    /// <summary>Regroups the lanes after a move. Until then, new connections may be placed unevenly but are still served.</summary>
    internal void Regroup()
    {
        Volatile.Write(ref _reserved, _members.FirstOrDefault(member => member.Lane.IsReserved));
        _byLoop = [.. _members.Where(member => !member.Lane.IsReserved).GroupBy(member => member.Lane.Loop).Select(lanes => lanes.ToImmutableArray())];
    }

    private static ImmutableArray<Member> LeastLoaded(ImmutableArray<ImmutableArray<Member>> loops, int first)
    {
        var (best, least) = (loops[first], ConnectionsOf(loops[first]));
        foreach (var loop in loops)
        {
            if (ConnectionsOf(loop) is var count && count < least)
                (best, least) = (loop, count);
        }

        return best;
    }

    private static Member LeastLoaded(ImmutableArray<Member> lanes)
    {
        var best = lanes[0];
        foreach (var lane in lanes)
        {
            if (lane.Lane.ConnectionCount < best.Lane.ConnectionCount)
                best = lane;
        }

        return best;
    }

    private static int ConnectionsOf(ImmutableArray<Member> lanes)
    {
        var count = 0;
        foreach (var lane in lanes)
            count += lane.Lane.ConnectionCount;
        return count;
    }
}
