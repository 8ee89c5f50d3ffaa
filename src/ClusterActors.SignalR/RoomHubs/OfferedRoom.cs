using System.Text.Json;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Classes;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>What a hub offers of one room type. It changes only while the hub is mapped.</summary>
/// <param name="Class">The room type.</param>
/// <param name="Ids">Which of its rooms a page can name.</param>
/// <param name="Get">Returns the room with an id.</param>
internal sealed record OfferedRoom(RoomClass Class, RoomIds Ids, Func<string, IRoomRef> Get)
{
    public string Name => Class.Name;

    public bool HasRules => Class.Type.IsAssignableTo(typeof(IRoomAccess));

    public Dictionary<string, OfferedCall> Calls { get; } = new(StringComparer.Ordinal);

    public Dictionary<string, OfferedQuery> Queries { get; } = new(StringComparer.Ordinal);

    public OfferedView? View { get; set; }

    public OfferedHistory? History { get; set; }

    public OfferedOlder? Older { get; set; }

    public OfferedPresence? Presence { get; set; }

    public IEnumerable<Offer> Offers => Calls.Values.Concat<Offer?>([.. Queries.Values, View, History, Older, Presence]).OfType<Offer>();
}

/// <summary>One thing that a page can do with a room.</summary>
/// <param name="Name">Its name in metrics, traces and logs, such as <c>auction.Bid</c>.</param>
/// <param name="Policy">The authorization policy, if there is one.</param>
internal abstract record Offer(string Name, string? Policy)
{
    /// <summary>How long a stream relies on a check of the policy.</summary>
    public TimeSpan CheckInterval { get; set; }
}

/// <summary>Makes a call with a page's input and key, and returns the JSON of the reply. The token ends only the validation of the input.</summary>
internal delegate Task<object?> RunCall(IRoomRef room, JsonElement input, PageCaller caller, string key, CancellationToken cancellation = default);

/// <summary>A call. <c>Reply</c> is null if the call has none.</summary>
internal sealed record OfferedCall(string Name, string? Policy, AnnotatedType Input, AnnotatedType? Reply, RunCall Run) : Offer(Name, Policy);

/// <summary>Reads a page's input, and returns the changes of the query's result.</summary>
internal delegate ValueTask<IAsyncEnumerable<RoomChange>> OpenQuery(IRoomRef room, JsonElement input, PageCaller caller, CancellationToken cancellation);

/// <summary>A query that a page can watch.</summary>
internal sealed record OfferedQuery(string Name, string? Policy, AnnotatedType Input, AnnotatedType Result, OpenQuery Open) : Offer(Name, Policy);

/// <summary>A view. <c>Viewer</c> is empty for a shared view, and null for the user's own.</summary>
internal sealed record OfferedView(string Name, string? Policy, AnnotatedType Type, string? Viewer) : Offer(Name, Policy);

/// <summary>A history. <c>Open</c> takes the number of the page's last entry.</summary>
internal sealed record OfferedHistory(
    string Name, string? Policy, AnnotatedType Entry, Func<IRoomRef, long, CancellationToken, IAsyncEnumerable<HistoryChange<JsonElement>>> Open)
    : Offer(Name, Policy);

/// <summary>The older entries of a history. <c>Read</c> takes the number before which they are, and their maximum count.</summary>
internal sealed record OfferedOlder(
    string Name, string? Policy, Func<IRoomRef, long?, int, CancellationToken, IAsyncEnumerable<HistoryChange<JsonElement>>> Read)
    : Offer(Name, Policy);

/// <summary>The users who are present.</summary>
internal sealed record OfferedPresence(string Name, string? Policy) : Offer(Name, Policy);
