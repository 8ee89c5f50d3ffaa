using ClusterActors.Core.Worker;

namespace ClusterActors.Worker;

/// <summary>Whether a worker's local store accepts writes.</summary>
internal enum LocalWrites
{
    /// <summary>The worker has no local store, or the store has not reported yet.</summary>
    Unknown,

    /// <summary>The store is opening, or is waiting for its first replicas. That is a normal part of a start.</summary>
    NotYet,

    Accepted,

    /// <summary>The store has stopped accepting writes, has moved, or has a full disk.</summary>
    Rejected,
}

/// <summary>The transitions of <see cref="LocalWrites"/>.</summary>
internal static class LocalWritesExtensions
{
    /// <summary>Returns the state after a status of the store.</summary>
    public static LocalWrites After(this LocalWrites before, LocalStoreStatus status) => status switch
    {
        { Serves: true, Refusal: null } => LocalWrites.Accepted,
        { IsSettled: false, IsFull: false } when before is LocalWrites.Unknown or LocalWrites.NotYet => LocalWrites.NotYet,
        _ => LocalWrites.Rejected,
    };
}
