namespace ClusterActors.Protocol.Rooms;

/// <summary>The undelivered one-way calls of a room. Each list has at most <see cref="RoomsView.MaxItems"/> items.</summary>
/// <param name="WaitingCount">How many calls wait for their delivery.</param>
/// <param name="Waiting">The first of them. Those that have failed come first.</param>
/// <param name="SetAsideCount">How many calls wait for an operator.</param>
/// <param name="SetAside">The oldest of them.</param>
internal sealed record RoomCalls(int WaitingCount, IReadOnlyList<RoomCall> Waiting, int SetAsideCount, IReadOnlyList<RoomCall> SetAside)
{
    public static RoomCalls None { get; } = new(0, [], 0, []);
}

/// <summary>An undelivered one-way call.</summary>
/// <param name="Type">The target's room type.</param>
/// <param name="Id">The target's id.</param>
/// <param name="Call">The name of the call.</param>
/// <param name="Json">The beginning of its JSON.</param>
/// <param name="Failures">How often the target has failed to handle it.</param>
/// <param name="Key">Identifies a call that is set aside.</param>
/// <param name="RetryAt">When it is tried again, in Unix milliseconds.</param>
/// <param name="Problem">Why the last attempt has failed.</param>
internal sealed record RoomCall(
    string Type, string Id, string Call, string Json, int Failures, string? Key = null, long? RetryAt = null, string? Problem = null);

/// <summary>The outcome of a request to retry or drop calls that are set aside.</summary>
/// <param name="Count">How many calls were found.</param>
/// <param name="Problem">Why it was not done.</param>
internal sealed record ResolvedCalls(int Count, string? Problem = null)
{
    public static ResolvedCalls NotDone { get; } = new(0, "No worker did it. That needs a worker with rooms, and version 0.9 on all nodes.");
}

/// <summary>The subscribers of a room.</summary>
/// <param name="First">At most <see cref="RoomsView.MaxItems"/> of them.</param>
/// <param name="Count">How many there are; null if a worker did not reply.</param>
internal sealed record RoomSubscribers(IReadOnlyList<RoomSubscriber> First, int? Count = null);

/// <summary>A subscriber.</summary>
/// <param name="ConnectionId">Its connection.</param>
/// <param name="User">Its user; null for an anonymous client.</param>
internal sealed record RoomSubscriber(string ConnectionId, string? User = null);
