using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>A stored member that the running code does not have must not be lost in silence.</summary>
public class ChangedMemberSpecs
{
    private readonly record struct Money(int Cents);

    private sealed record Account(
        int Amount,
        string? Owner,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Debt,
        [property: JsonIgnore] int Retired,
        Money[]? Tips = null,
        int Level = 0);

    private sealed record Tag(string Text);

    private sealed record Card(int Id, bool IsDone = false, ImmutableList<Tag>? Tags = null);

    private sealed record Board(ImmutableList<Card> Todo, ImmutableList<Card> Done, ImmutableList<Tag> Notes, ImmutableList<Tag> Old, Card? Top = null);

    private sealed record Deposit : IRoomCall<int>;

    private sealed record Change(string Name) : IRoomCall;

    [Room("account")]
    private class AccountRoom : Room<Account>
    {
        public int Handle(Deposit call)
        {
            Save(State with { Amount = State.Amount + 1 });
            return State.Amount;
        }

        protected override Account Initial() => new(0, null, 0, 0);
    }

    [Room("account")]
    private sealed class MigratedRoom : AccountRoom, IMigrateState
    {
        public static int StateVersion => 2;

        public static JsonNode Migrate(JsonNode state, int version)
        {
            state["amount"] = state["balance"]!.DeepClone();
            return state;
        }
    }

    [Room("board")]
    private sealed class BoardRoom : Room<Board>
    {
        public void Handle(Change call) => Save(call.Name switch
        {
            "move" => State with { Todo = [], Done = State.Todo },
            "move and edit" => State with { Todo = [], Done = [State.Todo[0] with { IsDone = true }] },
            "move to a member" => State with { Todo = [], Top = State.Todo[0] },
            "move a part of a removed item" => State with { Todo = [], Old = State.Todo[0].Tags! },
            "move and edit without an id" => State with { Notes = [], Old = [new("edited")] },
            "remove" => State with { Todo = [], Notes = [] },
            "remove and add another" => State with { Todo = [], Done = [new(2, Tags: [new("other")])] },
            _ => State with { Top = State.Todo[0] },
        });

        protected override Board Initial() => new([], [], [], []);
    }

    private sealed class PayJob : IRoomJob<Money>
    {
        public Task RunAsync(Money input, RoomJobContext job, CancellationToken cancel) => Task.CompletedTask;
    }

    private const string StoredBoard =
        """{"todo":[{"id":1,"due":5,"tags":[{"text":"a","color":"red"}]}],"done":[],"notes":[{"text":"n","color":"blue"}],"old":[]}""";

    [Theory]
    [InlineData("""{"balance":100,"owner":null}""", "$.balance", "Account.Amount")]
    [InlineData("""{"amount":100,"holder":"ann"}""", "$.holder", "Account.Owner")]
    [InlineData("""{"amount":100,"owner":null,"tips":[{"pence":5}]}""", "$.tips[0].pence", "Money.Cents")]
    public async Task A_state_with_a_renamed_member_is_unreadable_and_stays_as_it_is(string stored, string unknown, string missing)
    {
        await using var room = TestRoom.Start<AccountRoom>();
        await room.SetStateAsync(stored);

        var failure = await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Deposit()));

        Assert.Equal(RoomError.UnreadableState, failure.Error);
        Assert.All([unknown, missing, "IMigrateState"], part => Assert.Contains(part, failure.Message, StringComparison.Ordinal));
        Assert.Equal(stored, (await room.GetStateAsync<JsonElement>()).GetRawText());
    }

    [Fact]
    public async Task A_migration_makes_it_readable()
    {
        await using var room = TestRoom.Start<MigratedRoom>();
        await room.SetStateAsync("""{"balance":100,"owner":null}""");

        Assert.Equal(101, await room.CallAsync(new Deposit()));
    }

    [Theory]
    [InlineData("""{"amount":100}""", false)] // A member was added.
    [InlineData("""{"amount":100,"owner":null,"newer":1}""", false)] // Only members are missing that have a default or are not written.
    [InlineData("""{"amount":100,"removed":null}""", false)] // No value is lost.
    [InlineData("""{"amount":100,"removed":[1]}""", false)] // That value cannot be the optional owner.
    [InlineData("""{"amount":100,"newer":"text"}""", true)] // The owner is null.
    public async Task A_state_whose_members_cannot_have_been_renamed_opens(string stored, bool omitsNulls)
    {
        await using var room = TestRoom.Start<AccountRoom>(services: services => services.Configure<RoomOptions>(
            options => options.Json.DefaultIgnoreCondition = omitsNulls ? JsonIgnoreCondition.WhenWritingNull : JsonIgnoreCondition.Never));
        await room.SetStateAsync(stored);

        Assert.Equal(101, await room.CallAsync(new Deposit()));
    }

    [Fact]
    public async Task A_job_whose_input_has_a_renamed_member_fails()
    {
        await using var rooms = new RoomHarness(services: services => new Script().AddTo(services.AddRoomJob<PayJob>()));
        var record = RoomRecord.Empty with { Jobs = Job.None.Add("pay", new("Money", """{"pence":5}"""u8.ToArray(), 1)) };
        await rooms.Store.TryWriteAsync(RoomHarness.Key, RoomRecordJson.Write(record, new CallReceipts()), null, null, default);

        await rooms.Room.CallAsync(new Count());

        await Eventually.HoldsAsync(async () => await JobAsync() is null or { Problem: not null }, () => "the job ends or fails");
        Assert.Contains("Money.Cents", (await JobAsync())?.Problem, StringComparison.Ordinal);

        async Task<Job?> JobAsync() => (await rooms.Runtime.Operations.InspectAsync(RoomHarness.Key, default))?.Record.Jobs.GetValueOrDefault("pay");
    }

    [Theory]
    [InlineData("move", "$.todo[0].due")]
    [InlineData("move and edit", "$.todo[0].due")]
    [InlineData("move to a member", "$.todo[0].due")]
    [InlineData("move a part of a removed item", "$.todo[0].tags[0].color")]
    [InlineData("move and edit without an id", "$.notes[0].color")]
    public async Task A_save_that_moves_an_item_away_from_its_unknown_member_fails(string change, string member)
    {
        await using var room = TestRoom.Start<BoardRoom>();
        await room.SetStateAsync(StoredBoard);

        var failure = await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Change(change)));

        Assert.Contains($"the member {member}, which this release does not know", failure.Message, StringComparison.Ordinal);
        Assert.Equal(StoredBoard, (await room.GetStateAsync<JsonElement>()).GetRawText());
    }

    [Theory]
    [InlineData("remove", false)]
    [InlineData("remove and add another", false)]
    [InlineData("copy", true)]
    public async Task An_item_with_an_unknown_member_can_be_removed_or_copied(string change, bool isKept)
    {
        await using var room = TestRoom.Start<BoardRoom>();
        await room.SetStateAsync(StoredBoard);

        await room.CallAsync(new Change(change));

        Assert.Equal(isKept, (await room.GetStateAsync<JsonElement>()).GetRawText().Contains("\"due\":5", StringComparison.Ordinal));
    }
}
