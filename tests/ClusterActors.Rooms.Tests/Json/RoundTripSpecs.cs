using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Records;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>State, calls and replies come back as they were, or fail with the name of the member.</summary>
[SuppressMessage("Performance", "CA1852", Justification = "Types that are not sealed are what is tested.")]
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public class RoundTripSpecs
{
    private sealed record Put<T>(T Value) : IRoomCall;

    private sealed record Get<T> : IRoomCall<T>;

    private sealed record Fail : IRoomCall;

    /// <summary>Saves a value that is in the room's process already, so that only the state makes the trip.</summary>
    private sealed record SaveKnown : IRoomCall;

    private sealed record ReturnKnown<T> : IRoomCall<T>;

    private sealed record Known<T>(T Value);

    [Room("box")]
    private sealed class Box<T>(Known<T> known) : Room<T>
        where T : notnull
    {
        public ValueTask HandleAsync(Put<T> call, CancellationToken cancel)
        {
            Save(call.Value);
            return default;
        }

        public ValueTask HandleAsync(SaveKnown call, CancellationToken cancel) => HandleAsync(new Put<T>(known.Value), cancel);

        public ValueTask<T> HandleAsync(Get<T> call, CancellationToken cancel) => new(State);

        public ValueTask<T> HandleAsync(ReturnKnown<T> call, CancellationToken cancel) => new(known.Value);

        public ValueTask HandleAsync(Fail call, CancellationToken cancel) => throw new FormatException();

        protected override T Initial() => known.Value;
    }

    private sealed class Members
    {
        public int Field;
        public readonly List<int> ReadOnlyField = [];

        private readonly HashSet<string> _tags = [];

        [JsonInclude]
        private int _included;

        [JsonIgnore]
        private int _cache;

        private Members()
        {
        }

        public int PrivateSetter { get; private set; }

        public List<string> GetOnly { get; } = ["default"];

        public Dictionary<string, int> Scores { get; } = new(StringComparer.OrdinalIgnoreCase);

        public IReadOnlyCollection<string> Tags => _tags;

        public long Computed => Environment.TickCount64 + _cache;

        [JsonIgnore]
        public int Skipped { get; set; }

        public static Members Filled()
        {
            var members = new Members { Field = 1, ReadOnlyField = { 2 }, _tags = { "new" }, _included = 3, _cache = 4, PrivateSetter = 5, Skipped = 6, Scores = { ["Ann"] = 7 } };
            members.GetOnly[0] = "changed";
            return members;
        }

        public override string ToString() => $"{Field} {ReadOnlyField.Single()} {Tags.Single()} {_included} {_cache} {PrivateSetter} {Skipped} {Scores["ANN"]} {GetOnly.Single()}";
    }

    private readonly struct Point(int x)
    {
        public int X { get; } = x;
    }

    private record Phase;

    private sealed record Sold(string Buyer) : Phase;

    private interface IPayment;

    private sealed record Card(string Last4) : IPayment;

    private abstract record Result<T>;

    private sealed record Ok<T>(T Value) : Result<T>;

    private sealed record Order(Phase Phase, IPayment? Payment, Result<int> Result, (int X, string Y) Position, Point Point, double Average);

    private sealed class Hidden
    {
        private int _balance;

        public Hidden Deposit()
        {
            _balance++;
            return this;
        }
    }

    private sealed record Account(int Balance)
    {
        public int Balance { get; init; } = Balance >= 0 ? Balance : throw new ArgumentException("The balance is negative.");
    }

    private sealed class Node
    {
        [JsonIgnore]
        public Node? Parent { get; set; }

        public List<Node> Children { get; } = [];
    }

    private sealed record Holder<T>(T Member);

    private sealed record Foreign<T, TOther> : Phase;

    private sealed class WithUnreadableProperty
    {
        public int Count { get; set; }

        public IComparable Order { get; } = 1;
    }

    [Fact]
    public async Task Fields_private_setters_and_get_only_members_round_trip_and_ignored_members_do_not() =>
        Assert.Equal("1 2 new 3 0 5 0 7 changed", (await TravelAsync(Members.Filled())).ToString());

    [Fact]
    public async Task Derived_types_tuples_structs_stacks_and_NaN_round_trip()
    {
        var order = new Order(new Sold("ann"), new Card("4242"), new Ok<int>(1), (3, "four"), new Point(5), double.NaN);

        Assert.Equal(order, await TravelAsync(order));
        Assert.Equal(new Sold("bo"), await TravelAsync<Phase>(new Sold("bo")));
        Assert.Equal([3, 2, 1], await TravelAsync(new Stack<int>([1, 2, 3])));
        Assert.Equal((true, 120m), await TravelAsync((true, 120m)));
    }

    [Fact]
    public async Task Collections_round_trip_even_if_their_concrete_type_or_order_changes()
    {
        var parent = new Node();
        parent.Children.Add(new Node { Parent = parent });
        var value = (
            View: (IReadOnlyList<int>)[1, 2],
            Lazy: Enumerable.Range(1, 3),
            Set: ImmutableHashSet.CreateRange(Enumerable.Range(0, 50).Select(_ => new Node())),
            Map: new ConcurrentDictionary<string, byte[]>(Enumerable.Range(0, 50).Select(key => KeyValuePair.Create($"{key}", new[] { (byte)key })), StringComparer.Ordinal),
            Json: JsonElement.Parse("""{ "a": [1] }"""),
            Tree: parent);

        var copy = await TravelAsync(value);

        Assert.Equal((2, 6, 50, 49, 1, 1), (copy.View[1], copy.Lazy.Sum(), copy.Set.Count, copy.Map["49"][0], copy.Json.GetProperty("a")[0].GetInt32(), copy.Tree.Children.Count));
    }

    [Fact]
    public async Task Framework_value_types_and_collections_round_trip()
    {
        var value = (
            (new DateTime(638000000000000001, DateTimeKind.Local), new DateOnly(2030, 1, 2), TimeSpan.MaxValue, Guid.AllBitsSet, 1.10m, 1.0 / 3, DayOfWeek.Friday),
            (new Uri("https://example.com/a b"), new Version(1, 2), (int?)null, (Point?)new Point(1), Tuple.Create(1, "a"), KeyValuePair.Create(1, 'b'), new Vector2(1, 2)));
        var collections = (
            new Queue<int>([1, 2]), new LinkedList<int>([1, 2]), new SortedDictionary<DayOfWeek, int[]> { [DayOfWeek.Monday] = [1] },
            ImmutableArray.Create(new Point(1)), new ReadOnlyMemory<byte>([1, 2, 3], 1, 2), System.Text.Json.Nodes.JsonNode.Parse("[1]"));

        Assert.Equal(value, await TravelAsync(value));
        Assert.Equal([2, 3], (await TravelAsync(collections)).Item5.ToArray());
    }

    [Fact]
    public async Task A_value_that_does_not_round_trip_fails_with_the_member_path()
    {
        await RefusedAsync(new Holder<List<Hidden>>([new(), new Hidden().Deposit()]), ".Member[1]._balance would come back with another value");
        await RefusedAsync(new Holder<Dictionary<string, object>>(new() { ["a"] = 1 }), ".Member[a] is a Int32 and would come back as a JsonElement");
        await RefusedAsync(new Holder<Phase>(new Foreign<int, int>()), ".Member is a Foreign`2 and would come back as a Phase");
        await RefusedAsync(new Holder<ImmutableStack<int>>([1, 2]), ".Member[0] would come back with another value");
        await RefusedAsync(new Holder<BigInteger>(7), ".Member._sign would come back");
        await RefusedAsync(new Holder<string>("\ud83d"), ".Member has half of a surrogate pair");
        await RefusedAsync(new Holder<ImmutableHashSet<string>>(ImmutableHashSet.Create<string>(StringComparer.OrdinalIgnoreCase)), ".Member would come back with another comparer");
        await RefusedAsync(new Holder<IComparable>(1), ".member");
    }

    [Fact]
    public async Task Every_save_is_read_back_and_not_only_the_first()
    {
        await using var room = Start(new Account(1) with { Balance = -1 });
        await room.CallAsync(new Put<Account>(new(5)));

        var failure = await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new SaveKnown()));

        Assert.Contains("The state Account cannot be written as JSON and read again: The balance is negative", failure.Message, StringComparison.Ordinal);
        Assert.Equal(5, (await room.CallAsync(new Get<Account>())).Balance);
    }

    [Fact]
    public async Task State_stored_by_the_previous_version_still_loads()
    {
        await using var room = Start(new WithUnreadableProperty());
        var format = ((RoomRuntime)room.Rooms).Types.Find("box")!.State!;
        var stored = RoomRecord.Empty with { State = Encoding.UTF8.GetBytes("""{"count":3,"order":{}}""") };

        Assert.Equal(3, ((WithUnreadableProperty)format.Read(stored)!.Value).Count);
        Assert.Throws<NotSupportedException>(() => format.Read(stored with { StateVersion = 1 }));
    }

    private static TestRoom Start<T>(T known)
        where T : notnull => TestRoom.Start<Box<T>>(services: services => services.AddSingleton(new Known<T>(known)));

    /// <summary>Sends a value in a call, through a call that throws and a restart, and back in a reply.</summary>
    private static async Task<T> TravelAsync<T>(T value)
        where T : notnull
    {
        await using var room = Start(value);
        await room.CallAsync(new Put<T>(value));
        await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Fail()));
        await room.CallAsync(new Put<T>(await room.CallAsync(new Get<T>())));
        await room.RestartAsync();
        Assert.NotNull(await room.GetStateAsync<object>());
        return await room.CallAsync(new Get<T>());
    }

    private static async Task RefusedAsync<T>(T value, string text)
        where T : notnull
    {
        await using var room = Start(value);
        (string Role, Func<Task> Call)[] trips =
            [("call", () => room.CallAsync(new Put<T>(value))), ("state", () => room.CallAsync(new SaveKnown())), ("reply", () => room.CallAsync(new ReturnKnown<T>()))];

        foreach (var (role, call) in trips)
        {
            var failure = await Assert.ThrowsAsync<RoomException>(call);
            Assert.Equal((RoomError.Failed, false), (failure.Error, failure.MayHaveHappened));
            Assert.Contains($"The {role} ", failure.Message, StringComparison.Ordinal);
            Assert.Contains(text, failure.Message, StringComparison.Ordinal);
        }

        Assert.Null(await room.GetStateAsync<object>());
    }
}
