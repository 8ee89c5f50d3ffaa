namespace ClusterActors.Replication.Tests.Simulation;

/// <summary>A worker: its disk, what it does while it runs, and a clock that goes at its own rate.</summary>
internal sealed class SimulatedWorker(int index, long offset, double rate)
{
    public int Index { get; } = index;

    public string Name { get; } = $"worker-{index + 1}";

    public bool IsUp { get; set; }

    /// <summary>Counts its starts: what was meant for an earlier one is lost.</summary>
    public int Life { get; set; }

    public long PausedUntil { get; set; }

    /// <summary>Until when its disk is too full for a replica's records.</summary>
    public long FullUntil { get; set; }

    /// <summary>On its disk: the data that it owns, or did.</summary>
    public SimulatedStore? Owned { get; set; }

    /// <summary>On its disk: its copy of what somebody else owns.</summary>
    public SimulatedStore? Copied { get; set; }

    public OwnerRole? Owner { get; set; }

    public TakerRole? Taker { get; set; }

    public CopyRole? Copy { get; set; }

    public TimeSpan Local(long time) => TimeSpan.FromMicroseconds(offset + Math.Floor(time * rate));
}
