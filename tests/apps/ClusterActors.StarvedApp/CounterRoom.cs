using ClusterActors.Rooms;

namespace ClusterActors.StarvedApp;

public sealed record Counter(int Value = 0);

/// <summary>Counts the call, and returns the saved count.</summary>
public sealed record Count : IRoomCall<int>;

[Room("counter")]
public sealed class CounterRoom : Room<Counter>
{
    public int Handle(Count call)
    {
        Save(new Counter(State.Value + 1));
        return State.Value;
    }

    protected override Counter Initial() => new();
}
