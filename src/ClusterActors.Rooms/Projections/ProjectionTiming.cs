namespace ClusterActors.Rooms.Projections;

/// <summary>The times of all projections. A test registers its own.</summary>
internal sealed record ProjectionTiming
{
    /// <summary>How long saves are gathered after a batch has begun, unless the next one is full earlier.</summary>
    public TimeSpan Gather { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>How long the saves of a room share a marker.</summary>
    public TimeSpan MarkerLifetime { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>How often a worker reads and raises the <see cref="HighestVersion"/>. A marker can outlast its lifetime by this much.</summary>
    public TimeSpan HighestVersionInterval => MarkerLifetime / 2;

    /// <summary>The age at which the leading worker takes over a marker.</summary>
    public TimeSpan OrphanAge { get; init; } = TimeSpan.FromSeconds(40);

    /// <summary>The same age when a worker has gone, or another one has begun to lead.</summary>
    public TimeSpan OrphanAgeAfterLoss { get; init; } = TimeSpan.Zero;

    /// <summary>How often the leading worker looks for such markers.</summary>
    public TimeSpan Sweep { get; init; } = TimeSpan.FromSeconds(10);
}
