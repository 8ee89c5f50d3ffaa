namespace ClusterActors.Replication.Stores;

/// <summary>
/// Connects the primary and the replica of a partition on one worker with the planner's view of full disks (rule B17). Thread-safe.
/// </summary>
internal sealed class PartitionSpace
{
    /// <summary>Whether too few copies have space. The primary then refuses puts, and replicas use their reserve to catch up.</summary>
    public bool StopsPuts
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Whether the primary on this worker has lately written more removals than puts.</summary>
    public bool IsShrinking
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Whether the partition has shrunk, so that rebuilding an outdated replica takes less space than keeping it.</summary>
    public bool HasShrunk
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }
}
