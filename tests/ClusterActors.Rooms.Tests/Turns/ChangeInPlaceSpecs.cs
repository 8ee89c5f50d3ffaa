using System.Collections.Immutable;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>A room that changes its state in place, and does not call <c>Save</c>.</summary>
public class ChangeInPlaceSpecs
{
    /// <summary>Its JSON differs each time.</summary>
    private sealed record Cart(List<string> Items)
    {
        public long ReadAt => Stopwatch.GetTimestamp();

        [JsonConverter(typeof(Salted))]
        public string Coupon { get; set; } = "";
    }

    private sealed class Salted : JsonConverter<string>
    {
        public override string Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString()![32..];

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            writer.WriteStringValue($"{Guid.NewGuid():N}{value}");
    }

    private sealed record Redeem(string Coupon) : IRoomCall;

    private sealed record Look : IRoomCall;

    private sealed record Store : IRoomCall;

    private sealed record Ask : IRoomQuery<int>;

    private sealed record Peek : IRoomQuery<int>;

    [Room("cart")]
    private sealed class CartRoom : Room<Cart>, IRoomAccess
    {
        public bool Allows(string? user, RoomAccess access)
        {
            State.Items.Add("visit");
            return true;
        }

        public void Handle(Redeem call) => State.Coupon = call.Coupon;

        public int Handle(Ask query) => State.Items.Count;

        public int Handle(Peek query)
        {
            State.Items.Add("apple");
            return State.Items.Count;
        }

        protected override Cart Initial() => new([]);
    }

    private abstract record Shape;

    [SuppressMessage("Performance", "CA1852", Justification = "Users rarely seal their records.")]
    private record Dot((int X, int Y) Place, DayOfWeek Day) : Shape;

    [SuppressMessage("Performance", "CA1852", Justification = "Users rarely seal their records.")]
    private record Drawing(ImmutableList<Shape> Shapes, ImmutableDictionary<string, decimal?> Prices, DateTimeOffset At);

    private abstract record Part;

    private sealed record Bag(List<int> Numbers) : Part;

    private sealed record Shelf(ImmutableArray<Part> Parts);

    private abstract class PlainRoom<TState> : Room<TState>
        where TState : notnull
    {
        public void Handle(Look call)
        {
        }

        public void Handle(Store call) => Save(State);

        public int Handle(Ask query) => 0;
    }

    [Room("drawing")]
    private sealed class DrawingRoom : PlainRoom<Drawing>
    {
        protected override Drawing Initial() => new([new Dot((1, 2), DayOfWeek.Friday)], ImmutableDictionary<string, decimal?>.Empty, default);
    }

    [Room("shelf")]
    private sealed class ShelfRoom : PlainRoom<Shelf>
    {
        protected override Shelf Initial() => new([new Bag([1])]);
    }

    /// <summary>Its view is the number of times that it has been computed.</summary>
    [Room("counted")]
    private sealed class CountedRoom : PlainRoom<int>, IRoomView<int>
    {
        private static int _views;

        public int View(string? viewer) => Interlocked.Increment(ref _views);

        protected override int Initial() => 0;
    }

    private sealed class Draft
    {
        [JsonIgnore]
        public string Typed { get; set; } = "";
    }

    [Room("typing")]
    private sealed class TypingRoom : PlainRoom<Draft>, IRoomView<string>
    {
        public string View(string? viewer) => State.Typed;

        public void Handle(Redeem call) => State.Typed = call.Coupon;

        protected override Draft Initial() => new();
    }

    [Fact]
    public async Task A_start_a_call_an_alarm_and_a_timer_save_their_changes()
    {
        var script = new Script { OnStart = room => Task.FromResult(room.State.Text += "s"), OnDue = (room, what) => room.State.Text += what[0] };
        await using var room = TestRoom.Start<ScriptRoom>(services: script.AddTo);

        await room.CallAsync(new Count());
        Assert.Equal("s", (await room.GetStateAsync<Tally>())?.Text);
        await room.CallAsync(script.Step(each =>
        {
            each.State.Text += "c";
            each.Alarms.Set("a", TimeSpan.FromSeconds(1));
            each.Timers.Start("t", TimeSpan.FromSeconds(2));
        }));
        Assert.Equal("sc", (await room.GetStateAsync<Tally>())!.Text);
        await room.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.Equal("sca", (await room.GetStateAsync<Tally>())!.Text);
        await room.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.Equal("scat", (await room.GetStateAsync<Tally>())!.Text);
    }

    [Fact]
    public async Task A_confirmed_change_survives_a_failed_call_and_a_change_back_is_saved_too()
    {
        await using var rooms = new RoomHarness();

        await rooms.RunAsync(room => room.State.Count = 5);
        await Assert.ThrowsAsync<RoomException>(() => rooms.RunAsync(room => throw new IOException($"{room.State.Count++}")));
        Assert.Equal(5, await rooms.Room.CallAsync(new Count()));
        await rooms.Room.CallAsync(new Increment());
        await rooms.RunAsync(room => room.State.Count = 5);
        await rooms.StopRoomsAsync();

        Assert.Equal(5, await rooms.Room.CallAsync(new Count()));
    }

    [Fact]
    public async Task A_query_fails_with_the_member_and_is_undone()
    {
        await using var room = TestRoom.Start<CartRoom>();

        var failure = await Assert.ThrowsAsync<RoomException>(() => room.AsServer().CallAsync(new Peek()));

        Assert.Contains("The query Peek has changed State.Items in place", failure.Message, StringComparison.Ordinal);
        Assert.Equal(0, await room.AsServer().CallAsync(new Ask()));
    }

    [Fact]
    public async Task A_view_fails_and_is_undone()
    {
        await using var rooms = new RoomHarness();
        await rooms.Room.CallAsync(new Increment());
        rooms.Script.OnView = (room, _) => new Tally { Count = ++room.State.Count };

        var failure = await Assert.ThrowsAsync<RoomException>(async () => await rooms.Room.WatchAsync<Tally>().FirstAsync());

        Assert.Contains("has changed State.Count in place", failure.Message, StringComparison.Ordinal);
        Assert.Equal(2, await rooms.Room.CallAsync(new Increment()));
    }

    [Fact]
    public async Task Rules_that_are_asked_about_a_reader_fail_and_are_undone()
    {
        await using var room = TestRoom.Start<CartRoom>();

        var failure = await Assert.ThrowsAsync<RoomException>(() => room.Room.As("ann").ReadHistoryAsync<string>());

        Assert.Contains("Allows has changed State.Items in place", failure.Message, StringComparison.Ordinal);
        Assert.Equal(0, await room.AsServer().CallAsync(new Ask()));
    }

    [Fact]
    public async Task A_clock_or_a_salt_in_the_JSON_is_no_change_and_hides_none()
    {
        await using var room = TestRoom.Start<CartRoom>();

        await room.AsServer().CallAsync(new Redeem(""));
        await room.AsServer().CallAsync(new Ask());
        Assert.Null(await room.GetStateAsync<Cart>());
        await room.AsServer().CallAsync(new Redeem("half"));

        Assert.Equal("half", (await room.GetStateAsync<Cart>())?.Coupon);
    }

    [Fact]
    public async Task A_deeply_immutable_state_is_serialized_only_for_a_save() =>
        Assert.Equal([1, 0, 0, 0, 1, 0], await CountSerializationsAsync<DrawingRoom, Drawing>());

    [Fact]
    public async Task Any_other_state_is_serialized_once_in_each_turn() =>
        Assert.Equal([1, 1, 1, 1, 1, 1], await CountSerializationsAsync<ShelfRoom, Shelf>());

    [Fact]
    public async Task The_views_are_not_computed_after_a_query()
    {
        await using var rooms = new RoomHarness(services: services => services.AddRoom<CountedRoom>());
        var room = rooms.Runtime.Get<CountedRoom>("a");
        await room.CallAsync(new Store());
        await using var views = room.WatchAsync<int>().Read();
        var first = await views.NextAsync();

        await room.CallAsync(new Ask());
        await room.CallAsync(new Store());
        await room.CallAsync(new Ask());

        Assert.Equal(first + 1, await views.NextAsync());
        Assert.Equal(first + 2, new CountedRoom().View(null));
    }

    [Fact]
    public async Task A_view_shows_a_change_that_is_not_saved()
    {
        await using var room = TestRoom.Start<TypingRoom>();
        await using var views = room.Room.WatchAsync<string>().Read();
        await views.NextAsync();

        await room.CallAsync(new Redeem("hel"));

        Assert.Equal("hel", await views.NextAsync());
    }

    /// <summary>Returns how often the state is serialized for each of some calls to a running room.</summary>
    private static async Task<List<int>> CountSerializationsAsync<TRoom, TState>()
        where TRoom : Room
    {
        var count = new StrongBox<int>();
        var counting = new DefaultJsonTypeInfoResolver().WithAddedModifier(contract =>
        {
            if (contract.Type == typeof(TState))
                contract.OnSerializing = _ => Interlocked.Increment(ref count.Value);
        });
        await using var room = TestRoom.Start<TRoom>(services: services => services.Configure<RoomOptions>(each => each.Json.TypeInfoResolver = counting));
        await room.CallAsync(new Look());
        count.Value = 0;
        List<int> counts = [];
        foreach (var call in new IRoomCall?[] { new Store(), new Look(), null, new Look(), new Store(), null })
        {
            await (call is null ? room.CallAsync(new Ask()) : room.CallAsync(call));
            counts.Add(Interlocked.Exchange(ref count.Value, 0));
        }

        return counts;
    }
}
