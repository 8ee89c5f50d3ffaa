using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.ActorTestKit;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Engine;
using ClusterActors.Store.Log;
using static ClusterActors.Replication.Tests.Engine.EngineKit;

namespace ClusterActors.Replication.Tests.Engine;

[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class StoreEngineSpecs : ActorKit
{
    private readonly EngineKit _kit;
    private readonly StoreEngine _engine;

    public StoreEngineSpecs()
    {
        _kit = new EngineKit(Sys);
        _engine = _kit.Open(_kit.NewDirectory());
    }

    [Fact]
    public void Stores_with_the_same_keys_stay_apart_and_survive_a_power_loss()
    {
        using (var one = Create("primary-0"))
        using (var other = Create("replica-1"))
        {
            Write(one, ["a", "b"]);
            Write(other, ["b", "c"]);
            Assert.Equal((1, 2), (other.Entries.Get("b"u8)!.Version.Sequence, one.Entries.Get("b"u8)!.Version.Sequence));
        }

        using var restarted = _kit.Open(_kit.LosePower(_engine));

        Assert.Equal(["a", "b"], KeysOf(restarted.PlaceOf("primary-0")));
        Assert.Equal(["b", "c"], KeysOf(restarted.PlaceOf("replica-1")));
    }

    [Fact]
    public void A_store_keeps_its_id_and_data_when_it_changes_its_role()
    {
        var replica = (EngineDisk)Create("replica-0");
        Write(replica, ["committed"]);
        Write(replica, ["uncommitted"], commits: false);

        replica.MoveTo(_engine.PlaceOf("primary-0"), replica.File);

        using var restarted = _kit.Open(_kit.LosePower(_engine));
        Assert.False(restarted.Has("replica-0"));
        Assert.Equal(["committed", "uncommitted"], KeysOf(restarted.PlaceOf("primary-0")));
        using var primary = restarted.PlaceOf("primary-0").Open(NoLogger.Instance)!;
        Assert.Equal(replica.File, primary.File);
    }

    [Fact]
    public void A_power_loss_at_any_step_of_a_snapshot_leaves_the_old_store_or_the_new_one()
    {
        using var source = Create("primary-1");
        using (var old = Create("replica-0"))
            Write(old, ["old"]);
        Write(source, ["new"]);
        using var view = source.Entries.OpenView();
        using var incoming = _engine.PlaceOf("replica-0").Receive();

        incoming.Load(view.Read([], 1000).Records);
        AssertAfterPowerLoss("old");
        incoming.EndEntries(view.Applied);
        AssertAfterPowerLoss("old");
        incoming.Complete(NewMetadata()).Dispose();
        AssertAfterPowerLoss("new");

        void AssertAfterPowerLoss(string key)
        {
            using var restarted = _kit.Open(_kit.LosePower(_engine));
            Assert.Equal([key], KeysOf(restarted.PlaceOf("replica-0")));
        }
    }

    [Fact]
    public async Task An_idle_store_and_uncommitted_records_do_not_keep_the_log_from_being_trimmed()
    {
        using (var idle = Create("replica-0"))
            Write(idle, ["applied"]);
        using (var stuck = Create("replica-1"))
            Write(stuck, ["uncommitted"], commits: false);
        using var busy = Create("primary-2");
        Fill(busy);

        await Eventually.HoldsAsync(() => Maintain(busy) <= 3, "the old segments are deleted");

        using var restarted = _kit.Open(_kit.LosePower(_engine));
        Assert.Equal(["applied"], KeysOf(restarted.PlaceOf("replica-0")));
        Assert.Equal(["uncommitted"], KeysOf(restarted.PlaceOf("replica-1")));
        Assert.Equal(100, KeysOf(restarted.PlaceOf("primary-2")).Length);
    }

    [Fact]
    public void Long_uncommitted_tails_of_many_stores_are_not_appended_again()
    {
        for (var partition = 0; partition < 12; partition++)
        {
            using var replica = Create($"replica-{partition}");
            Write(replica, ["uncommitted"], commits: false, valueBytes: SegmentBytes);
        }

        // The first segment has only metadata.
        var withRecords = Segments()[1..];

        _engine.Maintain();

        Assert.Empty(withRecords.Except(Segments()));
    }

    [Fact]
    public void Uncommitted_records_are_not_appended_again_while_a_replica_needs_older_ones()
    {
        using var primary = Create("primary-0");
        Write(primary, ["needed"]);
        primary.DropBefore(needed: 1, long.MaxValue);
        using (var stuck = Create("replica-1"))
            Write(stuck, ["uncommitted"], commits: false, valueBytes: SegmentBytes);
        Fill(primary);
        var before = Segments();

        _engine.Maintain();

        Assert.Equal(before, Segments());
    }

    [Fact]
    public async Task The_log_keeps_the_records_that_a_replica_needs()
    {
        using var primary = Create("primary-0");
        Fill(primary);
        primary.DropBefore(needed: 50, long.MaxValue);

        await Eventually.HoldsAsync(() => Maintain(primary) > 0 && primary.Log.Index.Base.Sequence > 0, "the first segments are deleted");

        Assert.Equal(51, primary.Log.After(49).Sum(batch => batch.Count));
    }

    [Fact]
    public async Task A_store_that_is_set_aside_becomes_a_directory_with_its_entries_and_records()
    {
        using (var replica = Create("replica-0"))
        {
            Write(replica, ["committed"]);
            Write(replica, ["uncommitted"], commits: false);
        }

        var aside = _engine.PlaceOf("replica-0").SetAside();
        Assert.False(_engine.Has("replica-0"));
        _engine.Maintain();

        await Eventually.HoldsAsync(() => !_engine.Has(Path.GetFileName(aside)), "the store has left the engine");
        Assert.Equal(["committed", "uncommitted"], KeysOf(new DirectoryPlace(aside, SegmentBytes, MemoryBytes)));
    }

    [Fact]
    public void A_damaged_frame_before_durable_ones_keeps_the_engine_closed()
    {
        using (var primary = Create("primary-0"))
        {
            foreach (var key in (string[])["a", "b", "c"])
                Write(primary, [key]);
        }

        var copy = _kit.LosePower(_engine);
        var segment = Directory.GetFiles(Path.Combine(copy, "engine", "log")).Single();
        var bytes = File.ReadAllBytes(segment);
        bytes[SegmentHeader.Bytes + 100] ^= 1;
        File.WriteAllBytes(segment, bytes);

        Assert.Contains(segment, Assert.Throws<StoreBrokenException>(() => _kit.Open(copy)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("primary-0")]
    [InlineData("primary-1")]
    public void The_only_copy_does_not_open_without_its_oldest_log_file_and_loses_nothing(string required)
    {
        using (var idle = Create("primary-0"))
            Write(idle, ["kept"]);
        using (var busy = Create("primary-1"))
        {
            Fill(busy);
            busy.Save(busy.File);
        }

        var copy = _kit.LosePower(_engine);
        var oldest = Directory.GetFiles(Path.Combine(copy, "engine", "log")).Min(StringComparer.Ordinal)!;
        File.Move(oldest, oldest + ".aside");

        Assert.Throws<StoreBrokenException>(() => _kit.Open(copy, required));

        File.Move(oldest + ".aside", oldest);
        using var restarted = _kit.Open(copy, "primary-0", "primary-1");
        Assert.Equal(["kept"], KeysOf(restarted.PlaceOf("primary-0")));
        Assert.Equal(100, KeysOf(restarted.PlaceOf("primary-1")).Length);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_only_copy_changes_no_file_while_its_entries_are_incomplete(bool areMissing)
    {
        var directory = _kit.NewDirectory();
        var entries = Path.Combine(directory, "engine", "entries");
        FileInfo manifest;
        int emptyBytes;
        using (var engine = _kit.Open(directory))
        using (var store = engine.PlaceOf("primary-0").Create(NewMetadata()))
        {
            manifest = new DirectoryInfo(entries).GetFiles("MANIFEST-*").MaxBy(file => file.Name, StringComparer.Ordinal)!;
            emptyBytes = File.ReadAllBytes(manifest.FullName).Length;
            Fill(store);
            store.Save(store.File);
        }

        // The entries were flushed when they closed, so the oldest log file is no longer needed.
        File.Delete(Directory.GetFiles(Path.Combine(directory, "engine", "log")).Min(StringComparer.Ordinal)!);
        var whole = File.ReadAllBytes(manifest.FullName);
        File.WriteAllBytes(manifest.FullName, whole[..emptyBytes]);
        if (areMissing)
            Directory.Move(entries, entries + ".aside");
        var files = Directory.GetFiles(directory, "*", SearchOption.AllDirectories).ToHashSet();

        Assert.Throws<StoreBrokenException>(() => _kit.Open(directory, "primary-0"));

        Assert.Equal(files, Directory.GetFiles(directory, "*", SearchOption.AllDirectories).ToHashSet());
        if (areMissing)
            Directory.Move(entries + ".aside", entries);
        File.WriteAllBytes(manifest.FullName, whole);
        using var restarted = _kit.Open(directory, "primary-0");
        Assert.Equal(100, KeysOf(restarted.PlaceOf("primary-0")).Length);
    }

    [Fact]
    public void The_only_copy_opens_after_a_crash_while_its_first_store_was_created()
    {
        using var incoming = _engine.PlaceOf("primary-0").Receive();
        incoming.EndEntries(LogPoint.Beginning);

        using var restarted = _kit.Open(_kit.LosePower(_engine), "primary-0");

        Assert.False(restarted.Has("primary-0"));
    }

    protected override void AfterAll()
    {
        _engine.Close();
        _kit.Dispose();
        base.AfterAll();
    }

    private static void Fill(StoreDisk disk)
    {
        for (var i = 0; i < 100; i++)
            Write(disk, [$"key-{i}"], valueBytes: SegmentBytes / 8);
    }

    private int Maintain(StoreDisk any)
    {
        _engine.Maintain();
        return any.Log.SegmentCount;
    }

    private string[] Segments() => [.. Directory.GetFiles(DirectoryPlace.LogIn(_engine.Options.Files.Directory)).Order(StringComparer.Ordinal)];

    private StoreDisk Create(string name) => _engine.PlaceOf(name).Create(NewMetadata());
}
