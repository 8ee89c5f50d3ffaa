using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms.Json;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>A call or a reply passes by reference only if JSON would give the same result.</summary>
[SuppressMessage("Performance", "CA1852", Justification = "Types that are not sealed are what is tested.")]
public class SharedValueSpecs
{
    private const int Limit = 64 * 1024;

    private sealed record Holder<T>(T Value);

    private readonly record struct Point(int X, int? Y);

    private record Bid(string? User, decimal Amount, DayOfWeek Day, Point? Place, [property: JsonPropertyName("größe")] Holder<long>? Size)
    {
        public Guid Id { get; init; }
    }

    private sealed record Ignored(int Kept, [property: JsonIgnore] int Dropped);

    private sealed record Converted([property: JsonConverter(typeof(JsonStringEnumConverter))] DayOfWeek Day);

    private sealed record Validated(int Value)
    {
        public int Value { get; init; } = Value >= 0 ? Value : throw new ArgumentException("The value is negative.");
    }

    private sealed record Swapped(int First, int Second)
    {
        public int First { get; } = Second;

        public int Second { get; } = First;
    }

    private sealed record Trimmed
    {
        public string? Name { get; init => field = value?.Trim(); }
    }

    private sealed record Computed(int Count)
    {
        public int Share => 100 / Count;
    }

    private sealed record Hidden(int Shown)
    {
        internal int Secret { get; init; }
    }

    private sealed record Mutable
    {
        public int Value { get; set; }
    }

    private sealed record Observed(int Value) : IJsonOnDeserialized
    {
        public void OnDeserialized() => throw new FormatException();
    }

    private sealed record Chain(int Value, Chain? Next);

    private record Shape(int Size);

    private sealed record Square(int Size) : Shape(Size);

    private sealed class WithIdentity
    {
        public int Value { get; init; }
    }

    private sealed record Echo(Holder<string> Text, int Repeats = 1, bool Saves = false) : IRoomCall<Holder<string>>;

    [Room("echo")]
    private sealed class EchoRoom : Room<int>
    {
        public ValueTask<Holder<string>> HandleAsync(Echo call, CancellationToken cancel)
        {
            if (call.Saves)
                Save(State + 1);
            return new(call.Repeats == 1 ? call.Text : new Holder<string>(string.Concat(Enumerable.Repeat(call.Text.Value, call.Repeats))));
        }

        protected override int Initial() => 0;
    }

    [Fact]
    public void Shared_values_equal_their_JSON_copies_and_never_exceed_the_size_limit()
    {
        AssertShared(new Bid("<ann>\0\u00e4", 1.10m, (DayOfWeek)99, new Point(1, null), new(long.MinValue)) { Id = Guid.AllBitsSet });
        AssertShared(new Bid(null, decimal.MinValue, default, null, null));
        AssertShared<Bid?>(null);
        AssertShared(new string('<', 1000));
        AssertShared(-0.0);
        AssertShared(-double.Epsilon);
        AssertShared(float.MaxValue);
        AssertShared(ulong.MaxValue);
        AssertShared(new DateTime(638000000000000001, DateTimeKind.Utc));
        AssertShared(new DateTime(638000000000000001, DateTimeKind.Unspecified));
        AssertShared(new DateTimeOffset(638000000000000001, TimeSpan.FromMinutes(330)));
        AssertShared(TimeSpan.MinValue);
        AssertShared(TimeOnly.MaxValue);
        AssertShared(DateOnly.MaxValue);
    }

    [Fact]
    public void Values_that_JSON_may_change_or_refuse_are_not_shared()
    {
        Assert.False(IsShared(new Holder<string>("\ud83d")));
        Assert.False(IsShared('\ud83d'));
        Assert.False(IsShared(new Holder<double?>(double.NaN)));
        Assert.False(IsShared(float.PositiveInfinity));
        Assert.False(IsShared(new decimal(0, 0, 0, isNegative: true, scale: 0)));
        Assert.False(IsShared(new DateTime(1, DateTimeKind.Local)));
    }

    [Fact]
    public void Types_whose_round_trip_runs_code_or_drops_a_member_are_not_shared()
    {
        Assert.False(IsShared(new Holder<Ignored>(new(1, 2))));
        Assert.False(IsShared(new Converted(DayOfWeek.Monday)));
        Assert.False(IsShared(new Validated(1)));
        Assert.False(IsShared(new Swapped(1, 2)));
        Assert.False(IsShared(new Trimmed()));
        Assert.False(IsShared(new Computed(0)));
        Assert.False(IsShared(new Hidden(1) { Secret = 2 }));
        Assert.False(IsShared(new Observed(1)));
        Assert.False(IsShared(new Chain(1, null)));
        Assert.False(IsShared<Shape>(new Square(1)));
        Assert.False(IsShared<object>(1));
    }

    [Fact]
    public void Types_that_are_mutable_or_compared_by_reference_are_not_shared()
    {
        Assert.False(IsShared(new Mutable()));
        Assert.False(IsShared(new Holder<int[]>([1])));
        Assert.False(IsShared(new Holder<System.Collections.Immutable.ImmutableArray<int>>([1])));
        Assert.False(IsShared(new WithIdentity()));
    }

    [Fact]
    public void Options_that_can_change_a_round_trip_turn_sharing_off()
    {
        var value = new Holder<DayOfWeek>(DayOfWeek.Monday);

        Assert.True(IsShared(value, options => options.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower));
        Assert.True(IsShared(new Holder<int>(1), options => options.Converters.Add(new JsonStringEnumConverter())));
        Assert.False(IsShared(value, options => options.Converters.Add(new JsonStringEnumConverter())));
        Assert.False(IsShared(value, options => options.RespectNullableAnnotations = true));
        Assert.False(IsShared(value, options => options.MaxDepth = 1));
        Assert.False(IsShared(value, options => options.TypeInfoResolver = options.TypeInfoResolver!.WithAddedModifier(_ => { })));
    }

    [Fact]
    public async Task A_local_call_and_its_reply_pass_by_reference_within_the_exact_size_limit()
    {
        const int MaxBytes = 1000;
        await using var room = TestRoom.Start<EchoRoom>(services: services => services.Configure<RoomOptions>(options => options.MaxCallBytes = MaxBytes));
        var (text, longest) = (new Holder<string>("a"), MaxBytes - """{"value":""}""".Length);

        Assert.Same(text, await room.CallAsync(new Echo(text)));
        Assert.Equal(text, await room.CallAsync(new Echo(text, Saves: true)));
        Assert.Equal(longest, (await room.CallAsync(new Echo(text, longest))).Value.Length);
        foreach (var call in new[] { new Echo(text, longest + 1, Saves: true), new Echo(new(new string('\0', MaxBytes / 6)), Saves: true) })
            Assert.Equal(RoomError.TooLarge, (await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(call))).Error);
        Assert.Equal(1, await room.GetStateAsync<int>());
    }

    private static JsonCarrier CarrierOf<T>(Action<JsonSerializerOptions>? configure = null)
    {
        var options = new RoomOptions().Json;
        configure?.Invoke(options);
        options.MakeReadOnly(populateMissingResolver: true);
        return new JsonCarrier(new RoomJson(options, []), typeof(T), "call");
    }

    private static bool IsShared<T>(T value, Action<JsonSerializerOptions>? configure = null) => CarrierOf<T>(configure).TryShare(value, Limit) is not null;

    private static void AssertShared<T>(T value)
    {
        var carrier = CarrierOf<T>();
        var shared = carrier.TryShare(value, Limit);
        Assert.NotNull(shared);
        var copy = carrier.Read(shared.Json, out _);

        // Equal JSON also shows what Equals ignores: a sign, a scale, a kind and an offset.
        Assert.Equal(value, copy);
        Assert.Equal(shared.Json, carrier.Write(copy));
        Assert.Null(carrier.TryShare(value, shared.Json.Length - 1));
    }
}
