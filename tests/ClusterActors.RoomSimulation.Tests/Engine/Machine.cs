namespace ClusterActors.RoomSimulation.Tests.Engine;

/// <summary>A process as the <see cref="Scheduler"/> sees it. Its steps wait while it is frozen, and never run once it is dead.</summary>
internal sealed class Machine
{
    public bool IsDead { get; set; }

    public long FrozenUntil { get; set; }
}
