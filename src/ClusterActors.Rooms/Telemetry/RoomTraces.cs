using System.Diagnostics;
using System.Diagnostics.Metrics;
using ClusterActors.Core.Telemetry;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Telemetry;

/// <summary>A span that has started. Disposing of it ends it, and never throws.</summary>
internal sealed class RoomSpan(Activity activity, RoomTraces traces) : IDisposable
{
    public Activity Activity => activity;

    /// <summary>Gives the span the error status.</summary>
    public void Fail(Exception failure) => activity
        .SetStatus(ActivityStatusCode.Error, ThrownExceptions.Readable(failure, "The code").Message).SetTag("error.type", failure.GetType().FullName);

    public RoomSpan SetTag(string name, object? value)
    {
        activity.SetTag(name, value);
        return this;
    }

    public void Dispose()
    {
        try
        {
            activity.Stop();
        }
        catch (Exception failure)
        {
            traces.Report(failure);
        }
    }
}

/// <summary>Starts the spans of rooms. Without a listener, it starts none, so that no <see cref="TraceOrigin"/> is stored.</summary>
/// <remarks>
/// A span's parent is always the origin that came with its work, and never the ambient activity of the thread that runs it. Stored work can
/// cause more of itself for ever, so a trace ends after <see cref="TraceOrigin.MaxHops"/>. The application's samplers and processors run when a
/// span starts and ends, and their exceptions are only reported. The parent of a call is its caller, and that of a save is each turn that
/// shares the write. The parent of an alarm, or of an attempt of a job or a one-way call, is the turn that has started it. An alarm that
/// sets itself again or has failed 17 times, and a run of a schedule, begin a trace with links to their causes. A projection's batch links
/// to at most 16 changes of a room, after a crash to the last one, and in a rebuild to none. A job that is canceled by a move is no error.
/// A stored origin adds about 100 bytes to the room's record. Timers, views and calls to the fleet store have no spans.
/// </remarks>
/// <param name="meter">The meter of the node that reports them.</param>
internal sealed class RoomTraces(Meter meter)
{
    private const string IdTag = "clusteractors.room.id";
    private const string HopsProperty = "clusteractors.hops";

    // The default limit of the OpenTelemetry specification.
    private const int MaxLinks = 128;

    private static readonly ActivitySource? Source = CreateSource();

    /// <summary>The origin for what the calling code starts; <see langword="null"/> if that code is in no trace.</summary>
    public static TraceOrigin? Current => OriginOf(Activity.Current);

    private static bool HasListeners => Source?.HasListeners() == true;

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

    public RoomSpan? StartCall(RoomRequest request)
    {
        if (!HasListeners)
            return null;
        var name = $"{request.Room.Type} {request.Body.Name}";
        var span = request.Body is OneWayRequest
            ? StartHop(name, request.Trace)
            : Start(name, ActivityKind.Server, ContextOf(request.Trace), request.Trace?.Hops ?? 0);
        return span?.SetTag(IdTag, request.Room.Id);
    }

    public RoomSpan? StartAlarm(RoomKey room, string name, Alarm alarm) => HasListeners
        ? StartHop($"{room.Type} alarm", alarm.Trace)?.SetTag(IdTag, room.Id).SetTag("clusteractors.alarm.name", name)
        : null;

    /// <param name="room">The job's room.</param>
    /// <param name="name">The job's name.</param>
    /// <param name="attempt">The number of the attempt; <see langword="null"/> for a <see cref="Jobs.ScheduleGuest"/>, which does not know it.</param>
    /// <param name="origin">The turn that has started the job.</param>
    public RoomSpan? StartJob(RoomKey room, string name, int? attempt, TraceOrigin? origin) => HasListeners
        ? StartHop($"{room.Type} job", origin)?.SetTag(IdTag, room.Id).SetTag("clusteractors.job.name", name).SetTag("clusteractors.job.attempt", attempt)
        : null;

    /// <summary>Starts the span of a projection's batch. It joins the trace of a single change, and links to several.</summary>
    /// <param name="projection">The projection.</param>
    /// <param name="rooms">The number of its rooms.</param>
    /// <param name="changes">The traced turns among their changes.</param>
    /// <param name="isRetry">Whether the rooms have failed before. Retries have no end, so they only link.</param>
    public RoomSpan? StartBatch(ProjectionClass projection, int rooms, IEnumerable<TraceOrigin> changes, bool isRetry)
    {
        if (!HasListeners)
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
    public void RecordSave(string type, List<ActivityContext> turns, DateTimeOffset start, string? problem)
    {
        foreach (var turn in turns)
        {
            using var save = Start($"{type} save", ActivityKind.Internal, turn, hops: 0, start: start);
            if (problem is not null)
                save?.Activity.SetStatus(ActivityStatusCode.Error, problem);
        }
    }

    public void Report(Exception failure) => ListenerFailures.Report(TelemetrySignal.Traces, failure, meter);

    // The constructor asks each listener whether it wants the source.
    private static ActivitySource? CreateSource()
    {
        try
        {
            return new ActivitySource("ClusterActors.Rooms");
        }
        catch (Exception failure)
        {
            ListenerFailures.Report(TelemetrySignal.Traces, failure);
            return null;
        }
    }

    // OpenTelemetry passes the decision not to sample a trace on only if the parent is remote.
    private static ActivityContext ContextOf(TraceOrigin? origin) =>
        ActivityContext.TryParse(origin?.Parent, traceState: null, isRemote: true, out var context) ? context : default;

    private RoomSpan? StartHop(string name, TraceOrigin? origin) => origin is { Hops: >= 0 and < TraceOrigin.MaxHops }
        ? Start(name, ActivityKind.Consumer, ContextOf(origin), origin.Hops + 1)
        : StartLinked(name, origin is null ? [] : [origin]);

    private RoomSpan? StartLinked(string name, List<TraceOrigin> origins) => Start(
        name,
        ActivityKind.Consumer,
        parent: default,
        hops: 0,
        [.. origins.Select(ContextOf).Where(context => context != default).Select(context => new ActivityLink(context))]);

    private RoomSpan? Start(string name, ActivityKind kind, ActivityContext parent, int hops, ActivityLink[]? links = null, DateTimeOffset? start = null)
    {
        Activity? span = null;
        try
        {
            // The span has started when a listener throws, so it is still used and ended.
            Activity.Current = null;
            span = Source?.CreateActivity(name, kind, parent, links: links);
            if (hops > 0)
                span?.SetCustomProperty(HopsProperty, hops);
            if (start is { } time)
                span?.SetStartTime(time.UtcDateTime);
            span?.Start();
        }
        catch (Exception failure)
        {
            Report(failure);
        }

        return span is null ? null : new RoomSpan(span, this);
    }
}
