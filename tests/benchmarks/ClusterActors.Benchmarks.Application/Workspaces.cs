namespace ClusterActors.Benchmarks.Application;

public sealed record Issue(int Id, string Title, string Project, string Status, string Assignee, int Priority, long Rank);

/// <summary>What a workspace begins with on every stack. <c>wire/tracker.h</c> has the same formulas, and checks each row with them.</summary>
internal static class Workspaces
{
    public const int IssueCount = 5000;

    private const int Projects = 5;
    private const int OpenInProject = IssueCount / Projects / 2;

    public static string[] Members { get; } = [.. Enumerable.Range(0, 50).Select(number => $"user-{number:0000}@example.com")];

    /// <summary>Half of each project's issues are open. Their ranks end at 0, and are not in the order of their ids.</summary>
    public static IEnumerable<Issue> Issues() =>
        from age in Enumerable.Range(0, OpenInProject)
        from kind in Enumerable.Range(0, 2 * Projects)
        let id = ((OpenInProject - age) * 137 % OpenInProject * 2 * Projects) + kind
        orderby id
        select new Issue(id, $"Revision {-age} of what has to be done", $"project-{kind % Projects}", kind < Projects ? "open" : "done",
            Members[age % Members.Length], Priority: age % 4, Rank: -age);
}
