namespace ClusterActors.FleetTests.Backup;

/// <summary>What becomes of the disk of a worker that is killed.</summary>
public enum DiskEnd
{
    /// <summary>All is there.</summary>
    Kept,

    /// <summary>Nothing is there.</summary>
    Deleted,

    /// <summary>A bit has turned around.</summary>
    Damaged,
}
