using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Backup.Rules;
using ClusterActors.Actors.Data;
using ClusterActors.Protocol.Data;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Files;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Backup;

/// <summary>
/// An origin as business code sees it: reads go to the committed entries on the caller's own thread, as long as the owner may serve them, and writes to the
/// <see cref="PrimaryActor"/>. Before that has opened the store, and after it has closed it, everything is refused.
/// </summary>
/// <param name="clock">Clock of leases.</param>
internal sealed class OriginStore(TimeProvider clock) : IDataStore
{
    private sealed record View(CommittedEntries? Entries, DataRefusal? Refusal);

    private static readonly DataRefusal NotYet = DataRefusal.NotReady("this server has just started and opens its store; ask again in a moment");
    private static readonly DataRefusal NoMore = DataRefusal.NotReady("this server is leaving; connect to another one");
    private static readonly DataRefusal NoLease = DataRefusal.NotReady(
        "this server cannot tell whether it still owns this data, since too few copies of it answer; ask again in a moment");

    private readonly ConcurrentQueue<PrimaryWrite> _writes = new();
    private int _called;
    private View _view = new(null, NotYet);
    private long _servesUntil = long.MinValue;
    private IActorRef _origin = ActorRefs.Nobody;
    private ImmutableList<IDataListener> _listeners = [];

    /// <inheritdoc/>
    public DataRefusal? ReadRefusal => WhyNot(Volatile.Read(ref _view));

    /// <summary>Who hears of changes.</summary>
    public ImmutableList<IDataListener> Listeners => Volatile.Read(ref _listeners);

    /// <inheritdoc/>
    public DataRead Get(ReadOnlySpan<byte> key)
    {
        var view = Volatile.Read(ref _view);
        if (WhyNot(view) is { } refusal)
            return new DataRead(refusal, null);
        try
        {
            var entry = view.Entries!.Get(key);
            return new DataRead(WhyNot(view), view.Entries.Lives.Now.See(entry));
        }
        catch (Exception failure) when (Explain(failure) is { } reason)
        {
            return new DataRead(reason, null);
        }
    }

    /// <inheritdoc/>
    public DataListing List(in DataRange range)
    {
        var view = Volatile.Read(ref _view);
        if (WhyNot(view) is { } refusal)
            return new DataListing(refusal, [], false);
        try
        {
            return view.Entries!.List(range, view.Entries.Lives.Now) with { Refusal = WhyNot(view) };
        }
        catch (Exception failure) when (Explain(failure) is { } reason)
        {
            return new DataListing(reason, [], false);
        }
    }

    /// <inheritdoc/>
    public void Write(DataWrite write, IDataWaiter waiter, bool more = false)
    {
        if (Volatile.Read(ref _view).Refusal is { } refusal)
        {
            waiter.Told(DataOutcome.Refused(refusal));
            return;
        }

        _writes.Enqueue(new PrimaryWrite(write, waiter));
        if (!more)
            Submit();
    }

    /// <inheritdoc/>
    public void Submit()
    {
        // Once until it comes for them: one message for as many writes as there are by then.
        if (!_writes.IsEmpty && Interlocked.Exchange(ref _called, 1) == 0)
            Call();
        if (Volatile.Read(ref _view).Refusal is { } refusal)
            RefuseWrites(refusal);
    }

    /// <summary>The owner comes for the writes: whoever has one from now on calls it again.</summary>
    public void Answer() => Interlocked.Exchange(ref _called, 0);

    /// <summary>Has the owner come for the writes.</summary>
    public void Call() => _origin.Tell(PrimaryCommands.TakeWrites.Instance, ActorRefs.NoSender);

    /// <summary>How many writes wait for the owner.</summary>
    public int Waiting => _writes.Count;

    /// <summary>The next write, in the order in which they were handed over.</summary>
    public bool TryTake(out PrimaryWrite write) => _writes.TryDequeue(out write);

    /// <inheritdoc/>
    public void Listen(IDataListener listener) => ImmutableInterlocked.Update(ref _listeners, listeners => listeners.Add(listener));

    /// <summary>Says who takes the writes; called before <see cref="Serve"/>.</summary>
    public void Bind(IActorRef origin) => _origin = origin;

    /// <summary>This server owns the data: entries can be read and written from now on, as long as <see cref="ServeUntil"/> allows.</summary>
    public void Serve(CommittedEntries entries) => Volatile.Write(ref _view, new View(entries, null));

    /// <summary>Until when entries may be read, on the clock of leases.</summary>
    public void ServeUntil(TimeSpan until) => Volatile.Write(ref _servesUntil, until.Ticks);

    /// <summary>Nothing is served, for a reason that clients are told; who watches is told too when the data is another server's.</summary>
    public void Refuse(DataRefusal refusal)
    {
        Interlocked.Exchange(ref _view, new View(null, refusal));
        RefuseWrites(refusal);
        if (refusal.Code != DataCode.NotOwner)
            return;
        foreach (var listener in Listeners)
            listener.Ended(refusal.Msg);
    }

    /// <summary>Nothing is served any more.</summary>
    public void Close() => Refuse(NoMore);

    // Looked at before and after a read: what was read may be older than the end of the lease in between.
    private DataRefusal? WhyNot(View view) =>
        view.Refusal ?? (clock.GetElapsedTime(0).Ticks < Volatile.Read(ref _servesUntil) ? null : NoLease);

    /// <summary>Whoever has handed over a write is told that it is not done.</summary>
    public void RefuseWrites(DataRefusal refusal)
    {
        Answer();
        while (_writes.TryDequeue(out var left))
            left.Waiter.Told(DataOutcome.Refused(refusal));
    }

    private DataRefusal? Explain(Exception failure)
    {
        if (failure is EntriesDamagedException damage)
        {
            // What is damaged is never served; nor is anything else from there on.
            _origin.Tell(new PrimaryCommands.Break(damage.Message), ActorRefs.NoSender);
            return DataRefusal.NotReady($"the store of this server is broken: {damage.Message}");
        }

        return failure is ObjectDisposedException ? NoMore : null;
    }
}

/// <summary>The data that business code can reach on this worker: its own, and what the worker adopted. Safe to share.</summary>
/// <param name="node">Node id of this worker.</param>
/// <param name="clock">Clock of leases.</param>
internal sealed class OriginStores(string node, TimeProvider clock) : IDataOrigins
{
    private ImmutableDictionary<string, OriginStore> _adopted = ImmutableDictionary<string, OriginStore>.Empty;
    private ImmutableDictionary<string, string> _owners = ImmutableDictionary<string, string>.Empty;

    /// <summary>The worker's own data.</summary>
    public OriginStore Own { get; } = new(clock);

    /// <inheritdoc/>
    IDataStore IDataOrigins.Own => Own;

    /// <inheritdoc/>
    public IDataStore Find(string origin) =>
        origin == node ? Own : Volatile.Read(ref _adopted).GetValueOrDefault(origin) ?? Elsewhere(origin);

    /// <summary>The worker is about to own the data of another one.</summary>
    public OriginStore Adopt(string origin)
    {
        var store = new OriginStore(clock);
        ImmutableInterlocked.Update(ref _adopted, adopted => adopted.SetItem(origin, store));
        return store;
    }

    /// <summary>It does not any more.</summary>
    public void Remove(string origin) => ImmutableInterlocked.Update(ref _adopted, adopted => adopted.Remove(origin));

    /// <summary>Another worker brings its records to the copy here, so it owns the data.</summary>
    public void Follow(string origin, string owner) => ImmutableInterlocked.Update(ref _owners, owners => owners.SetItem(origin, owner));

    /// <summary>There is no copy here any more.</summary>
    public void Forget(string origin) => ImmutableInterlocked.Update(ref _owners, owners => owners.Remove(origin));

    private OriginStore Elsewhere(string origin)
    {
        var store = new OriginStore(clock);
        store.Refuse(DataRefusal.NotOwner(Volatile.Read(ref _owners).TryGetValue(origin, out var owner)
            ? $"the data of {origin} is owned by {owner}, as far as {node} knows; ask a manager for the worker that serves it"
            : $"{node} does not own the data of {origin}; ask a manager for the worker that does"));
        return store;
    }
}

/// <summary>
/// The store of an owner while it writes to it. One thread at a time; every method waits for the disk.
/// </summary>
internal sealed class OpenOrigin : IDisposable
{
    private const int MostExpected = 1000;

    private readonly LogTerm _term;
    private (int Count, int Bytes) _last;

    private OpenOrigin(PrimaryDisk disk, TimeProvider time, TimeProvider clock)
    {
        Disk = disk;
        _term = disk.File.Term;
        Entries = new CommittedEntries(disk, new EntryLives(time, clock, _term));
    }

    /// <summary>The store.</summary>
    public PrimaryDisk Disk { get; }

    /// <summary>What can be read of it, by anybody.</summary>
    public CommittedEntries Entries { get; }

    /// <summary>
    /// Begins a term of its own in a store whose log is synced as it was found: the next start is persisted, and a record of it written
    /// (rules B1 and B6). What was found counts again once that record is committed.
    /// </summary>
    /// <param name="disk">The store.</param>
    /// <param name="ownership">The number that was issued for it; null: the one it has goes on.</param>
    /// <param name="time">Clock of the day.</param>
    /// <param name="clock">The clock that does not jump.</param>
    /// <exception cref="IOException">The disk refused.</exception>
    public static OpenOrigin Begin(PrimaryDisk disk, long? ownership, TimeProvider time, TimeProvider clock)
    {
        var file = disk.File;
        disk.Save(ownership is { } issued
            ? new PrimaryFile(file.Store, new LogTerm(issued, 1), issued, null, null)
            : file with { Term = file.Term with { Start = file.Term.Start + 1 } });
        var origin = new OpenOrigin(disk, time, clock);
        var term = new GroupWriter(origin._term, disk.Log.Index.Last.Sequence + 1);
        term.BeginTerm();
        disk.Log.Append(term.Finish());
        disk.Log.Sync();
        return origin;
    }

    /// <summary>What is committed under a key, dead or alive.</summary>
    public PresentEntry? Find(ReadOnlySpan<byte> key) =>
        Entries.Get(key) is { } entry ? new PresentEntry(entry.Version, entry.ExpiresAt) : null;

    /// <summary>A group to gather the next writes in; it is likely as large as the last one.</summary>
    public WriteGroup NextGroup() => new(_term, Disk.Log.Index.Last.Sequence + 1, Math.Min(_last.Count, MostExpected), _last.Bytes);

    /// <summary>This moment, at which something is written.</summary>
    /// <param name="gathered">How many writes were gathered before.</param>
    public ExpiryMoment Observe(int gathered) => Entries.Lives.Observe(Disk.Log.Index.Last.Sequence + 1 + gathered);

    /// <summary>Whether a group needs a new file of the log.</summary>
    /// <param name="bytes">Its length.</param>
    public bool NeedsFile(int bytes) => Disk.Log.NeedsFile(bytes);

    /// <summary>Writes a group to the log.</summary>
    /// <exception cref="LogNoRoomException">There is no room for a new file; nothing was done.</exception>
    /// <exception cref="IOException">The disk refused: it is not known whether the group is there.</exception>
    public void Write(RecordGroup group)
    {
        Disk.Log.Append(group);
        _last = (group.Count, group.Bytes.Length);
    }

    /// <summary>Brings everything that was written to the disk.</summary>
    /// <exception cref="IOException">The disk refused: it is not known what is there.</exception>
    public void Sync() => Disk.Log.Sync();

    /// <inheritdoc/>
    public void Dispose() => Disk.Dispose();
}

/// <summary>
/// The place on this worker's disk where the store of an origin stands: opens what is there, puts another one in its place, and clears it. Used by one actor
/// alone; every method waits for the disk.
/// </summary>
/// <param name="plan">What the owner is made of.</param>
/// <param name="log">Where it is noted what becomes of a store.</param>
internal sealed class StoreDirectory(PrimaryPlan plan, ILoggingAdapter log)
{
    /// <summary>The store; null when there is none, or it cannot be believed.</summary>
    public PrimaryDisk? Disk { get; private set; }

    /// <summary>What is wrong with the store that is there; null when nothing is.</summary>
    public string? Damage { get; private set; }

    /// <summary>
    /// Whether this worker goes on owning the data without asking anybody: it did before it ended, has let in nobody else since, and lacks nothing that copies may have.
    /// </summary>
    [MemberNotNullWhen(true, nameof(Disk))]
    public bool IsOwned => Disk is { } disk && (plan.Rules.IsAlone || (disk.File is { Set: { } set, Promised: var promised, Term: var term }
        && promised <= term.Ownership
        && (!disk.IsTorn || set.Needed == 0)));

    /// <summary>Opens what is there. A lone server that finds nothing begins with an empty store.</summary>
    /// <exception cref="StoreBrokenException">What is there cannot be believed, and there are no copies; the message says what can be done.</exception>
    /// <exception cref="IOException">The disk refused.</exception>
    /// <exception cref="UnauthorizedAccessException">The directory may not be used.</exception>
    public void Open()
    {
        try
        {
            Disk = PrimaryDisk.Open(plan.Disk, log);
            if (Disk is null && plan.Rules.IsAlone)
                Disk = PrimaryDisk.Create(plan.Disk, StoreFile.New());
        }
        catch (StoreBrokenException broken) when (!plan.Rules.IsAlone)
        {
            // Its copies may have everything.
            Damage = broken.Message;
            log.Error("The store in {Directory} is damaged, and is restored from a copy if there is one: {Reason}", plan.Disk.Directory, broken.Message);
        }
    }

    /// <summary>How this worker begins to find out whether the data is its own.</summary>
    /// <param name="order">What an operator ordered; null when nobody did.</param>
    public FailoverState Taker(PrimaryCommands.TakeOver? order) => new()
    {
        Rules = plan.Rules,
        Node = plan.Node,
        Store = Disk?.File.Store,
        IsTorn = Disk is { IsTorn: true },
        IsOrdered = order is not null,
        IsForced = order is { IsForced: true },
        YieldsUntil = order is null && Disk?.File is { } file && file.Promised > file.Term.Ownership ? plan.Clock.GetElapsedTime(0) + plan.Rules.TakerWithin : default,
    };

    /// <summary>Puts the data that a failover has fetched in its place.</summary>
    /// <exception cref="IOException">The disk refused.</exception>
    public PrimaryDisk Place(FailoverEvents.Taken taken)
    {
        if (taken.Source == FailoverSource.Kept)
            return Disk!;
        Clear();
        if (Damage is not null)
            log.Warning("The damaged store is kept in {Aside}", DirectoryMove.SetAside(plan.Disk.Directory));
        Damage = null;
        return Disk = taken.Fetched is { } fetched ? fetched.Complete(StoreFile.New()) : PrimaryDisk.Create(plan.Disk, StoreFile.New());
    }

    /// <summary>The data is somewhere else.</summary>
    /// <exception cref="IOException">The disk refused.</exception>
    public void Clear()
    {
        Disk?.Remove(plan.Origin, log);
        Disk = null;
    }

    /// <summary>Ends the use of the store; it stays where it is.</summary>
    public void Close() => Disk?.Dispose();
}

/// <summary>Where a store stands and how it is kept.</summary>
/// <param name="Directory">Its directory; nobody else uses it.</param>
/// <param name="SegmentBytes">Bytes of each file of the log.</param>
/// <param name="MemoryBytes">Bytes of memory for entries.</param>
internal sealed record DiskPlan(string Directory, long SegmentBytes, long MemoryBytes)
{
    private const string LogFolder = "log";
    private const string EntriesFolder = "entries";

    /// <summary>How the log is kept.</summary>
    public LogOptions Log => new() { SegmentBytes = SegmentBytes };

    /// <summary>How the entries are kept.</summary>
    public EntriesOptions Entries => new() { BlockCacheBytes = MemoryBytes / 2, WriteBufferBytes = MemoryBytes / 4 };

    /// <summary>The directory of the log.</summary>
    /// <param name="directory">That of the store.</param>
    public static string LogIn(string directory) => Path.Combine(directory, LogFolder);

    /// <summary>The directory of the entries.</summary>
    /// <param name="directory">That of the store.</param>
    public static string EntriesIn(string directory) => Path.Combine(directory, EntriesFolder);
}
