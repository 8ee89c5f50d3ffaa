using System.Runtime.CompilerServices;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>Imports one or more stores of a file into one target, in batches. It skips entries that have expired.</summary>
/// <remarks>
/// Without <c>--overwrite</c>, rooms run during an import. It therefore writes older history entries first, then rooms and other data, then
/// schedules, and last the entries that wake rooms.
/// </remarks>
/// <param name="file">The file.</param>
/// <param name="sources">The stores to import. If several have the same key, the first one's entry is used.</param>
/// <param name="time">The clock for expiries.</param>
internal sealed class EntryImport(ExportFile file, IReadOnlyList<ExportedStore> sources, TimeProvider time)
{
    private const int MaxBatchEntries = 1000;
    private const int MaxBatchBytes = 4 * 1024 * 1024;

    private static readonly Comparer<(FileEntry Entry, int Source)> KeyOrder = Comparer<(FileEntry Entry, int Source)>.Create((one, other) =>
        one.Entry.Utf8Key.Span.SequenceCompareTo(other.Entry.Utf8Key.Span) is not 0 and var order ? order : one.Source.CompareTo(other.Source));

    // The stages that the file is known to have.
    private readonly HashSet<ImportStage> _stages = [];

    /// <summary>The counts of the current or last pass.</summary>
    public ImportCounts Counts { get; private set; } = new();

    /// <summary>Whether a pass has come across the record of a room.</summary>
    public bool HasRooms { get; private set; }

    /// <summary>Finds the collisions, and counts what an import would do. Writes nothing.</summary>
    public async Task CheckAsync(ImportTarget target, Action<Collision> collided, Action progress, CancellationToken cancellation)
    {
        await foreach (var batch in BatchesAsync(ReadAllAsync(cancellation), collided, cancellation))
        {
            foreach (var (item, (presence, _)) in batch.Zip(await target.CompareAsync([.. batch.Select(item => item.Entry)], cancellation)))
            {
                Count(presence);
                if (presence == Presence.Different)
                    collided(new Collision(item.Entry.Key, item.Store, With: null));
            }

            progress();
        }
    }

    /// <summary>Writes the entries.</summary>
    /// <param name="target">Where to write.</param>
    /// <param name="overwrite">Whether to replace existing values; null to replace only a <see cref="Presence.Placeholder"/>.</param>
    /// <param name="progress">Called after each batch.</param>
    /// <param name="cancellation">Cancels the import.</param>
    public async Task WriteAsync(ImportTarget target, bool? overwrite, Action progress, CancellationToken cancellation)
    {
        var kept = new KeptRooms(target);
        await foreach (var batch in BatchesAsync(ReadInStagesAsync(cancellation), _ => { }, cancellation))
        {
            FileEntry[] entries = [.. batch.Select(item => item.Entry)];
            if (overwrite == false)
                entries = await kept.FilterAsync(entries, cancellation);
            Counts.Different += batch.Count - entries.Length;
            await WriteBatchAsync(target, entries, overwrite, cancellation);
            progress();
        }
    }

    private static ImportStage StageOf(FileEntry entry) => ReservedEntries.StageOf(entry.Utf8Key.Span);

    /// <summary>Writes a batch. An entry that blocks a put is compared, and the put is repeated if that entry gives way or has gone.</summary>
    private async Task WriteBatchAsync(ImportTarget target, FileEntry[] entries, bool? overwrite, CancellationToken cancellation)
    {
        List<(FileEntry Entry, ImportWrite Write)> pending =
        [
            .. entries.Select(entry =>
                (entry, new ImportWrite(entry, overwrite == true && !ReservedEntries.IsMerged(entry) ? EntryCondition.Any : EntryCondition.Absent))),
        ];
        while (pending.Count > 0)
        {
            var written = await target.PutAsync([.. pending.Select(item => item.Write)], cancellation);
            FileEntry[] blocked = [.. pending.Where((_, index) => !written[index]).Select(item => item.Entry)];
            Counts.New += pending.Count - blocked.Length;
            pending.Clear();
            foreach (var (entry, (presence, write)) in blocked.Zip(await target.CompareAsync(blocked, cancellation)))
            {
                if ((presence, overwrite) is (Presence.Absent, _) or (Presence.Placeholder, null) or (Presence.Different, true))
                    pending.Add((entry, write));
                else
                    Count(presence == Presence.Placeholder ? Presence.Different : presence);
            }
        }
    }

    private void Count(Presence presence) => _ = presence switch
    {
        Presence.Absent or Presence.Placeholder => Counts.New++,
        Presence.Identical => Counts.Identical++,
        _ => Counts.Different++,
    };

    /// <summary>Starts a pass, and returns each key once.</summary>
    private async IAsyncEnumerable<List<(FileEntry Entry, string Store)>> BatchesAsync(
        IAsyncEnumerable<(FileEntry Entry, string Store)> entries, Action<Collision> collided, [EnumeratorCancellation] CancellationToken cancellation)
    {
        Counts = new ImportCounts();
        var batch = new List<(FileEntry Entry, string Store)>();
        var bytes = 0;
        (FileEntry Entry, string Store)? last = null;

        await foreach (var (entry, store) in entries.WithCancellation(cancellation))
        {
            HasRooms |= ReservedEntries.IsRecord(entry.Utf8Key.Span);
            _stages.Add(StageOf(entry));

            // The requests of a batch run concurrently, so each stage has batches of its own.
            if (batch is [.., var previous] && StageOf(previous.Entry) != StageOf(entry))
            {
                yield return batch;
                batch = [];
                bytes = 0;
            }

            if (entry.RemainingMs(time) <= 0)
            {
                Counts.Expired++;
            }
            else if (last is not var (first, firstStore) || !first.Utf8Key.Span.SequenceEqual(entry.Utf8Key.Span))
            {
                batch.Add((last = (entry, store)).Value);
                bytes += entry.Utf8Key.Length + entry.Value.Length;
            }
            else if (first.Value.Span.SequenceEqual(entry.Value.Span))
            {
                Counts.Identical++;
            }
            else
            {
                Counts.Shadowed++;
                collided(new Collision(entry.Key, store, firstStore));
            }

            if (batch.Count < MaxBatchEntries && bytes < MaxBatchBytes)
                continue;
            yield return batch;
            batch = [];
            bytes = 0;
        }

        if (batch.Count > 0)
            yield return batch;
    }

    /// <summary>Reads the file once for each stage that it has. Without an earlier pass, reading for the first stage finds the others.</summary>
    private async IAsyncEnumerable<(FileEntry Entry, string Store)> ReadInStagesAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        if (_stages.Count == 0)
            _stages.Add(ImportStage.Segments);
        foreach (var stage in Enum.GetValues<ImportStage>().Where(_stages.Contains))
        {
            await foreach (var item in ReadAllAsync(cancellation))
            {
                _stages.Add(StageOf(item.Entry));
                if (StageOf(item.Entry) == stage)
                    yield return item;
            }
        }
    }

    // Partitions never share a key, so they need no merge.
    private IAsyncEnumerable<(FileEntry Entry, string Store)> ReadAllAsync(CancellationToken cancellation) =>
        sources.All(source => source.IsPartition) ? ConcatAsync(cancellation) : MergeAsync(cancellation);

    private async IAsyncEnumerable<(FileEntry Entry, string Store)> ConcatAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        foreach (var source in sources)
        {
            await foreach (var entry in file.ReadAsync(source, cancellation))
                yield return (entry, source.Name);
        }
    }

    /// <summary>Returns the entries of all sources in key order, so that equal keys are adjacent.</summary>
    private async IAsyncEnumerable<(FileEntry Entry, string Store)> MergeAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var readers = sources.Select(source => file.ReadAsync(source, cancellation).GetAsyncEnumerator(cancellation)).ToArray();
        var heads = new PriorityQueue<int, (FileEntry Entry, int Source)>(KeyOrder);
        try
        {
            for (var source = 0; source < readers.Length; source++)
                await AdvanceAsync(source);
            while (heads.TryDequeue(out var source, out var head))
            {
                yield return (head.Entry, sources[source].Name);
                await AdvanceAsync(source);
            }
        }
        finally
        {
            foreach (var reader in readers)
                await reader.DisposeAsync();
        }

        async ValueTask AdvanceAsync(int source)
        {
            if (await readers[source].MoveNextAsync())
                heads.Enqueue(source, (readers[source].Current, source));
        }
    }
}

/// <summary>A key whose value in the file differs from another value.</summary>
/// <param name="Key">The key.</param>
/// <param name="Store">The store of the file that has the key.</param>
/// <param name="With">The earlier store of the file that has the other value; null if the target has it.</param>
internal sealed record Collision(string Key, string Store, string? With);

/// <summary>What happened to the entries in one pass of an <see cref="EntryImport"/>.</summary>
internal sealed class ImportCounts
{
    /// <summary>Entries that were written or, in a check, whose keys the target does not have.</summary>
    public long New { get; set; }

    /// <summary>Entries that the target or an earlier source has with the same value.</summary>
    public long Identical { get; set; }

    /// <summary>Entries whose keys the target has with another value.</summary>
    public long Different { get; set; }

    /// <summary>Entries whose keys an earlier source has with another value.</summary>
    public long Shadowed { get; set; }

    public long Expired { get; set; }

    public long Collisions => Different + Shadowed;

    public long Total => New + Identical + Collisions + Expired;
}
