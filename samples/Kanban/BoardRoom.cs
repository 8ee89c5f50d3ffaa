using System.Collections.Immutable;
using ClusterActors.Rooms;

namespace Kanban;

/// <summary>One board. Its view has the cards, and its history has the comments. Only members can call or read it.</summary>
[Room("board")]
public sealed class BoardRoom : Room<Board>, IRoomView<Board>, IRoomAccess
{
    public bool Allows(string? user, RoomAccess access) => user is not null && State.Members.Contains(user);

    public Board View(string? viewer) => State;

    public void Handle(OpenBoard open)
    {
        if (!State.Members.IsEmpty)
            throw Refuse("A board with this id exists already.");
        Save(State with { Title = open.Title, Owner = open.Owner, Members = [open.Owner] });
    }

    public void Handle(AddCard add)
    {
        if (State.Cards.ContainsKey(add.Id))
            throw Refuse("A card with this id exists already.");
        Save(State with { Cards = State.Cards.Add(add.Id, new Card(add.Title, Notes: "")), Columns = ColumnsWith(add.Id, add.Column, before: null) });
    }

    public void Handle(EditCard edit)
    {
        RequireCard(edit.Id);
        Save(State with { Cards = State.Cards.SetItem(edit.Id, new Card(edit.Title, edit.Notes)) });
    }

    public void Handle(MoveCard move)
    {
        RequireCard(move.Id);
        Save(State with { Columns = ColumnsWith(move.Id, move.Column, move.Before) });
    }

    public void Handle(RemoveCard remove) => Save(State with { Cards = State.Cards.Remove(remove.Id), Columns = ColumnsWithout(remove.Id) });

    public void Handle(AddMember add)
    {
        RequireOwner();
        if (!State.Members.Contains(add.User))
            Save(State with { Members = State.Members.Add(add.User) });
    }

    public void Handle(RemoveMember remove)
    {
        RequireOwner();
        if (remove.User == State.Owner)
            throw Refuse("The owner cannot leave the board.");
        Save(State with { Members = State.Members.Remove(remove.User) });
    }

    public void Handle(AddComment add) => History.Append(new Comment(Caller!, add.Text, Now));

    protected override Board Initial() => new(Title: "", Owner: "", Members: [], [new("To do", []), new("Doing", []), new("Done", [])], Cards: []);

    private void RequireCard(string id)
    {
        if (!State.Cards.ContainsKey(id))
            throw Refuse("This card has been deleted.");
    }

    private void RequireOwner()
    {
        if (Caller != State.Owner)
            throw Refuse("Only the owner can change the members.");
    }

    private ImmutableList<Column> ColumnsWithout(string card) => State.Columns.ConvertAll(column => column with { Cards = column.Cards.Remove(card) });

    private ImmutableList<Column> ColumnsWith(string card, string column, string? before)
    {
        var columns = ColumnsWithout(card);
        var target = columns.Find(each => each.Name == column) ?? throw Refuse($"The board has no column \"{column}\".");
        var index = before is null ? -1 : target.Cards.IndexOf(before);
        return columns.Replace(target, target with { Cards = target.Cards.Insert(index < 0 ? target.Cards.Count : index, card) });
    }
}
