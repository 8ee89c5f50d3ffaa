using ClusterActors.FleetStore.Placement;
using ClusterActors.Replication.Rules;

namespace ClusterActors.FleetStore.Partitions;

/// <summary>
/// The newest entry of each partition's register that this worker has seen. The worker stores them with the table, so that the
/// leader can restore registers that the voters have lost (rule B14). Not thread-safe.
/// </summary>
internal sealed class RememberedRegisters
{
    private readonly Dictionary<int, Ownership> _entries = [];

    /// <summary>The workers that have a part of the store.</summary>
    public string[] Workers => [.. _entries.Values.SelectMany(entry => entry.Members).Select(member => member.Node).Distinct().Order(StringComparer.Ordinal)];

    public void Add(int partition, Ownership? entry)
    {
        if (entry is not null && entry.Rank > RankOf(partition))
            _entries[partition] = entry;
    }

    public void Add(PlacementTable? table)
    {
        foreach (var (partition, row) in (table?.Rows ?? []).Index())
            Add(partition, row.Register);
    }

    public void Clear() => _entries.Clear();

    public long[] Ranks(int partitions) => [.. Enumerable.Range(0, partitions).Select(RankOf)];

    /// <summary>Returns the entries of the partitions whose registers the leader is restoring.</summary>
    public RegisterClaim[] ClaimsFor(PlacementTable table) =>
        [
            .. _entries.Where(entry => table.Rows.ElementAtOrDefault(entry.Key) is { IsRecovering: true })
                .Select(entry => new RegisterClaim(entry.Key, entry.Value)),
        ];

    /// <summary>Returns a table with these entries in place of its own, which may be older.</summary>
    public PlacementTable Into(PlacementTable table) =>
        table with { Rows = [.. table.Rows.Select((row, partition) => row with { Register = _entries.GetValueOrDefault(partition) })] };

    private long RankOf(int partition) => _entries.GetValueOrDefault(partition)?.Rank ?? 0;
}
