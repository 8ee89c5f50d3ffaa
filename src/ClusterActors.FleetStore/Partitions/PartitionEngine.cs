using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Core;
using ClusterActors.Core.Telemetry;
using ClusterActors.FleetStore.Placement;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Engine;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Files;

namespace ClusterActors.FleetStore.Partitions;

/// <summary>
/// Opens and closes a worker's <see cref="StoreEngine"/>. Damage to it counts as a lost disk: its files are set aside, and the
/// partitions come back from their other copies. If there are none, the files stay as they are until they are repaired.
/// Used by the <see cref="PartitionsActor"/>, whose thread it blocks.
/// </summary>
internal sealed class PartitionEngine(PartitionsOptions options, PartitionFiles files, IActorContext context, ILoggingAdapter log)
{
    /// <summary>An engine has found corruption.</summary>
    public sealed record Damaged(StoreEngine Engine, string Reason) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>A write or sync of an engine has failed.</summary>
    public sealed record Failed(StoreEngine Engine, string Reason) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    // An idle worker keeps two segments.
    private const long MaxSegmentBytes = 16 << 20;
    private const long MinMemoryBytes = 8 << 20;

    private readonly NodeMetrics _metrics = NodeMetrics.Of(context.System);
    private IActorRef? _actor;

    /// <summary>The engine; null while it is closed.</summary>
    public StoreEngine? Current { get; private set; }

    /// <summary>Whether the engine has a directory.</summary>
    public bool Exists => Directory.Exists(Settings.Files.Directory);

    private EngineOptions Settings
    {
        get
        {
            var stores = options.Stores;
            var self = context.Self;
            return new EngineOptions(
                files.Directory, Math.Min(stores.SegmentBytes, MaxSegmentBytes), Math.Max(MinMemoryBytes, options.MemoryBytes), options.Loop)
            {
                FreeBytes = () => options.Partitions.FreeBytes = stores.FreeBytes(files.Directory),
                Synced = duration => _metrics.SyncDuration.Record(duration.TotalSeconds),
                Damaged = (engine, reason) => self.Tell(new Damaged(engine, reason), ActorRefs.NoSender),
                Failed = (engine, reason) => self.Tell(new Failed(engine, reason), ActorRefs.NoSender),
            };
        }
    }

    /// <summary>Whether no other worker has a copy of any partition.</summary>
    public bool IsOnlyCopy(PlacementTable table) => options.Rules.IsStandalone
        || (table.Store is not null && table.Rows.All(row => row.Register?.Members.All(member => member.Node == options.Stores.Node) == true));

    /// <summary>Opens the engine, moves the stores with a directory of their own into it, and starts it.</summary>
    /// <exception cref="InvalidDataException">The only copy of the data is damaged.</exception>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public StoreEngine Start(PlacementTable table)
    {
        var engine = Open(table);
        var migration = new PartitionMigration(engine, options.Stores.ReserveBytes, log);
        foreach (var place in PartitionFiles.NamesOf(table.Rows.Length).Select(name => Settings.Files with { Directory = Path.Combine(files.Directory, name) }))
        {
            try
            {
                migration.Move(place);
            }
            catch (StoreBrokenException broken)
            {
                SetAside(place, broken.Message, options.Rules.IsStandalone);
            }
        }

        _actor = context.StartVital(EngineActor.Props(engine, options.Rules.HeartbeatInterval));
        return engine;
    }

    /// <summary>Returns the ids of the stores on this disk. Call it before <see cref="Start"/>.</summary>
    /// <inheritdoc cref="Start"/>
    public HashSet<string> StoreIds(PlacementTable table)
    {
        var engine = Settings.Files.HasStore() ? Open(table) : null;
        return
        [
            .. from name in PartitionFiles.NamesOf(table.Rows.Length)
               let file = engine?.Find(name) is { } store ? StoreFile.Parse(store.Log.Metadata) : files.MetadataOf(name)
               where file is not null
               select file.Store,
        ];
    }

    /// <summary>Closes the engine. All its primaries and replicas must have stopped.</summary>
    public void Close()
    {
        if (_actor is not null)
        {
            context.System.UnmarkVital(_actor);
            context.Stop(_actor);
        }

        Current?.Close();
        Current = null;
        _actor = null;
    }

    /// <summary>Closes a damaged engine, and moves its files away.</summary>
    /// <inheritdoc cref="Start"/>
    public void SetAside(PlacementTable table, string reason)
    {
        Close();
        SetAside(Settings.Files, reason, IsOnlyCopy(table));
    }

    private StoreEngine Open(PlacementTable table)
    {
        EntryStore.CheckLibrary();
        try
        {
            return Current ??= StoreEngine.Open(Settings with { Required = IsOnlyCopy(table) ? Required(table) : null }, log);
        }
        catch (StoreBrokenException broken)
        {
            SetAside(table, broken.Message);
            return Current = StoreEngine.Open(Settings, log);
        }
    }

    // A partition that still has a directory of its own is yet to be moved into the engine.
    private string[][] Required(PlacementTable table) =>
        [.. PartitionFiles.NamesOf(table.Rows.Length).Chunk(2).Where(names => !names.Any(name => Directory.Exists(Path.Combine(files.Directory, name))))];

    private void SetAside(DirectoryPlace place, string reason, bool isOnlyCopy)
    {
        if (isOnlyCopy)
            throw new InvalidDataException($"{reason}. No other worker has a copy. Restore {place.Directory}, or move it away to give up its data");
        _metrics.CountRepair(StoreRepair.Damaged);
        log.Error(
            "The store in {Directory} is damaged and will be restored from a replica if there is one. It was moved to {Aside}: {Reason}",
            place.Directory, DirectoryMove.SetAside(place.Directory), reason);
    }
}
