using System.Text;
using ClusterActors.Actors.Worker;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Storage;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>What every <see cref="IRoomStore"/> must do. Each test gets an empty store.</summary>
public abstract class RoomStoreContract
{
    private const long Time = 1_800_000_000_000;

    private static readonly RoomKey Key = new("auction", "lot-7");

    [Fact]
    public async Task Stored_rooms_of_an_unregistered_type_are_reported_until_they_are_deleted()
    {
        await using var rooms = new RoomHarness(await CreateAsync());
        await rooms.Room.CallAsync(new Increment());
        foreach (var type in new[] { "old", "old.a", "old0", "~internal" })
        {
            foreach (var id in new[] { "a", "z/z" })
                await rooms.Store.TryWriteAsync(new RoomKey(type, id), """{"format":1,"state":1}"""u8.ToArray(), expected: null, lifetime: null, default);
        }

        Assert.Equal(["old", "old.a", "old0"], (await rooms.Runtime.Operations.Unregistered.ReadAsync(default))!.Order(StringComparer.Ordinal));
        await rooms.Runtime.Caller.DeleteNowAsync(new RoomKey("old", "a"), default);
        await rooms.Runtime.Caller.DeleteNowAsync(new RoomKey("old", "z/z"), default);
        rooms.Runtime.Operations.Unregistered.Expire();

        Assert.Equal(["old.a", "old0"], (await rooms.Runtime.Operations.Unregistered.ReadAsync(default))!.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task The_history_of_a_room_with_the_longest_id_is_stored_read_and_removed()
    {
        await using var rooms = new RoomHarness(await CreateAsync());
        var room = rooms[new string('%', 256)];
        await room.CallAsync(rooms.Script.Step(each => HistorySpecs.Append(each, 200)));
        await HistorySpecs.SettleAsync(rooms);

        Assert.Equal(Enumerable.Range(1, 200).Reverse(), (await room.ReadHistoryAsync<int>(limit: 200)).Select(entry => entry.Value));
        await room.DeleteAsync();

        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (await rooms.Store.ListRoomsAsync(SegmentRecords.Type, "", null, limit.Token).AnyAsync(limit.Token))
            await Task.Delay(100, limit.Token);
    }

    [Fact]
    public async Task The_keys_of_a_deleted_room_with_the_longest_id_are_stored_and_read_by_its_next_actor()
    {
        await using var rooms = new RoomHarness(await CreateAsync());
        var room = rooms[new string('%', 256)];
        var large = rooms.Script.Step((each, _) => Task.FromResult($"{each.Add()}{new string('x', 20_000)}"));
        string[] replies = [await room.CallOnceAsync(large, "a"), await room.CallOnceAsync(large, "b")];
        await room.DeleteAsync();
        await rooms.StopRoomsAsync();

        Assert.Equal(replies, new[] { await room.CallOnceAsync(large, "a"), await room.CallOnceAsync(large, "b") });
        Assert.Equal(0, await room.CallAsync(new Count()));
    }

    [Fact]
    public async Task Replaced_erased_and_trimmed_entries_leave_the_store()
    {
        await using var rooms = new RoomHarness(await CreateAsync());
        await HistoryEditSpecs.AppendTextsAsync(rooms, 200);
        await HistorySpecs.SettleAsync(rooms);

        await rooms.RunAsync(room =>
        {
            room.History.Keep(190);
            room.History.Replace(20, "[new]");
            room.History.Erase(100);
        });
        await HistorySpecs.SettleAsync(rooms);

        string[] kept = [.. Enumerable.Range(11, 190).Where(number => number != 100).Select(number => number == 20 ? "[new]" : $"[{number}]")];
        Assert.Equal(kept.Reverse(), (await rooms.Room.ReadHistoryAsync<string>(limit: 1000)).Select(entry => entry.Value));
        Assert.Equal(kept.Order(), await HistoryEditSpecs.StoredTextsAsync(rooms.Store));
    }

    [Fact]
    public async Task A_write_succeeds_only_on_the_expected_version()
    {
        var store = await CreateAsync();
        Assert.Null(await store.ReadAsync(Key, default));

        var first = await WriteAsync(store, Key, """{ "b": 1,  "a": "é\u0000" }""", expected: null);
        Assert.Null(await WriteAsync(store, Key, "{}", expected: null));
        Assert.Equal(("""{ "b": 1,  "a": "é\u0000" }""", first), await ReadAsync(store, Key));

        var second = await WriteAsync(store, Key, """{ "b": 1,  "a": "é\u0000" }""", first);
        Assert.NotNull(second);
        Assert.NotEqual(first, second);
        Assert.Null(await WriteAsync(store, Key, "{}", first));
        Assert.Null(await WriteAsync(store, Key with { Id = "missing" }, "{}", second));
        Assert.Equal(second, (await ReadAsync(store, Key)).Version);
    }

    [Fact]
    public async Task Exactly_one_of_many_concurrent_writes_succeeds()
    {
        var store = await CreateAsync();
        string? version = null;
        for (var round = 0; round < 3; round++)
        {
            var versions = await Task.WhenAll(Enumerable.Range(0, 20).Select(writer => WriteAsync(store, Key, $$"""{"by":{{writer}}}""", version)));

            version = Assert.Single(versions, each => each is not null);
            Assert.Equal(($$"""{"by":{{Array.IndexOf(versions, version)}}}""", version), await ReadAsync(store, Key));
        }
    }

    [Fact]
    public async Task Different_addresses_are_different_rooms()
    {
        var store = await CreateAsync();
        RoomKey[] keys = [new("b", "a"), .. new[] { "a", "A", "a ", "a/b", "{a}", "%7Ba}", "'; --", "é", "e\u0301", "😀", new string('{', 256) }.Select(id => new RoomKey("a", id))];

        var versions = await Task.WhenAll(keys.Select((key, number) => WriteAsync(store, key, $$"""{"n":{{number}}}""", expected: null)));

        Assert.Equal(versions.Select((version, number) => ($$"""{"n":{{number}}}""", version)), await Task.WhenAll(keys.Select(key => ReadAsync(store, key))));
    }

    [Fact]
    public async Task The_rooms_of_one_type_are_listed_page_by_page()
    {
        var store = await CreateAsync();
        string[] ids = ["a", "a/b", "{a}", "%7Ba}", "é", "😀", "z"];
        await Task.WhenAll(ids.Select(id => new RoomKey("a", id)).Append(new RoomKey("ab", "other")).Select(key => WriteAsync(store, key, "{}", expected: null)));

        var listed = new List<string>();
        while (await store.ListRoomsAsync("a", "", listed.LastOrDefault(), default).Take(2).ToListAsync() is { Count: > 0 } page)
            listed.AddRange(page.Select(room => room.Key));

        Assert.Equal(ids.Order(StringComparer.Ordinal), listed.Order(StringComparer.Ordinal));
        foreach (var prefix in new[] { "a", "a/", "A", "{", "{a}", "%", "%7B", "_", "é", "😀", "zz" })
        {
            Assert.Equal(
                ids.Where(id => id.StartsWith(prefix, StringComparison.Ordinal)),
                await store.ListRoomsAsync("a", prefix, null, default).Select(room => room.Key).ToListAsync());
        }

        Assert.Equal("é", (await store.ListRoomsAsync("a", "é", after: "a", default).SingleAsync()).Key);
        Assert.Empty(await store.ListRoomsAsync("a", "a", after: "b", default).ToListAsync());
    }

    [Fact]
    public async Task Code_lists_the_saved_rooms_with_a_prefix_in_pages_without_starting_them()
    {
        var store = await CreateAsync();
        var ids = Enumerable.Range(100, 70).Select(number => $"eu/{number}").ToList();
        await using (var writer = new RoomHarness(store))
        {
            await Task.WhenAll(ids.Concat(["asia/1", "eu/100-deleted", "us/1"]).Select(id => writer[id].CallAsync(new Increment())));
            await writer["eu/100-deleted"].DeleteAsync();
            await writer["eu/unsaved"].CallAsync(new Count());
            await writer["eu/waiting"].CallAsync(writer.Script.Step(room => room.Alarms.Set("open", TimeSpan.FromDays(1))));
        }

        await WriteAsync(store, new RoomKey("script", "eu/101-damaged"), """{"format":1,"state":[]}""", expected: null);
        await using var reader = new RoomHarness(store);

        var first = await reader.Runtime.ListWithUnreadableAsync<ScriptRoom, Tally>("eu/", limit: 3);
        var last = await reader.Runtime.ListAsync<ScriptRoom, Tally>("eu/", first.Next, limit: 69);

        Assert.Equal(ids.Select(id => (id, 1)).Append(("eu/waiting", 0)), first.Rooms.Concat(last.Rooms).Select(room => (room.Id, room.State.Count)));
        Assert.Equal("eu/101-damaged", Assert.Single(first.Unreadable).Key);
        Assert.Equal(["read"], reader.Failures);
        Assert.Null(last.Next);
        Assert.Equal((0, 0), (reader.Script.CountOf("start"), reader.Store.Writes));
    }

    [Fact]
    public async Task A_record_of_one_mebibyte_round_trips()
    {
        var store = await CreateAsync();
        var json = $$"""{"a":"{{new string('x', (1 << 20) - 8)}}"}""";

        await WriteAsync(store, Key, json, expected: null);

        Assert.Equal(json, (await ReadAsync(store, Key)).Json);
    }

    [Fact]
    public async Task An_expired_record_is_missing_and_a_write_without_a_lifetime_ends_the_expiry()
    {
        var store = await CreateAsync();
        var kept = Key with { Id = "kept" };
        var temporary = await store.TryWriteAsync(kept, "{}"u8.ToArray(), null, TimeSpan.FromSeconds(1), default);
        _ = await WriteAsync(store, kept, "{}", temporary) ?? await WriteAsync(store, kept, "{}", expected: null);
        var expired = await store.TryWriteAsync(Key, "{}"u8.ToArray(), null, TimeSpan.FromSeconds(1), default);

        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (await store.ReadAsync(Key, limit.Token) is not null)
            await Task.Delay(50, limit.Token);

        Assert.NotNull(await store.ReadAsync(kept, default));
        Assert.Equal(kept.Id, (await store.ListRoomsAsync(Key.Type, "", null, default).SingleAsync()).Key);
        Assert.Null(await WriteAsync(store, Key, "{}", expired));
        Assert.NotEqual(expired, await WriteAsync(store, Key, "{}", expected: null) ?? expired);
    }

    [Fact]
    public async Task The_index_lists_a_range_of_one_shard_in_order()
    {
        var store = await CreateAsync();
        AlarmEntry[] entries =
        [
            new(1, 0, 5, Key), new(1, Time - 1, 9, Key), new(1, Time, 2, new RoomKey("a", "x/{y}")), new(1, Time, long.MaxValue, Key),
            new(1, Time + 5000, 1, Key), new(1, Time + 5001, 1, Key), new(1, 253_402_300_799_999, 1, Key),
        ];
        await Task.WhenAll(entries.Reverse().Append(new AlarmEntry(10, Time, 3, Key)).Select(entry => store.AddAlarmAsync(entry, default)));
        await store.AddAlarmAsync(entries[2], default);

        Assert.Equal(entries, await store.ListAlarmsAsync(1, (0, 0), long.MaxValue, 100, default));
        Assert.Equal(entries[..2], await store.ListAlarmsAsync(1, (0, 0), Time, 2, default));
        Assert.Equal(entries[2..5], await store.ListAlarmsAsync(1, (Time, 0), Time + 5000, 100, default));
        Assert.Equal(entries[3..4], await store.ListAlarmsAsync(1, (Time, 2), Time, 100, default));
        Assert.Empty(await store.ListAlarmsAsync(1, (Time, 0), Time - 10_000, 100, default));

        await store.RemoveAlarmAsync(entries[1], default);
        await store.RemoveAlarmAsync(entries[1], default);
        Assert.Equal([entries[0]], await store.ListAlarmsAsync(1, (0, 0), Time - 1, 100, default));
    }

    [Fact]
    public async Task Rooms_keep_their_state_and_alarms_when_all_workers_restart()
    {
        var (store, clock) = (await CreateAsync(), new FakeTimeProvider());
        await using (var before = new RoomHarness(store, clock: clock))
        {
            await Task.WhenAll(Enumerable.Range(0, 100).Select(number => before[$"{number % 10}"].CallAsync(new Increment())));
            await before["3"].CallAsync(before.Script.Step(room => room.Alarms.Set("close", TimeSpan.FromHours(1))));
        }

        clock.Advance(TimeSpan.FromDays(1));
        await using var after = new RoomHarness(store, clock: clock).WithKeeper();

        await Eventually.EqualsAsync(1, () => after.Script.CountOf("alarm close"), "the alarm has fired");
        Assert.Equal((11, 10), (await after["3"].CallAsync(new Count()), await after["4"].CallAsync(new Count())));
    }

    [Fact]
    public async Task Jobs_are_listed_counted_and_started_again_when_all_workers_restart()
    {
        var store = await CreateAsync();
        var script = new Script { OnJob = (job, cancel) => job.Name == "bad" ? throw new PermanentJobException("No.") : Task.Delay(Timeout.Infinite, cancel) };
        await using (var before = new RoomHarness(store, script: script))
        {
            await before["a"].CallAsync(script.Step(room => room.Jobs.Start("good", new Work())));
            await before["b"].CallAsync(script.Step(room => room.Jobs.Start("bad", new Work())));
            await JobRig.UntilAsync(async () => (await new WorkListing().ReadAsync(before.Runtime.Context, default)).Items
                .Count(item => item is { Name: "good", Phase: WorkPhase.Running } or { Name: "bad", Phase: WorkPhase.SetAside }) == 2);
            before.Store.Outage = new IOException("The worker has died.");
        }

        await using var after = new RoomHarness(store, script: script).WithKeeper();

        await Eventually.EqualsAsync(1, () => script.CountOf("job good 2"), "the second attempts");

        // If the room has yet to learn of the failure, its marker is replaced now, and one count can miss it.
        await JobRig.UntilAsync(async () => (await WorkListing.CountSetAsideAsync(after.Runtime.Context, default)).GetValueOrDefault("script").Jobs == 1);
    }

    [Fact]
    public async Task Rows_with_any_text_outlast_merges_and_a_restart_and_a_deletion_removes_their_segments()
    {
        await using var shelf = new Shelf(await CreateAsync());
        string[] keys = ["\"\\", "{a}/%", "é", "😀", "\uFFFD", new string('k', 256), " ", "a", "A", "]"];
        var text = "\0\u2028😀<" + new string('é', 30_000);
        foreach (var key in keys)
        {
            await shelf.RunAsync(room => room.Notes.Put(key, text));
            await shelf.SettleAsync();
        }

        await shelf.Rooms.StopRoomsAsync();
        Assert.Equal(keys.Order(StringComparer.Ordinal).Select(key => KeyValuePair.Create(key, text)), await shelf.ReadAsync(room => room.Notes.ToList()));
        Assert.Contains((await shelf.LogAsync()).Runs, run => run.Segments > 1);
        await shelf.Room.DeleteAsync();
        await shelf.SettleAsync();
        Assert.Empty(await shelf.SegmentsAsync());
    }

    protected abstract Task<IRoomStore> CreateAsync();

    private static Task<string?> WriteAsync(IRoomStore store, RoomKey key, string json, string? expected) =>
        store.TryWriteAsync(key, Encoding.UTF8.GetBytes(json), expected, lifetime: null, default);

    private static async Task<(string Json, string? Version)> ReadAsync(IRoomStore store, RoomKey key) =>
        await store.ReadAsync(key, default) is { } stored ? (Encoding.UTF8.GetString(stored.Json.Span), stored.Version) : ("", null);
}

public sealed class MemoryRoomStoreSpecs : RoomStoreContract
{
    protected override Task<IRoomStore> CreateAsync() => Task.FromResult<IRoomStore>(new MemoryRoomStore());
}

[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class FleetRoomStoreSpecs : RoomStoreContract, IAsyncLifetime
{
    private sealed class StoreUser(IFleetStore store, List<IFleetStore> found) : IAsyncBusinessHandler
    {
        public void Start(IBusinessHost host) => found.Add(store);

        public ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation) => default;
    }

    private TestWorker? _worker;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await (_worker?.DisposeAsync() ?? default);

    protected override async Task<IRoomStore> CreateAsync()
    {
        var found = new List<IFleetStore>();
        _worker = await TestWorker.StartAsync<StoreUser>(services => services.AddSingleton(found), settings: "clustersSwitch=0");
        return new FleetRoomStore(found.Single().WithReservedKeys());
    }
}
