namespace ClusterActors.Protocol.Activity;

/// <summary>The errors of one kind, with the details of the last. The HTTP API returns it as it is.</summary>
internal sealed record RecentError(
    [Description("hub, room, or caller for a call to a room that has got no result.")] string Source,
    [Description("The name of the hub's class, or the room type.")] string Name,
    [Description("The hub's method, or what has failed in the room, such as call, save or job.")] string Operation,
    [Description("How often it has happened since it was last absent for an hour.")] long Count,
    [Description("The milliseconds since the first time.")] long FirstAgoMs,
    [Description("The milliseconds since the last time.")] long LastAgoMs,
    [Description("Node ids of the workers on which it has happened, beginning with the last.")] string[] Nodes,
    [Description("The type of the exception or the RoomError; missing if there is none.")] string? Type = null,
    [Description("The id of the last room. Only operators get it.")] string? RoomId = null,
    [Description("The last message. Only operators get it.")] string? Message = null,
    [Description("The last exception with its stack trace. Only operators get it.")] string? Trace = null)
{
    /// <summary>Combines the errors of the same kind, and returns the latest kinds.</summary>
    public static RecentError[] Merge(IEnumerable<RecentError> errors) =>
    [
        .. errors.OrderBy(error => error.LastAgoMs)
            .GroupBy(error => (error.Source, error.Name, error.Operation, error.Type))
            .Take(ActivityView.MaxErrors)
            .Select(same => same.First() with
            {
                Count = same.Sum(error => error.Count),
                FirstAgoMs = same.Max(error => error.FirstAgoMs),
                Nodes = [.. same.SelectMany(error => error.Nodes).Distinct()],
            }),
    ];
}
