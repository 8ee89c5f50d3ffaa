using System.Collections.Immutable;
using Akka.Actor;
using ClusterActors.Actors.Data;
using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Primaries;
using ClusterActors.Replication.Writes;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Stores;

/// <summary>
/// The <see cref="IDataStore"/> of one origin. Reads go to the committed entries on the caller's thread while the lease is
/// valid. Writes go to the <see cref="PrimaryActor"/>. All requests are refused unless that actor has the store open.
/// </summary>
/// <param name="clock">The lease clock.</param>
internal sealed class OriginStore(TimeProvider clock) : IDataStore
{
    private sealed record View(CommittedEntries? Entries, DataRefusal? Refusal);

    private static readonly DataRefusal Starting = DataRefusal.NotReady("this server has just started and is opening its store; try again in a moment");
    private static readonly DataRefusal Stopping = DataRefusal.NotReady("this server is leaving; connect to another one");
    private static readonly DataRefusal NoLease = DataRefusal.NotReady(
        "this server cannot confirm that it is still the primary because too few replicas respond; try again in a moment");

    private readonly WakeUpQueue<PrimaryWrite> _writes = new();
    private View _view = new(null, Starting);
    private long _servesUntil = long.MinValue;
    private IActorRef _primary = ActorRefs.Nobody;
    private ImmutableList<IDataListener> _listeners = [];

    /// <inheritdoc/>
    public DataRefusal? ReadRefusal => GetReadRefusal(Volatile.Read(ref _view));

    /// <summary>Why puts are rejected until the disk has space again; null otherwise. Only the primary sets it.</summary>
    public string? FullReason
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The worker that has fenced the primary's last term; null if none has. Only the primary sets it.</summary>
    public string? Successor
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public ImmutableList<IDataListener> Listeners => Volatile.Read(ref _listeners);

    /// <inheritdoc/>
    public DataRead Get(ReadOnlySpan<byte> key) => Get(key, mayBlock: true)!.Value;

    /// <summary>Reads an entry. Returns null if that needs the disk, but must not block.</summary>
    public DataRead? Get(ReadOnlySpan<byte> key, bool mayBlock)
    {
        var view = Volatile.Read(ref _view);
        if (GetReadRefusal(view) is { } refusal)
            return new DataRead(refusal, null);
        try
        {
            if (!view.Entries!.TryGet(key, mayBlock, out var entry))
                return null;
            return new DataRead(GetReadRefusal(view), entry is { ExpiresAt: > 0 } ? view.Entries.ExpiryTracker.Now.AsVisible(entry) : entry);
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
        if (GetReadRefusal(view) is { } refusal)
            return new DataListing(refusal, [], false);
        try
        {
            return view.Entries!.List(range, view.Entries.ExpiryTracker.Now) with { Refusal = GetReadRefusal(view) };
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

        _writes.Add(new PrimaryWrite(write, waiter));
        if (!more)
            Submit();
    }

    /// <inheritdoc/>
    public void Submit()
    {
        if (_writes.ClaimWakeUp())
            WakePrimary();
        if (Volatile.Read(ref _view).Refusal is { } refusal)
            RefuseWrites(refusal);
    }

    /// <summary>Called before the primary drains the queue. The next submit wakes it again.</summary>
    public void ResetWakeUp() => _writes.ResetWakeUp();

    /// <summary>Wakes the primary to drain the queue.</summary>
    public void WakePrimary() => _primary.Tell(PrimaryCommands.WritesQueued.Instance, ActorRefs.NoSender);

    /// <summary>The number of queued writes.</summary>
    public int Waiting => _writes.Count;

    public bool TryTake(out PrimaryWrite write) => _writes.TryTake(out write);

    /// <inheritdoc/>
    public void Listen(IDataListener listener) => ImmutableInterlocked.Update(ref _listeners, listeners => listeners.Add(listener));

    /// <summary>Removes a listener. It may still receive the changes of the batch that is being reported.</summary>
    public void StopListening(IDataListener listener) => ImmutableInterlocked.Update(ref _listeners, listeners => listeners.Remove(listener));

    /// <summary>Starts to accept writes for the given actor, and to serve reads within <see cref="ServeUntil"/>.</summary>
    public void Serve(CommittedEntries entries, IActorRef primary)
    {
        // In this order, because only the first write wakes the actor.
        _primary = primary;
        Volatile.Write(ref _view, new View(entries, null));
    }

    /// <summary>Sets the end of the read lease, on the lease clock.</summary>
    public void ServeUntil(TimeSpan until) => Volatile.Write(ref _servesUntil, until.Ticks);

    /// <summary>Refuses all requests with the given reason. Also notifies listeners if another worker is the primary.</summary>
    public void Refuse(DataRefusal refusal)
    {
        Interlocked.Exchange(ref _view, new View(null, refusal));
        RefuseWrites(refusal);
        if (refusal.Code != DataCode.NotOwner)
            return;
        foreach (var listener in Listeners)
            listener.Ended(refusal.Msg);
    }

    public void Close() => Refuse(Stopping);

    // Checked before and after a read, because the lease or the term may end during the read.
    private DataRefusal? GetReadRefusal(View view) =>
        view.Refusal ?? (clock.GetElapsedTime(0).Ticks < Volatile.Read(ref _servesUntil) && ReferenceEquals(view, Volatile.Read(ref _view)) ? null : NoLease);

    /// <summary>Completes all queued writes with a refusal.</summary>
    public void RefuseWrites(DataRefusal refusal)
    {
        ResetWakeUp();
        while (_writes.TryTake(out var left))
            left.Waiter.Told(DataOutcome.Refused(refusal));
    }

    private DataRefusal? Explain(Exception failure)
    {
        if (failure is EntriesDamagedException damage)
        {
            // Corrupt data is never served, and the whole store stops serving.
            _primary.Tell(new PrimaryCommands.Break(damage.Message), ActorRefs.NoSender);
            return DataRefusal.NotReady($"the store of this server is broken: {damage.Message}");
        }

        return failure is ObjectDisposedException ? Stopping : null;
    }
}

/// <summary>The stores that handlers can use on this worker: its local store and adopted ones. Thread-safe.</summary>
/// <param name="node">Node id of this worker.</param>
/// <param name="clock">The lease clock.</param>
internal sealed class OriginStores(string node, TimeProvider clock) : IDataOrigins
{
    private ImmutableDictionary<string, OriginStore> _adopted = ImmutableDictionary<string, OriginStore>.Empty;
    private ImmutableDictionary<string, string> _primaries = ImmutableDictionary<string, string>.Empty;

    public OriginStore Own { get; } = new(clock);

    /// <inheritdoc/>
    IDataStore IDataOrigins.Own => Own;

    /// <inheritdoc/>
    public IDataStore Find(string origin) =>
        origin == node ? Own : Volatile.Read(ref _adopted).GetValueOrDefault(origin) ?? Elsewhere(origin);

    /// <summary>Creates the store for an origin that this worker is about to adopt.</summary>
    public OriginStore Adopt(string origin)
    {
        var store = new OriginStore(clock);
        ImmutableInterlocked.Update(ref _adopted, adopted => adopted.SetItem(origin, store));
        return store;
    }

    /// <summary>Removes an adopted store.</summary>
    public void Remove(string origin) => ImmutableInterlocked.Update(ref _adopted, adopted => adopted.Remove(origin));

    /// <summary>Records the primary that replicates an origin to this worker.</summary>
    public void Follow(string origin, string primary) => ImmutableInterlocked.Update(ref _primaries, primaries => primaries.SetItem(origin, primary));

    /// <summary>Forgets the primary of a replica that has stopped.</summary>
    public void Forget(string origin) => ImmutableInterlocked.Update(ref _primaries, primaries => primaries.Remove(origin));

    private OriginStore Elsewhere(string origin)
    {
        var store = new OriginStore(clock);
        store.Refuse(DataRefusal.NotOwner(Volatile.Read(ref _primaries).TryGetValue(origin, out var primary)
            ? $"the primary of {origin} is {primary}, as far as {node} knows; ask a manager for the current primary"
            : $"{node} is not the primary of {origin}; ask a manager for the current primary"));
        return store;
    }
}

/// <summary>A store that a primary has open for writing. Not thread-safe; every method blocks on the disk.</summary>
internal sealed class OpenOrigin : IDisposable
{
    private const int MaxExpectedWrites = 1000;

    private readonly LogTerm _term;

    private OpenOrigin(StoreDisk disk, TimeProvider time, TimeProvider clock)
    {
        Disk = disk;
        _term = disk.File.Term;
        Entries = new CommittedEntries(disk, new ExpiryTracker(time, clock, _term));
    }

    public StoreDisk Disk { get; }

    /// <summary>The committed entries, readable on any thread.</summary>
    public CommittedEntries Entries { get; }

    /// <summary>
    /// Starts a new term in a store whose log is synced: persists the term and appends its first record (rules B1 and B6).
    /// Existing records count as committed once that record is.
    /// </summary>
    /// <param name="disk">The store.</param>
    /// <param name="ownership">A newly issued ownership number; null to keep the current one.</param>
    /// <param name="time">The wall clock.</param>
    /// <param name="clock">The monotonic clock.</param>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public static OpenOrigin Begin(StoreDisk disk, long? ownership, TimeProvider time, TimeProvider clock)
    {
        disk.Save(disk.File.NextTerm(ownership, time.GetUtcNow().ToUnixTimeMilliseconds()));
        var origin = new OpenOrigin(disk, time, clock);
        var term = new GroupWriter(origin._term, disk.Log.Index.Last.Sequence + 1);
        term.BeginTerm();
        disk.Log.Append(term.Finish());
        disk.Log.Sync();
        return origin;
    }

    /// <summary>Creates the next write batch, with space for a number of writes.</summary>
    public WriteBatch NextBatch(int expected) => new(_term, Disk.Log.Index.Last.Sequence + 1, Math.Min(expected, MaxExpectedWrites));

    /// <summary>Reads the clocks before a write.</summary>
    /// <param name="gathered">The number of writes already in the batch.</param>
    public ExpiryMoment Observe(int gathered) => Entries.ExpiryTracker.Observe(Disk.Log.Index.Last.Sequence + 1 + gathered);

    /// <summary>Whether a batch of this size needs a new log segment.</summary>
    public bool NeedsFile(int bytes) => Disk.Log.NeedsFile(bytes);

    /// <summary>Appends a batch to the log.</summary>
    /// <exception cref="LogNoRoomException">There is no space for a new segment. Nothing was written.</exception>
    /// <exception cref="IOException">The write failed. The batch may or may not be in the log.</exception>
    public void Write(RecordGroup batch) => Disk.Log.Append(batch);

    /// <exception cref="IOException">The sync failed. The state of the log on disk is unknown.</exception>
    public void Sync() => Disk.Log.Sync();

    /// <inheritdoc/>
    public void Dispose() => Disk.Dispose();
}
