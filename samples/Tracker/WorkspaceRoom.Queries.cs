namespace Tracker;

// The queries. While a page watches one, it runs again after each change to a row that it has read.
public sealed partial class WorkspaceRoom
{
    public Column[] Handle(GetBoard get)
    {
        var columns = _issues.StartingWith($"{get.Project}-").ToLookup(issue => issue.Status);
        return [.. Enum.GetValues<Status>().Select(status => new Column(status, CardsOf(columns[status].OrderByDescending(issue => issue.Rank), get.Limit)))];
    }

    public Page<Card> Handle(FindIssues find)
    {
        var found = _issues.Where(issue =>
            (find.Project is null || issue.Project == find.Project)
            && (find.Status is null || issue.Status == find.Status)
            && (find.Assignee is null || issue.Assignee == find.Assignee)
            && (Matches(issue.Title) || Matches(issue.Notes) || Matches(issue.Id))).ToList();
        return CardsOf(found.OrderByDescending(issue => issue.Number), find.Limit);

        bool Matches(string text) => text.Contains(find.Text, StringComparison.OrdinalIgnoreCase);
    }

    public IssueDetails Handle(GetIssue get) =>
        new(_issues.GetValueOrDefault(get.Id), PageOf(_comments.StartingWith($"{get.Id}/").Reverse(), get.Limit));

    public Page<Notice> Handle(GetInbox get) => PageOf(_notices.StartingWith($"{Caller}/").OrderByDescending(notice => notice.At), get.Limit);

    private static Page<T> PageOf<T>(IEnumerable<T> rows, int limit) => new([.. rows.Take(limit)], rows.Count());

    private static Page<Card> CardsOf(IEnumerable<Issue> issues, int limit) =>
        new([.. issues.Take(limit).Select(issue => new Card(issue.Id, issue.Title, issue.Status, issue.Assignee, issue.Comments))], issues.Count());
}
