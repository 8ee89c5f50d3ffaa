using Akka.Actor;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Replication.Disk;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Transfer;

/// <summary>
/// Serves a store to readers on links: first a consistent snapshot of the entries, however long that takes, then the records
/// after it. Not thread-safe.
/// </summary>
internal sealed class StoreReader(StoreDisk disk) : IDisposable
{
    private readonly Dictionary<IActorRef, EntriesView> _views = [];

    // The record after which each link last read the log.
    private readonly Dictionary<IActorRef, long> _positions = [];

    // The links whose snapshot was opened before their first read. They read no log.
    private readonly HashSet<IActorRef> _pinned = [];

    /// <summary>The first log record that a reader may still request.</summary>
    public long NeededFrom => _views
        .Where(reader => !_pinned.Contains(reader.Key))
        .Select(reader => reader.Value.Applied.Sequence)
        .Concat(_positions.Values)
        .DefaultIfEmpty(long.MaxValue - 1)
        .Min() + 1;

    /// <summary>Handles a fetch request.</summary>
    /// <returns>The reply; <see langword="null"/> if the message is not a fetch request.</returns>
    /// <exception cref="IOException">A disk operation failed.</exception>
    /// <exception cref="EntriesDamagedException">The entries are corrupt.</exception>
    /// <exception cref="LogDamagedException">The log is corrupt.</exception>
    public BackupMessage.Fetched? Answer(IActorRef link, BackupMessage request) => request switch
    {
        BackupMessage.FetchEntries entries => Read(link, entries),
        BackupMessage.FetchLog log => Read(link, log),
        _ => null,
    };

    /// <summary>Returns the snapshot that a link is reading, or opens a new one.</summary>
    public EntriesView ViewOf(IActorRef link, bool reopen)
    {
        if (reopen)
            End(link);
        if (!_views.TryGetValue(link, out var view))
            _views[link] = view = disk.Entries.OpenView();
        return view;
    }

    /// <summary>Opens the snapshot that all later reads of a link see.</summary>
    public void Pin(IActorRef link)
    {
        _ = ViewOf(link, reopen: true);
        _pinned.Add(link);
    }

    /// <summary>Releases the snapshot of a link.</summary>
    public void End(IActorRef link)
    {
        _pinned.Remove(link);
        _positions.Remove(link);
        if (_views.Remove(link, out var view))
            disk.Place.Offload(view.Dispose);
    }

    /// <summary>Closes the readers' links, so that none continues a partial read on another store.</summary>
    public void Dispose()
    {
        foreach (var link in _views.Keys.Union(_positions.Keys).ToArray())
        {
            link.Tell(new PeerLinkCommands.Close("the store was closed during the read"));
            End(link);
        }
    }

    private BackupMessage.Fetched Read(IActorRef link, BackupMessage.FetchEntries request)
    {
        var view = ViewOf(link, reopen: request.After.IsEmpty && !_pinned.Contains(link));
        var maxBytes = Math.Clamp(request.Most, 1, BackupMessage.MaxBodyBytes - RecordLimits.MaxRecordBytes);
        var chunk = view.Read(request.After.Span, maxBytes);
        return new BackupMessage.Fetched(FetchKind.Entries, view.Applied.ToPeer(), chunk.Count > 0, chunk.Records);
    }

    private BackupMessage.Fetched Read(IActorRef link, BackupMessage.FetchLog request)
    {
        var index = disk.Log.Index;
        _positions[link] = Math.Min(request.After, index.Last.Sequence);
        var maxBytes = Math.Clamp(request.Most, 1, BackupMessage.MaxBodyBytes - RecordLimits.MaxRecordBytes);
        var batch = request.After >= index.Base.Sequence && request.After < index.Last.Sequence ? disk.Log.ReadFrom(request.After + 1, maxBytes) : null;
        return new BackupMessage.Fetched(
            FetchKind.Log, index.Last.ToPeer(), batch is not null && batch.Last.Sequence < index.Last.Sequence, batch?.Bytes ?? default);
    }
}
