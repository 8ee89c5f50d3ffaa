using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations;
using ClusterActors.Rooms;

namespace Tracker;

// The queries that a page watches. For more items, it watches the same query with a higher limit.

public sealed class LimitAttribute() : RangeAttribute(1, 1000);

public sealed record GetBoard(string Project, [Limit] int Limit) : IRoomQuery<Column[]>;

public sealed record FindIssues([MaxLength(200)] string Text, string? Project, Status? Status, string? Assignee, [Limit] int Limit) : IRoomQuery<Page<Card>>;

public sealed record GetIssue(string Id, [Limit] int Limit) : IRoomQuery<IssueDetails>;

public sealed record GetInbox([Limit] int Limit) : IRoomQuery<Page<Notice>>;

// The calls of a page. Each changes one thing, so that it cannot undo another member's change to the same issue.

public sealed record AddIssue(string Project, Status Status, [Required, MaxLength(200)] string Title) : IRoomCall<string>;

/// <summary>Replaces the title that the user has seen, which is <paramref name="Was"/>.</summary>
public sealed record SetTitle(string Id, [Required, MaxLength(200)] string Title, string Was) : IRoomCall;

public sealed record SetNotes(string Id, [MaxLength(4000)] string Notes, string Was) : IRoomCall;

public sealed record AssignIssue(string Id, string? Assignee) : IRoomCall;

/// <summary>Puts an issue after another one. If the column does not have that one, the issue goes to the top.</summary>
public sealed record MoveIssue(string Id, Status Status, string? After) : IRoomCall;

public sealed record DeleteIssue(string Id) : IRoomCall;

public sealed record AddComment(string Id, [Required, MaxLength(1000)] string Text) : IRoomCall;

public sealed record DismissNotice(string Issue, DateTimeOffset At) : IRoomCall;

public sealed record AddProject([Required, MaxLength(40)] string Name) : IRoomCall;

public sealed record AddMember([Required, RegularExpression(DemoLogin.UserPattern, ErrorMessage = DemoLogin.UserRule)] string User) : IRoomCall;

public sealed record RemoveMember(string User) : IRoomCall;

public sealed record StartImport(string Project, [Range(1, 5000)] int Count) : IRoomCall;

public sealed record DeleteWorkspace : IRoomCall;

// Program.cs does not offer these, so only the server can call them.

public sealed record OpenWorkspace(string Name, string Owner) : IRoomCall;

/// <summary>Adds the issues if the import has reached the position <paramref name="Start"/>. Replies with the next position.</summary>
public sealed record ImportIssues(int Start, ImmutableArray<NewIssue> Issues) : IRoomCall<int>;

public sealed record NewIssue(string Title, string Notes, Status Status);
