using System.Collections.Immutable;
using Akka.Actor;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Transfer;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Primaries;

/// <summary>
/// Compares a snapshot of the primary's entries with all replicas concurrently, one key range at a time. Reading the entries
/// also finds corruption on the primary's own disk. Not thread-safe.
/// </summary>
/// <param name="disk">The primary's store.</param>
/// <param name="term">The primary's term.</param>
/// <param name="replicas">The links and node ids of the replicas that are at the same point.</param>
/// <param name="wake">Called on any thread when <see cref="Continue"/> has something to do.</param>
internal sealed class ScrubRound(StoreDisk disk, LogTerm term, Dictionary<IActorRef, string> replicas, Action wake) : IDisposable
{
    private const int RangeEntries = 10_000;

    // The first range is hashed in place, because it must follow the commit point directly.
    private const int FirstRangeEntries = 16;

    private readonly EntriesView _view = disk.Entries.OpenView();
    private readonly Offloaded<RangeHash> _next = new(disk.Place, wake);
    private readonly List<string> _repaired = [];
    private readonly HashSet<IActorRef> _waiting = [];
    private ReadOnlyMemory<byte>? _through;

    /// <summary>Entries that were compared so far.</summary>
    public long Entries { get; private set; }

    public bool IsComplete { get; private set; }

    public ScrubResult ResultAt(TimeSpan now) => new(now, Entries, [.. replicas.Values.Order(StringComparer.Ordinal)], [.. _repaired]);

    /// <summary>Compares the first range.</summary>
    /// <exception cref="EntriesDamagedException">The primary's entries are corrupt.</exception>
    public void Begin() => Compare(_view.HashNext(default, FirstRangeEntries));

    /// <summary>Compares the next range once the replicas have replied. Without replicas, it verifies one range per call.</summary>
    /// <inheritdoc cref="Begin"/>
    public void Continue()
    {
        if (_waiting.Count > 0 || IsComplete)
            return;
        if (_through is not { } after)
            IsComplete = true;
        else if (_next.Take(() => _view.HashNext(after.Span, RangeEntries)) is { } range)
            Compare(range);
    }

    public void HandleAnswer(IActorRef link, BackupMessage.Scrubbed answer)
    {
        if (!_waiting.Remove(link))
            return;

        // A replica that has moved to another point is left for the next scrub.
        if (!answer.IsSame && replicas.Remove(link, out var node) && answer.Point.ToLog() == _view.Applied)
            _repaired.Add(node);
        Continue();
    }

    /// <summary>Drops a replica whose link has closed.</summary>
    public void Lose(IActorRef link)
    {
        if (!replicas.Remove(link))
            return;
        _waiting.Remove(link);
        Continue();
    }

    /// <inheritdoc/>
    public void Dispose() => disk.Place.Offload(_view.Dispose);

    private void Compare(RangeHash range)
    {
        foreach (var link in replicas.Keys)
        {
            _waiting.Add(link);
            link.Tell(new PeerLinkCommands.Send(new BackupMessage.Scrub(
                term.ToPeer(), _view.Applied.ToPeer(), _through ?? default, range.Through ?? default, range.Count, range.Hash)));
        }

        Entries += range.Count;
        _through = range.Through;
        IsComplete = replicas.Count == 0 && range.Through is null;
    }
}

/// <summary>The result of a scrub.</summary>
/// <param name="EndedAt">When it ended, on the lease clock.</param>
/// <param name="Entries">The number of entries compared.</param>
/// <param name="Same">Workers whose replicas match.</param>
/// <param name="Repaired">Workers whose replicas differed or were damaged, and are being rebuilt.</param>
internal sealed record ScrubResult(TimeSpan EndedAt, long Entries, ImmutableArray<string> Same, ImmutableArray<string> Repaired);
