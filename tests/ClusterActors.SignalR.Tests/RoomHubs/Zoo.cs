using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>A room whose input, reply, view and entries have every shape of JSON.</summary>
public static class Zoo
{
    public enum Diet
    {
        Plants,
        RawMeat,
    }

    [Flags]
    public enum Skills
    {
        None = 0,
        Swims = 1,
        Flies = 2,
    }

    [Flags]
    [JsonConverter(typeof(JsonStringEnumConverter))]
    public enum Moods
    {
        Hungry = 1,
        Tired = 2,
    }

    public abstract record Animal(string Name);

    public sealed record Lion(string Name, int ManeLength) : Animal(Name);

    public sealed record Fish(string Name, string? Tank) : Animal(Name);

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
    [JsonDerivedType(typeof(YearTicket), 1)]
    public record Ticket(decimal Price);

    public sealed record YearTicket(decimal Price, DateOnly ValidUntil) : Ticket(Price);

    public sealed record Page<T>(IReadOnlyList<T> Items, T First, T? Next);

    public sealed record Tree(string Label, Tree[] Children, Tree? Graft);

    public sealed record Item(Guid Id);

    public sealed record Rooms(int Count);

    public readonly record struct Point(double X, double Y);

    [JsonConverter(typeof(CodeConverter))]
    public sealed record Code(int Value);

    public sealed record Everything(
        string? NoText,
        int? NoNumber,
        long Large,
        bool IsOpen,
        Diet Diet,
        Diet? NoDiet,
        [property: JsonConverter(typeof(JsonStringEnumConverter))] Diet? NamedDiet,
        Skills Skills,
        DateTimeOffset OpenedAt,
        TimeSpan Pause,
        byte[] Bytes,
        [property: JsonNumberHandling(JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString)] long[] Ids,
        [property: JsonPropertyName("odd-name")] char Letter,
        List<string?> Gaps,
        ImmutableArray<int?> Counts,
        Dictionary<Diet, List<Animal?>> ByDiet,
        (int Rank, string? Name) Tuple,
        KeyValuePair<string, Point?> Pair,
        Ticket[] Tickets,
        Page<string> Names,
        Page<string?> Nicknames,
        Tree Tree,
        Item Item,
        Bank.Item OtherItem,
        Rooms Rooms,
        Code Code,
        JsonElement Raw)
    {
        public Moods NoMood { get; init; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Remark { get; init; }
    }

    public sealed record Echo(Everything Value) : IRoomCall<Everything>;

    public sealed record Find(string Name) : IRoomQuery<Animal?>;

    public sealed record Feed(Diet? Diet) : IRoomQuery<Animal?[]>;

    [Room("zoo")]
    public sealed class ZooRoom : Room<bool>, IRoomView<Everything>
    {
        public Everything View(string? viewer) => Sample;

        public Task<Everything> HandleAsync(Echo echo)
        {
            History.Append(echo.Value);
            return Task.FromResult(echo.Value);
        }

        public ValueTask<Animal?> HandleAsync(Find call, CancellationToken cancel) => new(call.Name == "Leo" ? new Lion("Leo", 3) : null);

        public Animal?[] Handle(Feed feed) => [null];

        protected override bool Initial() => false;
    }

    private sealed class CodeConverter : JsonConverter<Code>
    {
        public override Code Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetInt32());

        public override void Write(Utf8JsonWriter writer, Code value, JsonSerializerOptions options) => writer.WriteNumberValue(value.Value);
    }

    public static Everything Sample { get; } = new(
        null, null, 5, false, Diet.RawMeat, null, Diet.Plants, Skills.Swims | Skills.Flies, DateTimeOffset.UnixEpoch, TimeSpan.FromMinutes(1), [1], [2], 'x',
        ["a", null], [1, null], new() { [Diet.RawMeat] = [new Lion("Leo", 3), new Fish("Wanda", null), null] }, (1, null), new("p", new Point(1, 0)),
        [new(1.5m), new YearTicket(2, new(2030, 1, 1))], new(["a"], "a", null), new([null], null, "b"), new("root", [new("leaf", [], null)], null),
        new(Guid.Empty), new("tea"), new(2), new(7), JsonElement.Parse("""{"a":[1]}"""));

    public static void Offer(RoomOffers offer) => offer.Room<ZooRoom>(RoomIds.Any).Call<Echo>().Call<Find>().View().Watch<Feed>().History<Everything>();
}
