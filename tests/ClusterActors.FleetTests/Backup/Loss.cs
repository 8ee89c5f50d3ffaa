namespace ClusterActors.FleetTests.Backup;

/// <summary>What happens to a worker.</summary>
/// <param name="Worker">Its place in the fleet; the first is the one whose data is looked at.</param>
/// <param name="Disk">What becomes of its disk.</param>
/// <param name="Leaves">Whether it is asked to leave; otherwise it is killed.</param>
public readonly record struct Loss(int Worker, DiskEnd Disk, bool Leaves = false)
{
    /// <summary>It is killed, and its disk kept.</summary>
    public static Loss Killed(int worker) => new(worker, DiskEnd.Kept);

    /// <summary>It is killed, and its disk is gone.</summary>
    public static Loss Wiped(int worker) => new(worker, DiskEnd.Deleted);

    /// <summary>It is killed, and a bit of its newest data is another one than was written.</summary>
    public static Loss Damaged(int worker) => new(worker, DiskEnd.Damaged);

    /// <summary>It leaves, and then its disk is gone.</summary>
    public static Loss Left(int worker) => new(worker, DiskEnd.Deleted, Leaves: true);

    public override string ToString() => $"worker-{Worker + 1} {Disk}";
}
