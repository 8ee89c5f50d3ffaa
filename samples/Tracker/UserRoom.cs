using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations;
using ClusterActors.Rooms;

namespace Tracker;

public sealed record Home(string User, ImmutableList<WorkspaceLink> Workspaces);

public sealed record WorkspaceLink(string Id, string Name);

/// <summary>The page chooses the id, so that a retry after a crash opens the same workspace.</summary>
public sealed record CreateWorkspace([Required, RegularExpression(@"^[0-9a-f]{16}\z")] string Id, [Required, MaxLength(40)] string Name) : IRoomCall;

public sealed record Joined(string Id, string Name) : IRoomCall;

public sealed record Left(string Id) : IRoomCall;

/// <summary>Lists the workspaces of one user. Each workspace decides for itself who may enter.</summary>
[Room("user")]
public sealed class UserRoom(IRooms rooms) : Room<ImmutableList<WorkspaceLink>>, IRoomView<Home>
{
    public Home View(string? viewer) => new(Id, State);

    public async Task HandleAsync(CreateWorkspace create, CancellationToken cancel)
    {
        await rooms.Get<WorkspaceRoom>(create.Id).AsServer().CallAsync(new OpenWorkspace(create.Name, Owner: Id), cancel);
        Handle(new Joined(create.Id, create.Name));
    }

    public void Handle(Joined joined) => Save(State.Add(new(joined.Id, joined.Name)));

    public void Handle(Left left) => Save(State.RemoveAll(workspace => workspace.Id == left.Id));

    protected override ImmutableList<WorkspaceLink> Initial() => [];
}
