using Akka.Event;
using ClusterActors.ActorTestKit;
using ClusterActors.FleetStore.Partitions;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Engine;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Tests.Engine;
using static ClusterActors.Replication.Tests.Engine.EngineKit;

namespace ClusterActors.FleetStore.Tests.Partitions;

/// <summary>A partition in the layout of version 0.7, with a committed and an uncommitted record, moves into the engine.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class PartitionMigrationSpecs : ActorKit
{
    private const string Name = "primary-3";

    private static readonly string[] Keys = ["committed", "uncommitted"];

    private readonly StoreMetadata _file = NewMetadata() with { Set = new ReplicaSet(2, 1, [new ReplicaId("other", "its-store")]) };
    private readonly EngineKit _kit;
    private readonly StoreEngine _engine;

    public PartitionMigrationSpecs()
    {
        _kit = new EngineKit(Sys);
        _engine = _kit.Open(_kit.NewDirectory());
        using var old = OldPlace(_engine).Create(_file);
        Write(old, [Keys[0]]);
        Write(old, [Keys[1]], commits: false);
    }

    [Fact]
    public void The_store_keeps_its_id_its_entries_and_its_uncommitted_records()
    {
        Migrate(_engine);

        using (var moved = _engine.PlaceOf(Name).Open(NoLogger.Instance)!)
            Assert.Equal((1, 2), (moved.Entries.Applied.Sequence, moved.Log.Index.Last.Sequence));
        AssertMoved(_engine);
    }

    [Fact]
    public void After_a_power_loss_at_any_step_the_next_start_completes_the_migration()
    {
        List<string> crashes = [_kit.LosePower(_engine)];
        using (var old = OldPlace(_engine).Open(NoLogger.Instance)!)
        using (var view = old.Entries.OpenView())
        using (var incoming = _engine.PlaceOf(Name).Receive())
        {
            incoming.Copy(view, [old.Log.ReadFrom(2, 1000)!]);
            crashes.Add(_kit.LosePower(_engine));
            incoming.Complete(_file).Dispose();
            crashes.Add(_kit.LosePower(_engine));
        }

        Directory.Move(OldPlace(_engine).Directory, OldPlace(_engine).Directory + "~removed");
        crashes.Add(_kit.LosePower(_engine));

        foreach (var directory in crashes)
        {
            using var restarted = _kit.Open(directory);
            Migrate(restarted);
            AssertMoved(restarted);
        }
    }

    [Fact]
    public void Too_little_free_space_is_reported_and_changes_nothing()
    {
        _kit.FreeBytes = 1000;

        Assert.Contains("but the disk has 1000", Assert.Throws<IOException>(() => Migrate(_engine)).Message, StringComparison.Ordinal);

        Assert.False(_engine.Has(Name));
        Assert.Equal(Keys, KeysOf(OldPlace(_engine)));
    }

    [Fact]
    public void Another_store_of_the_same_name_is_set_aside()
    {
        using (var other = _engine.PlaceOf(Name).Create(NewMetadata()))
            Write(other, ["other"]);

        Migrate(_engine);

        Assert.Equal(["other"], KeysOf(_engine.PlaceOf(Name + "~damaged-1")));
        Assert.Equal(Keys, KeysOf(_engine.PlaceOf(Name)));
    }

    protected override void AfterAll()
    {
        _engine.Close();
        _kit.Dispose();
        base.AfterAll();
    }

    private static DirectoryPlace OldPlace(StoreEngine engine) => new(engine.PlaceOf(Name).Directory, SegmentBytes, MemoryBytes);

    private static void Migrate(StoreEngine engine) => new PartitionMigration(engine, reserveBytes: 0, NoLogger.Instance).Move(OldPlace(engine));

    private void AssertMoved(StoreEngine engine)
    {
        Assert.Equal(["engine"], Directory.GetFileSystemEntries(engine.Options.Directory).Select(Path.GetFileName));
        Assert.False(engine.Has(Name + "~damaged-1"));
        Assert.Equal(Keys, KeysOf(engine.PlaceOf(Name)));
        using var disk = engine.PlaceOf(Name).Open(NoLogger.Instance)!;
        Assert.Equal(_file, disk.File);
    }
}
