using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Rooms;

/// <summary>The rooms of one worker or of a fleet. It is the parameter <c>rooms</c> of the reply to action 80, as JSON.</summary>
/// <param name="Workers">The workers that have rooms and replied, ordered by node id.</param>
/// <param name="Silent">The node ids of those that did not reply.</param>
/// <param name="Running">The requested running rooms, ordered by type and id.</param>
/// <param name="Stored">What the requested room has stored; null if nothing.</param>
internal sealed record RoomsView(IReadOnlyList<RoomWorker> Workers, IReadOnlyList<string> Silent, IReadOnlyList<RunningRoom> Running, SavedRoom? Stored = null)
{
    /// <summary>How many subscribers or one-way calls a list has at most.</summary>
    internal const int MaxItems = 50;

    private const string Name = "rooms";

    /// <summary>The view of a fleet without rooms.</summary>
    public static RoomsView Empty { get; } = new([], [], []);

    /// <summary>The node id of the worker that assigns rooms to workers; null if there is none.</summary>
    public string? Coordinator { get; init; }

    /// <summary>The outcome of a deletion; null if none was requested, or no worker has executed it.</summary>
    public DeletedRooms? Deleted { get; init; }

    /// <summary>The stored rooms with the requested prefix; null if none was requested, or no worker has listed them.</summary>
    public SavedRooms? Saved { get; init; }

    /// <summary>The requested page of a table; null if none was requested, or no worker has read it.</summary>
    public SavedRows? Rows { get; init; }

    /// <summary>The subscribers of the requested room; null if no worker has listed them.</summary>
    [JsonInclude]
    internal RoomSubscribers? Subscribers { get; set; }

    /// <summary>The outcome of a retry or a drop; null if none was requested, or no worker has executed it.</summary>
    [JsonInclude]
    internal ResolvedCalls? Resolved { get; set; }

    /// <summary>The schedules, if the request names no room; otherwise null.</summary>
    [JsonInclude]
    internal RoomSchedule[]? Schedules { get; set; }

    /// <summary>The room types that have set work aside, if the request names no room; otherwise null.</summary>
    [JsonInclude]
    internal SetAsideFigures[]? SetAside { get; set; }

    /// <summary>The jobs that wait for another attempt after a failure, if the request names no room; otherwise null.</summary>
    [JsonInclude]
    internal FailingJobs? Failing { get; set; }

    /// <summary>The types of stored rooms that no worker has, if the request names no room and all workers have replied; otherwise null.</summary>
    [JsonInclude]
    internal string[]? UnregisteredTypes { get; set; }

    /// <summary>The watchers of the requested room on the workers that have replied.</summary>
    internal int Watchers => Workers.Sum(worker => worker.Watchers ?? 0);

    /// <summary>Combines the views of several workers.</summary>
    /// <param name="views">The views.</param>
    /// <param name="silent">The workers that sent none.</param>
    /// <param name="request">The request to which they replied.</param>
    public static RoomsView Merge(IReadOnlyCollection<RoomsView> views, IEnumerable<string> silent, RoomsRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        var running = views.SelectMany(view => view.Running).OrderBy(room => room.Type, StringComparer.Ordinal).ThenBy(room => room.Id, StringComparer.Ordinal);
        var registered = views.SelectMany(view => view.Workers).SelectMany(worker => worker.Types).Select(figures => figures.Type);
        var unregistered = views.Select(view => view.UnregisteredTypes).FirstOrDefault(types => types is not null);
        string[] missing = [.. silent.Order(StringComparer.Ordinal)];
        return new RoomsView(
            [.. views.SelectMany(view => view.Workers).OrderBy(worker => worker.Node, StringComparer.Ordinal)],
            missing,
            [.. request.Id is null ? running.Take(request.Count) : running],
            views.Select(view => view.Stored).FirstOrDefault(stored => stored is not null))
        {
            Deleted = views.Select(view => view.Deleted).FirstOrDefault(deleted => deleted is not null),
            Saved = views.Select(view => view.Saved).FirstOrDefault(saved => saved is not null),
            Rows = views.Select(view => view.Rows).FirstOrDefault(rows => rows is not null),
            Subscribers = views.Select(view => view.Subscribers).FirstOrDefault(subscribers => subscribers is not null),
            Resolved = views.Select(view => view.Resolved).FirstOrDefault(resolved => resolved is not null),
            Schedules = views.Select(view => view.Schedules).FirstOrDefault(schedules => schedules is not null),
            SetAside = views.Select(view => view.SetAside).FirstOrDefault(figures => figures is not null),
            Failing = views.Select(view => view.Failing).FirstOrDefault(jobs => jobs is not null),
            UnregisteredTypes = missing is [] ? unregistered?.Except(registered).ToArray() : null,
        };
    }

    /// <summary>Parses the JSON form; returns null if it is malformed.</summary>
    public static RoomsView? Parse(string? json)
    {
        try
        {
            return json is null ? null : JsonSerializer.Deserialize(json, RoomsJsonContext.Default.RoomsView);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Reads a successful reply; returns null if it is malformed.</summary>
    public static RoomsView? Read(Reply reply)
    {
        ArgumentNullException.ThrowIfNull(reply);
        return Parse(reply.Find(Name));
    }

    /// <summary>Returns the JSON form.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, RoomsJsonContext.Default.RoomsView);

    /// <summary>Converts this view to a reply.</summary>
    public Reply ToReply() => Reply.Done(new Parameter(Name, ToJson()));
}

/// <summary>The rooms of one worker.</summary>
/// <param name="Node">The worker's node id.</param>
/// <param name="HasLease">Whether it may run rooms now.</param>
/// <param name="OverdueAlarms">The alarms in its part of the alarm index that are late.</param>
/// <param name="Types">Its figures for each room type.</param>
internal sealed record RoomWorker(string Node, bool HasLease, long OverdueAlarms, IReadOnlyList<RoomTypeFigures> Types)
{
    /// <summary>Why the worker cannot use the store of its rooms; null if it can.</summary>
    public string? Problem { get; init; }

    /// <summary>Why it holds jobs, schedules and alarms; null if it runs them.</summary>
    [JsonInclude]
    internal string? Held { get; set; }

    /// <summary>Its watchers of the requested room; null if it has none.</summary>
    [JsonInclude]
    internal int? Watchers { get; set; }
}

/// <summary>The outcome of one request to delete rooms.</summary>
/// <param name="Count">How many of the deleted rooms had state or alarms.</param>
/// <param name="Next">Where the next page begins; null after the last.</param>
/// <param name="Problem">Why not all rooms of the page were deleted.</param>
internal sealed record DeletedRooms(int Count, string? Next = null, string? Problem = null);

/// <summary>One page of the rooms that have state or alarms.</summary>
internal sealed class SavedRooms
{
    /// <summary>The ids of the rooms, in the order of the store.</summary>
    public required IReadOnlyList<string> Ids { get; init; }

    /// <summary>Those of them that cannot be read.</summary>
    public required IReadOnlyList<string> Unreadable { get; init; }

    /// <summary>Where the next page begins; null after the last.</summary>
    public string? Next { get; init; }

    /// <summary>Why the store cannot be listed.</summary>
    public string? Problem { get; init; }
}

/// <summary>The figures of one room type on one worker. All but <paramref name="Live"/> count from the worker's start.</summary>
/// <param name="Type">The room type.</param>
/// <param name="Live">The rooms in memory.</param>
/// <param name="Calls">The calls that have run.</param>
/// <param name="Failures">Those of them that failed.</param>
/// <param name="DurationMs">Their total duration in milliseconds.</param>
internal sealed record RoomTypeFigures(string Type, long Live, long Calls, long Failures, double DurationMs);

/// <summary>A room that is in memory.</summary>
/// <param name="Type">The room's type.</param>
/// <param name="Id">The room's id.</param>
/// <param name="Node">The worker that runs it.</param>
internal sealed record RunningRoom(string Type, string Id, string Node);

/// <summary>What a room has saved.</summary>
/// <param name="State">The state's JSON in UTF-8; empty if there is none. It is base64 on the wire, which bounds its size there.</param>
/// <param name="Alarms">When each alarm is due.</param>
/// <param name="Problem">Why the record or the store cannot be read.</param>
internal sealed record SavedRoom(ReadOnlyMemory<byte> State, IReadOnlyDictionary<string, DateTimeOffset> Alarms, string? Problem = null)
{
    /// <summary>Its undelivered one-way calls.</summary>
    [JsonInclude]
    internal RoomCalls? Calls { get; set; }

    /// <summary>Its jobs.</summary>
    [JsonInclude]
    internal RoomJob[]? Jobs { get; set; }

    /// <summary>Those of the <see cref="Alarms"/> that wait for an operator.</summary>
    [JsonInclude]
    internal string[]? SetAsideAlarms { get; set; }

    /// <summary>Its tables that have rows.</summary>
    [JsonInclude]
    internal SavedTable[]? Tables { get; set; }

    /// <summary>Its history; null if it has none.</summary>
    [JsonInclude]
    internal RoomHistory? History { get; set; }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(RoomsView)), JsonSerializable(typeof(JobsView)), JsonSerializable(typeof(ProjectionsView))]
[JsonSerializable(typeof(Activity.ActivityView))]
internal sealed partial class RoomsJsonContext : JsonSerializerContext;
