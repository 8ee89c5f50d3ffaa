using System.Collections.Immutable;
using System.Text.Json;
using ClusterActors.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>A stored member that the running code does not have must not be lost in silence.</summary>
public class ChangedMemberSpecs
{
    private sealed record Tag(string Text);

    private sealed record Card(int Id, bool IsDone = false, ImmutableList<Tag>? Tags = null);

    private sealed record Board(ImmutableList<Card> Todo, ImmutableList<Card> Done, ImmutableList<Tag> Notes, ImmutableList<Tag> Old, Card? Top = null);

    private sealed record Change(string Name) : IRoomCall;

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

    private const string StoredBoard =
        """{"todo":[{"id":1,"due":5,"tags":[{"text":"a","color":"red"}]}],"done":[],"notes":[{"text":"n","color":"blue"}],"old":[]}""";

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
