using System.Collections.Immutable;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;

namespace ClusterActors.Benchmarks.Application;

/// <summary>The tracker as the manual writes it: a room for each workspace, a table, and a watched query.</summary>
internal static class FleetTracker
{
    public static void Map(WebApplication app)
    {
        app.MapRoomHub("/hubs/tracker", offer => offer.Room<WorkspaceRoom>(RoomIds.Existing).Call<EditIssue>().Watch<FindIssues>());
        app.MapPut("/workspaces/{id}", async (string id, IRooms rooms) =>
        {
            foreach (var issues in Workspaces.Issues().Chunk(250))
                await rooms.Get<WorkspaceRoom>(id).AsServer().CallAsync(new ImportIssues(issues));
        });
    }
}

internal sealed record Workspace(ImmutableHashSet<string> Members);

internal sealed record ImportIssues(Issue[] Issues) : IRoomCall;

internal sealed record EditIssue(int Id, string Title, long Rank) : IRoomCall<long>;

internal sealed record FindIssues(string Project, string Status) : IRoomQuery<Issue[]>;

[Room("workspace")]
internal sealed class WorkspaceRoom : Room<Workspace>, IRoomAccess
{
    [RoomTable("issues")]
    private readonly RoomTable<Issue> _issues = new();

    public bool Allows(string? user, RoomAccess access) => user is not null && State.Members.Contains(user);

    public void Handle(ImportIssues import)
    {
        Save(new([.. Workspaces.Members]));
        foreach (var issue in import.Issues)
            _issues.Put(KeyOf(issue.Id), issue);
    }

    public long Handle(EditIssue edit)
    {
        var key = KeyOf(edit.Id);
        _issues.Put(key, _issues[key] with { Title = edit.Title, Rank = edit.Rank });
        return edit.Rank;
    }

    public Issue[] Handle(FindIssues find) =>
        [.. _issues.Where(issue => issue.Project == find.Project && issue.Status == find.Status).OrderByDescending(issue => issue.Rank).Take(50)];

    protected override Workspace Initial() => new([]);

    private static string KeyOf(int id) => $"{id:D6}";
}
