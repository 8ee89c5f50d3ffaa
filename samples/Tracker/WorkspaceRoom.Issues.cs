namespace Tracker;

// The changes to issues. A call saves its rows and the state together, or nothing.
public sealed partial class WorkspaceRoom
{
    // The distance between ranks leaves space for the issues that users put between two others.
    private const long RankGap = 1 << 20;

    public string Handle(AddIssue add)
    {
        Require(HasProject(add.Project), $"There is no project {add.Project}.");
        AddIssues(add.Project, Caller!, [new(add.Title, Notes: "", add.Status)]);
        return $"{add.Project}-{State.LastNumber}";
    }

    public void Handle(SetTitle set)
    {
        var issue = IssueOf(set.Id);
        Require(issue.Title == set.Was, "Another member has just changed the title.");
        Put(issue with { Title = set.Title });
    }

    public void Handle(SetNotes set)
    {
        var issue = IssueOf(set.Id);
        Require(issue.Notes == set.Was, "Another member has just changed the notes.");
        Put(issue with { Notes = set.Notes });
    }

    public void Handle(AssignIssue assign)
    {
        var issue = IssueOf(assign.Id);
        Require(assign.Assignee is null || State.Members.Contains(assign.Assignee), $"{assign.Assignee} is not a member.");
        Put(issue with { Assignee = assign.Assignee });
        Notify(assign.Assignee, issue, "assigned this to you");
    }

    public void Handle(MoveIssue move)
    {
        var issue = IssueOf(move.Id);
        var others = _issues.StartingWith($"{issue.Project}-")
            .Where(other => other.Status == move.Status && other.Number != issue.Number).OrderByDescending(other => other.Rank).ToList();
        var index = others.FindIndex(other => other.Id == move.After) + 1;
        var (above, below) = (others.ElementAtOrDefault(index - 1)?.Rank, others.ElementAtOrDefault(index)?.Rank);
        var rank = ((above + below + 1) >> 1) ?? above - RankGap ?? below + RankGap ?? 0;
        Put(issue with { Status = move.Status, Rank = rank });

        // If the gap is used up, the issues above make space.
        while (--index >= 0 && others[index].Rank <= rank)
            Put(others[index] with { Rank = ++rank });
    }

    public void Handle(DeleteIssue delete)
    {
        _issues.Remove(delete.Id);
        foreach (var comment in _comments.StartingWith($"{delete.Id}/"))
            _comments.Remove(CommentKey(delete.Id, comment.Number));
        foreach (var notice in _notices.Where(notice => notice.Issue == delete.Id))
            _notices.Remove($"{notice.User}/{notice.Issue}");
    }

    public void Handle(AddComment add)
    {
        var issue = IssueOf(add.Id);
        var comment = new Comment(issue.Comments + 1, Caller!, add.Text, Now);
        _comments.Put(CommentKey(issue.Id, comment.Number), comment);
        Put(issue with { Comments = comment.Number });
        Notify(issue.Author, issue, $"wrote: {add.Text}");
        Notify(issue.Assignee, issue, $"wrote: {add.Text}");
    }

    public void Handle(DismissNotice dismiss)
    {
        // A notice that is newer than the one on the user's screen stays.
        var key = $"{Caller}/{dismiss.Issue}";
        if (_notices.GetValueOrDefault(key)?.At == dismiss.At)
            _notices.Remove(key);
    }

    private static string CommentKey(string issue, int number) => $"{issue}/{number:D6}";

    private void AddIssues(string project, string author, IEnumerable<NewIssue> issues)
    {
        var number = State.LastNumber;
        var rank = _issues.StartingWith($"{project}-").Max(issue => (long?)issue.Rank) ?? 0;
        foreach (var (title, notes, status) in issues)
            Put(new Issue(project, ++number, title, notes, status, Assignee: null, author, rank += RankGap, Comments: 0));
        Save(State with { LastNumber = number });
    }

    private void Notify(string? user, Issue issue, string text)
    {
        if (user is not null && user != Caller)
            _notices.Put($"{user}/{issue.Id}", new Notice(user, issue.Id, issue.Title, Caller!, text, Now));
    }

    private Issue IssueOf(string id) => _issues.GetValueOrDefault(id) ?? throw Refuse($"{id} has been deleted.");

    private void Put(Issue issue) => _issues.Put(issue.Id, issue);
}
