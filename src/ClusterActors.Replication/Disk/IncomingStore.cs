using ClusterActors.Replication.Rules;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Disk;

/// <summary>
/// Builds a store from another store's entries and the log records after them. It moves into place only when it is complete
/// and durable. Not thread-safe; every method blocks on the disk.
/// </summary>
internal abstract class IncomingStore(EntryStore entries) : IDisposable
{
    private const int CopyBytes = 1024 * 1024;

    /// <summary>The last record received; null until the entries are complete.</summary>
    public LogPoint? Last { get; private set; }

    protected EntryStore Entries => entries;

    /// <summary>Loads one chunk of entries.</summary>
    /// <param name="records">Put records.</param>
    /// <returns>The last key and the number of entries.</returns>
    /// <exception cref="ArgumentException">The bytes are not put records.</exception>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public (ReadOnlyMemory<byte> Last, int Count) Load(ReadOnlyMemory<byte> records)
    {
        if (records.IsEmpty)
            return default;
        entries.Load(records);
        var rest = records.Span;
        var last = default(ReadOnlySpan<byte>);
        var count = 0;
        while (RecordReader.TryRead(ref rest, out var record, out _) == RecordStatus.Done)
        {
            last = record.Key;
            count++;
        }

        return (last.ToArray(), count);
    }

    /// <summary>Marks the entries as complete.</summary>
    /// <param name="point">The last record that they include.</param>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void EndEntries(LogPoint point)
    {
        if (point != LogPoint.Beginning)
            entries.FinishLoad(point);
        BeginLog(point);
        Last = point;
    }

    /// <summary>Appends log records.</summary>
    /// <exception cref="ArgumentException">They do not follow the last record.</exception>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void Append(RecordGroup batch)
    {
        if (RecordGroup.ValidateSuccessor(Last!.Value, batch.First) is { } wrong)
            throw new ArgumentException(wrong, nameof(batch));
        Write(batch);
        Last = batch.Last;
    }

    /// <summary>Loads all entries of a store on this worker, and the records after them.</summary>
    /// <exception cref="EntriesDamagedException">The entries are corrupt.</exception>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void Copy(EntriesView view, IEnumerable<RecordGroup> tail)
    {
        for (var chunk = view.Read(default, CopyBytes); chunk.Count > 0; chunk = view.Read(chunk.LastKey.Span, CopyBytes))
            entries.Load(chunk.Records);
        EndEntries(view.Applied);
        foreach (var batch in tail)
            Append(batch);
    }

    /// <summary>Saves the metadata, moves the store into place over any existing one, and opens it. Call it on the store's thread.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public abstract StoreDisk Complete(StoreMetadata file);

    /// <summary>Abandons the store, unless it was completed.</summary>
    public abstract void Dispose();

    protected abstract void BeginLog(LogPoint after);

    protected abstract void Write(RecordGroup batch);
}
