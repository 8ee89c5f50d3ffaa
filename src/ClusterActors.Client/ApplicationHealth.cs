using ClusterActors.Protocol.Activity;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;
using static System.FormattableString;
using static ClusterActors.Client.FleetHealth;

namespace ClusterActors.Client;

/// <summary>What the workers report about their hubs, rooms, jobs and projections, and which of that is a problem.</summary>
/// <param name="Rooms">The rooms with their jobs and schedules; null if the manager cannot see them.</param>
/// <param name="Activity">The recent calls and errors, likewise.</param>
/// <param name="Error">Why a request for them has failed.</param>
internal sealed record ApplicationHealth(RoomsView? Rooms, ActivityView? Activity, string? Error = null)
{
    private const long MinuteMs = 60_000;
    private const long SlowMs = 1000;
    private const long BehindMs = 30_000;

    // A run that is due takes a moment to begin.
    private const long LateMs = 10_000;

    // A few failures are a warning. Many that are also a large share of the calls are an error.
    private const int ManyErrors = 5;
    private const double LargeShare = 0.1;

    /// <summary>Whether a fleet has a worker to ask. A CshBBrain server reports no release, and has neither hubs nor rooms.</summary>
    public static bool IsReportedIn(ViewReply view) => view.Nodes.Any(server => server.Report.Release is not null);

    /// <summary>Awaits both requests. A failure of one does not hide the reply to the other.</summary>
    public static async Task<ApplicationHealth> ReadAsync(Task<RoomsView> rooms, Task<ActivityView> activity)
    {
        string? error = null;
        await Task.WhenAll((Task)rooms, activity).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return new(await ResultAsync(rooms).ConfigureAwait(false), await ResultAsync(activity).ConfigureAwait(false), error);

        async Task<T?> ResultAsync<T>(Task<T> request)
            where T : class
        {
            try
            {
                return await request.ConfigureAwait(false);
            }
            catch (FleetException failure)
            {
                // A manager outside the Akka.Cluster refuses with this code. Such a fleet has no rooms.
                error ??= failure is RequestRefusedException { Code: FailureCode.Unreachable } ? null : failure.Message;
                return null;
            }
        }
    }

    public IEnumerable<FleetProblem> ProblemsOf(IReadOnlyList<FleetServer> servers) =>
    [
        .. Error is null ? [] : new FleetProblem[] { new(Severity.Warning, $"The state of hubs and rooms is unknown: {Error.TrimEnd('.')}") },
        .. Activity is null ? [] : OfCalls(Activity).Concat(Activity.Projections.Select(OfProjection).OfType<FleetProblem>()),
        .. Rooms is null ? [] : OfRooms(Rooms).Concat(OfJobs(Rooms).Select(problem => problem with { Section = "jobs" })),
        .. OfSilence(servers),
    ];

    private static IEnumerable<FleetProblem> OfCalls(ActivityView activity)
    {
        var current = activity.Errors.Where(error => error.LastAgoMs < MinuteMs).ToList();
        foreach (var (hub, method) in activity.Hubs.SelectMany(hub => hub.Methods, (hub, method) => (hub.Name, method)))
        {
            var (name, calls) = ($"{hub}.{method.Name}", method.Figures);
            var cause = Cause(error => (error.Source, error.Name, error.Operation) == ("hub", hub, method.Name));
            if (calls.Errors > 0)
                yield return Failed(calls, $"{name}: {Number(calls.Errors)} of {Count(calls.Calls, "call")} failed in the last minute{cause}");
            if (Slow(name, calls, "hubs") is { } slow)
                yield return slow;
        }

        foreach (var type in activity.Rooms.GroupBy(room => room.Type, room => room.Figures))
        {
            var calls = CallFigures.Sum([.. type]);
            var cause = Cause(error => (error.Source, error.Name) == ("room", type.Key));
            if (calls.Errors > 0)
                yield return Failed(calls, $"Rooms of {type.Key}: {Count(calls.Errors, "error")} in the last minute{cause}");
            if (Slow($"rooms of {type.Key}", calls, "rooms") is { } slow)
                yield return slow;
        }

        foreach (var error in current.Where(error => error.Source == "caller"))
            yield return new(Severity.Warning, $"Calls to rooms of {error.Name} failed in the last minute ({error.Type})") { Section = "errors" };

        string Cause(Func<RecentError, bool> matches) => current.Find(error => matches(error) && error.Type is not null) is { } found ? $" ({found.Type})" : "";

        static FleetProblem Failed(CallFigures calls, string text) =>
            new(calls.Errors >= ManyErrors && calls.Errors >= calls.Calls * LargeShare ? Severity.Error : Severity.Warning, text) { Section = "errors" };

        static FleetProblem? Slow(string name, CallFigures calls, string section) => calls.PercentileMs(0.99) is >= SlowMs and var ms
            ? new(Severity.Info, Invariant($"The slowest calls to {name} take {ms / 1000:0.0} s")) { Section = section }
            : null;
    }

    private static FleetProblem? OfProjection(ProjectionActivity projection)
    {
        var behind = $"The projection {projection.Name} is {Duration(projection.LagMs)} behind";
        FleetProblem? problem = projection switch
        {
            { Failing: > 0 } => new(Severity.Warning, $"{behind}, and fails for {Count(projection.Failing, "room")}"),
            { LagMs: >= BehindMs } => new(Severity.Warning, behind),
            { IsRebuilding: true } => new(Severity.Info, $"The projection {projection.Name} is being rebuilt"),
            _ => null,
        };
        return problem is null ? null : problem with { Section = "projections" };
    }

    private static IEnumerable<FleetProblem> OfRooms(RoomsView rooms)
    {
        foreach (var worker in rooms.Workers)
        {
            if (!worker.HasLease)
                yield return new(Severity.Error, "has no lease from the leader and runs no rooms", worker.Node);
            if (worker.Held is { } reason)
                yield return new(Severity.Warning, $"holds jobs, schedules and alarms, because {reason}", worker.Node);
        }

        foreach (var type in rooms.UnregisteredTypes ?? [])
            yield return new(Severity.Warning, $"Rooms of the type {type} are stored, but no instance has that type");
        if (rooms.Workers.Sum(worker => worker.OverdueAlarms) is > 0 and var overdue)
            yield return new(Severity.Warning, $"{Amount(overdue, "alarm", "rooms")} overdue");
    }

    private static IEnumerable<FleetProblem> OfJobs(RoomsView rooms)
    {
        if (rooms is { Workers.Count: > 0, SetAside: null })
            yield return new(Severity.Warning, "The state of the jobs is unknown, because no worker has read it from the store");
        foreach (var schedule in (rooms.Schedules ?? []).Select(OfSchedule).OfType<FleetProblem>())
            yield return schedule;
        foreach (var (type, jobs, calls, alarms) in rooms.SetAside ?? [])
        {
            foreach (var (count, noun) in new[] { (jobs, "job"), (calls, "one-way call"), (alarms, "alarm") }.Where(kind => kind.Item1 > 0))
                yield return new(Severity.Warning, $"{Amount(count, noun, type)} set aside");
        }

        if (rooms.Failing is not { } failing)
            yield break;
        foreach (var (type, count) in failing.Types.OrderBy(type => type.Key, StringComparer.Ordinal))
            yield return new(Severity.Warning, $"{(failing.IsPartial ? "At least " : "")}{Amount(count, "job", type)} failing");
        if (failing.IsPartial)
            yield return new(Severity.Info, "Too many rooms have jobs to check them all for failures. Run 'jobs list --state failing'");
    }

    private static FleetProblem? OfSchedule(RoomSchedule schedule)
    {
        return schedule switch
        {
            { State: "unregistered" } => Is(Severity.Warning, "not registered on any worker"),
            { State: "overrunning" } => Is(Severity.Warning, "running too long"),
            { LateMs: >= LateMs and var late } => Is(Severity.Warning, $"late by {Duration(late)}"),
            { IsRunning: true } => null,
            { IsPaused: true } => Is(Severity.Info, "paused"),
            { HasFailed: true } => Is(Severity.Warning, "waiting after a failed run"),
            _ => null,
        };

        FleetProblem Is(Severity level, string state) => new(level, $"The schedule {schedule.Name} is {state}");
    }

    /// <summary>Names the running workers whose figures are missing, so that their silence is not taken for health.</summary>
    private IEnumerable<FleetProblem> OfSilence(IReadOnlyList<FleetServer> servers)
    {
        var hasApplication = servers.Any(server => server.IsApplication) || Activity?.Hubs.Length + Activity?.Rooms.Length > 0 || Rooms?.Silent.Count > 0;
        foreach (var server in servers.Where(_ => hasApplication))
        {
            if (server is not { State: ServerState.Up or ServerState.Draining, Reported.Report.Starting: false })
                continue;

            // During a restart, the old process is silent under the same node id.
            var hasReported = Activity?.Workers.Contains(server.Node) == true;
            if ((Activity?.Silent.Contains(server.Node) == true && !hasReported)
                || (Rooms?.Silent.Contains(server.Node) == true && !Rooms.Workers.Any(worker => worker.Node == server.Node)))
                yield return new(Severity.Warning, "does not reply to requests about its hubs and rooms", server.Node);
            else if (!hasReported && Error is null)
                yield return new(Severity.Info, "reports no figures of hubs and rooms, because it or the manager is not in the Akka.Cluster", server.Node);
        }
    }

    private static string Amount(long count, string noun, string owner) => $"{Count(count, noun)} of {owner} {(count == 1 ? "is" : "are")}";
}
