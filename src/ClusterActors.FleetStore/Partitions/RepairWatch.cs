namespace ClusterActors.FleetStore.Partitions;

/// <summary>
/// Decides when files that were refused are opened again. A failed disk operation is simply repeated. Damaged files are verified
/// only after they have changed and then rested, because a log file that is still being copied would pass for a torn one. Pure.
/// </summary>
/// <param name="Refused">The fingerprint of the damaged files; null if they are not known to be damaged.</param>
/// <param name="Seen">Their fingerprint at the last check.</param>
internal readonly record struct RepairWatch(int? Refused, int Seen)
{
    /// <summary>The time between two checks.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>Begins to watch damaged files.</summary>
    public static RepairWatch OfDamaged(int fingerprint) => new(fingerprint, fingerprint);

    public bool IsDue(int fingerprint) => Refused is null || (fingerprint != Refused && fingerprint == Seen);
}
