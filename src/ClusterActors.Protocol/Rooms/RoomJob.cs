namespace ClusterActors.Protocol.Rooms;

/// <summary>A job of a room that has not ended. The HTTP API returns this and the following types as they are.</summary>
internal sealed record RoomJob(
    [Description("The name under which the room has started it.")] string Name,
    [Description("The type of its input.")] string Input,
    [Description("The last attempt that has begun; 0 while it waits for its first.")] int Attempt,
    [Description("How many attempts have thrown.")] int Failures,
    [Description("When it is tried again, as Unix time in milliseconds.")] long? RetryAt = null,
    [Description("Why the last of those has thrown.")] string? Problem = null,
    [Description(JobsRequest.States + ".")] string? State = null,
    [Description("Identifies it in its room.")] string? Key = null);

/// <summary>The end of a room's history.</summary>
internal sealed record RoomHistory(
    [Description("The number of the oldest entry that is kept.")] long First,
    [Description("The number of the newest entry.")] long Last,
    [Description("The first 256 characters of the JSON of up to 10 entries, beginning with the newest.")] string[] Newest);

/// <summary>A schedule. Viewers may see it without its <see cref="Problem"/>.</summary>
internal sealed record RoomSchedule(
    [Description("Its name, which is the id of its room of the type fleet.schedule.")] string Name,
    [Description("The cron expression.")] string Cron,
    [Description("The time zone of the expression.")] string Zone,
    [Description("Whether a run has begun and not ended.")] bool IsRunning,
    [Description("Whether the last run that has ended was given up.")] bool HasFailed,
    [Description("When the next run is due, as Unix time in milliseconds; missing while it is paused, or if the store cannot be read.")] long? Next = null,
    [Description("When the last run was due.")] long? Last = null,
    [Description("waiting, running, overrunning, paused or unregistered.")] string? State = null,
    [Description("Whether an operator has paused it. A last run may still be running.")] bool IsPaused = false,
    [Description("For how many milliseconds its next run has been due, or a run has lasted too long; missing if it is on time.")] long? LateMs = null,
    [Description("When the run in progress has begun.")] long? RunningSince = null,
    [Description("When a run has last succeeded.")] long? LastSuccess = null,
    [Description("When a run was last given up.")] long? LastFailure = null,
    [Description("Why that run was given up. Only operators get it.")] string? Problem = null);
