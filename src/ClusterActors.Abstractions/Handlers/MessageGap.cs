namespace ClusterActors.Actors.Worker;

/// <summary>
/// Describes messages from another worker, or from a room, that may never arrive at this one. See <see cref="IBusinessHandler.OnMessageGap"/>.
/// </summary>
public sealed record MessageGap
{
    /// <summary>The node id of the worker that sent the messages. For a room, it is the worker that has noticed the loss, possibly this one.</summary>
    public required string From { get; init; }

    /// <summary>The affected groups that have members at this worker, in ordinal order.</summary>
    public IReadOnlyList<string> Groups { get; init; } = [];

    /// <summary>The affected users that are connected to this worker, in ordinal order.</summary>
    public IReadOnlyList<string> Users { get; init; } = [];

    /// <summary>The ids of the connections at this worker that may have missed messages sent to their id, in ordinal order.</summary>
    public IReadOnlyList<string> Connections { get; init; } = [];

    /// <summary>
    /// Whether messages of <see cref="IBusinessHost.TellWorkers"/> or <see cref="IBusinessHost.SendToFleet"/> are missing.
    /// The clients that have missed a message of <see cref="IBusinessHost.SendToFleet"/> are disconnected like members of a group.
    /// </summary>
    public bool Broadcasts { get; init; }
}
