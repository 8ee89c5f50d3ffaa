using Akka.Actor;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Replication.Disk;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Transfer;

/// <summary>Sends a snapshot of all entries to a replica that is too far behind for the log. Not thread-safe.</summary>
/// <param name="disk">The primary's store.</param>
/// <param name="term">The primary's term.</param>
/// <param name="wake">Called on any thread when the next part has been read.</param>
internal sealed class SnapshotSender(StoreDisk disk, LogTerm term, Action wake) : IDisposable
{
    private const int PartBytes = 1024 * 1024;

    private readonly EntriesView _view = disk.Entries.OpenView();
    private readonly Offloaded<EntryChunk> _next = new(disk.Place, wake);
    private ReadOnlyMemory<byte> _after;
    private long _part;

    /// <summary>The last record that the snapshot includes.</summary>
    public LogPoint Point => _view.Applied;

    /// <summary>When the final part was sent, on the primary's clock; null until then.</summary>
    public TimeSpan? EndedAt { get; private set; }

    /// <summary>Sends the next part.</summary>
    /// <returns>Its length; null if it is still being read.</returns>
    /// <exception cref="EntriesDamagedException">The entries are corrupt.</exception>
    public int? SendNext(IActorRef link, TimeSpan at)
    {
        if (_next.Take(() => _view.Read(_after.Span, PartBytes)) is not { } chunk)
            return null;
        _after = chunk.LastKey;
        var isLast = chunk.Count == 0;
        link.Tell(new PeerLinkCommands.Send(new BackupMessage.Snapshot(term.ToPeer(), Point.ToPeer(), _part++, isLast, at.Ticks, chunk.Records)));
        if (isLast)
            EndedAt = at;
        return chunk.Records.Length;
    }

    /// <inheritdoc/>
    public void Dispose() => disk.Place.Offload(_view.Dispose);
}
