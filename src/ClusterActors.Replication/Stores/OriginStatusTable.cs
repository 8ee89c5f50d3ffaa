using System.Collections.Immutable;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Replication.Stores;

/// <summary>
/// The status of the stores that this node serves or created. Primaries write it, and reports read it directly. Thread-safe.
/// </summary>
/// <remarks>
/// Ages in the table do not advance. Publish an origin at least once per report, and before replying to a command about it,
/// so that no later report shows the earlier state.
/// </remarks>
internal sealed class OriginStatusTable
{
    private sealed record Row(OriginView View, long PublishCount);

    private ImmutableSortedDictionary<string, Row> _origins = ImmutableSortedDictionary.Create<string, Row>(StringComparer.Ordinal);
    private DiskStatus _disk = new(Stall: null, FreeBytes: null);

    /// <summary>
    /// The newest state of every origin, by name; empty on a node that keeps no data. While the disk is stalled, the origins
    /// on it are <see cref="OriginState.Waiting"/>.
    /// </summary>
    public IReadOnlyList<OriginView> Current
    {
        get
        {
            var stall = Disk.Stall;
            return [.. Volatile.Read(ref _origins).Values.Select(row => stall is null ? row.View : Stalled(row.View, stall))];
        }
    }

    /// <summary>The state of the data disk. Only the watchdog sets it.</summary>
    internal DiskStatus Disk
    {
        get => Volatile.Read(ref _disk);
        set => Volatile.Write(ref _disk, value);
    }

    /// <summary>Adds or replaces the status of an origin.</summary>
    public void Publish(OriginView origin)
    {
        ArgumentNullException.ThrowIfNull(origin);
        ImmutableInterlocked.Update(
            ref _origins,
            static (origins, newest) => origins.SetItem(newest.Origin, new Row(newest, (origins.GetValueOrDefault(newest.Origin)?.PublishCount ?? 0) + 1)),
            origin);
    }

    /// <summary>Removes an origin from the table.</summary>
    public void Remove(string origin)
    {
        ArgumentNullException.ThrowIfNull(origin);
        ImmutableInterlocked.Update(ref _origins, static (origins, gone) => origins.Remove(gone), origin);
    }

    /// <summary>Returns whether a worker is the primary of an origin, also while its disk is stalled.</summary>
    internal bool IsPrimary(string node, string origin) => Volatile.Read(ref _origins).GetValueOrDefault(origin)?.View.Owner == node;

    /// <summary>Returns how often each primary on a worker has published. A primary publishes every second unless it is blocked.</summary>
    internal IEnumerable<(string Origin, long Count)> PublishCounts(string node) =>
        from row in Volatile.Read(ref _origins).Values
        where row.View.Owner == node && row.View.State != OriginState.Elsewhere
        select (row.View.Origin, row.PublishCount);

    // Names no primary, because managers of every version send the clients of a waiting origin to its primary for reads.
    private static OriginView Stalled(OriginView origin, string stall) => origin.State is OriginState.Elsewhere or OriginState.Broken
        ? origin
        : origin with { State = OriginState.Waiting, Why = stall, Owner = null, Acks = null };
}
