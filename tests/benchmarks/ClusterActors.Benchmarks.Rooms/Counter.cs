using ClusterActors.Actors.Worker;
using ClusterActors.Rooms;

namespace ClusterActors.Benchmarks.Rooms;

/// <summary>Returns the id of the process in which the room runs.</summary>
public sealed record Ping(int Value) : IRoomCall<int>;

/// <summary>Saves, and returns the id of the process in which the room runs.</summary>
public sealed record Increment : IRoomCall<int>;

public sealed record SetAlarm(DateTimeOffset Due) : IRoomCall;

public sealed record Counter(DateTimeOffset Due = default, long Value = 0);

[Room("counter")]
public sealed class CounterRoom : Room<Counter>
{
    /// <summary>How late each alarm of this process was, in seconds.</summary>
    public static System.Collections.Concurrent.ConcurrentQueue<double> Delays { get; } = [];

    public ValueTask<int> HandleAsync(Ping call, CancellationToken cancel) => new(Environment.ProcessId);

    public ValueTask<int> HandleAsync(Increment call, CancellationToken cancel)
    {
        Save(State with { Value = State.Value + 1 });
        return new(Environment.ProcessId);
    }

    public ValueTask HandleAsync(SetAlarm call, CancellationToken cancel)
    {
        Save(new Counter(call.Due));
        Alarms.Set("due", call.Due);
        return default;
    }

    protected override Counter Initial() => new();

    protected override ValueTask OnAlarmAsync(string name, CancellationToken cancel)
    {
        Delays.Enqueue((Now - State.Due).TotalSeconds);
        return default;
    }
}

public sealed class IdleHandler : IBusinessHandler
{
    public void OnMessage(IClient client, in ClientMessage message)
    {
    }
}
