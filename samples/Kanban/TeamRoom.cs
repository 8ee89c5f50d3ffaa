using System.Collections.Immutable;
using ClusterActors.Rooms;

namespace Kanban;

/// <summary>The list of one tenant's boards. Every user of the tenant can read it and add a board.</summary>
[Room("team")]
public sealed class TeamRoom(IRooms rooms) : Room<ImmutableList<BoardLink>>, IRoomView<Team>
{
    /// <summary>The id that pages use. The room's own id is the tenant, a slash and this name.</summary>
    public const string Name = "boards";

    public Team View(string? viewer) => new(viewer!, State);

    public async Task HandleAsync(CreateBoard create, CancellationToken cancel)
    {
        var tenant = Id[..Id.LastIndexOf('/')];
        await rooms.Get<BoardRoom>($"{tenant}/{create.Id}").AsServer().CallAsync(new OpenBoard(create.Title, Caller!), cancel);
        Save(State.Add(new BoardLink(create.Id, create.Title, Caller!)));
    }

    protected override ImmutableList<BoardLink> Initial() => [];
}
