using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms.Requests;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>What a converter writes does not change the identity of a call.</summary>
public class ConverterKeySpecs
{
    /// <summary>It shows nothing to a serializer without a converter, and has no <c>Equals</c>.</summary>
    private sealed class Card(string number)
    {
        public string Reveal() => number;
    }

    /// <summary>Stands for an encryption. The prefix is its nonce, its time or the id of its key.</summary>
    private sealed class Cards(Func<string> prefix) : JsonConverter<Card>
    {
        public override Card Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetString()!.Split(':')[1]);

        public override void Write(Utf8JsonWriter writer, Card value, JsonSerializerOptions options) => writer.WriteStringValue($"{prefix()}:{value.Reveal()}");
    }

    private sealed class Secret : JsonConverter<string>
    {
        public override string Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString()!.Split(':')[1];

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) => writer.WriteStringValue($"{Guid.NewGuid()}:{value}");
    }

    private sealed record Charge(Card Card, string Step = "") : IRoomCall<int>;

    private sealed record ChargeAll(Dictionary<string, Card> Cards) : IRoomCall<int>;

    private sealed record WithAttribute([property: JsonConverter(typeof(Secret))] string Number) : IRoomCall<int>;

    private sealed record WithModifier(string Number) : IRoomCall<int>;

    /// <summary>A set has these in the order of their insertion, as it has strings in another order in each process.</summary>
    private sealed record Tag(string Name)
    {
        public override int GetHashCode() => 0;
    }

    private sealed record WithSet(ImmutableHashSet<Tag> Tags) : IRoomCall<int>;

    private abstract record Change;

    private static class Stock
    {
        public sealed record Added(int Amount) : Change;
    }

    private static class Credit
    {
        public sealed record Added(int Amount) : Change;
    }

    private sealed record WithChange(ImmutableHashSet<string> Tags, Change Change) : IRoomCall<int>;

    private sealed record Patch(Dictionary<string, string?> Fields) : IRoomCall<int>
    {
        public bool IsEmpty => Fields.Count == 0;
    }

    private sealed record TracedSet(ImmutableHashSet<string> Tags) : IRoomCall<int>
    {
        [JsonIgnore]
        public int Trace { get; } = CurrentTrace;
    }

    private sealed record TracedTotal(int Price, int Count, string Step = "") : IRoomCall<int>
    {
        [JsonIgnore]
        public int Trace { get; } = CurrentTrace;

        public int Total => Price * Count;
    }

    private sealed record Account(int Charges, Card? Last);

    private sealed record Steps(Dictionary<string, Func<Task>> ByName);

    [Room("account")]
    private sealed class AccountRoom(Steps steps) : Room<Account>
    {
        public async Task<int> HandleAsync(Charge call)
        {
            await steps.ByName[call.Step]();
            return Add(call.Card);
        }

        public int Handle(ChargeAll call) => Add(call.Cards["a"]);

        public int Handle(WithAttribute call) => Add(new Card(call.Number));

        public int Handle(WithModifier call) => Add(new Card(call.Number));

        public int Handle(WithSet call) => Add(new Card($"{call.Tags.Count}"));

        public int Handle(TracedSet call) => Add(new Card($"{call.Tags.Count}"));

        public int Handle(WithChange call) => Add(new Card($"{call.Change}"));

        public int Handle(Patch call) =>
            call.Fields.ContainsKey("city") && State.Charges == 0 ? throw Refuse("Remove the street first.", "order") : Add(new Card("patch"));

        public async Task<int> HandleAsync(TracedTotal call)
        {
            await steps.ByName[call.Step]();
            return call.Count == 0 ? throw Refuse("Order at least one.", "empty") : Add(new Card($"{call.Total}"));
        }

        protected override Account Initial() => new(0, null);

        private int Add(Card card)
        {
            Save(new Account(State.Charges + 1, card));
            return State.Charges;
        }
    }

    private readonly Steps _steps = new(new() { [""] = () => Task.CompletedTask });
    private readonly Script _script = new();
    private int _keyId;

    /// <summary>Stands for what changes between runs, such as the current activity or the hash code of a string.</summary>
    private static int CurrentTrace { get; set; }

    [Theory]
    [InlineData("nonce")]
    [InlineData("rotation")]
    public async Task A_repeat_gets_the_first_reply_and_other_values_are_refused(string variation)
    {
        await using var rooms = Start(variation);
        Func<string, IRoomCall<int>>[] calls =
        [
            number => new Charge(new Card(number)),
            number => new ChargeAll(new((_keyId % 2 == 0 ? "ab" : "ba").Select(name => KeyValuePair.Create($"{name}", new Card(number))))),
            number => new WithAttribute(number),
            number => new WithModifier(number),
        ];

        foreach (var (index, call) in calls.Index())
        {
            var account = rooms.Runtime.Get<AccountRoom>($"{index}");
            Assert.Equal(1, await account.CallOnceAsync(call("1"), "k"));
            await rooms.StopRoomsAsync();
            _keyId++;

            Assert.Equal(1, await account.CallOnceAsync(call("1"), "k"));
            Assert.Equal("key-reused", (await Assert.ThrowsAsync<RoomException>(() => account.CallOnceAsync(call("2"), "k"))).Code);
            Assert.Equal(2, await account.CallOnceAsync(call("1"), "other"));
        }
    }

    [Theory]
    [InlineData("nonce")]
    [InlineData("rotation")]
    public async Task Inner_calls_take_effect_once_also_behind_one_that_has_failed(string variation)
    {
        await using var rooms = Start(variation);
        var (ledger, runs) = (rooms.Runtime.Get<AccountRoom>("ledger"), 0);
        _steps.ByName["book"] = async () =>
        {
            await rooms["counter"].CallAsync(new Increment());
            if (++runs == 1)
                throw new InvalidOperationException();
        };
        var order = rooms.Script.Step(async (_, cancel) => string.Join(
            ' ',
            await ledger.CallAsync(new Charge(new Card("1")), cancel),
            await ledger.CallAsync(new Charge(new Card("1")), cancel),
            await ledger.CallAsync(new Charge(new Card("2"), "book"), cancel)));

        await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(order, "k"));
        await rooms.StopRoomsAsync();
        _keyId++;

        Assert.Equal("1 2 3", await rooms.Room.CallOnceAsync(order, "k"));
        Assert.Equal(1, await rooms["counter"].CallAsync(new Count()));
        Assert.Equal("4 5 6", await rooms.Room.CallOnceAsync(order, "other"));
    }

    [Fact]
    public async Task The_order_of_a_set_does_not_make_a_repeat_another_call()
    {
        await using var rooms = Start("nonce");
        var account = rooms.Runtime.Get<AccountRoom>("a");

        Assert.Equal(1, await account.CallOnceAsync(new WithSet([new("a"), new("b")]), "k"));
        Assert.Equal(1, await account.CallOnceAsync(new WithSet([new("b"), new("a")]), "k"));

        var refusal = await Assert.ThrowsAsync<RoomException>(() => account.CallOnceAsync(new WithSet([new("a"), new("c")]), "k"));
        Assert.Equal("key-reused", refusal.Code);
    }

    [Fact]
    public async Task Derived_types_of_the_same_name_make_different_calls()
    {
        await using var rooms = Start("nonce");
        var account = rooms.Runtime.Get<AccountRoom>("a");

        Assert.Equal(1, await account.CallOnceAsync(new WithChange([], new Stock.Added(5)), "k"));

        var refusal = await Assert.ThrowsAsync<RoomException>(() => account.CallOnceAsync(new WithChange([], new Credit.Added(5)), "k"));
        Assert.Equal("key-reused", refusal.Code);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_ignored_member_that_differs_in_each_run_does_not_fail_the_retry_of_an_inner_call(bool hasSet)
    {
        await using var rooms = Start("nonce");
        var runs = 0;
        var order = rooms.Script.Step(async (_, cancel) =>
        {
            CurrentTrace = runs;
            var account = rooms.Runtime.Get<AccountRoom>("a");
            var charges = hasSet ? await account.CallAsync(new TracedSet(["a"]), cancel) : await account.CallAsync(new TracedTotal(2, 3), cancel);
            return ++runs == 1 ? throw new InvalidOperationException() : $"{charges}";
        });

        await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(order, "k"));
        await rooms.StopRoomsAsync();

        Assert.Equal("1", await rooms.Room.CallOnceAsync(order, "k"));
    }

    [Fact]
    public async Task A_refused_inner_call_does_not_leave_its_key_to_one_with_other_null_members()
    {
        await using var rooms = Start("nonce");
        var account = rooms.Runtime.Get<AccountRoom>("a");
        Task<int> RemoveAsync(string field) => account.CallAsync(new Patch(new() { [field] = null }));
        var order = rooms.Script.Step(async (_, _) =>
        {
            await Assert.ThrowsAsync<RoomException>(() => RemoveAsync("city"));
            return $"{await RemoveAsync("street")} {await RemoveAsync("city")}";
        });

        Assert.Equal("1 2", await rooms.Room.CallOnceAsync(order, "k"));
    }

    [Fact]
    public async Task A_retry_gets_each_refusal_of_a_call_whose_ignored_member_differs()
    {
        await using var rooms = Start("nonce");
        var runs = 0;
        var order = rooms.Script.Step(async (_, cancel) =>
        {
            CurrentTrace = runs;
            for (var attempt = 0; attempt < 2; attempt++)
            {
                var refusal = await Assert.ThrowsAsync<RoomException>(() => rooms.Runtime.Get<AccountRoom>("a").CallAsync(new TracedTotal(2, 0), cancel));
                Assert.Equal("empty", refusal.Code);
            }

            var count = await rooms["counter"].CallAsync(new Increment(), cancel);
            return ++runs == 1 ? throw new InvalidOperationException() : $"{count}";
        });

        await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(order, "k"));

        Assert.Equal("1", await rooms.Room.CallOnceAsync(order, "k"));
    }

    [Fact]
    public async Task An_inner_call_finds_its_own_journal_although_an_ignored_member_differs()
    {
        await using var rooms = Start("nonce");
        List<int> counts = [];
        _steps.ByName["book"] = async () =>
        {
            counts.Add(await rooms["counter"].CallAsync(new Count()));
            await rooms[$"shelf-{counts[^1]}"].CallAsync(new Increment());
            if (counts.Count == 1)
                throw new InvalidOperationException();
        };
        var order = rooms.Script.Step(async (_, cancel) => $"{await rooms.Runtime.Get<AccountRoom>("a").CallAsync(new TracedTotal(2, 3, "book"), cancel)}");

        await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(order, "k"));
        await rooms["counter"].CallAsync(new Increment());
        await rooms.StopRoomsAsync();
        CurrentTrace++;

        Assert.Equal("1", await rooms.Room.CallOnceAsync(order, "k"));
        Assert.Equal([0, 0], counts);
    }

    [Fact]
    public async Task The_inner_call_of_a_plain_call_takes_effect_once_after_a_lost_write()
    {
        await using var rooms = Start("nonce");
        List<int> charges = [];

        await rooms.RunAsync(async (room, cancel) =>
        {
            charges.Add(await rooms.Runtime.Get<AccountRoom>("a").CallAsync(new Charge(new Card("1")), cancel));
            if (charges.Count == 1)
                rooms.Store.OnNextWrite(_ => throw new IOException("The worker has died."));
            return $"{room.Add()}";
        });

        Assert.Equal([1, 1], charges);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task With_a_converter_that_always_writes_the_same_a_key_matches_across_a_rollout_and_a_rollback(bool isRollback)
    {
        await using var rooms = Start("rotation");
        var released = new SerializedCall("Charge", """{"card":"0:\u0436","step":""}"""u8.ToArray());
        var envelope = new Envelope(Caller.None, IsRequired: true) { Key = KeyHashes.Given(Caller.None, "k", released) };
        Func<Task<int>>[] senders =
        [
            () => rooms.Runtime.Caller.AskAsync<int>(new RoomKey("account", "a"), new CallRequest(released).In(envelope), default),
            () => rooms.Runtime.Get<AccountRoom>("a").CallOnceAsync(new Charge(new Card("ж")), "k"),
        ];

        Assert.Equal((1, 1), (await senders[isRollback ? 1 : 0](), await senders[isRollback ? 0 : 1]()));
    }

    private static void Encrypt(JsonTypeInfo contract)
    {
        if (contract.Type != typeof(WithModifier))
            return;
        contract.Properties[0].Get = call => $"{Guid.NewGuid()}:{((WithModifier)call).Number}";
        contract.OnDeserialized = call => typeof(WithModifier).GetProperty("Number")!.SetValue(call, ((WithModifier)call).Number.Split(':')[1]);
    }

    /// <summary>Starts rooms whose first request travels in the wire format.</summary>
    private RoomHarness Start(string variation) => new(
        options: options =>
        {
            options.Json.Converters.Add(new Cards(() => variation == "nonce" ? $"{Guid.NewGuid()}" : $"{_keyId}"));
            options.Json.TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { Encrypt } };
        },
        route: router => Relay.Changing(router, wire => wire),
        script: _script,
        services: services => _script.AddTo(services.AddSingleton(_steps).AddRoom<AccountRoom>()));
}
