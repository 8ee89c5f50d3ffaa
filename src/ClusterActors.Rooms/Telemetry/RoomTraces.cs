using System.Diagnostics;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Telemetry;

/// <summary>Starts the spans of rooms. Without a listener, it starts none, so that no <see cref="TraceOrigin"/> is stored.</summary>
/// <remarks>
/// A span's parent is always the origin that came with its work, and never the ambient activity of the thread that runs it. Stored work can
/// cause more of itself for ever, so a trace ends after <see cref="TraceOrigin.MaxHops"/>.
/// </remarks>
internal static class RoomTraces
{
    private const string IdTag = "clusteractors.room.id";
    private const string HopsProperty = "clusteractors.hops";

    // The default limit of the OpenTelemetry specification.
    private const int MaxLinks = 128;

    private static readonly ActivitySource Source = new("ClusterActors.Rooms");

    /// <summary>The origin for what the calling code starts; <see langword="null"/> if that code is in no trace.</summary>
    public static TraceOrigin? Current => OriginOf(Activity.Current);

    public static TraceOrigin? OriginOf(Activity? span)
    {
        if (span is not { IdFormat: ActivityIdFormat.W3C, Id: { } id })
            return null;
        for (var ancestor = span; ancestor is not null; ancestor = ancestor.Parent)
        {
            if (ancestor.GetCustomProperty(HopsProperty) is int hops)
                return new TraceOrigin(id, hops);
        }

        return new TraceOrigin(id);
    }

    public static Activity? StartCall(RoomRequest request)
    {
        if (!Source.HasListeners())
            return null;
        var name = $"{request.Room.Type} {request.Body.Name}";
        var span = request.Body is OneWayRequest
            ? StartHop(name, request.Trace)
            : Start(name, ActivityKind.Server, ContextOf(request.Trace), request.Trace?.Hops ?? 0);
        return span?.SetTag(IdTag, request.Room.Id);
    }

    public static Activity? StartAlarm(RoomKey room, string name, Alarm alarm) => Source.HasListeners()
        ? StartHop($"{room.Type} alarm", alarm.Trace)?.SetTag(IdTag, room.Id).SetTag("clusteractors.alarm.name", name)
        : null;

    /// <param name="room">The job's room.</param>
    /// <param name="name">The job's name.</param>
    /// <param name="attempt">The number of the attempt; <see langword="null"/> for a <see cref="Jobs.ScheduleGuest"/>, which does not know it.</param>
    /// <param name="origin">The turn that has started the job.</param>
    public static Activity? StartJob(RoomKey room, string name, int? attempt, TraceOrigin? origin) => Source.HasListeners()
        ? StartHop($"{room.Type} job", origin)?.SetTag(IdTag, room.Id).SetTag("clusteractors.job.name", name).SetTag("clusteractors.job.attempt", attempt)
        : null;

    /// <summary>Starts the span of a projection's batch. It joins the trace of a single change, and links to several.</summary>
    /// <param name="projection">The projection.</param>
    /// <param name="rooms">The number of its rooms.</param>
    /// <param name="changes">The traced turns among their changes.</param>
    /// <param name="isRetry">Whether the rooms have failed before. Retries have no end, so they only link.</param>
    public static Activity? StartBatch(ProjectionClass projection, int rooms, IEnumerable<TraceOrigin> changes, bool isRetry)
    {
        if (!Source.HasListeners())
            return null;
        var name = $"{projection.RoomType} projection";
        var origins = changes.Take(MaxLinks).ToList();
        var span = origins is [var only] && rooms == 1 && !isRetry ? StartHop(name, only) : StartLinked(name, origins);
        return span?.SetTag("clusteractors.projection", projection.Name).SetTag("clusteractors.projection.rooms", rooms);
    }

    /// <summary>Records a write that has ended as a span under each turn that shares it.</summary>
    /// <param name="type">The room type.</param>
    /// <param name="turns">The spans of the turns.</param>
    /// <param name="start">When the write has begun.</param>
    /// <param name="problem">Why the write was not committed; null if it was.</param>
    public static void RecordSave(string type, List<ActivityContext> turns, DateTimeOffset start, string? problem)
    {
        foreach (var turn in turns)
        {
            using var save = Source.StartActivity($"{type} save", ActivityKind.Internal, turn, startTime: start);
            if (problem is not null)
                save?.SetStatus(ActivityStatusCode.Error, problem);
        }
    }

    /// <summary>Gives a span the error status.</summary>
    public static void Fail(this Activity span, Exception failure) =>
        span.SetStatus(ActivityStatusCode.Error, failure.Message).SetTag("error.type", failure.GetType().FullName);

    private static Activity? StartHop(string name, TraceOrigin? origin) => origin is { Hops: >= 0 and < TraceOrigin.MaxHops }
        ? Start(name, ActivityKind.Consumer, ContextOf(origin), origin.Hops + 1)
        : StartLinked(name, origin is null ? [] : [origin]);

    private static Activity? StartLinked(string name, List<TraceOrigin> origins) => Start(
        name,
        ActivityKind.Consumer,
        parent: default,
        hops: 0,
        [.. origins.Select(ContextOf).Where(context => context != default).Select(context => new ActivityLink(context))]);

    private static Activity? Start(string name, ActivityKind kind, ActivityContext parent, int hops, ActivityLink[]? links = null)
    {
        Activity.Current = null;
        var span = Source.StartActivity(name, kind, parent, links: links);
        if (hops > 0)
            span?.SetCustomProperty(HopsProperty, hops);
        return span;
    }

    // OpenTelemetry passes the decision not to sample a trace on only if the parent is remote.
    private static ActivityContext ContextOf(TraceOrigin? origin) =>
        ActivityContext.TryParse(origin?.Parent, traceState: null, isRemote: true, out var context) ? context : default;
}
