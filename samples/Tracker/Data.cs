using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace Tracker;

/// <summary>The state and the view of a workspace. Whatever keeps growing is in its tables instead.</summary>
public sealed record Workspace(string Name, string Owner, ImmutableList<string> Members, ImmutableList<Project> Projects, int LastNumber, Import? Import);

public sealed record Project(string Key, string Name);

public sealed record Import(string Project, int Done, int Total, bool HasFailed);

[JsonConverter(typeof(JsonStringEnumConverter<Status>))]
public enum Status
{
    Todo,
    Doing,
    Done,
}

/// <summary>A row with a key such as <c>WEB-12</c>. A column of the board begins with the highest rank.</summary>
public sealed record Issue(string Project, int Number, string Title, string Notes, Status Status, string? Assignee, string Author, long Rank, int Comments)
{
    public string Id => $"{Project}-{Number}";
}

/// <summary>A row with a key such as <c>WEB-12/000001</c>, so the comments of an issue share a prefix.</summary>
public sealed record Comment(int Number, string Author, string Text, DateTimeOffset At);

/// <summary>A row with a key such as <c>ann/WEB-12</c>, so an inbox has only the newest notice of each issue.</summary>
public sealed record Notice(string User, string Issue, string Title, string Author, string Text, DateTimeOffset At);

/// <summary>What a board or a list shows of an issue.</summary>
public sealed record Card(string Id, string Title, Status Status, string? Assignee, int Comments);

public sealed record Column(Status Status, Page<Card> Cards);

public sealed record IssueDetails(Issue? Issue, Page<Comment> Comments);

/// <summary>The first items of a longer list.</summary>
public sealed record Page<T>(ImmutableArray<T> Items, int Total);
