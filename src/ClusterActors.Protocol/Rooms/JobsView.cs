using System.Text.Json;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Rooms;

/// <summary>The parameter <c>jobs</c> of the reply to a <see cref="JobsRequest"/>, as JSON. What was not requested is null.</summary>
/// <param name="Jobs">One page of jobs.</param>
/// <param name="Next">Where the next page begins; null after the last. A page that has one can be short or empty.</param>
/// <param name="Schedules">All schedules, or the one that was changed.</param>
/// <param name="Count">How many jobs were changed.</param>
/// <param name="Failure">Why the request was not, or not completely, carried out.</param>
internal sealed record JobsView(
    ListedJob[]? Jobs = null,
    string? Next = null,
    RoomSchedule[]? Schedules = null,
    int? Count = null,
    JobsFailure? Failure = null)
{
    private const string Name = "jobs";

    public static JobsView Failed(string code, string problem) => new(Failure: new JobsFailure(code, problem));

    /// <summary>Returns the reply of a fleet in which no worker has rooms.</summary>
    public static JobsView WithoutRooms(JobsRequest request) =>
        request.Order is null ? new JobsView() : Failed(FailureCode.Unreachable, "No worker has rooms, so the fleet has no jobs or schedules.");

    /// <summary>Parses the JSON form; returns null if it is malformed.</summary>
    public static JobsView? Parse(string? json)
    {
        try
        {
            return json is null ? null : JsonSerializer.Deserialize(json, RoomsJsonContext.Default.JobsView);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Reads a successful reply; returns null if it is malformed.</summary>
    public static JobsView? Read(Reply reply) => Parse(reply.Find(Name));

    public string ToJson() => JsonSerializer.Serialize(this, RoomsJsonContext.Default.JobsView);

    public Reply ToReply() => Reply.Done(new Parameter(Name, ToJson()));
}

/// <summary>Why a <see cref="JobsRequest"/> has failed.</summary>
/// <param name="Code">A <see cref="FailureCode"/>. After <see cref="FailureCode.Timeout"/>, an order may still take effect.</param>
/// <param name="Problem">Whole sentences for the operator.</param>
internal sealed record JobsFailure(string Code, string Problem);

/// <summary>A job, or a one-way call or an alarm that is set aside. The HTTP API returns it as it is.</summary>
internal sealed record ListedJob(
    [Description("The type of its room.")] string Type,
    [Description("The id of its room.")] string Id,
    [Description("job, call or alarm. One-way calls and alarms are listed only when they are set aside.")] string Kind,
    [Description("Identifies it in its room.")] string Key,
    [Description("The name of the job, the call or the alarm.")] string Name,
    [Description(JobsRequest.States + ".")] string State,
    [Description("The last attempt that has begun; 0 before the first.")] int Attempt,
    [Description("How many attempts have failed.")] int Failures,
    [Description("How many attempts were running when their process ended.")] int Crashes,
    [Description("The type of a job's input, or the target of a call.")] string? Detail = null,
    [Description("When its room has started it, as Unix time in milliseconds; missing if that is unknown.")] long? StartedAt = null,
    [Description("When the running attempt has begun.")] long? RunningSince = null,
    [Description("When the next attempt is due.")] long? Next = null,
    [Description("The last error.")] string? Problem = null);

/// <summary>The work of one room type that waits for an operator, in the whole fleet. The HTTP API returns it as it is.</summary>
internal sealed record SetAsideFigures(
    [Description("The room type.")] string Type,
    [Description("Its jobs that are set aside.")] int Jobs,
    [Description("Its one-way calls that are set aside.")] int Calls,
    [Description("Its alarms that are set aside.")] int Alarms);

/// <summary>The fleet's jobs that wait for another attempt after a failure.</summary>
/// <param name="Types">Their number in each room type that has any.</param>
/// <param name="IsPartial">Whether so many rooms have jobs that only some of them were read.</param>
internal sealed record FailingJobs(Dictionary<string, int> Types, bool IsPartial);
