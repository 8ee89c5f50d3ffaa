using System.Collections.Concurrent;
using System.Text;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Actors.Data;
using ClusterActors.ActorTestKit;
using ClusterActors.Backup.LocalStores;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Primaries;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Stores;

namespace ClusterActors.Replication.Tests.Primaries;

/// <summary>The owner of business data over a real store.</summary>
public sealed class PrimaryActorSpecs : ActorKit
{
    private sealed class Waiter : IDataWaiter
    {
        private readonly TaskCompletionSource<DataOutcome> _told = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<DataOutcome> Outcome => _told.Task.WaitAsync(Eventually.Limit);

        public void Told(in DataOutcome outcome) => _told.SetResult(outcome);
    }

    private sealed class Changes : IDataListener
    {
        public ConcurrentQueue<string> Told { get; } = new();

        public void Changed(in DataChange change) =>
            Told.Enqueue($"{change.Kind} {Encoding.UTF8.GetString(change.Key)}={Encoding.UTF8.GetString(change.Value)} {change.Version}");

        public void Ended(string why)
        {
        }
    }

    private sealed class Clock : TimeProvider
    {
        public DateTimeOffset Time { get; set; } = DateTimeOffset.FromUnixTimeMilliseconds(Started);

        public override DateTimeOffset GetUtcNow() => Time;
    }

    // The time of the first start, which is its start number.
    private const long Started = 1_728_000_000_000;

    private static readonly BackupRules Standalone =
        new() { Lease = TimeSpan.FromSeconds(5), Replicas = 1, Acks = AckLevel.One, Degrades = true, IsStandalone = true };

    private readonly TemporaryFiles _files = new();
    private readonly Clock _clock = new();
    private readonly FleetClock _steady = new();
    private readonly OriginStatusTable _origins = new();
    private long _free = long.MaxValue;

    public PrimaryActorSpecs()
        : base(NodeAkka.Defaults)
    {
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        _files.Dispose();
    }

    private OriginView? Published => _origins.Current.SingleOrDefault(origin => origin.Origin == "worker-1");

    private (OriginStore Store, IActorRef Actor, Startup Startup) Start()
    {
        var stores = new OriginStores("worker-1", _steady);
        var startup = new Startup(clusterPort: true, businessPorts: 0);
        var actor = Sys.ActorOf(BackupActor.Props(new StoreOptions
        {
            Node = "worker-1",
            Host = "127.0.0.1",
            Directory = _files.Root,
            SegmentBytes = 64 * 1024,
            MemoryBytes = 8 * 1024 * 1024,
            ReserveBytes = 1000,
            KeepBytes = 1024 * 1024,
            ScrubInterval = null,
            AdoptAfter = null,
            Rules = Standalone,
            Stores = stores,
            Origins = _origins,
            Startup = startup,
            FreeBytes = _ => Volatile.Read(ref _free),
            Time = _clock,
            Clock = _steady,
        }));
        return (stores.Own, actor, startup);
    }

    private async Task<(OriginStore Store, IActorRef Actor)> OpenAsync()
    {
        var (store, actor, _) = Start();
        await Eventually.HoldsAsync(() => store.ReadRefusal is null, "the store is open");
        return (store, actor);
    }

    private async Task StopAsync(IActorRef actor)
    {
        Watch(actor);
        Sys.Stop(actor);
        await ExpectTerminatedAsync(actor, Eventually.Limit);
    }

    private static Task<DataOutcome> WriteAsync(
        OriginStore store, DataWriteKind kind, string key, string value = "", EntryCondition condition = default, int? seconds = null)
    {
        var waiter = new Waiter();
        store.Write(
            new DataWrite(
                kind, Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value), condition, seconds is { } life ? TimeSpan.FromSeconds(life) : null),
            waiter);
        return waiter.Outcome;
    }

    private static Task<DataOutcome> PutAsync(OriginStore store, string key, string value, EntryCondition condition = default, int? seconds = null) =>
        WriteAsync(store, DataWriteKind.Put, key, value, condition, seconds);

    private static string? Get(OriginStore store, string key) =>
        store.Get(Encoding.UTF8.GetBytes(key)).Entry is { } entry ? $"{Encoding.UTF8.GetString(entry.Value.Span)} {entry.Version}" : null;

    [Fact]
    public async Task A_primary_takes_writes_as_soon_as_it_serves_even_if_its_parent_is_delayed()
    {
        var store = new OriginStore(_steady);
        ChildActorOf(PrimaryActor.Props(new PrimaryOptions
        {
            Origin = "worker-1",
            Node = "worker-1",
            Host = "127.0.0.1",
            Disk = new DirectoryPlace(Path.Combine(_files.Root, "origin"), 64 * 1024, 8 * 1024 * 1024),
            ReserveBytes = 0,
            KeepBytes = 1024 * 1024,
            ScrubInterval = null,
            Rules = Standalone,
            Store = store,
            Gateway = ActorRefs.Nobody,
            Origins = _origins,
            FreeBytes = _ => long.MaxValue,
            Time = _clock,
            Clock = _steady,
        }));
        await Eventually.HoldsAsync(() => store.ReadRefusal is null, "the store is open");

        Assert.Equal(DataResult.Written, (await PutAsync(store, "a", "1")).Result);
    }

    [Fact]
    public async Task A_store_that_starts_again_from_an_empty_disk_repeats_no_version()
    {
        var (store, actor) = await OpenAsync();
        var first = (await PutAsync(store, "a", "1")).Version;
        await StopAsync(actor);
        Directory.Delete(Path.Combine(_files.Root, "origin"), recursive: true);
        _clock.Time += TimeSpan.FromSeconds(1);

        (store, _) = await OpenAsync();

        Assert.Equal(new EntryVersion(0, Started, 2), first);
        Assert.Equal(new EntryVersion(0, Started + 1000, 2), (await PutAsync(store, "a", "2")).Version);
    }

    [Fact]
    public async Task An_acknowledged_write_is_readable_and_survives_a_restart_into_a_newer_term()
    {
        var (store, actor) = await OpenAsync();

        var outcome = await PutAsync(store, "a", "1");
        Assert.Equal(DataOutcome.Written(new EntryVersion(0, Started, 2), AckLevel.Local), outcome);
        Assert.Equal($"1 0.{Started}.2", Get(store, "a"));
        await StopAsync(actor);
        Assert.Equal("not-ready", store.Get("a"u8).Refusal!.Code);

        var (again, _) = await OpenAsync();
        Assert.Equal($"1 0.{Started}.2", Get(again, "a"));
        Assert.Equal(new EntryVersion(0, Started + 1, 4), (await PutAsync(again, "b", "2")).Version);
    }

    [Fact]
    public async Task A_primary_applies_all_acknowledged_writes_before_it_stops()
    {
        var (store, actor) = await OpenAsync();
        await PutAsync(store, "a", "1");
        await StopAsync(actor);

        using var disk = new DirectoryPlace(Path.Combine(_files.Root, "origin"), 64 * 1024, 8 * 1024 * 1024).Open(NoLogger.Instance)!;

        Assert.Equal(disk.Log.Index.Last, disk.Entries.Applied);
    }

    [Fact]
    public async Task Conditions_are_evaluated_in_write_order()
    {
        var (store, _) = await OpenAsync();

        var first = PutAsync(store, "a", "1", EntryCondition.Absent);
        var second = PutAsync(store, "a", "2", EntryCondition.Absent);
        var third = WriteAsync(store, DataWriteKind.Remove, "a");
        var fourth = WriteAsync(store, DataWriteKind.Remove, "a");

        var version = (await first).Version;
        Assert.Equal(DataOutcome.Conflict(version), await second);
        Assert.Equal(DataResult.Written, (await third).Result);
        Assert.Equal(DataOutcome.NotFound, await fourth);
        Assert.Null(Get(store, "a"));
    }

    [Fact]
    public async Task Listeners_receive_changes_in_order()
    {
        var (store, _, _) = Start();
        var changes = new Changes();
        store.Listen(changes);
        await Eventually.HoldsAsync(() => store.ReadRefusal is null, "the store is open");

        await PutAsync(store, "a", "1");
        await PutAsync(store, "a", "2");
        await WriteAsync(store, DataWriteKind.Remove, "a");

        await Eventually.EqualsAsync(3, () => changes.Told.Count, "changes told");
        Assert.Equal([$"Put a=1 0.{Started}.2", $"Put a=2 0.{Started}.3", $"Remove a= 0.{Started}.4"], changes.Told);
    }

    [Fact]
    public async Task An_expired_entry_is_hidden_and_then_removed()
    {
        var (store, _, _) = Start();
        var changes = new Changes();
        store.Listen(changes);
        await Eventually.HoldsAsync(() => store.ReadRefusal is null, "the store is open");
        await PutAsync(store, "a", "1", seconds: 60);
        Pass(TimeSpan.FromSeconds(30));
        Assert.Equal($"1 0.{Started}.2", Get(store, "a"));

        Pass(TimeSpan.FromSeconds(30));

        Assert.Null(Get(store, "a"));
        await Eventually.HoldsAsync(() => changes.Told.Contains($"Expire a= 0.{Started}.3"), "it is removed");
    }

    [Fact]
    public async Task A_wall_clock_jump_forward_and_back_deletes_no_entry_early()
    {
        var (store, actor) = await OpenAsync();
        await PutAsync(store, "older", "1", seconds: 7200);
        await StopAsync(actor);
        (store, _) = await OpenAsync();
        await PutAsync(store, "newer", "1", seconds: 3600);

        _clock.Time += TimeSpan.FromDays(1);
        await PutAsync(store, "newest", "1", seconds: 3600);
        Assert.Null(Get(store, "older"));
        Assert.NotNull(Get(store, "newer"));
        Assert.InRange(store.Get("newer"u8).Entry!.ExpiresAt - _clock.Time.ToUnixTimeMilliseconds(), 3_500_000, 3_600_000);
        await HasLookedAsync(store);
        _clock.Time -= TimeSpan.FromDays(1);

        Assert.All(["older", "newer", "newest"], key => Assert.NotNull(Get(store, key)));
        Assert.Equal(3, store.List(new DataRange(default, default, 10, 1000)).Keys.Count);
        Pass(TimeSpan.FromHours(1));
        Assert.Equal(["older"], store.List(new DataRange(default, default, 10, 1000)).Keys.Select(key => Encoding.UTF8.GetString(key.Span)));
        Pass(TimeSpan.FromHours(1) + TimeSpan.FromSeconds(2));
        Assert.Null(Get(store, "older"));
    }

    /// <summary>Lets time pass on both clocks.</summary>
    private void Pass(TimeSpan time)
    {
        _steady.Pass(time);
        _clock.Time += time;
    }

    /// <summary>Waits until the owner has looked for what has expired: an entry that was over before is gone.</summary>
    private async Task HasLookedAsync(OriginStore store)
    {
        var changes = new Changes();
        store.Listen(changes);
        await PutAsync(store, "probe", "", seconds: 1);
        _steady.Pass(TimeSpan.FromSeconds(1));
        await Eventually.HoldsAsync(() => changes.Told.Any(told => told.StartsWith("Expire probe=", StringComparison.Ordinal)), "the owner has looked");
    }

    [Fact]
    public async Task A_full_disk_rejects_writes_and_serves_reads_until_space_is_free_again()
    {
        var (store, actor) = await OpenAsync();
        await PutAsync(store, "a", "1");
        actor.Tell(new SubscribeToStore());
        await ExpectMsgAsync(new LocalStoreStatus(true, null));

        Volatile.Write(ref _free, 999);

        var full = await ExpectMsgAsync<LocalStoreStatus>(Eventually.Limit);
        Assert.Equal("the disk of this server is full: 999 bytes are free and 1000 are needed (store.reserve)", full.Refusal);
        Assert.Equal(DataOutcome.Refused(DataRefusal.Unavailable(full.Refusal!)), await PutAsync(store, "a", "2"));
        Assert.Equal($"1 0.{Started}.2", Get(store, "a"));
        await Eventually.HoldsAsync(() => Published is { State: OriginState.Waiting, Acks: null } view && view.Why == full.Refusal, "reports say so");

        Volatile.Write(ref _free, 1000);

        Assert.Null((await ExpectMsgAsync<LocalStoreStatus>(Eventually.Limit)).Refusal);
        Assert.Equal(DataResult.Written, (await PutAsync(store, "a", "2")).Result);
        await Eventually.HoldsAsync(() => Published is { State: OriginState.Serving, Acks: AckLevel.Local }, "reports say so");
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_full_disk_accepts_removals_and_expiry_until_half_of_the_reserve_is_used()
    {
        var (store, actor) = await OpenAsync();
        var changes = new Changes();
        store.Listen(changes);
        await PutAsync(store, "a", "1");
        await PutAsync(store, "b", "1");
        await PutAsync(store, "short-lived", "1", seconds: 60);
        actor.Tell(new SubscribeToStore());
        await ExpectMsgAsync(new LocalStoreStatus(true, null), Eventually.Limit);
        Volatile.Write(ref _free, 500);
        await ExpectMsgAsync<LocalStoreStatus>(Eventually.Limit);

        var (put, removal) = (PutAsync(store, "c", "1"), WriteAsync(store, DataWriteKind.Remove, "a"));
        Pass(TimeSpan.FromMinutes(2));

        Assert.Equal((DataResult.Refused, DataResult.Written), ((await put).Result, (await removal).Result));
        Assert.Null(Get(store, "a"));
        await Eventually.HoldsAsync(() => changes.Told.Any(told => told.StartsWith("Expire short-lived", StringComparison.Ordinal)), "the entry expires");

        Volatile.Write(ref _free, 499);
        await AwaitAssertAsync(
            async () => Assert.Contains("even a removal needs 500", (await WriteAsync(store, DataWriteKind.Remove, "none")).Refusal?.Msg, StringComparison.Ordinal),
            Eventually.Limit);
        Assert.Equal(DataResult.Refused, (await WriteAsync(store, DataWriteKind.Remove, "b")).Result);
    }

    [Theory]
    [InlineData(750, true, true)]
    [InlineData(749, false, true)]
    [InlineData(499, false, false)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_full_disk_accepts_the_puts_that_may_use_its_reserve(long free, bool acceptsHalf, bool acceptsFull)
    {
        var (store, actor) = await OpenAsync();
        actor.Tell(new SubscribeToStore());
        await ExpectMsgAsync(new LocalStoreStatus(true, null), Eventually.Limit);
        Volatile.Write(ref _free, free);
        await ExpectMsgAsync<LocalStoreStatus>(Eventually.Limit);

        var accepted = await Task.WhenAll(Enum.GetValues<ReserveUse>().Select(async reserve =>
        {
            var waiter = new Waiter();
            store.Write(new DataWrite(DataWriteKind.Put, "a"u8.ToArray(), "1"u8.ToArray(), default, null) { Reserve = reserve }, waiter);
            return (await waiter.Outcome).Result == DataResult.Written;
        }));

        Assert.Equal([false, acceptsHalf, acceptsFull], accepted);
    }

    [Fact]
    public async Task Scrub_is_refused_without_replicas()
    {
        var (_, actor) = await OpenAsync();

        actor.Tell(new WorkerCommands.Execute(7, new ServerCommand.Backup(BackupOrder.Scrub, null, Force: false)));

        var executed = await ExpectMsgAsync<WorkerEvents.Executed>(Eventually.Limit);
        Assert.Equal(7, executed.Run);
        Assert.Equal("unknown-action", Assert.IsType<CommandOutcome.Refused>(executed.Outcome).Code);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Segments_that_the_entries_do_not_need_any_more_are_dropped()
    {
        var (store, actor) = await OpenAsync();
        var value = new string('x', 10_000);

        for (var i = 0; i < 40; i++)
            await PutAsync(store, $"k{i}", value);

        await Eventually.HoldsAsync(
            () => Directory.GetFiles(Path.Combine(_files.Root, "origin", "log"), "*.log").Length is 1 or 2, "all but the newest files of the log are dropped");
        await StopAsync(actor);
        var (again, _) = await OpenAsync();
        Assert.All(Enumerable.Range(0, 40), i => Assert.StartsWith(value, Get(again, $"k{i}"), StringComparison.Ordinal));
    }

    [Fact]
    public async Task Hundreds_of_concurrent_writes_all_complete_in_order()
    {
        var (store, _) = await OpenAsync();

        var outcomes = await Task.WhenAll(Enumerable.Range(0, 500).Select(i => PutAsync(store, $"k{i % 50}", $"{i}")));

        Assert.Equal(Enumerable.Range(0, 500).Select(i => new EntryVersion(0, Started, i + 2)), outcomes.Select(outcome => outcome.Version!.Value));
        Assert.Equal($"499 {new EntryVersion(0, Started, 501)}", Get(store, "k49"));
    }

    private async Task<string> BreakAsync(Action<string> damage)
    {
        var (store, actor) = await OpenAsync();
        await PutAsync(store, "a", "1");
        await StopAsync(actor);
        damage(Path.Combine(_files.Root, "origin"));

        var (broken, _, startup) = Start();
        var failure = await Assert.ThrowsAsync<StoreBrokenException>(() => startup.Ready.WaitAsync(Eventually.Limit));
        Assert.Equal("not-ready", broken.Get("a"u8).Refusal!.Code);
        return failure.Message;
    }

    [Fact]
    public async Task A_corrupt_log_record_fails_the_start()
    {
        var message = await BreakAsync(directory =>
        {
            var segment = Directory.GetFiles(Path.Combine(directory, "log")).Single();
            using var file = File.Open(segment, FileMode.Open);
            file.Position = 64 + 20;
            file.WriteByte(0xff);
        });

        Assert.Contains(".log is damaged at byte 64: ", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_log_fails_the_start()
    {
        var message = await BreakAsync(directory => Directory.Delete(Path.Combine(directory, "log"), recursive: true));

        Assert.Contains("the store's log is missing from", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_store_metadata_file_fails_the_start()
    {
        var message = await BreakAsync(directory => File.Delete(Path.Combine(directory, "origin.json")));

        Assert.Contains("origin.json is missing, but the directory contains data", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_edited_store_metadata_file_fails_the_start()
    {
        var message = await BreakAsync(directory =>
        {
            var file = Path.Combine(directory, "origin.json");
            File.WriteAllText(file, File.ReadAllText(file).Replace($"\"start\": {Started}", "\"start\": 0", StringComparison.Ordinal));
        });

        Assert.Contains("origin.json cannot be used: its sha256 does not match its content", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_store_that_a_newer_version_has_written_stops_the_start_and_is_not_touched()
    {
        var (store, actor) = await OpenAsync();
        await PutAsync(store, "a", "1");
        await StopAsync(actor);
        var table = Directory.GetFiles(Path.Combine(_files.Root, "origin", "entries"), "*.sst").Single();
        var bytes = await File.ReadAllBytesAsync(table);
        bytes[^12] = 60;
        await File.WriteAllBytesAsync(table, bytes);

        var (_, newer, startup) = Start();

        var failure = await Assert.ThrowsAsync<StartupException>(() => startup.Ready.WaitAsync(Eventually.Limit));
        Assert.Contains("this version is too old to read it. Nothing is damaged; start the newer version", failure.Message, StringComparison.Ordinal);
        await StopAsync(newer);
        Assert.Equal(bytes, await File.ReadAllBytesAsync(table));
        Assert.Equal([Path.Combine(_files.Root, "origin")], Directory.GetDirectories(_files.Root));
    }

    [Fact]
    public async Task Missing_entries_are_rebuilt_from_a_complete_log()
    {
        var (store, actor) = await OpenAsync();
        await PutAsync(store, "a", "1");
        await StopAsync(actor);
        Directory.Delete(Path.Combine(_files.Root, "origin", "entries"), recursive: true);

        var (again, _) = await OpenAsync();

        Assert.Equal($"1 0.{Started}.2", Get(again, "a"));
    }
}
