using System.Collections.Immutable;
using Akka.Actor;
using ClusterActors.Actors.Backup.Rules;
using ClusterActors.Actors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Backup;

/// <summary>Makes a replica's log match its primary's.</summary>
internal static class ReplicaLog
{
    /// <summary>
    /// Appends the records of a batch that the log lacks, and sets conflicting ones aside. The log must have the record
    /// before the batch.
    /// </summary>
    /// <returns>The file with the conflicting records; null if there were none.</returns>
    /// <exception cref="StoreBrokenException">See <see cref="ThrowIfContradicted"/>.</exception>
    /// <exception cref="LogNoRoomException">There is no space for a new segment. Nothing was written.</exception>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public static string? Write(StoreDisk disk, ReplicaState state, LogTerm term, RecordGroup batch)
    {
        var log = disk.Log;
        var first = ReplicaRules.FirstNew(log.Index, batch.Terms.AsSpan(), batch.Last);
        if (first > batch.Last.Sequence)
            return null;
        var aside = first <= log.Index.Last.Sequence ? Cut(disk, state, term, first - 1) : null;
        log.Append(batch.From(first));
        return aside;
    }

    /// <summary>
    /// Moves the records after <paramref name="kept"/> to a file. They were not acknowledged unless a disk has gone back in
    /// time or a takeover was forced, but a replica cannot know that (rule B3).
    /// </summary>
    /// <inheritdoc cref="Write"/>
    public static string? Cut(StoreDisk disk, ReplicaState state, LogTerm term, long kept)
    {
        ThrowIfContradicted(state, term, kept);
        return disk.Log.CutAfter(kept, $"{disk.Options.Directory}~{disk.Log.Index.Last.Term}.diverged");
    }

    /// <summary>
    /// Checks that truncating after <paramref name="kept"/> loses no committed record. A forced primary may lack some. The
    /// old replica is then set aside, so that an operator can recover them.
    /// </summary>
    /// <exception cref="StoreBrokenException">The primary contradicts committed records.</exception>
    private static void ThrowIfContradicted(ReplicaState state, LogTerm term, long kept)
    {
        if (ReplicaRules.IsContradicted(state, kept))
            throw new StoreBrokenException($"it has committed records through {state.Committed}, but the primary in term {term} has different records after {kept}");
    }
}

/// <summary>The replica's side of a scrub.</summary>
internal static class ReplicaScrub
{
    /// <summary>Compares a key range with the primary's hash. All ranges of one scrub use the same snapshot.</summary>
    /// <returns>The reply, and a description of the damage or null.</returns>
    public static (BackupMessage.Scrubbed Answer, string? Damage) Compare(StoreReader reader, string store, IActorRef link, BackupMessage.Scrub scrub)
    {
        try
        {
            var view = reader.ViewOf(link, reopen: scrub.After.IsEmpty);
            if (view.Applied != scrub.Point.ToLog())
                return (new BackupMessage.Scrubbed(store, view.Applied.ToPeer(), scrub.After, false, $"the replica is at {view.Applied}"), null);
            var range = view.HashRange(scrub.After.Span, scrub.Through.IsEmpty ? (ReadOnlyMemory<byte>?)null : scrub.Through);
            if (range.Hash == scrub.Hash && range.Count == scrub.Count)
                return (new BackupMessage.Scrubbed(store, scrub.Point, scrub.After, true, null), null);
            return Damaged(range.Count == scrub.Count ? "entries differ" : $"the replica has {range.Count} entries in the range, but the primary has {scrub.Count}");
        }
        catch (EntriesDamagedException damage)
        {
            return Damaged(damage.Message);
        }
        finally
        {
            if (scrub.Through.IsEmpty)
                reader.End(link);
        }

        (BackupMessage.Scrubbed Answer, string? Damage) Damaged(string why) => (new BackupMessage.Scrubbed(store, scrub.Point, scrub.After, false, why), why);
    }
}

/// <summary>
/// Compares a snapshot of the primary's entries with all replicas concurrently, one key range at a time. Reading the entries
/// also finds corruption on the primary's own disk. Not thread-safe.
/// </summary>
/// <param name="view">The snapshot, which this instance disposes of.</param>
/// <param name="term">The primary's term.</param>
/// <param name="replicas">The links and node ids of the replicas that are at the same point.</param>
internal sealed class ScrubRound(EntriesView view, LogTerm term, Dictionary<IActorRef, string> replicas) : IDisposable
{
    private const int RangeEntries = 10_000;

    private readonly List<string> _repaired = [];
    private readonly HashSet<IActorRef> _waiting = [];
    private ReadOnlyMemory<byte> _after;
    private ReadOnlyMemory<byte>? _through;

    /// <summary>Entries that were compared so far.</summary>
    public long Entries { get; private set; }

    public bool IsComplete { get; private set; }

    public ScrubResult ResultAt(TimeSpan now) => new(now, Entries, [.. replicas.Values.Order(StringComparer.Ordinal)], [.. _repaired]);

    /// <summary>Compares the next range.</summary>
    /// <exception cref="EntriesDamagedException">The primary's entries are corrupt.</exception>
    public void Next()
    {
        var range = view.HashNext(_after.Span, RangeEntries);
        Entries += range.Count;
        _through = range.Through;
        foreach (var link in replicas.Keys)
        {
            _waiting.Add(link);
            link.Tell(new PeerLinkCommands.Send(new BackupMessage.Scrub(
                term.ToPeer(), view.Applied.ToPeer(), _after, range.Through ?? default, range.Count, range.Hash)));
        }

        _after = range.Through ?? default;
        IsComplete = replicas.Count == 0 && range.Through is null;
    }

    /// <summary>Without replicas, verifies one range per call, so that clients are not delayed for long.</summary>
    /// <inheritdoc cref="Next"/>
    public void Continue()
    {
        if (replicas.Count == 0 && !IsComplete)
            Next();
    }

    public void HandleAnswer(IActorRef link, BackupMessage.Scrubbed answer)
    {
        if (!_waiting.Remove(link))
            return;

        // A replica that has moved to another point is left for the next scrub.
        if (!answer.IsSame && replicas.Remove(link, out var node) && answer.Point.ToLog() == view.Applied)
            _repaired.Add(node);
        Advance();
    }

    /// <summary>Drops a replica whose link has closed.</summary>
    public void Lose(IActorRef link)
    {
        if (!replicas.Remove(link))
            return;
        _waiting.Remove(link);
        Advance();
    }

    /// <inheritdoc/>
    public void Dispose() => view.Dispose();

    private void Advance()
    {
        if (_waiting.Count > 0 || IsComplete)
            return;
        if (_through is null)
            IsComplete = true;
        else
            Next();
    }
}

/// <summary>The result of a scrub.</summary>
/// <param name="EndedAt">When it ended, on the lease clock.</param>
/// <param name="Entries">The number of entries compared.</param>
/// <param name="Same">Workers whose replicas match.</param>
/// <param name="Repaired">Workers whose replicas differed or were damaged, and are being rebuilt.</param>
internal sealed record ScrubResult(TimeSpan EndedAt, long Entries, ImmutableArray<string> Same, ImmutableArray<string> Repaired);
