using ClusterActors.Transport.Loops;

namespace ClusterActors.Architecture.Tests.Samples.Elsewhere;

/// <summary>Takes a lock on an event loop. Never run.</summary>
internal sealed class LockingRoundEnd(List<int> numbers) : IRoundEnd
{
    private readonly Lock _lock = new();

    public void RoundEnded()
    {
        lock (_lock)
            numbers.Clear();
    }
}
