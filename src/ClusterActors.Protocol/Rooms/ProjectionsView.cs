using System.Text.Json;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Rooms;

/// <summary>The parameter <c>projections</c> of the reply to a <see cref="ProjectionsRequest"/>, as JSON. One worker's report has the same form.</summary>
/// <param name="Projections">All projections, or those that are being rebuilt, ordered by name.</param>
/// <param name="Silent">The workers that have not replied. What waits there is missing.</param>
/// <param name="Failure">Why the request was not, or not completely, carried out.</param>
internal sealed record ProjectionsView(ProjectionStatus[] Projections, string[]? Silent = null, JobsFailure? Failure = null)
{
    /// <summary>How many failing rooms are listed for one projection.</summary>
    public const int MaxFailingRooms = 20;

    private const string Name = "projections";

    public static ProjectionsView Failed(string code, string problem) => new([], Failure: new JobsFailure(code, problem));

    /// <summary>Returns the reply of a fleet in which no worker has a projection.</summary>
    public static ProjectionsView None(ProjectionsRequest request) =>
        request.Name is null ? new ProjectionsView([]) : Failed(FailureCode.Refused, "No worker has a projection. Register one with AddRoomProjection.");

    /// <summary>Parses the JSON form; returns null if it is malformed.</summary>
    public static ProjectionsView? Parse(string? json)
    {
        try
        {
            return json is null ? null : JsonSerializer.Deserialize(json, RoomsJsonContext.Default.ProjectionsView);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Reads a successful reply; returns null if it is malformed.</summary>
    public static ProjectionsView? Read(Reply reply) => Parse(reply.Find(Name));

    public string ToJson() => JsonSerializer.Serialize(this, RoomsJsonContext.Default.ProjectionsView);

    public Reply ToReply() => Reply.Done(new Parameter(Name, ToJson()));
}

/// <summary>How far a projection is behind its rooms. The HTTP API returns it as it is.</summary>
internal sealed record ProjectionStatus(
    [Description("The room type and the name of the class.")] string Name,
    [Description("The rooms that wait for their delivery. Two workers can count the same room.")] int Pending,
    [Description("The age of the oldest change that is not delivered, in milliseconds.")] long LagMs,
    [Description("The rooms that have failed in a batch of their own. Two workers can count the same room.")] int Failing,
    [Description("Up to 20 of them, beginning with the one that has waited longest.")] FailingRoom[] FailingRooms,
    [Description("The last delivery of all existing rooms; missing before the first.")] ProjectionRebuild? Rebuild = null,
    [Description("Why nothing is delivered, or the rebuild does not get on.")] string? Problem = null);

/// <summary>A room that a projection does not take. The HTTP API returns it as it is.</summary>
internal sealed record FailingRoom(
    [Description("The room's id.")] string Id,
    [Description("How long it has waited, in milliseconds.")] long LagMs,
    [Description("The last error.")] string Problem);

/// <summary>A delivery of all existing rooms to a projection. The HTTP API returns it as it is.</summary>
internal sealed record ProjectionRebuild(
    [Description("It delivers each room with this version or a higher one.")] long Version,
    [Description("When it has begun, as Unix time in milliseconds.")] long StartedAt,
    [Description("The rooms that it has delivered so far.")] long Delivered,
    [Description("The rooms that have failed in it. They are tried again.")] long Failed,
    [Description("Whether a worker lacks the projection, so that another rebuild follows when that has gone.")] bool AwaitsRollout,
    [Description("The id of the last room that it has passed.")] string? After = null,
    [Description("When it has ended; missing while it lasts.")] long? EndedAt = null,
    [Description("The removal of the rows of missing rooms: waiting, done, skipped or empty-store. Missing if the projection removes none.")]
    string? Removal = null,
    [Description("Whether a release without the projection may have deleted rooms, whose rows only a rebuild removes.")] bool NeedsRebuild = false)
{
    public const string RemovalWaits = "waiting";
    public const string RemovalIsDone = "done";
    public const string RemovalIsSkipped = "skipped";
    public const string StoreIsEmpty = "empty-store";
}
