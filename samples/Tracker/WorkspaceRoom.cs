using ClusterActors.Rooms;

namespace Tracker;

/// <summary>One workspace with all its data. Only members can call it or watch it.</summary>
[Room("workspace")]
public sealed partial class WorkspaceRoom : Room<Workspace>, IRoomView<Workspace>, IRoomAccess
{
    private const int MaxMembers = 200;

    [RoomTable("issues")]
    private readonly RoomTable<Issue> _issues = new();

    [RoomTable("comments")]
    private readonly RoomTable<Comment> _comments = new();

    [RoomTable("notices")]
    private readonly RoomTable<Notice> _notices = new();

    public bool Allows(string? user, RoomAccess access) => user is not null && State.Members.Contains(user);

    public Workspace View(string? viewer) => State;

    public void Handle(OpenWorkspace open)
    {
        Require(State.Members.IsEmpty, "A workspace with this id exists already.");
        Save(State with { Name = open.Name, Owner = open.Owner, Members = [open.Owner] });
        Handle(new AddProject("General"));
    }

    public void Handle(AddProject add)
    {
        var key = string.Concat(add.Name.Where(char.IsLetter).Take(3)).ToUpperInvariant();
        if (key.Length == 0 || HasProject(key))
            key += State.Projects.Count;
        Save(State with { Projects = State.Projects.Add(new(key, add.Name)) });
    }

    public void Handle(AddMember add)
    {
        Require(Caller == State.Owner, "Only the owner can add a member.");
        Require(!State.Members.Contains(add.User), $"{add.User} is a member already.");
        Require(State.Members.Count < MaxMembers, $"A workspace can have {MaxMembers} members.");
        Save(State with { Members = State.Members.Add(add.User) });
        Send<UserRoom>(add.User, new Joined(Id, State.Name));
    }

    public void Handle(RemoveMember remove)
    {
        Require(Caller == State.Owner, "Only the owner can remove a member.");
        Require(remove.User != State.Owner, "The owner cannot leave the workspace.");
        Require(State.Members.Contains(remove.User), $"{remove.User} is not a member.");
        Save(State with { Members = State.Members.Remove(remove.User) });
        Send<UserRoom>(remove.User, new Left(Id));
    }

    public void Handle(DeleteWorkspace delete)
    {
        Require(Caller == State.Owner, "Only the owner can delete the workspace.");
        foreach (var member in State.Members)
            Send<UserRoom>(member, new Left(Id));
        Delete();
    }

    public void Handle(StartImport start)
    {
        Require(HasProject(start.Project), $"There is no project {start.Project}.");
        Require(State.Import is null or { HasFailed: true }, "Another import is still running.");
        Save(State with { Import = new(start.Project, Done: 0, start.Count, HasFailed: false) });
        Jobs.Start("import", start);
    }

    public int Handle(ImportIssues batch)
    {
        var import = State.Import!;
        if (batch.Start != import.Done)
            return import.Done;

        AddIssues(import.Project, State.Owner, batch.Issues);
        var done = import.Done + batch.Issues.Length;
        Save(State with { Import = done < import.Total ? import with { Done = done } : null });
        if (State.Import is null)
            Jobs.Stop("import");
        return done;
    }

    protected override ValueTask OnJobFailedAsync(string name, string error, CancellationToken cancel)
    {
        Save(State with { Import = State.Import! with { HasFailed = true } });
        return default;
    }

    protected override Workspace Initial() => new(Name: "", Owner: "", Members: [], Projects: [], LastNumber: 0, Import: null);

    private bool HasProject(string key) => State.Projects.Exists(project => project.Key == key);

    private static void Require(bool condition, string reason)
    {
        if (!condition)
            throw Refuse(reason);
    }
}
