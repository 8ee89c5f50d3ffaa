using ClusterActors.Actors.Data;
using ClusterActors.Protocol.Data;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Backup;

/// <summary>Writes that reach the disk together, with those who wait for them. Used on one thread only.</summary>
/// <param name="term">The term of all of them.</param>
/// <param name="first">Sequence of the first.</param>
/// <param name="expected">How many there will likely be.</param>
/// <param name="expectedBytes">And the bytes of their records.</param>
internal sealed class WriteGroup(LogTerm term, long first, int expected = 0, int expectedBytes = 0)
{
    private readonly GroupWriter _records = new(term, first, expectedBytes);
    private readonly List<GroupChange> _changes = new(expected);
    private readonly List<(IDataWaiter Waiter, DataOutcome Outcome)> _waiting = new(expected);

    // The newest change of each key, among the first so many: built only when somebody asks, since most writes have no condition.
    private Dictionary<ReadOnlyMemory<byte>, int>? _newest;
    private int _indexed;

    /// <summary>Bytes of its records.</summary>
    public int Length => _records.Length;

    /// <summary>Sequence of its first record.</summary>
    public long First => first;

    /// <summary>What its writes do, in their order.</summary>
    public IReadOnlyList<GroupChange> Changes => _changes;

    /// <summary>How many are told once it is committed.</summary>
    public int Waiting => _waiting.Count;

    /// <summary>Adds a put.</summary>
    /// <param name="write">It.</param>
    /// <param name="expiry">When the entry ends, in milliseconds since 1970 (UTC); 0 when it does not.</param>
    /// <returns>Its version.</returns>
    public EntryVersion Put(DataWrite write, long expiry)
    {
        var version = _records.Put(write.Key.Span, write.Value.Span, expiry).ToPeer();
        _changes.Add(new GroupChange(DataChangeKind.Put, write.Key, write.Value, version, expiry));
        return version;
    }

    /// <summary>Adds the removal of an entry.</summary>
    /// <param name="key">Its key.</param>
    /// <param name="kind">Whether somebody asked for it or its time was over.</param>
    /// <returns>Its version.</returns>
    public EntryVersion Remove(ReadOnlyMemory<byte> key, DataChangeKind kind)
    {
        var version = _records.Remove(key.Span).ToPeer();
        _changes.Add(new GroupChange(kind, key, default, version, 0));
        return version;
    }

    /// <summary>What the writes of the group come to for a key; <see langword="null"/> when none of them is about it.</summary>
    public UncommittedEntry? Find(ReadOnlyMemory<byte> key)
    {
        _newest ??= new Dictionary<ReadOnlyMemory<byte>, int>(ByteKeys.Instance);
        for (; _indexed < _changes.Count; _indexed++)
            _newest[_changes[_indexed].Key] = _indexed;
        if (!_newest.TryGetValue(key, out var at))
            return null;
        var change = _changes[at];
        return new UncommittedEntry(
            change.Version.Sequence, change.Kind == DataChangeKind.Put ? new PresentEntry(change.Version, change.Expiry) : null);
    }

    /// <summary>Somebody is to be told an outcome once the group is committed.</summary>
    public void Wait(IDataWaiter waiter, DataOutcome outcome) => _waiting.Add((waiter, outcome));

    /// <summary>What is written and synced; nothing is added after.</summary>
    public RecordGroup Finish() => _records.Finish();

    /// <summary>The group is committed: tells those who wait for it.</summary>
    /// <param name="acks">Where it is durable by now.</param>
    public void Tell(AckLevel acks)
    {
        var context = SavedContext.Capture();
        foreach (var (waiter, outcome) in _waiting)
        {
            waiter.Told(outcome.At(acks));
            context.Restore();
        }
    }

    /// <summary>The group can be read: tells those who hear of changes.</summary>
    public void TellChanges(IEnumerable<IDataListener> listeners)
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

    /// <summary>The group was not written, or it is not known what becomes of it: tells those who wait.</summary>
    public void GiveUp(DataRefusal refusal)
    {
        foreach (var (waiter, _) in _waiting)
            waiter.Told(DataOutcome.Refused(refusal));
        _waiting.Clear();
    }
}

/// <summary>
/// Decides how long a group of writes waits for more. Clients that were answered a moment ago write again at once, most of them; without them the group is a
/// small one, and they wait for a sync of their own behind it. That matters where a sync takes long. Nobody waits longer for them than for a few syncs, and after
/// waiting in vain the next groups do not.
/// </summary>
/// <param name="Expected">Writes that may be there soon: those that were answered last, and those that waited meanwhile.</param>
/// <param name="AnsweredAt">When they were, on the clock of leases.</param>
/// <param name="SyncTime">How long the disk takes to sync a group, on average of the last ones.</param>
/// <param name="CommitTime">How long it takes from writing a group until all who must have it do, likewise.</param>
/// <param name="Hurried">How many of the next groups wait for nobody.</param>
internal readonly record struct GroupCommitPace(int Expected, TimeSpan AnsweredAt, TimeSpan SyncTime, TimeSpan CommitTime, int Hurried)
{
    private const int SyncsToWait = 2;
    private const int SyncsToBeNear = 4;
    private const int HurriedAfterVain = 16;
    private const int Weight = 8;

    private static readonly TimeSpan MostPatience = TimeSpan.FromMilliseconds(10);

    // What a write takes besides the disk. To wait pays only where a sync takes longer than all the writes that would wait.
    private static readonly TimeSpan TimeOfWrite = TimeSpan.FromMicroseconds(10);

    /// <summary>
    /// Whether a group waits for the commit of the one before it. Copies that are near have that one when this disk does: it would be answered later for a sync in
    /// between. Where they are far, groups follow each other without waiting.
    /// </summary>
    public bool OneByOne => CommitTime < SyncTime * SyncsToBeNear;

    private TimeSpan Patience => SyncTime * SyncsToWait is var syncs && syncs < MostPatience ? syncs : MostPatience;

    /// <summary>
    /// How long a group waits for others: until two syncs after they were answered, at most 10 ms; for the last few of them an eighth of that. Zero or less: it does not.
    /// </summary>
    /// <param name="waiting">How many writes there are.</param>
    /// <param name="now">The clock of leases.</param>
    public TimeSpan PatienceAt(int waiting, TimeSpan now)
    {
        if (waiting == 0 || waiting >= Expected || Hurried > 0 || SyncTime < TimeOfWrite * waiting)
            return default;
        return AnsweredAt + (IsMost(waiting) ? Patience / Weight : Patience) - now;
    }

    /// <summary>A group has waited for others.</summary>
    /// <param name="waiting">How many writes there are now.</param>
    public GroupCommitPace Waited(int waiting) => IsMost(waiting) ? this : this with { Hurried = HurriedAfterVain + 1 };

    /// <summary>A group was synced.</summary>
    /// <param name="took">How long that took.</param>
    public GroupCommitPace Synced(TimeSpan took) => this with { SyncTime = Average(SyncTime, took), Hurried = Math.Max(0, Hurried - 1) };

    /// <summary>Writes are committed, and about to be answered.</summary>
    /// <param name="count">How many.</param>
    /// <param name="waiting">How many wait to be written.</param>
    /// <param name="took">How long that took since they were written.</param>
    /// <param name="now">The clock of leases.</param>
    public GroupCommitPace Committed(int count, int waiting, TimeSpan took, TimeSpan now) =>
        this with { Expected = count + waiting, AnsweredAt = now, CommitTime = Average(CommitTime, took) };

    private static TimeSpan Average(TimeSpan before, TimeSpan newest) => before == default ? newest : before + ((newest - before) / Weight);

    private bool IsMost(int waiting) => waiting >= Expected - (Expected / Weight);
}

/// <summary>
/// Groups between written and committed, oldest first. The next ones are written meanwhile, and judged behind them; of a group itself nobody is told, and
/// nothing read, before it is committed. Used on one thread only.
/// </summary>
/// <param name="commit">Takes a committed group in, so that it can be read.</param>
/// <param name="listeners">Who hears of changes.</param>
internal sealed class GroupsUnderWay(Action<WriteGroup, RecordGroup> commit, Func<IEnumerable<IDataListener>> listeners)
{
    private readonly List<(WriteGroup Writes, RecordGroup Records, TimeSpan WrittenAt)> _groups = [];

    /// <summary>How many there are.</summary>
    public int Count => _groups.Count;

    /// <summary>When the oldest of them was written. There must be one.</summary>
    public TimeSpan Since => _groups[0].WrittenAt;

    /// <summary>Whether a group is wholly committed, when everything through a sequence is.</summary>
    public bool HasCommitted(long sequence) => _groups.Count > 0 && _groups[0].Records.Last.Sequence <= sequence;

    /// <summary>How many wait for what is committed when everything through a sequence is.</summary>
    public int WaitingThrough(long sequence) => _groups.Where(group => group.Records.Last.Sequence <= sequence).Sum(group => group.Writes.Waiting);

    /// <summary>A group has been written to the log, behind all that were added before.</summary>
    public void Add(WriteGroup writes, RecordGroup records, TimeSpan now) => _groups.Add((writes, records, now));

    /// <summary>What the writes under way come to for a key; <see langword="null"/> when none of them is about it.</summary>
    public UncommittedEntry? Find(ReadOnlyMemory<byte> key)
    {
        for (var i = _groups.Count - 1; i >= 0; i--)
        {
            if (_groups[i].Writes.Find(key) is { } found)
                return found;
        }

        return null;
    }

    /// <summary>Somebody is to be told an outcome once a write under way is committed.</summary>
    /// <param name="sequence">The write.</param>
    /// <param name="waiter">Who waits.</param>
    /// <param name="outcome">What he is told.</param>
    public void Wait(long sequence, IDataWaiter waiter, DataOutcome outcome) =>
        _groups.FindLast(group => group.Writes.First <= sequence).Writes.Wait(waiter, outcome);

    /// <summary>
    /// Everything through a sequence is committed: the groups that are wholly so can be read, those who wait are told, and then those who hear of changes. A
    /// group that is committed in part waits for the rest of it.
    /// </summary>
    /// <param name="sequence">The last committed record.</param>
    /// <param name="acks">Where it is durable: the level that was really given.</param>
    public void CommitThrough(long sequence, AckLevel acks)
    {
        var committed = _groups.FindAll(group => group.Records.Last.Sequence <= sequence);
        _groups.RemoveRange(0, committed.Count);
        foreach (var (writes, records, _) in committed)
            commit(writes, records);
        foreach (var (writes, _, _) in committed)
            writes.Tell(acks);
        foreach (var (writes, _, _) in committed)
            writes.TellChanges(listeners());
    }

    /// <summary>Tells everybody who waits now, and nobody later; the groups themselves go on.</summary>
    public void Answer(DataRefusal refusal)
    {
        foreach (var (writes, _, _) in _groups)
            writes.GiveUp(refusal);
    }

    /// <summary>It will not be known what becomes of them: tells everybody who waits.</summary>
    public void GiveUp(DataRefusal refusal)
    {
        foreach (var (writes, _, _) in _groups)
            writes.GiveUp(refusal);
        _groups.Clear();
    }
}

/// <summary>What a write has done to a key.</summary>
/// <param name="Kind">What it was.</param>
/// <param name="Key">The key.</param>
/// <param name="Value">The new value; empty when the entry is removed.</param>
/// <param name="Version">Which write it is.</param>
/// <param name="Expiry">When the entry ends, in milliseconds since 1970 (UTC); 0 when it does not.</param>
internal readonly record struct GroupChange(DataChangeKind Kind, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, EntryVersion Version, long Expiry)
{
    /// <summary>The entry that it leaves behind; <see langword="null"/> when it removes it.</summary>
    public DataEntry? Entry => Kind == DataChangeKind.Put ? new DataEntry(Value, Version) { ExpiresAt = Expiry } : null;

    /// <summary>Whether it leaves an entry behind that is still there.</summary>
    public bool LivesAt(in ExpiryMoment now) => Kind == DataChangeKind.Put && !now.IsOver(Version, Expiry);
}
