using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Data;
using ClusterActors.Protocol.Data;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Backup;

/// <summary>
/// The writes of an owner: what one round of its loop brings is a group, or that of some rounds more (<see cref="GroupCommitPace"/>). It is written to
/// the log, leaves for the copies, is synced, and some time later committed: it can be read, and everybody is told. Used by one actor alone, on
/// whose thread it waits for the disk.
/// </summary>
/// <param name="plan">What the owner is made of.</param>
/// <param name="origin">Its store.</param>
/// <param name="copies">Says what is committed.</param>
/// <param name="log">Where a full disk is noted.</param>
internal sealed class PrimaryWriting(PrimaryPlan plan, OpenOrigin origin, PrimaryReplicas copies, ILoggingAdapter log)
{
    // A group is held in memory and written with one call.
    private const int MostGroupBytes = 4 * 1024 * 1024;
    private const int MostExpired = 1000;

    /// <summary>What is told of writes whose end nobody will know.</summary>
    public static readonly DataRefusal Unknown = DataRefusal.Timeout(
        "it is not known whether the write was done; read it again when the data is served");

    private readonly GroupsUnderWay _underWay = new(origin.Entries.Commit, () => plan.Store.Listeners);
    private GroupCommit? _next;
    private GroupCommitPace _pace;
    private bool _isHeld;
    private bool _hasWaited;
    private bool _isUnsynced;

    // Where the search for what has expired goes on; the second one behind the present time, where a clock that was put back has left some.
    private EntryName? _looked;
    private EntryName? _lookedAhead;

    // More than the reserve after a file of the log found no room, until there is room for one.
    private long _neededBytes = plan.ReserveBytes;
    private string? _full;
    private long _freeBytes;

    /// <summary>Why puts are rejected; null while they are accepted.</summary>
    public string? Refusal => _full ?? Short;

    /// <summary>Whether the disk is too full for puts. Removals may still use the reserve.</summary>
    public bool IsFull => _full is not null;

    /// <summary>Why nothing may be written although the disk has space; null when it may.</summary>
    public string? Short { get; set; }

    private string? RemovalRefusal => WhyNoSpaceForRemovals(needsFile: false) ?? Short;

    private GroupCommit Next => _next ??= new GroupCommit(_underWay, origin.NextGroup, key => origin.Find(key.Span));

    private TimeSpan LeaseNow => plan.Clock.GetElapsedTime(0);

    /// <summary>Takes everything that waits, and writes it; or leaves it until the group before it is committed.</summary>
    /// <exception cref="EntriesDamagedException">The entries are not as they were written.</exception>
    /// <exception cref="IOException">The disk refused: it is not known what is there.</exception>
    public void TakeWrites()
    {
        Settle();
        _isHeld = _underWay.Count > 0 && _pace.OneByOne;
        if (!_isHeld && !WaitsForMore())
            TakeAll();
    }

    /// <summary>Brings a group to the disk that has been written and left for the copies; to be called before anything else is done.</summary>
    /// <exception cref="IOException">The disk refused: it is not known what is there.</exception>
    public void Settle()
    {
        if (_isUnsynced)
            Sync();
    }

    /// <summary>Writes what was left, if the group before it is still not committed: that takes longer than it did.</summary>
    /// <inheritdoc cref="TakeWrites"/>
    public void TakeHeld()
    {
        if (_isHeld)
            TakeAll();
    }

    /// <summary>Tells everybody whose writes are committed by now.</summary>
    /// <exception cref="IOException">The disk refused.</exception>
    public void Follow()
    {
        var committed = copies.State.Committed;
        if (!_underWay.HasCommitted(committed))
            return;
        _pace = _pace.Committed(_underWay.WaitingThrough(committed), plan.Store.Waiting, LeaseNow - _underWay.Since, LeaseNow);
        _underWay.CommitThrough(committed, copies.State.Level);
        origin.Entries.ApplyMany();
        if (_isHeld && _underWay.Count == 0)
            TakeWrites();
    }

    /// <summary>Removes what is over for good: some with each call, so that entries which only seem to be over keep nobody waiting.</summary>
    /// <exception cref="EntriesDamagedException">The entries are not as they were written.</exception>
    public void Expire()
    {
        if (RemovalRefusal is not null)
            return;
        var now = origin.Observe(Next.Count);
        _looked = Expire(_looked ?? From(now.Clock.HeldThrough(now.Now)), now.Now.Time, now);
        if (now.Clock.Latest(now.Now) is var latest && latest > now.Now.Time)
            _lookedAhead = Expire(_lookedAhead ?? From(now.Now.Time), latest, now);
        WriteGroup();

        static EntryName From(long time) => new(default, default, time);
    }

    /// <summary>Those who wait are told that nobody knows what becomes of their writes; the writes themselves go on.</summary>
    public void Answer(DataRefusal refusal) => _underWay.Answer(refusal);

    /// <summary>Nothing is written any more.</summary>
    /// <param name="refusal">What is told of writes that were not begun.</param>
    public void End(DataRefusal refusal)
    {
        // Nobody else comes for what was left until the group before it is committed.
        plan.Store.RefuseWrites(refusal);
        _next?.TakeGroup()?.GiveUp(refusal);
        _underWay.GiveUp(Unknown);
    }

    /// <summary>The log has its space already; the entries would not have it, and then nothing could be promised any more.</summary>
    /// <returns>Whether writes are taken again, or not any more.</returns>
    public bool LookForSpace()
    {
        var free = _freeBytes = plan.FreeBytes(plan.Disk.Directory);
        var key = _neededBytes == plan.ReserveBytes ? "store.reserve" : "store.segmentSize";
        var refusal = free < _neededBytes ? $"the disk of this server is full: {free} bytes are free and {_neededBytes} are needed ({key})" : null;
        if ((refusal is null) == (_full is null))
            return false;
        if (refusal is not null)
            log.Error("The disk of {Directory} is full: {Free} bytes are free and {Needed} are needed ({Key}); only removals are accepted until there is space", plan.Disk.Directory, free, _neededBytes, key);
        else
            log.Info("The disk of {Directory} has space again: {Free} bytes are free; writes are taken", plan.Disk.Directory, free);
        if (refusal is null)
            _neededBytes = plan.ReserveBytes;
        _full = refusal;
        return true;
    }

    private string? WhyNoSpaceForRemovals(bool needsFile)
    {
        var needed = SpaceReclaimer.MinFreeBytes(plan.ReserveBytes, plan.Disk) + (needsFile ? plan.Disk.SegmentBytes : 0);
        return IsFull && _freeBytes < needed
            ? $"the disk of this server is full: {_freeBytes} bytes are free and even a removal needs {needed}; free other space on the disk"
            : null;
    }

    private bool WaitsForMore()
    {
        if (plan.Loop is { } loop && _pace.PatienceAt(plan.Store.Waiting, LeaseNow) is var patience && patience > TimeSpan.Zero && loop.CallAfterNextRound(plan.Store.Call, patience))
            return _hasWaited = true;
        if (_hasWaited)
            _pace = _pace.Waited(plan.Store.Waiting);
        return _hasWaited = false;
    }

    private void TakeAll()
    {
        _isHeld = false;
        plan.Store.Answer();
        var now = origin.Observe(Next.Count);
        while (plan.Store.TryTake(out var write))
        {
            if ((write.Asked.Kind == DataWriteKind.Remove ? RemovalRefusal : Refusal) is { } reason)
                write.Waiter.Told(DataOutcome.Refused(DataRefusal.Unavailable(reason)));
            else
                Append(write, now);
            if (Next.Length >= MostGroupBytes)
                WriteGroup();
        }

        WriteGroup();
    }

    /// <summary>Looks at the next entries that end until a time of day.</summary>
    /// <returns>Where to go on; <see langword="null"/> after the last.</returns>
    private EntryName? Expire(EntryName after, long until, in ExpiryMoment now)
    {
        var names = origin.Disk.Entries.Expired(until, MostExpired, after);
        foreach (var name in names)
        {
            var version = name.Version.ToPeer();
            if (now.Clock.IsOverForGood(version, name.Expiry, now.Now))
                Next.Expire(name.Key, version);
        }

        return names.Count < MostExpired ? null : names[^1];
    }

    private bool TryWrite(WriteGroup group)
    {
        try
        {
            var records = group.Finish();
            origin.Write(records);
            _underWay.Add(group, records, LeaseNow);
            copies.Wrote(records);
            return true;
        }
        catch (LogNoRoomException failure)
        {
            _neededBytes = Math.Max(plan.ReserveBytes, plan.Disk.SegmentBytes);
            LookForSpace();
            log.Error("The disk of {Directory} gives no new file: {Reason}", plan.Disk.Directory, failure.Message);
            group.GiveUp(DataRefusal.Unavailable(_full ?? $"the disk of this server gives no new file, try again: {failure.Message}"));
            return false;
        }
        catch
        {
            group.GiveUp(Unknown);
            throw;
        }
    }

    private void Append(PrimaryWrite write, in ExpiryMoment now)
    {
        try
        {
            Next.Submit(write.Asked, write.Waiter, now);
        }
        catch (EntriesDamagedException damage)
        {
            write.Waiter.Told(DataOutcome.Refused(DataRefusal.Unavailable($"the store of this server is broken: {damage.Message}")));
            throw;
        }
    }

    private void WriteGroup()
    {
        if (Next.TakeGroup() is not { } group)
            return;

        // What is taken from the disk is taken with new files, faster than the clock looks.
        var needsFile = origin.NeedsFile(group.Length);
        if (needsFile)
            LookForSpace();
        if (IsFull && (group.Changes.Any(change => change.Kind == DataChangeKind.Put) ? _full : WhyNoSpaceForRemovals(needsFile)) is { } full)
        {
            group.GiveUp(DataRefusal.Unavailable(full));
            return;
        }

        if (!TryWrite(group))
            return;

        // It leaves for the copies first, so that all disks write at the same time.
        _isUnsynced = true;
        if (!copies.HasLinks || plan.Loop?.CallAfterSending(plan.Store.Call) != true)
            Sync();
    }

    private void Sync()
    {
        _isUnsynced = false;
        var begun = LeaseNow;
        origin.Sync();
        var duration = LeaseNow - begun;
        _pace = _pace.Synced(duration);
        plan.Synced(duration);
        copies.Synced();
        Follow();
    }
}

/// <summary>A write on its way to the owner.</summary>
/// <param name="Asked">What to write.</param>
/// <param name="Waiter">Who is told what becomes of it.</param>
internal readonly record struct PrimaryWrite(DataWrite Asked, IDataWaiter Waiter)
{
    /// <summary>A write that changes nothing and completes after all earlier writes.</summary>
    public static DataWrite Barrier { get; } = new(DataWriteKind.Remove, default, default, default, null);
}

/// <summary>What is to become of a write.</summary>
/// <param name="Outcome">Why it is not done; null when it is.</param>
/// <param name="RestsOn">Sequence of the write, not committed yet, that the outcome rests on; 0 when it rests on committed ones alone.</param>
internal readonly record struct WriteVerdict(DataOutcome? Outcome, long RestsOn)
{
    /// <summary>It is done.</summary>
    public static WriteVerdict Do => default;
}

/// <summary>
/// Takes writes and gathers the next group. Whether the condition of a write holds is judged behind all writes before it, those included that
/// are not committed yet; what rests on one of them is told once that is committed. Used on one thread only.
/// </summary>
/// <param name="underWay">Groups that are written and not committed.</param>
/// <param name="begin">Begins a group.</param>
/// <param name="committed">Looks an entry up among the committed ones.</param>
internal sealed class GroupCommit(GroupsUnderWay underWay, Func<WriteGroup> begin, Func<ReadOnlyMemory<byte>, PresentEntry?> committed)
{
    private WriteGroup? _group;

    /// <summary>Writes that were gathered.</summary>
    public int Count => _group?.Changes.Count ?? 0;

    /// <summary>Bytes that were gathered.</summary>
    public int Length => _group?.Length ?? 0;

    /// <summary>Adds a write to the group, if it may be done.</summary>
    /// <param name="write">The write.</param>
    /// <param name="waiter">Is told what becomes of it: at once, when it is not done for a reason that is committed.</param>
    /// <param name="now">Which entries are over.</param>
    public void Submit(DataWrite write, IDataWaiter waiter, in ExpiryMoment now)
    {
        var verdict = Judge(write, now);
        if (verdict.Outcome is not { } outcome)
            Add(write, waiter, now);
        else if (verdict.RestsOn == 0)
            waiter.Told(outcome);
        else if (_group is { } group && group.First <= verdict.RestsOn)
            group.Wait(waiter, outcome);
        else
            underWay.Wait(verdict.RestsOn, waiter, outcome);
    }

    /// <summary>Removes an entry that was found to have expired, unless it is another one by now.</summary>
    /// <param name="key">Its key.</param>
    /// <param name="version">Its version when it was found.</param>
    public void Expire(ReadOnlyMemory<byte> key, EntryVersion version)
    {
        if (Find(key).Entry?.Version == version)
            Group().Remove(key, DataChangeKind.Expire);
    }

    /// <summary>Hands over what was gathered, if anything was. The next write begins another group.</summary>
    public WriteGroup? TakeGroup()
    {
        var group = _group;
        _group = null;
        return group;
    }

    /// <summary>Judges a write.</summary>
    /// <param name="write">The write.</param>
    /// <param name="now">Which entries are over.</param>
    internal WriteVerdict Judge(DataWrite write, in ExpiryMoment now)
    {
        if (ReferenceEquals(write, PrimaryWrite.Barrier))
            return new WriteVerdict(DataOutcome.NotFound, _group is not null || underWay.Count > 0 ? long.MaxValue : 0);
        if (write.Kind == DataWriteKind.Put && write.Condition.IsAny)
            return WriteVerdict.Do;
        var (sequence, entry) = Find(write.Key);
        var present = entry is { } there && !now.IsOver(there.Version, there.Expiry) ? there.Version : (EntryVersion?)null;
        if (write.Kind == DataWriteKind.Remove && present is null && write.Condition.IsAny)
            return new WriteVerdict(DataOutcome.NotFound, sequence);
        return write.Condition.Holds(present) ? WriteVerdict.Do : new WriteVerdict(DataOutcome.Conflict(present), sequence);
    }

    private void Add(DataWrite write, IDataWaiter waiter, in ExpiryMoment now)
    {
        var group = Group();
        var version = write.Kind == DataWriteKind.Put ? group.Put(write, now.EndOf(write.Lifetime)) : group.Remove(write.Key, DataChangeKind.Remove);
        group.Wait(waiter, DataOutcome.Written(version, AckLevel.Local));
    }

    private WriteGroup Group() => _group ??= begin();

    private UncommittedEntry Find(ReadOnlyMemory<byte> key) =>
        _group?.Find(key) ?? underWay.Find(key) ?? new UncommittedEntry(0, committed(key));
}
