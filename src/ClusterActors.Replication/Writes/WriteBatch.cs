using System.Buffers;
using System.Runtime.InteropServices;
using ClusterActors.Actors.Data;
using ClusterActors.Core;
using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Transfer;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Writes;

/// <summary>A batch of writes that are synced together, and their waiters. Not thread-safe.</summary>
/// <param name="term">The term of the writes.</param>
/// <param name="first">Sequence of the first write.</param>
/// <param name="expected">The expected number of writes.</param>
internal sealed class WriteBatch(LogTerm term, long first, int expected = 0)
{
    // Comparing this many keys costs less than building an index.
    private const int MaxUnindexed = 16;

    private readonly List<BatchChange> _changes = new(expected);
    private List<(IDataWaiter Waiter, DataOutcome Outcome)>? _waiting;

    // Index of the newest change per key, over the first _indexed changes. Built lazily, because most writes have no condition.
    private Dictionary<ReadOnlyMemory<byte>, int>? _newest;
    private int _indexed;

    /// <summary>Bytes of its records.</summary>
    public int Length { get; private set; }

    /// <summary>Sequence of its first record.</summary>
    public long First => first;

    /// <summary>The changes, in order.</summary>
    public IReadOnlyList<BatchChange> Changes => _changes;

    /// <summary>How much of the reserve all of its changes may use.</summary>
    public ReserveUse Reserve { get; private set; } = ReserveUse.Full;

    /// <summary>The number of waiters.</summary>
    public int Waiting => _waiting?.Count ?? 0;

    private EntryVersion NextVersion => new LogPoint(term, first + _changes.Count).ToPeer();

    /// <summary>Adds a put and returns its version. The expiry is in Unix milliseconds; 0 for none.</summary>
    public EntryVersion Put(DataWrite write, long expiry)
    {
        Reserve = write.Reserve < Reserve ? write.Reserve : Reserve;
        return Add(new BatchChange(DataChangeKind.Put, write.Key, write.Value, NextVersion, expiry) { Reserve = write.Reserve });
    }

    /// <summary>Adds a requested removal or an expiry, and returns its version.</summary>
    public EntryVersion Remove(ReadOnlyMemory<byte> key, DataChangeKind kind) => Add(new BatchChange(kind, key, default, NextVersion, 0));

    /// <summary>Returns the result of the batch's last write to a key, or <see langword="null"/>.</summary>
    public UncommittedEntry? Find(ReadOnlyMemory<byte> key) =>
        LastIndexOf(key) is >= 0 and var at ? new UncommittedEntry(first + at, _changes[at].Present) : null;

    /// <summary>Adds a waiter that receives an outcome once the batch is committed.</summary>
    public void Wait(IDataWaiter waiter, DataOutcome outcome) => (_waiting ??= new(Math.Max(expected, 1))).Add((waiter, outcome));

    /// <summary>
    /// Encodes the records, now that their size is known. Nothing can be added afterwards. The changes then refer to the records, so that
    /// a writer's memory is not used after its write has completed.
    /// </summary>
    public RecordGroup Finish()
    {
        var bytes = new ArrayBufferWriter<byte>(Length);
        var records = new GroupWriter(new LogPoint(term, first), bytes);
        foreach (ref var change in CollectionsMarshal.AsSpan(_changes))
        {
            if (change.Kind == DataChangeKind.Put)
                records.Put(change.Key.Span, change.Value.Span, change.Expiry);
            else
                records.Remove(change.Key.Span);
            var content = bytes.WrittenMemory[^(change.Key.Length + change.Value.Length)..];
            change = change with { Key = content[..change.Key.Length], Value = content[change.Key.Length..] };
        }

        return records.Finish();
    }

    /// <summary>Notifies the waiters of the commit and the durability that it reached.</summary>
    public void NotifyWaiters(AckLevel acks)
    {
        var context = SavedContext.Capture();
        foreach (var (waiter, outcome) in TakeWaiters())
        {
            waiter.Told(outcome.At(acks));
            context.Restore();
        }
    }

    /// <summary>Notifies listeners of the changes. Call it once the batch is readable.</summary>
    public void NotifyListeners(IEnumerable<IDataListener> listeners)
    {
        var context = SavedContext.Capture();
        foreach (var listener in listeners)
        {
            foreach (var change in _changes)
            {
                listener.Changed(new DataChange(change.Kind, change.Key.Span, change.Value.Span, change.Version));
                context.Restore();
            }
        }
    }

    /// <summary>Completes the waiters with a refusal, because the batch was not written or its outcome is unknown.</summary>
    public void GiveUp(DataRefusal refusal)
    {
        foreach (var (waiter, _) in TakeWaiters())
            waiter.Told(DataOutcome.Refused(refusal));
    }

    private EntryVersion Add(in BatchChange change)
    {
        _changes.Add(change);
        Length += RecordLimits.HeaderBytes + change.Key.Length + change.Value.Length;
        return change.Version;
    }

    private int LastIndexOf(ReadOnlyMemory<byte> key)
    {
        if (_changes.Count <= MaxUnindexed)
        {
            var at = _changes.Count - 1;
            while (at >= 0 && !_changes[at].Key.Span.SequenceEqual(key.Span))
                at--;
            return at;
        }

        _newest ??= new Dictionary<ReadOnlyMemory<byte>, int>(ByteKeys.Instance);
        for (; _indexed < _changes.Count; _indexed++)
            _newest[_changes[_indexed].Key] = _indexed;
        return _newest.GetValueOrDefault(key, -1);
    }

    // The batch lives until it is applied, and must not keep its requests alive that long.
    private ReadOnlySpan<(IDataWaiter Waiter, DataOutcome Outcome)> TakeWaiters()
    {
        var waiting = _waiting;
        _waiting = null;
        return CollectionsMarshal.AsSpan(waiting);
    }
}

/// <summary>
/// Decides how long a batch waits for more writes. Most clients that just got a reply write again immediately. Without them
/// the batch is small and they need another sync, which matters on a slow disk. The wait lasts at most a few syncs, and
/// after a futile wait the next batches do not wait.
/// </summary>
/// <param name="Expected">Writes expected soon: those just completed, plus those queued meanwhile.</param>
/// <param name="AnsweredAt">When the last writes completed, on the lease clock.</param>
/// <param name="SyncTime">Moving average of the sync duration.</param>
/// <param name="CommitTime">Moving average of the time from append to commit.</param>
/// <param name="BatchesWithoutDelay">How many of the next batches do not wait.</param>
internal readonly record struct BatchPacing(int Expected, TimeSpan AnsweredAt, TimeSpan SyncTime, TimeSpan CommitTime, int BatchesWithoutDelay)
{
    private const int SyncsToWait = 2;
    private const int NearbyReplicaFactor = 4;
    private const int BatchesAfterFutileWait = 16;
    private const int Weight = 8;

    private static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(10);

    // The cost of a write without the disk. Waiting pays only if a sync takes longer than all the writes that would wait.
    private static readonly TimeSpan TimeOfWrite = TimeSpan.FromMicroseconds(10);

    /// <summary>
    /// Whether a batch waits for the previous one to commit. Nearby replicas confirm about when the local sync ends, so
    /// another sync in between would delay the replies. With distant replicas, batches are pipelined.
    /// </summary>
    public bool WaitsForPreviousCommit => CommitTime < SyncTime * NearbyReplicaFactor;

    private TimeSpan Delay => SyncTime * SyncsToWait is var syncs && syncs < MaxDelay ? syncs : MaxDelay;

    /// <summary>
    /// Returns how long a batch of <paramref name="waiting"/> writes waits for more; zero or less for no wait. It waits
    /// until two syncs (at most 10 ms) after the last replies, or an eighth of that if only a few writes are missing.
    /// </summary>
    public TimeSpan DelayAt(int waiting, TimeSpan now)
    {
        if (waiting == 0 || waiting >= Expected || BatchesWithoutDelay > 0 || SyncTime < TimeOfWrite * waiting)
            return default;
        return AnsweredAt + (HasExpectedWrites(waiting) ? Delay / Weight : Delay) - now;
    }

    /// <summary>Records how many writes were queued at the end of a wait.</summary>
    public BatchPacing Waited(int waiting) => HasExpectedWrites(waiting) ? this : this with { BatchesWithoutDelay = BatchesAfterFutileWait + 1 };

    /// <summary>Records the duration of a sync.</summary>
    public BatchPacing Synced(TimeSpan took) => this with { SyncTime = Average(SyncTime, took), BatchesWithoutDelay = Math.Max(0, BatchesWithoutDelay - 1) };

    /// <summary>Records a commit, before its replies are sent.</summary>
    /// <param name="count">The number of committed writes.</param>
    /// <param name="waiting">The number of queued writes.</param>
    /// <param name="took">The time from append to commit.</param>
    /// <param name="now">The lease clock.</param>
    public BatchPacing Committed(int count, int waiting, TimeSpan took, TimeSpan now) =>
        this with { Expected = count + waiting, AnsweredAt = now, CommitTime = Average(CommitTime, took) };

    private static TimeSpan Average(TimeSpan before, TimeSpan newest) => before == default ? newest : before + ((newest - before) / Weight);

    private bool HasExpectedWrites(int waiting) => waiting >= Expected - (Expected / Weight);
}

/// <summary>
/// Batches that are written but not committed, oldest first. Later writes are evaluated after them. A batch is neither
/// readable nor reported until it is committed. Not thread-safe.
/// </summary>
/// <param name="commit">Makes a committed batch readable.</param>
/// <param name="listeners">Returns the change listeners.</param>
internal sealed class InFlightBatches(Action<WriteBatch, RecordGroup> commit, Func<IEnumerable<IDataListener>> listeners)
{
    private readonly List<(WriteBatch Writes, RecordGroup Records, TimeSpan WrittenAt)> _batches = [];

    public int Count => _batches.Count;

    /// <summary>When the oldest batch was written. There must be one.</summary>
    public TimeSpan Since => _batches[0].WrittenAt;

    /// <summary>Whether a commit through a sequence covers a whole batch.</summary>
    public bool HasCommitted(long sequence) => _batches.Count > 0 && _batches[0].Records.Last.Sequence <= sequence;

    /// <summary>Returns how many waiters a commit through a sequence completes.</summary>
    public int WaitingThrough(long sequence)
    {
        var waiting = 0;
        foreach (var (writes, _, _) in Through(sequence))
            waiting += writes.Waiting;
        return waiting;
    }

    /// <summary>Adds the batch that was just appended to the log.</summary>
    public void Add(WriteBatch writes, RecordGroup records, TimeSpan now) => _batches.Add((writes, records, now));

    /// <summary>Returns the result of the last in-flight write to a key, or <see langword="null"/>.</summary>
    public UncommittedEntry? Find(ReadOnlyMemory<byte> key)
    {
        for (var i = _batches.Count - 1; i >= 0; i--)
        {
            if (_batches[i].Writes.Find(key) is { } found)
                return found;
        }

        return null;
    }

    /// <summary>Adds a waiter that receives an outcome once the in-flight write with this sequence is committed.</summary>
    public void Wait(long sequence, IDataWaiter waiter, DataOutcome outcome) =>
        _batches.FindLast(batch => batch.Writes.First <= sequence).Writes.Wait(waiter, outcome);

    /// <summary>
    /// Makes the batches through a sequence readable, then notifies their waiters, then the listeners. A partly committed
    /// batch waits for its remainder. <paramref name="acks"/> is the durability reached.
    /// </summary>
    public void CommitThrough(long sequence, AckLevel acks)
    {
        var committed = Through(sequence).ToArray();
        _batches.RemoveRange(0, committed.Length);
        foreach (var (writes, records, _) in committed)
            commit(writes, records);
        foreach (var (writes, _, _) in committed)
            writes.NotifyWaiters(acks);
        foreach (var (writes, _, _) in committed)
            writes.NotifyListeners(listeners());
    }

    /// <summary>Completes all current waiters with a refusal. The batches stay in flight.</summary>
    public void RefuseWaiters(DataRefusal refusal)
    {
        foreach (var (writes, _, _) in _batches)
            writes.GiveUp(refusal);
    }

    /// <summary>Completes all waiters with a refusal and drops the batches, whose outcome stays unknown.</summary>
    public void GiveUp(DataRefusal refusal)
    {
        foreach (var (writes, _, _) in _batches)
            writes.GiveUp(refusal);
        _batches.Clear();
    }

    private ReadOnlySpan<(WriteBatch Writes, RecordGroup Records, TimeSpan WrittenAt)> Through(long sequence)
    {
        var count = 0;
        while (count < _batches.Count && _batches[count].Records.Last.Sequence <= sequence)
            count++;
        return CollectionsMarshal.AsSpan(_batches)[..count];
    }
}

/// <summary>The effect of one write on a key.</summary>
/// <param name="Kind">Put, remove or expire.</param>
/// <param name="Key">The key.</param>
/// <param name="Value">The new value; empty when the entry is removed.</param>
/// <param name="Version">The version of the write.</param>
/// <param name="Expiry">Expiry time in Unix milliseconds; 0 for none.</param>
internal readonly record struct BatchChange(DataChangeKind Kind, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, EntryVersion Version, long Expiry)
{
    /// <summary>How much of the reserve a put may use.</summary>
    public ReserveUse Reserve { get; init; }

    /// <summary>What it says about the size of the store: 1 for a removal, -1 for a put, and 0 for a put that serves a removal.</summary>
    public int Shrinks => Kind != DataChangeKind.Put ? 1 : Reserve == ReserveUse.None ? -1 : 0;

    /// <summary>Returns the resulting entry, or null for a removal. It is a copy, because a reader would otherwise keep the whole batch alive.</summary>
    public DataEntry? ToEntry() => Kind == DataChangeKind.Put ? new DataEntry(Value.ToArray(), Version) { ExpiresAt = Expiry } : null;

    /// <summary>What a later write checks; <see langword="null"/> for a removal.</summary>
    public PresentEntry? Present => Kind == DataChangeKind.Put ? new PresentEntry(Version, Expiry) { Value = Value } : null;

    /// <summary>Whether the result is an entry that has not expired.</summary>
    public bool IsLiveAt(in ExpiryMoment now) => Kind == DataChangeKind.Put && !now.IsExpired(Version, Expiry);
}
