using System.Runtime.InteropServices;
using ClusterActors.Rooms;

namespace ClusterActors.PausedApp;

public sealed record Counter(int Value = 0);

/// <summary>Counts the call. The reply has the saved count, and the count in the memory of the room's object.</summary>
public sealed record Count(bool Pauses) : IRoomCall<string>;

[Room("counter")]
public sealed partial class CounterRoom : Room<Counter>
{
    private const int StopSignal = 19;

    private int _inMemory;

    public ValueTask<string> HandleAsync(Count call, CancellationToken cancel)
    {
        if (call.Pauses && Raise(StopSignal) != 0)
            throw new InvalidOperationException("The process could not be stopped.");
        Save(new Counter(State.Value + 1));
        return new($"saved {State.Value}, in memory {++_inMemory}");
    }

    protected override Counter Initial() => new();

    [LibraryImport("libc", EntryPoint = "raise")]
    private static partial int Raise(int signal);
}
