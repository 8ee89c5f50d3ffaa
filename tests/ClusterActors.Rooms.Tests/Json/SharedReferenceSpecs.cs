using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Json;
using ClusterActors.Testing;
using Microsoft.FSharp.Core;

namespace ClusterActors.Rooms.Tests;

/// <summary>A state cannot have two references to an object that changes, because they would come back as two objects.</summary>
public class SharedReferenceSpecs
{
    private sealed record Patient
    {
        public int Dose { get; set; }
    }

    private sealed class Ward
    {
        public List<Patient> Patients { get; } = [];

        public Patient? Current { get; set; }
    }

    private sealed class IndexedWard : IJsonOnDeserialized
    {
        private Patient? _first;

        public List<Patient> Patients { get; } = [];

        public void OnDeserialized() => _first = Patients[0];

        public bool HasFirst() => _first is not null;
    }

    /// <summary>A record as F# compiles it, with a field that is not read-only.</summary>
    [CompilationMapping(SourceConstructFlags.RecordType)]
    private sealed class Suit(string name)
    {
        public string Name { get; internal set; } = name;
    }

    private abstract class Enumeration<TId>
    {
        protected Enumeration(TId id) => Id = id;

        public TId Id { get; protected set; }
    }

    private sealed class Status(int id) : Enumeration<int>(id);

    private sealed class Counter(int id) : Enumeration<int>(id)
    {
        public Action Incrementer(int step) => () => Id += step;
    }

    private sealed class Money(decimal amount, Status status)
    {
        private string _currency = "EUR";

        public decimal Amount => amount;

        public Status Status { get; private set; } = status;

        public string Currency { get => _currency; init => _currency = value.ToUpperInvariant(); }
    }

    private sealed class Account
    {
        public int Balance { get; private set; }

        public void Deposit() => Balance++;
    }

    private sealed class Chart
    {
        public List<int> Doses { get; private set; } = [];
    }

    private sealed record Pair<T>(T First, T Second);

    private sealed record Card(string Name, IReadOnlyList<string> Tags, ImmutableList<int> Marks, int[] Extras);

    private sealed record Bed(int Number, Patient Patient);

    private union Visitor(Patient, bool);

    private sealed record Admit(bool KeepsReference) : IRoomCall;

    [Room("ward")]
    private sealed class WardRoom : Room<Ward>
    {
        public void Handle(Admit call)
        {
            State.Patients.Add(new());
            State.Current = call.KeepsReference ? State.Patients[^1] : new();
        }

        protected override Ward Initial() => new();
    }

    private sealed class Cursor<T>(T first)
    {
        public T First { get; set; } = first;

        public T Second { get; set; } = first;
    }

    private sealed record Item(string[] Tags);

    private sealed record Cart(List<Item> Items, List<Item>? Previous = null);

    private sealed record Add : IRoomCall;

    private sealed record Remember(bool Forgets = false) : IRoomCall;

    [Room("cart")]
    private sealed class CartRoom : Room<Cart>
    {
        private static readonly string[] DefaultTags = ["new"];

        public void Handle(Add call) => State.Items.Add(new(DefaultTags));

        public void Handle(Remember call) => Save(State with { Previous = call.Forgets ? null : State.Items });

        protected override Cart Initial() => new([]);
    }

    [Fact]
    public async Task Records_may_share_a_collection_that_does_not_change_meanwhile()
    {
        await using var room = TestRoom.Start<CartRoom>();

        foreach (var call in new IRoomCall[] { new Add(), new Add(), new Remember(), new Remember(), new Remember(Forgets: true), new Add(), new Remember() })
            await room.CallAsync(call);

        var cart = await room.GetStateAsync<Cart>();
        Assert.Equal((3, 3), (cart!.Items.Count, cart.Previous!.Count));
    }

    [Fact]
    public async Task A_change_of_a_shared_collection_fails_and_names_both_paths()
    {
        await using var room = TestRoom.Start<CartRoom>();
        await room.CallAsync(new Remember());

        var failure = await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Add()));

        Assert.Contains("Cart.Previous is the same mutable object as Cart.Items", failure.Message, StringComparison.Ordinal);
        Assert.Empty((await room.GetStateAsync<Cart>())!.Items);
    }

    [Fact]
    public void Each_kind_of_collection_may_be_shared_until_it_changes()
    {
        AssertRefusedAfter(new List<int>(), list => list.Add(1));
        AssertRefusedAfter(new int[1], array => array[0]++);
        AssertRefusedAfter(new byte[1], bytes => bytes[0]++);
        AssertRefusedAfter(new Dictionary<string, int>(), entries => entries["a"] = 1);
        AssertRefusedAfter(new HashSet<int> { 2, 1 }, set => set.Remove(1));
        AssertRefusedAfter(new Queue<int>(), queue => queue.Enqueue(1));
        AssertRefusedAfter(new JsonObject(), json => json["a"] = 1);
        AssertRefusedAfter(new Item(["a"]), item => item.Tags[0] = "b");

        static void AssertRefusedAfter<T>(T value, Action<T> change)
        {
            var (carrier, shared) = (CarrierOf<Pair<T>>(), new SharedCollections());
            Assert.Equal(carrier.WriteState(Twice(value), shared), carrier.WriteState(Twice(value), shared));
            change(value);
            var failure = Assert.ThrowsAny<Exception>(() => carrier.WriteState(Twice(value), shared));
            Assert.Contains("is the same mutable object as", failure.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_save_fails_and_names_both_paths()
    {
        await using var room = TestRoom.Start<WardRoom>();
        await room.CallAsync(new Admit(KeepsReference: false));

        var failure = await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Admit(KeepsReference: true)));

        Assert.Contains("Ward.Current is the same mutable object as Ward.Patients[1]", failure.Message, StringComparison.Ordinal);
        Assert.False(failure.MayHaveHappened);
        Assert.Single((await room.GetStateAsync<Ward>())!.Patients);
    }

    [Fact]
    public void Each_kind_of_mutable_object_is_found()
    {
        List<int> list = [1];
        var bed = new Bed(1, new());

        AssertRefused(new Cursor<List<int>>([]));
        AssertRefused(new Cursor<Item>(new(["a"])));
        AssertRefused(new Cursor<byte[]>([1]));
        AssertRefused(new Cursor<JsonObject>([]));
        AssertRefused(Twice(new List<Patient> { new() }));
        AssertRefused(Twice(bed));
        AssertRefused(Twice<Visitor>(new Patient()));
        AssertRefused(Twice<IReadOnlyList<Patient>>([new()]));
        AssertRefused(Twice(ImmutableArray.Create(new Patient())));
        AssertRefused(Tuple.Create<Cursor<List<int>>, IReadOnlyList<int>>(new(list) { Second = [] }, list));
        AssertRefused(new Dictionary<string, Bed> { ["a"] = bed, ["b"] = bed with { Number = 2 } });
    }

    [Fact]
    public void What_cannot_change_may_be_shared()
    {
        var card = new Card("Ace", new List<string> { "red" }, [1], []);
        var item = new Item(["a"]);

        Assert.NotEmpty(Write(Twice(card)));
        Assert.NotEmpty(Write(new Cursor<List<Item>>([item, item with { }]) { Second = [] }));
        Assert.NotEmpty(Write(Twice(new Suit("Hearts"))));
        Assert.NotEmpty(Write(Twice(Array.Empty<Patient>())));
        Assert.NotEmpty(Write(Twice(ImmutableHashSet.Create(1))));
        Assert.NotEmpty(Write(new List<IReadOnlyList<string>> { card.Tags, card.Tags }));
        Assert.NotEmpty(Write(new List<Card> { card, card with { Name = "King" } }));
    }

    [Fact]
    public void A_value_object_may_be_shared_unless_a_method_can_change_it()
    {
        var (counter, account) = (new Counter(1), new Account());
        counter.Incrementer(step: 1)();
        account.Deposit();

        Assert.NotEmpty(Write(new Cursor<Status>(new(1))));
        Assert.NotEmpty(Write(Twice(new Money(0, new(1)))));
        AssertRefused(Twice(counter));
        AssertRefused(Twice(account));
        AssertRefused(Twice(new Chart()));
    }

    [Fact]
    public void A_reference_that_is_restored_may_be_shared()
    {
        var ward = new IndexedWard { Patients = { new() } };
        ward.OnDeserialized();
        var patient = new Patient();
        var preserving = new JsonSerializerOptions(JsonSerializerOptions.Web) { ReferenceHandler = ReferenceHandler.Preserve };

        Assert.True(ward.HasFirst());
        Assert.NotEmpty(Write(ward));
        Assert.NotEmpty(Write(new Ward { Patients = { patient }, Current = patient }, preserving));
    }

    [Fact]
    public void A_call_may_share_a_mutable_object() =>
        Assert.NotEmpty(new JsonCarrier(new RoomJson(JsonSerializerOptions.Web, []), typeof(Pair<HashSet<int>>), "call").Write(Twice(new HashSet<int>())));

    private static Pair<T> Twice<T>(T value) => new(value, value);

    private static void AssertRefused<T>(T state) =>
        Assert.Contains("is the same mutable object as", Assert.ThrowsAny<Exception>(() => Write(state)).Message, StringComparison.Ordinal);

    private static byte[] Write<T>(T state, JsonSerializerOptions? options = null) => CarrierOf<T>(options).Write(state);

    private static JsonCarrier CarrierOf<T>(JsonSerializerOptions? options = null) =>
        new(new RoomJson(options ?? JsonSerializerOptions.Web, []), typeof(T), "state", checksEveryValue: true);
}
