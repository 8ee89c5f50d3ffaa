namespace ClusterActors.Replication.Tests.Simulation;

/// <summary>A connection from an owner to a copy. What is sent on it arrives in order, until it breaks.</summary>
internal sealed class Link(SimulatedWorker owner, SimulatedWorker copy)
{
    public SimulatedWorker Owner { get; } = owner;

    public SimulatedWorker Copy { get; } = copy;

    public int OwnerLife { get; } = owner.Life;

    public int CopyLife { get; } = copy.Life;

    public bool IsBroken { get; set; }

    /// <summary>When the last thing arrives at the copy, and at the owner.</summary>
    public long[] Arrivals { get; } = [0, 0];
}
