using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Operations;

/// <summary>What a <see cref="WorkItem"/> is. One-way calls and alarms are listed only while they are set aside.</summary>
internal enum WorkKind
{
    Job,
    Call,
    Alarm,
}

/// <summary>The phases that an operator sees.</summary>
internal enum WorkPhase
{
    Running,
    Waiting,

    /// <summary>In the pause after a failure or a crash.</summary>
    Failing,

    SetAside,
}

/// <summary>A job, or other work that is set aside, for an operator. Times are Unix milliseconds.</summary>
/// <param name="Room">Its room.</param>
/// <param name="Kind">What it is.</param>
/// <param name="Key">Identifies it in a <see cref="WorkDecision"/>.</param>
/// <param name="Name">The name of the job, call or alarm.</param>
/// <param name="Type">The type of a job's input, or the target of a call.</param>
/// <param name="Phase">Its phase.</param>
internal sealed record WorkItem(RoomKey Room, WorkKind Kind, string Key, string Name, string Type, WorkPhase Phase)
{
    /// <summary>When the room has started the job, if that is known.</summary>
    public long? StartedAt { get; init; }

    public long? RunningSince { get; init; }

    /// <summary>The last attempt that has begun.</summary>
    public int Attempt { get; init; }

    public int Failures { get; init; }

    public int Crashes { get; init; }

    /// <summary>The last error.</summary>
    public string? Problem { get; init; }

    /// <summary>When a failing job is tried again.</summary>
    public long? NextAt { get; init; }

    public static IEnumerable<WorkItem> AllOf(RoomKey room, RoomRecord record, long now) =>
    [
        .. record.Jobs.OrderBy(job => job.Key, StringComparer.Ordinal).Select(job => Of(room, job.Key, job.Value, now)),
        .. record.Relations.Outgoing.Where(call => call.IsSetAside).Select(call => Of(room, call)),
        .. record.Alarms.Where(alarm => alarm.Value.IsSetAside).OrderBy(alarm => alarm.Key, StringComparer.Ordinal)
            .Select(alarm => Of(room, alarm.Key, alarm.Value, now)),
    ];

    private static WorkItem Of(RoomKey room, string key, Job job, long now)
    {
        var phase = job.PhaseAt(now) switch
        {
            JobPhase.Waiting => WorkPhase.Waiting,
            JobPhase.Running or JobPhase.Leaving => WorkPhase.Running,
            JobPhase.Pausing => WorkPhase.Failing,
            _ => WorkPhase.SetAside,
        };
        return new(room, WorkKind.Job, job.Key, JobTable.NameOf(key, job), job.Type, phase)
        {
            StartedAt = job.StartedAt == 0 ? null : job.StartedAt,
            RunningSince = phase == WorkPhase.Running ? job.BeganAt : null,
            Attempt = job.Attempt,
            Failures = job.Failures,
            Crashes = job.Crashes,
            Problem = job.LastError,
            NextAt = phase == WorkPhase.Failing ? job.RetryAt : null,
        };
    }

    private static WorkItem Of(RoomKey room, OneWayCall call) => new(room, WorkKind.Call, call.Key, call.Call, call.Target.ToString(), WorkPhase.SetAside)
    {
        Attempt = call.Failures,
        Failures = call.Failures,
        Problem = call.Problem,
    };

    private static WorkItem Of(RoomKey room, string name, Alarm alarm, long now) =>
        new(room, WorkKind.Alarm, UnfinishedTurn.KeyOfAlarm(name), name, "", WorkPhase.SetAside)
        {
            Crashes = alarm.WouldRepeat(now) ? 0 : UnfinishedTurn.MaxCrashes,
            Problem = alarm.WouldRepeat(now) ? Alarm.RepeatProblem : UnfinishedTurn.Problem,
        };
}
