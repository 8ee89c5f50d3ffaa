using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Time;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>Releases of one room type start on one store, one after the other.</summary>
public sealed partial class ShapeCheckSpecs
{
    private enum Role { Guest, Editor }

    private enum Shortened { Editor }

    private sealed record Credit(long Balance = 100);

    private sealed record Renamed(long Funds = 0);

    private sealed record Aliased(long Funds = 0)
    {
        public long Balance => Funds;
    }

    private sealed record Card(string Name = "Ann", string? Fax = "555");

    private sealed record MailCard(string Name = "Ann", string? Email = "ann@example.com", [property: JsonIgnore] string? Fax = null);

    private sealed record Member<TRole>(TRole? Role = null)
        where TRole : struct;

    private sealed record Line(string Text, string? Color = "red");

    private sealed record PlainLine(string Text);

    private sealed record Chat<TLine>(ImmutableList<TLine> Lines);

    private sealed record Charge(int Cents);

    private abstract record Booking;

    private sealed record Refund(int Cents) : Booking;

    private sealed record Get : IRoomQuery<string>;

    private sealed record Book : IRoomCall;

    [RoomCall("Set")]
    private sealed record SetCents(int Cents) : IRoomCall;

    [RoomCall("Set")]
    private sealed record SetPence(int Pence) : IRoomCall;

    [Room("shop")]
    private class ShopRoom<T> : Room<T>
        where T : notnull
    {
        public static T? Next { get; set; }

        public void Handle(Book call) => Save(Next!);

        public string Handle(Get query) => $"{State}";

        protected override T Initial() => Next!;
    }

    [Room("shop")]
    private sealed class MigratedRoom : ShopRoom<Renamed>, IMigrateState
    {
        public static int StateVersion => 2;

        public static JsonNode Migrate(JsonNode state, int version)
        {
            state["funds"] = state["balance"]!.DeepClone();
            return state;
        }
    }

    [Room("shop")]
    private sealed class BillingRoom<TCall> : Room<int>
        where TCall : IRoomCall
    {
        public void Handle(TCall call)
        {
            History.Append(new Charge(5));
            Jobs.Start("pay", call);
        }

        protected override int Initial() => 0;
    }

    private sealed class PayJob<TInput> : IRoomJob<TInput>
    {
        public Task RunAsync(TInput input, RoomJobContext job, CancellationToken cancel) => Task.CompletedTask;
    }

    private static readonly RoomKey Key = new("shop", "a");
    private static readonly RoomKey Shapes = new(ShapeRecord.Type, "shop");

    private readonly MemoryRoomStore _store = new();

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_renamed_member_fails_the_start_until_that_very_change_is_accepted()
    {
        await SaveAsync(new Credit());
        var stored = await JsonOfAsync(Shapes);

        var refusal = await RefusalOfAsync<ShopRoom<Renamed>>();

        Assert.All(
            ["state of the room type shop lacks the member Balance", """[JsonPropertyName("balance")]""", "[JsonIgnore]", "IMigrateState"],
            part => Assert.Contains(part, refusal, StringComparison.Ordinal));
        Assert.Equal(stored, await JsonOfAsync(Shapes));
        Assert.NotNull(await RefusalOfAsync<ShopRoom<Card>>(ChangeIn(refusal)));
        Assert.Null(await RefusalOfAsync<ShopRoom<Renamed>>(ChangeIn(refusal)));
        await SaveAsync(new Renamed(1));
        Assert.Equal("Credit { Balance = 100 }", await ReadAsync<ShopRoom<Credit>>());
    }

    [Fact]
    public async Task A_rollback_opens_a_room_in_which_one_member_has_gone_and_another_has_come()
    {
        await SaveAsync(new Card());
        await SaveAsync(new MailCard());

        Assert.StartsWith("Card { Name = Ann", await ReadAsync<ShopRoom<Card>>(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_running_release_opens_the_rooms_of_a_newer_one()
    {
        await using var old = await StartAsync<ShopRoom<Card>>();

        await SaveAsync(new MailCard());

        Assert.StartsWith("Card { Name = Ann", await old.Runtime.Get<ShopRoom<Card>>(Key.Id).CallAsync(new Get()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_renamed_member_fails_the_start_although_a_computed_one_has_its_old_name()
    {
        await SaveAsync(new Credit());

        Assert.Contains("computes the member Balance, and has the new member Funds", await RefusalOfAsync<ShopRoom<Aliased>>(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_type_without_rooms_is_not_checked_and_its_earlier_releases_can_come_back()
    {
        Assert.Null(await RefusalOfAsync<ShopRoom<Credit>>());
        Assert.Null(await RefusalOfAsync<ShopRoom<Card>>());

        await SaveAsync(new Renamed(100));

        Assert.Contains("lacks the member Funds", await RefusalOfAsync<ShopRoom<Line>>(), StringComparison.Ordinal);
        Assert.Null(await RefusalOfAsync<ShopRoom<Credit>>());
    }

    [Fact]
    public async Task A_room_that_the_earlier_release_saves_after_such_a_start_is_unreadable()
    {
        Assert.Null(await RefusalOfAsync<ShopRoom<Credit>>());
        Assert.Null(await RefusalOfAsync<ShopRoom<Renamed>>());

        await StoreAsync(RecordOf("""{"balance":100}"""));

        Assert.Equal(RoomError.UnreadableState, (await Assert.ThrowsAsync<RoomException>(() => ReadAsync<ShopRoom<Renamed>>())).Error);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_member_of_an_enum_can_go_if_no_room_has_it(bool isUsed)
    {
        await SaveAsync(new Member<Role>(isUsed ? Role.Guest : Role.Editor));

        var refusal = await RefusalOfAsync<ShopRoom<Member<Shortened>>>();

        Assert.Equal(isUsed, refusal?.Contains("lacks the enum member Role.Guest", StringComparison.Ordinal) ?? false);
        Assert.Equal(isUsed, refusal is not null);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task An_accepted_removal_from_the_items_of_a_list_blocks_no_save()
    {
        await SaveAsync(new Chat<Line>([new("a"), new("b")]));
        await RefusalOfAsync<ShopRoom<Chat<PlainLine>>>(ChangeIn(await RefusalOfAsync<ShopRoom<Chat<PlainLine>>>()));

        await SaveAsync(new Chat<PlainLine>([new("c"), new("d"), new("e")]));

        Assert.Contains("""[{"text":"c"},{"text":"d"},{"text":"e"}]""", await JsonOfAsync(Key), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Calls_jobs_and_entries_are_checked_too()
    {
        await using (var rooms = await StartAsync<BillingRoom<SetCents>>())
        {
            await rooms.Runtime.Get<BillingRoom<SetCents>>(Key.Id).CallAsync(new SetCents(5));
            await Eventually.HoldsAsync(
                async () => ShapeRecord.Parse((await _store.ReadAsync(Shapes, default))!.Json.Span)!.Subjects.Count == 5, () => "all are stored");
        }

        // No test can have two classes of one name, so the earlier release's member is written into its shape.
        var stored = (await _store.ReadAsync(Shapes, default))!;
        var record = ShapeRecord.Parse(stored.Json.Span)!;
        var entry = record.Subjects.Keys.Single(subject => subject.StartsWith(ShapeRecord.Entry, StringComparison.Ordinal));
        var earlier = ShapeHistory.Of(new Shape(1, true, [[new(PartKind.Member, "amount", "Amount")]]));
        await _store.TryWriteAsync(Shapes, record.With(entry, earlier).ToJson(), stored.Version, null, default);

        var refusal = await RefusalOfAsync<BillingRoom<SetPence>>();

        Assert.All(
            [("call Set", "Cents"), ("job Set", "Cents"), ("Charge", "Amount")],
            lack => Assert.Contains($"{lack.Item1} of the room type shop lacks the member {lack.Item2}", refusal, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_rollback_starts_although_the_withdrawn_release_was_the_first_to_use_a_job()
    {
        await SaveAsync(new Credit());
        var stored = (await _store.ReadAsync(Shapes, default))!;
        var later = ShapeHistory.Of(new Shape(1, true, [[new(PartKind.Member, "pence", "Pence"), new(PartKind.Member, "note", "Note")]]));
        await _store.TryWriteAsync(Shapes, ShapeRecord.Parse(stored.Json.Span)!.With("job Set", later).ToJson(), stored.Version, null, default);

        Assert.Null(await RefusalOfAsync<ShopRoom<Credit>>());
        var history = ShapeRecord.Parse((await _store.ReadAsync(Shapes, default))!.Json.Span)!.Subjects["job Set"];
        Assert.Equal((2, 0, later.Shapes[0].Id), (history.Shapes.Count, history.Running, history.Shapes[1].Id));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_first_start_with_shapes_finds_a_rename_in_the_stored_rooms()
    {
        await StoreAsync(RecordOf("""{"balance":100}"""));

        var refusal = await RefusalOfAsync<ShopRoom<Renamed>>();

        Assert.Contains("lacks the member $.balance", refusal, StringComparison.Ordinal);
        Assert.Null(await RefusalOfAsync<ShopRoom<Renamed>>(ChangeIn(refusal)));
        Assert.Equal("Renamed { Funds = 0 }", await ReadAsync<ShopRoom<Renamed>>());
    }

    [Fact]
    public async Task It_finds_a_rename_in_stored_jobs_and_entries()
    {
        var item = new HistoryItem(1, """{"amount":5}"""u8.ToArray()) { Class = typeof(Charge).ToString() };
        await StoreAsync(RoomRecord.Empty with
        {
            Jobs = Job.None.Add("pay", new("Set", """{"cents":5}"""u8.ToArray(), 1)),
            History = HistoryLog.Empty.WithAppended([item]),
        });

        var refusal = await RefusalOfAsync<BillingRoom<SetPence>>();

        Assert.All(["lacks the member $.cents", "lacks the member $.amount"], part => Assert.Contains(part, refusal, StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task It_starts_if_a_migration_reads_the_stored_rooms()
    {
        await StoreAsync(RecordOf("""{"balance":100}"""));

        Assert.Equal("Renamed { Funds = 100 }", await ReadAsync<MigratedRoom>());
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_room_that_arrives_later_with_a_member_of_no_shape_is_unreadable_until_that_is_accepted()
    {
        Assert.Null(await RefusalOfAsync<ShopRoom<Renamed>>());
        await StoreAsync(RecordOf("""{"balance":100}"""));

        var failure = await Assert.ThrowsAsync<RoomException>(() => ReadAsync<ShopRoom<Renamed>>());

        Assert.Equal(RoomError.UnreadableState, failure.Error);
        Assert.Contains("lacks the member $.balance", failure.Message, StringComparison.Ordinal);
        Assert.Equal("Renamed { Funds = 0 }", await ReadAsync<ShopRoom<Renamed>>(ChangeIn(failure.Message)));
    }

    [Fact]
    public async Task A_list_fails_for_such_a_room()
    {
        await using var rooms = await StartAsync<ShopRoom<Renamed>>();
        await StoreAsync(RecordOf("""{"balance":100}"""));

        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.Runtime.ListAsync<ShopRoom<Renamed>, Renamed>());

        Assert.Equal(RoomError.UnreadableState, failure.Error);
        Assert.Contains("lacks the member $.balance", failure.Message, StringComparison.Ordinal);
        Assert.Equal("Renamed { Funds = 0 }", await ReadAsync<ShopRoom<Renamed>>(ChangeIn(failure.Message)));
        Assert.Single((await rooms.Runtime.ListAsync<ShopRoom<Renamed>, Renamed>()).Rooms);
    }

    [Fact]
    public async Task A_projection_does_not_get_such_a_room()
    {
        await using var rig = await new ProjectionRig().StartAsync();
        Assert.Null(await CheckAsync(rig.Rooms, AttachShapes(rig.Rooms, accepted: "")));
        await rig.PutAsync("a", """{"format":1,"state":{"total":5},"stateVersion":1}""");
        await rig.PutAsync("b", count: 1);

        await rig.RebuildAsync();

        await Eventually.HoldsAsync(
            () => rig.Table.Rows.ContainsKey("b") && (rig.Table.Rows.ContainsKey("a") || !rig.Rooms.Failures.IsEmpty), "both are delivered or reported");
        Assert.Equal("b=1", rig.Table.Content);
        await rig.PutAsync("a", count: 5);
        await rig.Table.ShowsAsync("a=5 b=1");
    }

    [Fact]
    public async Task An_entry_that_arrives_later_is_unreadable_if_it_has_a_member_of_no_shape_and_would_get_a_default()
    {
        await using var rooms = await StartAsync<ShopRoom<Credit>>();
        await StoreAsync(RoomRecord.Empty with { History = HistoryLog.Empty.WithAppended([Item("""{"amount":5}"""), Item("""{"cents":7,"note":"x"}""")]) });
        var room = rooms.Runtime.Get<ShopRoom<Credit>>(Key.Id);

        var failure = await Assert.ThrowsAsync<RoomException>(() => room.ReadHistoryAsync<Charge>());

        Assert.Equal(RoomError.UnreadableState, failure.Error);
        Assert.Contains("lacks the member $.amount", failure.Message, StringComparison.Ordinal);
        Assert.Equal(new HistoryEntry<Charge>(2, new(7)), await room.WatchHistoryAsync<Charge>().FirstAsync());
        Assert.Contains("entry", rooms.Failures);
        await using var accepting = await StartAsync<ShopRoom<Credit>>(ChangeIn(failure.Message));
        Assert.Equal(2, (await accepting.Runtime.Get<ShopRoom<Credit>>(Key.Id).ReadHistoryAsync<Charge>()).Count);

        static HistoryItem Item(string json) => new(1, Encoding.UTF8.GetBytes(json)) { Class = typeof(Charge).ToString() };
    }

    [Theory]
    [InlineData("")]
    [InlineData("\"$type\":\"Refund\",")]
    public async Task An_entry_is_checked_alike_whether_or_not_its_class_had_a_base_when_it_was_stored(string discriminator)
    {
        await using var rooms = await StartAsync<ShopRoom<Credit>>();
        await StoreAsync(RoomRecord.Empty with { History = HistoryLog.Empty.WithAppended([Item("\"cents\":7,\"note\":1"), Item("\"amount\":5")]) });
        var room = rooms.Runtime.Get<ShopRoom<Credit>>(Key.Id);

        Assert.Equal(new Refund(7), Assert.Single(await room.ReadHistoryAsync<Refund>(before: 2)).Value);
        var failure = await Assert.ThrowsAsync<RoomException>(() => room.ReadHistoryAsync<Refund>());
        await using var accepting = await StartAsync<ShopRoom<Credit>>(ChangeIn(failure.Message));
        Assert.Equal(2, (await accepting.Runtime.Get<ShopRoom<Credit>>(Key.Id).ReadHistoryAsync<Refund>()).Count);

        HistoryItem Item(string members) => new(1, Encoding.UTF8.GetBytes($"{{{discriminator}{members}}}")) { Class = typeof(Refund).ToString() };
    }

    [Fact]
    public async Task A_job_that_arrives_later_with_a_member_of_no_shape_fails()
    {
        await using var rooms = await StartAsync<ShopRoom<Credit>>();
        await StoreAsync(RecordOf("{}") with { Jobs = Job.None.Add("pay", new("Set", """{"cents":5}"""u8.ToArray(), 1)) });

        await rooms.Runtime.Get<ShopRoom<Credit>>(Key.Id).CallAsync(new Get());

        await Eventually.HoldsAsync(async () => await JobAsync() is null or { Problem: not null }, () => "the job ends or fails");
        Assert.Contains("lacks the member $.cents", (await JobAsync())?.Problem, StringComparison.Ordinal);

        async Task<Job?> JobAsync() => (await rooms.Runtime.Operations.InspectAsync(Key, default))?.Record.Jobs.GetValueOrDefault("pay");
    }

    [Fact]
    public async Task Calls_wait_for_the_check_and_the_check_waits_for_the_store()
    {
        await SaveAsync(new Credit());
        await using var rooms = Harness<ShopRoom<Credit>>("", out var shapes);
        var waited = RoomHarness.Gate();
        rooms.Store.Outage = new IOException("it is away");
        var check = new ShapeCheck(rooms.Runtime, shapes, NoLogger.Instance, default).RunAsync(() => waited.TrySetResult());
        var call = rooms.Runtime.Get<ShopRoom<Credit>>(Key.Id).CallAsync(new Get());
        await waited.Task;
        Assert.Contains("it is away", shapes.Problem, StringComparison.Ordinal);

        rooms.Store.Outage = null;
        Assert.Null(await check);
        Assert.Equal((false, 0), (call.IsCompleted, rooms.Store.Writes));
        shapes.EndCheck(refusal: null);

        Assert.Equal("Credit { Balance = 100 }", await call);
    }

    [Fact]
    public async Task A_worker_that_cannot_read_the_shapes_for_long_gives_its_rooms_to_others_until_it_can()
    {
        var clock = new FakeTimeProvider();
        await using var rooms = new RoomHarness(_store, services: services => services.AddSingleton(new RoomClock(clock)).AddRoom<ShopRoom<Credit>>());
        var shapes = new FleetShapes(rooms.Store, rooms.Runtime.Clock, "", default);
        rooms.Store.Outage = new IOException("its partition is away");

        var check = new ShapeCheck(rooms.Runtime, shapes, NoLogger.Instance, default).RunAsync(() => clock.Advance(TimeSpan.FromMinutes(1)));

        await Eventually.HoldsAsync(() => rooms.Runtime.Hosting.State.Problem is not null, "the worker gives up its rooms");
        Assert.Contains("its partition is away", rooms.Runtime.Hosting.State.Problem, StringComparison.Ordinal);
        rooms.Store.Outage = null;
        await Eventually.HoldsAsync(HasEnded, "the check ends");
        Assert.Equal((null, null), (await check, rooms.Runtime.Hosting.State.Problem));

        bool HasEnded()
        {
            clock.Advance(FleetShapes.RetryDelay);
            return check.IsCompleted;
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Only_the_release_that_has_last_run_on_a_worker_serves_while_the_shapes_cannot_be_read()
    {
        using var folder = new TemporaryFiles();
        var passed = new PassedRelease(Path.Combine(folder.Root, PassedRelease.FileName), NoLogger.Instance);
        await SaveAsync(new Credit());
        await using (var first = Harness<ShopRoom<Credit>>("", out var firstShapes))
            Assert.Null(await new ShapeCheck(first.Runtime, firstShapes, NoLogger.Instance, default) { Passed = passed }.RunAsync(() => { }));
        await using var same = Harness<ShopRoom<Credit>>("", out _);
        await using var other = Harness<ShopRoom<Renamed>>("", out _);
        var partition = new FaultyStore(_store) { Outage = new IOException("its partition is away") };

        var (sameCheck, otherCheck) = (await BeginAsync(same), await BeginAsync(other));

        Assert.Null(same.Runtime.Node.Shapes!.Problem);
        Assert.Equal("Credit { Balance = 100 }", await same.Runtime.Get<ShopRoom<Credit>>(Key.Id).CallAsync(new Get()));
        Assert.Contains("its partition is away", other.Runtime.Node.Shapes!.Problem, StringComparison.Ordinal);
        Lack[] unknown = [new("$.fax", new(PartKind.Member, "fax"))];
        await Assert.ThrowsAsync<IOException>(() => same.Runtime.Node.Shapes.ProblemOfAsync(Key.Type, ShapeRecord.State, unknown, default).AsTask());
        partition.Outage = null;
        Assert.Null(await sameCheck);
        Assert.Contains("lacks the member Balance", await otherCheck, StringComparison.Ordinal);

        async Task<Task<string?>> BeginAsync(RoomHarness rooms)
        {
            var (shapes, failed) = (new FleetShapes(partition, rooms.Runtime.Clock, "", default), RoomHarness.Gate());
            rooms.Runtime.Context.Attach(rooms.Runtime.Node with { Shapes = shapes }, rooms.Runtime.Monitor);
            var check = new ShapeCheck(rooms.Runtime, shapes, NoLogger.Instance, default) { Passed = passed }.RunAsync(() => failed.TrySetResult());
            await failed.Task;
            return check;
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_refused_application_ends_with_a_failure_and_the_printed_option_starts_it()
    {
        using var folder = new TemporaryFiles();
        ShopRoom<Credit>.Next = new();
        await RunAsync<ShopRoom<Credit>>(async host => await host.Services.GetRequiredService<IRooms>().Get<ShopRoom<Credit>>(Key.Id).CallAsync(new Book()));
        string? refusal = null;

        await RunAsync<ShopRoom<Renamed>>(async host =>
        {
            await host.WaitForShutdownAsync().WaitAsync(Eventually.Limit);
            refusal = host.Services.GetRequiredService<RoomRuntime>().Node.Shapes!.Problem;
        });

        Assert.Equal(1, Environment.ExitCode);
        Environment.ExitCode = 0;
        await RunAsync<ShopRoom<Renamed>>(
            async host => Assert.Equal(
                "Renamed { Funds = 0 }", await host.Services.GetRequiredService<IRooms>().Get<ShopRoom<Renamed>>(Key.Id).CallAsync(new Get())),
            $"--ClusterActors:worker:acceptShapes={ChangeIn(refusal)}");

        async Task RunAsync<TRoom>(Func<IHost, Task> use, params string[] options)
            where TRoom : Room
        {
            var builder = Host.CreateEmptyApplicationBuilder(new() { Args = [$"--ClusterActors:dataDirectory={folder.Root}", .. options] });
            builder.Services.AddClusterActors().AddRoom<TRoom>();
            using var host = builder.Build();
            try
            {
                await host.StartAsync();
                await use(host);
            }
            catch (StartupException failure)
            {
                refusal = failure.Message;
            }

            await host.StopAsync();
        }
    }

    [GeneratedRegex("acceptShapes=([^, ]+)")]
    private static partial Regex Accept();

    private static string ChangeIn(string? refusal) => Accept().Match(refusal!).Groups[1].Value;

    private static RoomRecord RecordOf(string state) => RoomRecord.Empty with { State = Encoding.UTF8.GetBytes(state), StateVersion = 1 };

    private static async Task<string?> CheckAsync(RoomHarness rooms, FleetShapes shapes)
    {
        var check = new ShapeCheck(rooms.Runtime, shapes, NoLogger.Instance, default);
        var refusal = await check.RunAsync(() => throw new InvalidOperationException(shapes.Problem));
        shapes.EndCheck(refusal);
        return refusal;
    }

    private static FleetShapes AttachShapes(RoomHarness rooms, string accepted)
    {
        var shapes = new FleetShapes(rooms.Store, rooms.Runtime.Clock, accepted, default);
        rooms.Runtime.Context.Attach(rooms.Runtime.Node with { Shapes = shapes }, rooms.Runtime.Monitor);
        return shapes;
    }

    private RoomHarness Harness<TRoom>(string accepted, out FleetShapes shapes)
        where TRoom : Room
    {
        var rooms = new RoomHarness(_store, services: services => _ = typeof(TRoom) == typeof(BillingRoom<SetCents>)
            ? services.AddRoom<TRoom>().AddRoomJob<PayJob<SetCents>>()
            : services.AddRoom<TRoom>().AddRoomJob<PayJob<SetPence>>());
        shapes = AttachShapes(rooms, accepted);
        return rooms;
    }

    private async Task<RoomHarness> StartAsync<TRoom>(string accepted = "")
        where TRoom : Room
    {
        var rooms = Harness<TRoom>(accepted, out var shapes);
        Assert.Null(await CheckAsync(rooms, shapes));
        return rooms;
    }

    private async Task<string?> RefusalOfAsync<TRoom>(string accepted = "")
        where TRoom : Room
    {
        await using var rooms = Harness<TRoom>(accepted, out var shapes);
        return await CheckAsync(rooms, shapes);
    }

    private async Task SaveAsync<T>(T state)
        where T : notnull
    {
        ShopRoom<T>.Next = state;
        await using var rooms = await StartAsync<ShopRoom<T>>();
        await rooms.Runtime.Get<ShopRoom<T>>(Key.Id).CallAsync(new Book());
    }

    private async Task<string> ReadAsync<TRoom>(string accepted = "")
        where TRoom : Room
    {
        await using var rooms = await StartAsync<TRoom>(accepted);
        return await rooms.Runtime.Get<TRoom>(Key.Id).CallAsync(new Get());
    }

    private Task<string?> StoreAsync(RoomRecord record) => _store.TryWriteAsync(Key, RoomRecordJson.Write(record, new CallReceipts()), null, null, default);

    private async Task<string> JsonOfAsync(RoomKey key) => Encoding.UTF8.GetString((await _store.ReadAsync(key, default))!.Json.Span);
}
