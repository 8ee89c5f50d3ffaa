using Akka.Actor;
using Akka.Event;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Log;
using ClusterActors.Store.Shared;

namespace ClusterActors.Replication.Engine;

/// <summary>A store in the worker's engine. Its name stands for the role, such as <c>primary-3</c> or <c>replica-3</c>.</summary>
internal sealed record EnginePlace(StoreEngine Engine, string Name)
    : StorePlace(Path.Combine(Engine.Options.Directory, Name), Engine.Options.SegmentBytes, Engine.Options.MemoryBytes)
{
    /// <summary>A new generation. Its entries are loaded on any thread, and its records stay in memory until it is complete.</summary>
    private sealed class Incoming(EnginePlace place, long generation) : IncomingStore(place.Engine.OpenEntries(generation))
    {
        private const long MaxTailBytes = 256 << 20;

        private readonly List<RecordGroup> _tail = [];
        private long _tailBytes;
        private bool _isTaken;

        public override StoreDisk Complete(StoreMetadata file)
        {
            var store = place.Engine.Add(generation, Entries, _tail, place.Name, file);
            _isTaken = true;
            return new EngineDisk(place, store);
        }

        public override void Dispose()
        {
            if (!_isTaken)
                place.Engine.Discard(generation, Entries);
            _isTaken = true;
        }

        protected override void BeginLog(LogPoint after)
        {
        }

        protected override void Write(RecordGroup batch)
        {
            if ((_tailBytes += batch.Bytes.Length) > MaxTailBytes)
                throw new IOException($"more than {MaxTailBytes >> 20} MiB of records follow the entries of {place.Directory}");
            _tail.Add(batch);
        }
    }

    /// <summary>Whether there is a store. Thread-safe.</summary>
    public bool Exists => Engine.Has(Name);

    public override StoreDisk? Open(ILoggingAdapter log)
    {
        if (Engine.Find(Name) is not { } store)
            return null;
        StoreDisk.CheckConsistent(store.Log.Index, store.Entries.Applied);
        return new EngineDisk(this, store);
    }

    // Generations are random, so that entries that a crash has brought back never pass for those of a new store.
    public override IncomingStore Receive() => new Incoming(this, Random.Shared.NextInt64());

    public override string SetAside() => Engine.SetAside(Name);

    public override bool TryReopen(string reason)
    {
        Engine.Options.Failed(Engine, reason);
        return true;
    }

    public override void Offload(Action work, Action? wake = null) => Engine.Offload(work + wake);

    public override void StartTicks(IActorRef actor, ITimerScheduler timers, TimeSpan? beatInterval) => Engine.Subscribers[actor] = beatInterval is not null;

    public override void StopTicks(IActorRef actor) => Engine.Subscribers.Remove(actor);
}

/// <summary>What the engine has of one store, whether or not an actor has it open.</summary>
internal sealed class EngineStore(LogPart log, EntryStore entries, BackgroundWork applier)
{
    public LogPart Log => log;

    public EntryStore Entries => entries;

    public BackgroundWork Applier => applier;

    /// <summary>The last applied record that is known to be on disk.</summary>
    public long Flushed { get; set; } = entries.Applied.Sequence;

    /// <summary>The first record that a replica or a reader needs.</summary>
    public long Needed { get; set; } = long.MaxValue;

    public bool IsOpen { get; set; }
}
