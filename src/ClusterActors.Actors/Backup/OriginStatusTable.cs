using System.Collections.Immutable;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Backup;

/// <summary>
/// How the business data stands that this node owns or that began at it: written by whoever keeps it, read for each report without a detour
/// through an actor. Safe to share.
/// </summary>
/// <remarks>
/// Ages do not grow here: an origin is to be published again at least as often as a report is sent, and before the answer to a command
/// about it, so that no report behind that answer shows what was before.
/// </remarks>
public sealed class OriginStatusTable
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

    /// <summary>Puts an origin in the place of what was said of it before.</summary>
    public void Publish(OriginView origin)
    {
        ArgumentNullException.ThrowIfNull(origin);
        ImmutableInterlocked.Update(
            ref _origins,
            static (origins, newest) => origins.SetItem(newest.Origin, new Row(newest, (origins.GetValueOrDefault(newest.Origin)?.PublishCount ?? 0) + 1)),
            origin);
    }

    /// <summary>This node has nothing to do with an origin any more.</summary>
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

    // No owner is named: managers of every version send the clients of a waiting origin to its owner, for reads.
    private static OriginView Stalled(OriginView origin, string stall) => origin.State is OriginState.Elsewhere or OriginState.Broken
        ? origin
        : origin with { State = OriginState.Waiting, Why = stall, Owner = null, Acks = null };
}
