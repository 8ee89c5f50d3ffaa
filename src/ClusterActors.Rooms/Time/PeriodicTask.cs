namespace ClusterActors.Rooms.Time;

/// <summary>Work that a <see cref="PeriodicRunner"/> repeats.</summary>
/// <param name="Name">Continues the word "cannot" in the log, and is an attribute of a metric.</param>
/// <param name="Interval">The time between the starts of two passes.</param>
/// <param name="RunAsync">Runs one pass. Its token is cancelled when the runner stops.</param>
internal sealed record PeriodicTask(string Name, TimeSpan Interval, Func<CancellationToken, Task> RunAsync)
{
    /// <summary>The time before the first pass.</summary>
    public TimeSpan FirstDelay { get; init; }

    /// <summary>A pass is skipped while this returns <see langword="false"/>.</summary>
    public Func<bool> OnlyIf { get; init; } = () => true;
}
