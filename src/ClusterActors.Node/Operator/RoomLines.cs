using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Node.Operator;

/// <summary>Describes the parts of a room for <see cref="RoomsCommand"/>. A part that is empty has no line.</summary>
internal static class RoomLines
{
    public static IEnumerable<string> Of(RoomsView view)
    {
        var calls = view.Stored?.Calls ?? RoomCalls.None;
        var jobs = view.Stored?.Jobs ?? [];
        var tables = view.Stored?.Tables ?? [];
        return
        [
            .. Of(view.Subscribers),
            .. Section("watchers", view.Watchers, []),
            .. Section("one-way calls that wait", calls.WaitingCount, calls.Waiting.SelectMany(Of)),
            .. Section("one-way calls set aside", calls.SetAsideCount, calls.SetAside.SelectMany(Of)),
            .. Section("jobs", jobs.Length, jobs.SelectMany(Of)),
            .. Section("tables", tables.Length, tables.Select(Of)),
            .. view.Stored?.History is var (first, last, newest)
                ? Section("entries in the history", last - first + 1, newest.Select((json, index) => $"  {HumanUnits.Count(last - index)}  {json}"))
                : [],
        ];
    }

    public static string Of(RoomSchedule schedule) =>
        $"schedule {schedule.Name}: {schedule.Cron} ({schedule.Zone}), {(schedule.IsPaused ? "paused" : $"next run {TimeOf(schedule.Next) ?? "unknown"}")}, "
        + $"last run {TimeOf(schedule.Last ?? schedule.RunningSince ?? schedule.LastFailure ?? schedule.LastSuccess) ?? "never"}"
        + $"{(schedule.IsRunning ? " (running)" : schedule.HasFailed ? " (failed)" : "")}";

    public static string Of(SetAsideFigures figures) =>
        $"set aside in {figures.Type}: jobs {HumanUnits.Count(figures.Jobs)}, one-way calls {HumanUnits.Count(figures.Calls)}, "
        + $"alarms {HumanUnits.Count(figures.Alarms)}. See 'jobs list --state set-aside'.";

    public static string? TimeOf(long? time) =>
        time is { } known ? FormattableString.Invariant($"{DateTimeOffset.FromUnixTimeMilliseconds(known):yyyy-MM-dd HH:mm:ss} UTC") : null;

    private static string Of(SavedTable table) => $"  {table.Name}  {CommandLines.Counted(table.Rows, "row")}, {HumanUnits.Bytes(table.Bytes)}";

    private static IEnumerable<string> Of(RoomSubscribers? subscribers) => subscribers is null or { Count: 0 } ? [] :
    [
        $"subscribers: {(subscribers.Count is { } count ? HumanUnits.Count(count) : "not all workers have replied")}",
        .. subscribers.First.Select(subscriber => $"  {subscriber.ConnectionId}  {subscriber.User}".TrimEnd()),
    ];

    private static IEnumerable<string> Of(RoomCall call) => Failures(call.Failures, call.RetryAt, call.Problem)
        .Prepend($"  {(call.Key is null ? "" : $"{call.Key}  ")}{call.Call} to {call.Type}/{call.Id}  {call.Json}")
        .Concat(call.RepeatsEffects ? ["    A retry would repeat what its calls to other rooms have done."] : []);

    private static IEnumerable<string> Of(RoomJob job) => Failures(job.Failures, job.RetryAt, job.Problem)
        .Prepend($"  {(job.Key is null ? "" : $"{job.Key}  ")}{job.Name} ({job.Input})  {ProgressOf(job)}");

    private static string ProgressOf(RoomJob job) => job switch
    {
        { Attempt: 0 } => job.State?.Replace('-', ' ') ?? "waiting",
        { State: { } state } => $"{state.Replace('-', ' ')}, attempt {HumanUnits.Count(job.Attempt)}",
        _ => $"attempt {HumanUnits.Count(job.Attempt)}",
    };

    private static IEnumerable<string> Section(string title, long count, IEnumerable<string> lines) =>
        count == 0 ? [] : lines.Prepend($"{title}: {HumanUnits.Count(count)}");

    private static IEnumerable<string> Failures(int failures, long? retryAt, string? problem) => failures == 0 && retryAt is null ? [] :
    [
        $"    failures: {HumanUnits.Count(failures)}{(retryAt is null ? "" : $", next attempt at {TimeOf(retryAt)}")}. {problem}".TrimEnd(),
    ];
}
