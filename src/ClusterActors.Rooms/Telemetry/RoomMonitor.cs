using System.Diagnostics.Metrics;
using Akka.Event;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Telemetry;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Telemetry;

/// <summary>The metrics and the log of a worker's rooms. Thread-safe.</summary>
internal sealed class RoomMonitor : IDisposable
{
    public const string TypeTag = "clusteractors.room.type";

    private static readonly double[] Buckets = [0.0001, 0.0005, 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10, 30];

    private readonly RoomClock _clock;
    private readonly ILoggingAdapter _log;
    private readonly LogThrottle _throttle;

    // It has a kind for each room, and many of those would push the node's other lines out of the shared throttle.
    private readonly LogThrottle _byRoom;
    private readonly GuardedCounter _failures;
    private readonly GuardedCounter _callErrors;
    private readonly GuardedCounter _appended;
    private readonly GuardedCounter _evictions;
    private readonly GuardedCounter _overflows;
    private readonly GuardedCounter _periodicFailures;
    private readonly GuardedHistogram _duration;

    public RoomMonitor(RoomClock clock, RoomHosting hosting, Meter meter, ILoggingAdapter log, LogThrottle throttle)
    {
        _clock = clock;
        _log = log;
        _throttle = throttle;
        _byRoom = new LogThrottle(_clock.Provider);
        _appended = Counter("clusteractors.rooms.history.entries", "{entry}", "Entries that rooms on this worker have appended.");
        _evictions = Counter("clusteractors.rooms.evictions", "{room}", "Idle rooms that were stopped early because memory was short.");
        hosting.Changed += LogHosting;
        _failures = Counter("clusteractors.rooms.failures", "{failure}", "Failures in the rooms on this worker, by what failed.");
        _callErrors = Counter("clusteractors.rooms.call.errors", "{call}", "Calls from this worker that ended with an exception, by error.");
        _overflows = Counter("clusteractors.rooms.link.overflows", "{message}", "Requests and replies that did not fit into the queue for another worker.");
        _periodicFailures = Counter("clusteractors.rooms.periodic.failures", "{failure}", "Passes of periodic work that have thrown.");
        _duration = new(meter.CreateHistogram(
            "clusteractors.rooms.call.duration",
            "s",
            "Time from the start of a call in its room to its reply, including the save.",
            tags: null,
            new InstrumentAdvice<double> { HistogramBucketBoundaries = Buckets }));
        Traces = new RoomTraces(meter);
        Health = new RoomHealth(clock, hosting);

        GuardedCounter Counter(string name, string unit, string description) => new(meter.CreateCounter<long>(name, unit, description));
    }

    public RoomTraces Traces { get; }

    public RoomHealth Health { get; }

    /// <summary>The latest failures, for the dashboard.</summary>
    public ErrorLog Errors { get; } = new();

    /// <summary>Receives the arguments of <see cref="Failed"/>, so that a user's test sees a failure that no caller does.</summary>
    public Action<RoomKey, string, object>? OnFailure { get; set; }

    public static KeyValuePair<string, object?> Tag(string name, string value) => new(name, value);

    /// <summary>Counts a call that has run.</summary>
    /// <param name="type">The room type.</param>
    /// <param name="started">The <see cref="RoomClock.Timestamp"/> of its start.</param>
    public void CallEnded(RoomType type, long started)
    {
        var duration = type.CountCall(started, _clock.Timestamp);
        if (_duration.Enabled)
            _duration.Record(duration.TotalSeconds, Tag(TypeTag, type.Name));
    }

    public void Appended(RoomType type, int entries) => _appended.Add(entries, Tag(TypeTag, type.Name));

    public void Evicted(RoomType type) => _evictions.Add(1, Tag(TypeTag, type.Name));

    public void StopsIdleRooms(MemoryUse use) => _throttle.Log(
        _log, LogLevel.WarningLevel, "rooms evicted", "Memory is short, so idle rooms stop before their IdleTimeout: {Use}", use.ToString());

    public void MemoryChanged(bool isExhausted, MemoryUse use)
    {
        if (isExhausted)
            _log.Error("Memory is exhausted, so rooms are refused with Overloaded: {Use}. Add memory or instances", use.ToString());
        else
            _log.Info("Memory is available, and rooms start again: {Use}", use.ToString());
    }

    /// <summary>Counts an exception that a caller gets.</summary>
    /// <param name="type">The room type.</param>
    /// <param name="id">The room's id; null if the call concerns several rooms.</param>
    /// <param name="failure">The exception.</param>
    public void CallFailed(string type, string? id, RoomException failure)
    {
        var error = failure.Error.ToString();
        _callErrors.Add(1, Tag(TypeTag, type), Tag("error.type", error));

        // A room that has thrown has reported that itself.
        if (failure.ExceptionType is null)
            Errors.Add(_clock.Timestamp, new ErrorKind("caller", type, "call", error), failure.Message, id);
    }

    /// <summary>Counts and logs a failure in a room.</summary>
    /// <param name="type">The room type.</param>
    /// <param name="id">The room's id.</param>
    /// <param name="operation">What failed: one of a few constant words, which become a tag of the metric.</param>
    /// <param name="problem">A description or an exception.</param>
    public void Failed(RoomType type, string id, string operation, object problem) =>
        Report(type, id, operation, problem, _throttle, $"room {type.Name} {operation} {problem.GetType().Name}");

    /// <summary>Like <see cref="Failed"/>, for a projection. The error has the type of its cause.</summary>
    public void ProjectionFailed(RoomType type, string id, string problem, Exception cause) =>
        Report(type, id, "project", new InvalidOperationException(problem, cause), _throttle, $"room {type.Name} project {cause.GetType().Name}", cause);

    /// <summary>Like <see cref="Failed"/>, for code that does not end or is given up, and for a lost save. Each room gets a line of its own.</summary>
    public void Stuck(RoomType type, string id, string operation, string problem) =>
        Report(type, id, operation, problem, _byRoom, $"{type.Name}/{id} {problem}");

    /// <summary>Like <see cref="Failed"/>, for an attempt of a one-way call. Each target gets a line of its own.</summary>
    public void SendFailed(RoomType type, string id, OneWayCall call, string problem) => Report(type, id, "send", problem, _byRoom, $"send {call.Target}");

    /// <summary>Counts and logs a one-way call that now waits for an operator. Each call gets a line of its own.</summary>
    public void SetAside(RoomType type, string id, OneWayCall call, string problem) => Report(
        type,
        id,
        "deliver",
        $"{problem} After attempt {call.Failures} it is set aside as {call.Key}, and later calls go on. Use 'clusteractors rooms retry' or 'rooms drop'.",
        _byRoom,
        call.Key);

    /// <summary>Logs that a state has a member that this code does not know. After a rename, it explains the missing value.</summary>
    public void KeepsUnknown(RoomKey room, string member) => _throttle.Log(
        _log,
        LogLevel.InfoLevel,
        $"room {room.Type} unknown member",
        "Room {RoomType}/{RoomId}: its state has the member {Member}, which this release does not know. The member is kept",
        room.Type, room.Id, Wording.WithoutControls(member));

    /// <summary>Writes the audit line of an operator's rebuild of a projection.</summary>
    public void Rebuilds(string projection, string? by) =>
        _log.Info("audit: projections rebuild {Projection} by {By}", projection, Wording.Name(by ?? "unknown"));

    /// <summary>Logs the end of a <see cref="Projections.ProjectionPass"/>.</summary>
    public void Projected(string projection, long delivered, long failed) => _log.Info(
        "The projection {Projection} has received {Delivered} existing rooms. {Failed} have failed, and are tried again", projection, delivered, failed);

    public void RemovesRows(string projection, long version, long rooms) => _log.Info(
        "The projection {Projection} removes the rows of missing rooms, which have a version below {Version}. This fleet has delivered {Rooms} rooms",
        projection, version, rooms);

    /// <summary>Logs why a <see cref="Projections.ProjectionPass"/> has ended without removing rows.</summary>
    public void KeepsRows(string projection, string reason, bool isExpected)
    {
        const string Line = "The projection {Projection} has not removed the rows of missing rooms, {Reason}";
        if (isExpected)
            _log.Info(Line, projection, reason);
        else
            _log.Warning(Line, projection, reason);
    }

    public void RestartsForScope(RoomType type, Type service) => _throttle.Log(
        _log,
        LogLevel.WarningLevel,
        $"room {type.Name} scope",
        "A room of the type {RoomType} restarts after each refusal or failure, because it holds the scoped service {Service}. Get that from CallServices",
        type.Name,
        service.Name);

    public void CannotTrackQueries(RoomType type, string field) => _throttle.Log(
        _log,
        LogLevel.InfoLevel,
        $"room {type.Name} untracked",
        "Rooms of the type {RoomType} run all watched queries after each turn, because their field {Field} can change. Get a service from CallServices",
        type.Name,
        field);

    public void ThreadsBlocked(int threads) => _throttle.Log(
        _log,
        LogLevel.WarningLevel,
        "rooms block threads",
        "All {Threads} threads of the pool are blocked, or get no CPU. Unless the machine is overloaded, await instead of blocking in rooms and jobs",
        threads);

    /// <summary>Writes the audit line of an operator's deletion.</summary>
    public void Deleted(RoomsRequest request, int count) => _log.Info(
        "audit: rooms delete {RoomType} {RoomId} by {By}: {Count} deleted", request.Type, request.Id ?? "--all", Wording.Name(request.By ?? "unknown"), count);

    /// <summary>Writes the audit line of an operator's decision about calls that were set aside.</summary>
    public void Resolved(RoomsRequest request, int count) => _log.Info(
        "audit: rooms {Action} {RoomType} {RoomId} {Key} by {By}: {Count} calls",
        request.Resolve, request.Type, request.Id, request.Key ?? "--all", Wording.Name(request.By ?? "unknown"), count);

    /// <summary>Writes the audit line of an operator's order about jobs or a schedule, also if it has failed.</summary>
    public void Ordered(JobsRequest request, JobsView outcome) => _log.Info(
        "audit: jobs {Action} {Subject} by {By}: {Outcome}",
        WireNames.Of(request.Order!.Value),
        request.Subject,
        Wording.Name(request.By ?? "unknown"),
        outcome switch
        {
            { Failure: null, Count: null } => "done",
            { Failure: null } => $"{outcome.Count} changed",
            { Failure: var (code, problem), Count: > 0 } => $"{outcome.Count} changed, {code}: {Wording.WithoutControls(problem)}",
            { Failure: var (code, problem) } => $"{code}: {Wording.WithoutControls(problem)}",
        });

    /// <summary>Counts and logs a pass of a <see cref="PeriodicTask"/> that has thrown.</summary>
    public void PeriodicTaskFailed(string task, Exception failure)
    {
        _periodicFailures.Add(1, Tag("clusteractors.task", task));
        _throttle.Log(_log, LogLevel.WarningLevel, $"rooms periodic {task}", "Cannot {Task}, which is tried again: {Problem}", task, failure);
    }

    public void LinkOverflowed(string worker)
    {
        _overflows.Add(1);
        _throttle.Log(
            _log,
            LogLevel.WarningLevel,
            "room link",
            "Too many calls and replies are waiting for the connection to {Remote}. The rest is sent again later, or times out. Check the bandwidth",
            worker);
    }

    public void CensusFailed(Exception failure) => _throttle.Log(
        _log, LogLevel.WarningLevel, "rooms count work", "Cannot count the failing or set-aside work, which is tried again: {Problem}", failure.Message);

    public void TypeSearchFailed(Exception failure) => _throttle.Log(
        _log, LogLevel.WarningLevel, "rooms list types", "Cannot look for stored rooms of unknown types, which is tried again: {Problem}", failure.Message);

    /// <summary>Logs a failure of the alarm index, which is tried again later.</summary>
    public void IndexFailed(string operation, Exception failure) => _throttle.Log(
        _log, LogLevel.WarningLevel, $"room alarms {operation}", "Cannot {Operation}, so alarms may be late: {Problem}", operation, failure.Message);

    /// <summary>Logs a failure of <see cref="Jobs.JobRecovery"/>, which is tried again later.</summary>
    public void RecoveryFailed(string operation, Exception failure) => _throttle.Log(
        _log, LogLevel.WarningLevel, $"room jobs {operation}", "Cannot {Operation}, so jobs may be late: {Problem}", operation, failure.Message);

    public void Dispose() => _byRoom.Dispose();

    private void Report(RoomType type, string id, string operation, object problem, LogThrottle throttle, string kind, Exception? cause = null)
    {
        var shown = (problem as RefusedException)?.Message ?? problem;
        var exceptionType = (cause ?? shown) is Exception failure ? TypeNames.Of(failure.GetType()) : null;
        type.CountFailure(_clock.Timestamp);
        Errors.Add(_clock.Timestamp, new ErrorKind("room", type.Name, operation, exceptionType), shown, id);
        OnFailure?.Invoke(new RoomKey(type.Name, id), operation, problem);
        _failures.Add(1, Tag(TypeTag, type.Name), Tag("clusteractors.room.operation", operation));
        throttle.Log(
            _log,
            operation is "read" or "deliver" or "finish" ? LogLevel.ErrorLevel : LogLevel.WarningLevel,
            kind,
            "Room {RoomType}/{RoomId}: {Operation} failed: {Problem}",
            type.Name, id, operation, shown);
    }

    private void LogHosting(HostingState before, HostingState after)
    {
        if (after.Problem is { } problem && (before.Problem is null || (before.Outage is null) != (after.Outage is null)))
            _log.Error("Rooms cannot run here, and move to any worker where they can: {Problem}", problem);
        else if (after.Problem is null && before.Problem is not null)
            _log.Info("This worker can use the store of its rooms again");
    }
}
