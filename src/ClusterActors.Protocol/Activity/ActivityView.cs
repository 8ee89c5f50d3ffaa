using System.Text.Json;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Protocol.Activity;

/// <summary>The parameter <c>activity</c> of the reply to an <see cref="ActivityRequest"/>, as JSON. One worker's report has the same form.</summary>
/// <param name="Workers">The node ids of the workers that have reported.</param>
/// <param name="Silent">The node ids of the workers that were asked and have not replied.</param>
/// <param name="Hubs">The hubs that have been used since a worker started.</param>
/// <param name="HubTimeline">The calls of all hubs.</param>
/// <param name="Rooms">The calls of each room type on each worker.</param>
/// <param name="RoomTimeline">The calls of all rooms.</param>
/// <param name="Jobs">The jobs that are running or due.</param>
/// <param name="Projections">How far the projections are behind.</param>
/// <param name="BusiestRooms">The rooms with the most calls. It is empty without details.</param>
/// <param name="Errors">The latest kinds of errors, beginning with the newest.</param>
internal sealed record ActivityView(
    string[] Workers,
    string[] Silent,
    HubActivity[] Hubs,
    Timeline HubTimeline,
    RoomActivity[] Rooms,
    Timeline RoomTimeline,
    JobActivity Jobs,
    ProjectionActivity[] Projections,
    BusyRoom[] BusiestRooms,
    RecentError[] Errors)
{
    public const int MaxBusyRooms = 10;
    public const int MaxErrors = 20;

    private const string Name = "activity";

    /// <summary>Adds up the reports of several workers.</summary>
    public static ActivityView Merge(IReadOnlyCollection<ActivityView> views, IEnumerable<string> silent) => new(
        [.. views.SelectMany(view => view.Workers).Order(StringComparer.Ordinal)],
        [.. silent.Order(StringComparer.Ordinal)],
        SumByName(views.SelectMany(view => view.Hubs), hub => hub.Name, HubActivity.Sum),
        Timeline.Sum(views.Select(view => view.HubTimeline)),
        [.. views.SelectMany(view => view.Rooms)],
        Timeline.Sum(views.Select(view => view.RoomTimeline)),
        new JobActivity(views.Sum(view => view.Jobs.Running), views.Sum(view => view.Jobs.Waiting)),
        SumByName(views.SelectMany(view => view.Projections), projection => projection.Name, ProjectionActivity.Sum),
        [.. views.SelectMany(view => view.BusiestRooms).OrderByDescending(room => room.CallsPerSecond).Take(MaxBusyRooms)],
        RecentError.Merge(views.SelectMany(view => view.Errors)));

    /// <summary>Adds up the items that have the same name, and orders the sums by it.</summary>
    public static TSum[] SumByName<T, TSum>(IEnumerable<T> items, Func<T, string> nameOf, Func<IGrouping<string, T>, TSum> sum) =>
        [.. items.GroupBy(nameOf).OrderBy(same => same.Key, StringComparer.Ordinal).Select(sum)];

    /// <summary>Parses the JSON form; returns null if it is malformed.</summary>
    public static ActivityView? Parse(string? json)
    {
        try
        {
            return json is null ? null : JsonSerializer.Deserialize(json, RoomsJsonContext.Default.ActivityView);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Reads a successful reply; returns null if it is malformed.</summary>
    public static ActivityView? Read(Reply reply) => Parse(reply.Find(Name));

    public string ToJson() => JsonSerializer.Serialize(this, RoomsJsonContext.Default.ActivityView);

    public Reply ToReply() => Reply.Done(new Parameter(Name, ToJson()));
}

/// <summary>A hub, with the rate of the messages that it sends.</summary>
internal sealed record HubActivity(string Name, double MessagesPerSecond, MethodActivity[] Methods)
{
    public static HubActivity Sum(IGrouping<string, HubActivity> reports) => new(
        reports.Key,
        reports.Sum(hub => hub.MessagesPerSecond),
        ActivityView.SumByName(reports.SelectMany(hub => hub.Methods), method => method.Name, MethodActivity.Sum));
}

/// <summary>A method of a hub, with the number of its open streams.</summary>
internal sealed record MethodActivity(string Name, long Streams, CallFigures Figures)
{
    public static MethodActivity Sum(IGrouping<string, MethodActivity> reports) =>
        new(reports.Key, reports.Sum(method => method.Streams), CallFigures.Sum([.. reports.Select(method => method.Figures)]));
}

/// <summary>The calls of one room type on one worker.</summary>
internal sealed record RoomActivity(string Type, string Node, CallFigures Figures);

/// <summary>The HTTP API returns it as it is.</summary>
internal sealed record JobActivity(
    [Description("The jobs that are running.")] int Running,
    [Description("The jobs that are due, and wait for others to end.")] int Waiting);

/// <summary>What viewers may see of a <see cref="ProjectionStatus"/>. The HTTP API returns it as it is.</summary>
internal sealed record ProjectionActivity(
    [Description("The room type and the name of the class.")] string Name,
    [Description("The rooms that wait for their delivery. Two workers can count the same room.")] int Pending,
    [Description("The age of the oldest change that is not delivered, in milliseconds.")] long LagMs,
    [Description("The rooms that have failed in a batch of their own. Two workers can count the same room.")] int Failing,
    [Description("Whether all existing rooms are being delivered. The other figures do not include those that wait for that.")] bool IsRebuilding = false)
{
    public static ProjectionActivity Sum(IGrouping<string, ProjectionActivity> reports) => new(
        reports.Key,
        reports.Sum(report => report.Pending),
        reports.Max(report => report.LagMs),
        reports.Sum(report => report.Failing),
        reports.Any(report => report.IsRebuilding));
}

/// <summary>The HTTP API returns it as it is.</summary>
internal sealed record BusyRoom(
    [Description("The room type.")] string Type,
    [Description("The room's id.")] string Id,
    [Description("Node id of the worker that runs it.")] string Node,
    [Description("Its calls per second in the last 10 seconds.")] double CallsPerSecond);
