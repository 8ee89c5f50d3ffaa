using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Telemetry;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Files;

namespace ClusterActors.Actors.Backup.Partitions;

/// <summary>
/// Opens and closes a worker's <see cref="StoreEngine"/>. In a fleet, damage to it counts as a lost disk: its files are set aside,
/// and the partitions come back from their other copies. Used by the <see cref="PartitionsActor"/>, whose thread it blocks.
/// </summary>
internal sealed class PartitionEngine(PartitionsOptions options, PartitionFiles files, IActorContext context, ILoggingAdapter log)
{
    /// <summary>An engine has found corruption.</summary>
    public sealed record Damaged(StoreEngine Engine, string Reason) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    // An idle worker keeps two segments.
    private const long MaxSegmentBytes = 16 << 20;
    private const long MinMemoryBytes = 8 << 20;

    private readonly NodeMetrics _metrics = NodeMetrics.Of(context.System);
    private IActorRef? _actor;

    /// <summary>The engine; null while it is closed.</summary>
    public StoreEngine? Current { get; private set; }

    private EngineOptions Settings
    {
        get
        {
            var (stores, self) = (options.Stores, context.Self);
            return new EngineOptions(files.Directory, Math.Min(stores.SegmentBytes, MaxSegmentBytes), Math.Max(MinMemoryBytes, options.MemoryBytes), options.Loop)
            {
                FreeBytes = () => stores.FreeBytes(files.Directory),
                Synced = duration => _metrics.SyncDuration.Record(duration.TotalSeconds),
                Damaged = (engine, reason) => self.Tell(new Damaged(engine, reason), ActorRefs.NoSender),
            };
        }
    }

    /// <summary>Opens the engine, moves the stores with a directory of their own into it, and starts it.</summary>
    /// <exception cref="InvalidDataException">The data of a standalone server is damaged.</exception>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public StoreEngine Start(int partitions)
    {
        var engine = Open();
        var migration = new PartitionMigration(engine, options.Stores.ReserveBytes, log);
        foreach (var place in PartitionFiles.NamesOf(partitions).Select(name => Settings.Files with { Directory = Path.Combine(files.Directory, name) }))
        {
            try
            {
                migration.Move(place);
            }
            catch (StoreBrokenException broken)
            {
                SetAside(place, broken.Message);
            }
        }

        _actor = context.ActorOf(EngineActor.Props(engine, options.Rules.HeartbeatInterval, options.Stores.Startup));
        return engine;
    }

    /// <summary>Returns the ids of the stores on this disk. Call it before <see cref="Start"/>.</summary>
    /// <inheritdoc cref="Start"/>
    public HashSet<string> StoreIds(int partitions)
    {
        var engine = Settings.Files.HasStore() ? Open() : null;
        return
        [
            .. from name in PartitionFiles.NamesOf(partitions)
               let file = engine?.Find(name) is { } store ? StoreFile.Parse(store.Log.Metadata) : files.MetadataOf(name)
               where file is not null
               select file.Store,
        ];
    }

    /// <summary>Closes the engine. All its primaries and replicas must have stopped.</summary>
    public void Close()
    {
        if (_actor is not null)
            context.Stop(_actor);
        Current?.Close();
        (Current, _actor) = (null, null);
    }

    /// <summary>Closes a damaged engine, and moves its files away.</summary>
    /// <inheritdoc cref="Start"/>
    public void SetAside(string reason)
    {
        Close();
        SetAside(Settings.Files, reason);
    }

    private StoreEngine Open()
    {
        EntryStore.CheckLibrary();
        try
        {
            return Current ??= StoreEngine.Open(Settings, log);
        }
        catch (StoreBrokenException broken)
        {
            SetAside(broken.Message);
            return Current = StoreEngine.Open(Settings, log);
        }
    }

    private void SetAside(DirectoryPlace place, string reason)
    {
        if (options.Rules.IsStandalone)
            throw new InvalidDataException(reason);
        _metrics.CountRepair(StoreRepair.Damaged);
        log.Error(
            "The store in {Directory} is damaged and will be restored from a replica if there is one. It was moved to {Aside}: {Reason}",
            place.Directory, DirectoryMove.SetAside(place.Directory), reason);
    }
}
