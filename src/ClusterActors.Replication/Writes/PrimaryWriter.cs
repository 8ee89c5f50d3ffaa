using System.Globalization;
using System.Text;
using Akka.Event;
using ClusterActors.Actors.Data;
using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Primaries;
using ClusterActors.Replication.Stores;
using ClusterActors.Replication.Transfer;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Writes;

/// <summary>
/// The write path of a primary. The writes of one event loop round, or of a few (<see cref="BatchPacing"/>), form a
/// batch. The batch is appended to the log, sent to the replicas and synced. Once committed, it becomes readable and its
/// waiters are notified. Used by one actor, whose thread it blocks on the disk.
/// </summary>
/// <remarks><paramref name="synced"/> must make that actor call <see cref="HandleSharedSync"/>.</remarks>
internal sealed class PrimaryWriter(PrimaryOptions options, OpenOrigin origin, PrimaryReplicas replicas, Action synced, ILoggingAdapter log)
{
    // A batch is held in memory and written with one call.
    private const int MaxBatchBytes = 4 * 1024 * 1024;
    private const int MaxExpiredPerScan = 1000;
    private const int MaxNetRemovals = 1000;

    private const string ReplicasFull = "the disks of its replicas are full (store.reserve); remove entries or free other space there";

    /// <summary>The refusal for writes whose outcome is unknown.</summary>
    public static readonly DataRefusal Unknown = DataRefusal.Timeout(
        "the outcome of the write is unknown; read the key when the store is available again");

    /// <summary>The refusal for writes that had not reached the log when the term ended.</summary>
    public static readonly DataRefusal NotWritten = DataRefusal.Unavailable("this server has stopped being the primary; nothing was written");

    private static readonly DataRefusal NoLease = DataRefusal.NotReady(
        "this server cannot check the entry until it has confirmed that it is the primary; try again in a moment");

    private readonly InFlightBatches _inFlight = new(origin.Entries.Commit, () => options.Store.Listeners);
    private BatchBuilder? _next;
    private BatchPacing _pace;
    private bool _isHeld;
    private bool _hasWaited;
    private bool _isUnsynced;
    private TimeSpan? _awaitsSyncSince;

    // Cursors of the expiry scan. The second scans future times, where entries remain after the clock was set back.
    private EntryName? _expiryCursor;
    private EntryName? _futureExpiryCursor;

    // Exceeds the reserve after a new log segment did not fit, until one does.
    private long _neededBytes = options.ReserveBytes;
    private string? _full;
    private long _freeBytes;

    // By how many the latest removals outnumber the latest puts.
    private int _netRemovals;

    /// <summary>Why puts are rejected; null while they are accepted.</summary>
    public string? Refusal => _full ?? QuorumRefusal;

    /// <summary>Whether the disk, or those of the replicas, are too full for puts. Removals may still use the reserve.</summary>
    public bool IsFull => _full is not null;

    /// <summary>Why writes are rejected although the disk has space; null otherwise.</summary>
    public string? QuorumRefusal { get; set; }

    /// <summary>Whether committed writes stay in flight, so that no reader, watcher or writer learns of them (rule B18).</summary>
    public bool IsPaused { get; set; }

    /// <summary>Whether writes are in the log but not committed.</summary>
    public bool HasUncommitted => _inFlight.Count > 0;

    private BatchBuilder Next => _next ??= new BatchBuilder(
        _inFlight, () => origin.NextBatch(expected: 1 + options.Store.Waiting), (key, needsValue) => origin.Entries.Find(key.Span, needsValue));

    private TimeSpan LeaseNow => options.Clock.GetElapsedTime(0);

    /// <summary>Writes all queued writes, or holds them until the previous batch is committed.</summary>
    /// <exception cref="EntriesDamagedException">The entries are corrupt.</exception>
    /// <exception cref="IOException">A disk operation failed. The state of the log is unknown.</exception>
    public void TakeWrites()
    {
        Settle();
        _isHeld = _inFlight.Count > 0 && _pace.WaitsForPreviousCommit;
        if (!_isHeld && !WaitsForMore())
            TakeAll();
    }

    /// <summary>Syncs a batch that was appended and sent to the replicas. Call it before any other work.</summary>
    /// <exception cref="IOException">The sync failed. The state of the log is unknown.</exception>
    public void Settle()
    {
        if (_isUnsynced)
            Sync();
    }

    /// <summary>Completes what a sync with other stores has made durable.</summary>
    /// <inheritdoc cref="Settle"/>
    public void HandleSharedSync()
    {
        origin.Disk.CheckSynced();
        if (_awaitsSyncSince is not { } since)
            return;
        _awaitsSyncSince = null;
        if (origin.Disk.Log.Index is var index && index.Durable < index.Last.Sequence)
            TrySyncWithOthers();
        Synced(LeaseNow - since);
    }

    /// <summary>Writes the held writes when the previous batch takes unusually long to commit.</summary>
    /// <inheritdoc cref="TakeWrites"/>
    public void TakeHeld()
    {
        if (_isHeld)
            TakeAll();
    }

    /// <summary>Completes the writes that are now committed.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void CompleteCommitted()
    {
        var committed = replicas.State.Committed;
        if (IsPaused || !_inFlight.HasCommitted(committed))
            return;
        _pace = _pace.Committed(_inFlight.WaitingThrough(committed), options.Store.Waiting, LeaseNow - _inFlight.Since, LeaseNow);
        _inFlight.CommitThrough(committed, replicas.State.Level);
        origin.Entries.ApplyIfDue();
        if (_isHeld && _inFlight.Count == 0)
            TakeWrites();
    }

    /// <summary>
    /// Removes expired entries. Each call scans a limited number, so that entries that cannot be deleted yet do not delay
    /// clients.
    /// </summary>
    /// <exception cref="EntriesDamagedException">The entries are corrupt.</exception>
    public void Expire()
    {
        if (RefusalOf(ReserveUse.Full) is not null || !origin.Disk.Entries.HasExpiries)
            return;
        var now = origin.Observe(Next.Count);
        _expiryCursor = Expire(_expiryCursor ?? From(now.Clock.HeldThrough(now.Now)), now.Now.Time, now);
        if (now.Clock.Latest(now.Now) is var latest && latest > now.Now.Time)
            _futureExpiryCursor = Expire(_futureExpiryCursor ?? From(now.Now.Time), latest, now);
        WriteNextBatch();

        static EntryName From(long time) => new(default, default, time);
    }

    /// <summary>Completes all waiters with a refusal. Their writes stay in flight and may still be committed.</summary>
    public void RefuseWaiters(DataRefusal refusal) => _inFlight.RefuseWaiters(refusal);

    /// <summary>Stops writing.</summary>
    /// <param name="refusal">The outcome for writes that are not in the log yet.</param>
    public void End(DataRefusal refusal)
    {
        // Nothing else would complete the writes that are held for the previous batch.
        options.Store.RefuseWrites(refusal);
        _next?.TakeBatch()?.GiveUp(refusal);
        _inFlight.GiveUp(Unknown);
    }

    /// <summary>
    /// Checks the free space. The log is preallocated but the entries are not, and a failed flush breaks the store.
    /// </summary>
    /// <returns>Whether the disk became full or has space again.</returns>
    public bool CheckSpace()
    {
        var free = _freeBytes = options.FreeBytes(options.Disk.Directory);
        var key = _neededBytes == options.ReserveBytes ? "store.reserve" : "store.segmentSize";
        var refusal = free < _neededBytes ? $"the disk of this server is full: {free} bytes are free and {_neededBytes} are needed ({key})" : null;
        refusal ??= options.Space.StopsPuts ? ReplicasFull : null;
        if ((refusal is null, refusal is ReplicasFull) == (_full is null, _full is ReplicasFull))
            return false;
        if (refusal is ReplicasFull)
            log.Error("{Origin} accepts only removals, because {Reason}", options.Origin, refusal);
        else if (refusal is not null)
            log.Error(
                "The disk of {Directory} is full: {Free} bytes are free and {Needed} are needed ({Key}); only removals are accepted until there is space",
                options.Disk.Directory, free, _neededBytes, key);
        else
            log.Info("The disk of {Directory} has space again: {Free} bytes are free; writes are accepted", options.Disk.Directory, free);
        if (refusal is null)
            _neededBytes = options.ReserveBytes;
        options.Store.FullReason = _full = refusal;
        return true;
    }

    private string? RefusalOf(ReserveUse reserve) => WhyNoSpace(reserve, needsFile: false) ?? QuorumRefusal;

    private string? RefusalOf(DataWrite write)
    {
        // Rule B4. With its lease, or after a takeover has begun, the primary is of use again soon or has a successor.
        var isKept = write.IsLastChance && replicas.State is { IsFenced: false, ContestedSince: null } state && LeaseNow >= state.ServesUntil;
        return isKept ? WhyNoSpace(write.Reserve, needsFile: false) : RefusalOf(write.Kind == DataWriteKind.Remove ? ReserveUse.Full : write.Reserve);
    }

    private string? WhyNoSpace(ReserveUse reserve, bool needsFile)
    {
        if (!IsFull || reserve == ReserveUse.None)
            return _full;
        var needed = SpaceReclaimer.MinFreeBytes(options.ReserveBytes, options.Disk) + (needsFile ? options.Disk.SegmentBytes : 0);
        if (reserve == ReserveUse.Half && _freeBytes < (needed + options.ReserveBytes) / 2)
            return _full;
        return _freeBytes < needed
            ? $"the disk of this server is full: {_freeBytes} bytes are free and even a removal needs {needed}; free other space on the disk"
            : null;
    }

    private bool WaitsForMore()
    {
        if (options.Loop is { } loop && _pace.DelayAt(options.Store.Waiting, LeaseNow) is var delay
            && delay > TimeSpan.Zero && loop.CallAfterNextRound(options.Store.WakePrimary, delay))
            return _hasWaited = true;
        if (_hasWaited)
            _pace = _pace.Waited(options.Store.Waiting);
        return _hasWaited = false;
    }

    private void TakeAll()
    {
        _isHeld = false;
        options.Store.ResetWakeUp();
        var now = origin.Observe(Next.Count);
        while (options.Store.TryTake(out var write))
        {
            if (RefusalOf(write.Request) is { } reason)
                write.Waiter.Told(DataOutcome.Refused(DataRefusal.Unavailable(reason)));
            else if (write.Reads && LeaseNow >= replicas.State.ServesUntil)
                write.Waiter.Told(DataOutcome.Refused(NoLease));
            else
                Append(write, now);
            if (Next.Length >= MaxBatchBytes)
                WriteNextBatch();
        }

        WriteNextBatch();
    }

    /// <summary>Scans the next entries that expire by the given wall-clock time.</summary>
    /// <returns>The cursor to continue from; <see langword="null"/> after the last entry.</returns>
    private EntryName? Expire(EntryName after, long until, in ExpiryMoment now)
    {
        var names = origin.Disk.Entries.Expired(until, MaxExpiredPerScan, after);
        foreach (var name in names)
        {
            var version = name.Version.ToPeer();
            if (now.Clock.IsDeletable(version, name.Expiry, now.Now))
                Next.Expire(name.Key, version);
        }

        return names.Count < MaxExpiredPerScan ? null : names[^1];
    }

    private bool TryWrite(WriteBatch batch)
    {
        try
        {
            var records = batch.Finish();
            origin.Write(records);
            _inFlight.Add(batch, records, LeaseNow);
            replicas.Wrote(records);
            for (var i = 0; i < batch.Changes.Count; i++)
                _netRemovals = Math.Clamp(_netRemovals + batch.Changes[i].Shrinks, 0, MaxNetRemovals);
            options.Space.IsShrinking = _netRemovals > 0;
            return true;
        }
        catch (LogNoRoomException failure)
        {
            _neededBytes = Math.Max(options.ReserveBytes, options.Disk.SegmentBytes);
            CheckSpace();
            log.Error("Cannot create a log file on the disk of {Directory}: {Reason}", options.Disk.Directory, failure.Message);
            batch.GiveUp(DataRefusal.Unavailable(_full ?? $"cannot create a log file on the disk of this server, try again: {failure.Message}"));
            return false;
        }
        catch
        {
            batch.GiveUp(Unknown);
            throw;
        }
    }

    private void Append(PrimaryWrite write, in ExpiryMoment now)
    {
        try
        {
            Next.Submit(write.Request, write.Waiter, now);
        }
        catch (EntriesDamagedException damage)
        {
            write.Waiter.Told(DataOutcome.Refused(DataRefusal.Unavailable($"the store of this server is broken: {damage.Message}")));
            throw;
        }
    }

    private void WriteNextBatch()
    {
        if (Next.TakeBatch() is not { } batch)
            return;

        // New segments can use up the disk faster than the periodic check notices.
        var needsFile = origin.NeedsFile(batch.Length);
        if (needsFile)
            CheckSpace();
        if (WhyNoSpace(batch.Reserve, needsFile) is { } full)
        {
            batch.GiveUp(DataRefusal.Unavailable(full));
            return;
        }

        if (!TryWrite(batch) || TrySyncWithOthers())
            return;

        // Send to the replicas first, so that all disks write concurrently.
        _isUnsynced = true;
        if (!replicas.HasLinks || options.Loop?.CallAfterSending(options.Store.WakePrimary) != true)
            Sync();
    }

    private bool TrySyncWithOthers()
    {
        if (_awaitsSyncSince is null && origin.Disk.SyncWithOthers(synced))
            _awaitsSyncSince = LeaseNow;
        return _awaitsSyncSince is not null;
    }

    private void Sync()
    {
        _isUnsynced = false;
        var begun = LeaseNow;
        origin.Sync();
        var duration = LeaseNow - begun;
        options.Synced(duration);
        Synced(duration);
    }

    private void Synced(TimeSpan duration)
    {
        _pace = _pace.Synced(duration);
        replicas.Synced();
        CompleteCommitted();
    }
}

/// <summary>A queued write and the waiter that receives its outcome.</summary>
internal readonly record struct PrimaryWrite(DataWrite Request, IDataWaiter Waiter)
{
    /// <summary>A write that changes nothing and completes after all earlier writes.</summary>
    public static DataWrite Barrier { get; } = new(DataWriteKind.Remove, default, default, default, null);

    /// <summary>Whether its outcome depends on the current entry. Like any read, that needs the lease (rule B5).</summary>
    public bool Reads => Request is not { Kind: DataWriteKind.Put, Condition.IsAny: true, Increment: null } && !ReferenceEquals(Request, Barrier);
}

/// <summary>Whether a write may proceed.</summary>
/// <param name="Outcome">Why it is not performed; null if it is.</param>
/// <param name="DependsOn">Sequence of the uncommitted write that the outcome depends on; 0 if there is none.</param>
internal readonly record struct WriteVerdict(DataOutcome? Outcome, long DependsOn)
{
    public static WriteVerdict Do => default;
}

/// <summary>
/// Collects writes into the next batch. Conditions are evaluated after all earlier writes, including uncommitted ones. An
/// outcome that depends on an uncommitted write is reported once that write is committed. Not thread-safe.
/// </summary>
/// <param name="inFlight">Batches that are written but not committed.</param>
/// <param name="begin">Creates a batch.</param>
/// <param name="committed">Looks up a committed entry, with its value if the second argument is true.</param>
internal sealed class BatchBuilder(InFlightBatches inFlight, Func<WriteBatch> begin, Func<ReadOnlyMemory<byte>, bool, PresentEntry?> committed)
{
    private WriteBatch? _batch;

    /// <summary>Writes in the batch.</summary>
    public int Count => _batch?.Changes.Count ?? 0;

    /// <summary>Bytes in the batch.</summary>
    public int Length => _batch?.Length ?? 0;

    /// <summary>
    /// Adds a write to the batch if its condition holds. A failure that depends only on committed entries is reported
    /// immediately.
    /// </summary>
    public void Submit(DataWrite write, IDataWaiter waiter, in ExpiryMoment now)
    {
        var verdict = Evaluate(write, now);
        if (verdict.Outcome is not { } outcome)
            Add(write, waiter, now);
        else if (verdict.DependsOn == 0)
            waiter.Told(outcome);
        else if (_batch is { } batch && batch.First <= verdict.DependsOn)
            batch.Wait(waiter, outcome);
        else
            inFlight.Wait(verdict.DependsOn, waiter, outcome);
    }

    /// <summary>Removes an expired entry, unless its version has changed since the scan.</summary>
    public void Expire(ReadOnlyMemory<byte> key, EntryVersion version)
    {
        if (Find(key, needsValue: false).Entry?.Version == version)
            CurrentBatch().Remove(key, DataChangeKind.Expire);
    }

    /// <summary>Returns the batch, if there is one. The next write starts a new batch.</summary>
    public WriteBatch? TakeBatch()
    {
        var batch = _batch;
        _batch = null;
        return batch;
    }

    /// <summary>Evaluates the condition of a write.</summary>
    internal WriteVerdict Evaluate(DataWrite write, in ExpiryMoment now)
    {
        if (ReferenceEquals(write, PrimaryWrite.Barrier))
            return new WriteVerdict(DataOutcome.NotFound, _batch is not null || inFlight.Count > 0 ? long.MaxValue : 0);
        if (write is { Kind: DataWriteKind.Put, Condition.IsAny: true, Increment: null })
            return WriteVerdict.Do;
        var (sequence, entry) = Find(write.Key, needsValue: write.Increment is not null);
        if (entry is { } found && now.IsExpired(found.Version, found.Expiry))
            entry = null;
        if (write.Increment is { } increment)
            return TryCount(increment, entry) is { } wrong
                ? new WriteVerdict(DataOutcome.Refused(new DataRefusal(DataCode.BadRequest, wrong)), sequence)
                : WriteVerdict.Do;
        var present = entry?.Version;
        if (write.Kind == DataWriteKind.Remove && present is null && write.Condition.IsAny)
            return new WriteVerdict(DataOutcome.NotFound, sequence);
        return write.Condition.Holds(present) ? WriteVerdict.Do : new WriteVerdict(DataOutcome.Conflict(present), sequence);
    }

    /// <summary>Sets the sum and expiry of an increment. Returns why it cannot be added, or null.</summary>
    private static string? TryCount(Increment increment, PresentEntry? entry)
    {
        var before = 0L;
        if (entry is { } counter && !long.TryParse(counter.Value.Span, NumberStyles.Integer, CultureInfo.InvariantCulture, out before))
            return "its value is not a 64-bit integer";
        var sum = (Int128)before + increment.Amount;
        if (sum > long.MaxValue || sum < long.MinValue)
            return string.Create(CultureInfo.InvariantCulture, $"the sum of {before} and {increment.Amount} is not a 64-bit integer");
        increment.Sum = (long)sum;
        increment.Expiry = entry?.Expiry;
        return null;
    }

    private void Add(DataWrite write, IDataWaiter waiter, in ExpiryMoment now)
    {
        var batch = CurrentBatch();
        if (write.Increment is { } increment)
            write = write with { Value = Encoding.UTF8.GetBytes(increment.Sum.ToString(CultureInfo.InvariantCulture)) };
        var version = write.Kind == DataWriteKind.Put
            ? batch.Put(write, write.Increment?.Expiry ?? now.ExpiryOf(write.Lifetime))
            : batch.Remove(write.Key, DataChangeKind.Remove);
        batch.Wait(waiter, DataOutcome.Written(version, AckLevel.Local));
    }

    private WriteBatch CurrentBatch() => _batch ??= begin();

    private UncommittedEntry Find(ReadOnlyMemory<byte> key, bool needsValue) =>
        _batch?.Find(key) ?? inFlight.Find(key) ?? new UncommittedEntry(0, committed(key, needsValue));
}
