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

/// <summary>An undelivered one-way call. The HTTP API returns it as it is.</summary>
internal sealed record RoomCall(
    [Description("The target's room type.")] string Type,
    [Description("The target's id.")] string Id,
    [Description("The name of the call.")] string Call,
    [Description("The first 256 characters of the call's JSON.")] string Json,
    [Description("How often the target has failed to handle it.")] int Failures,
    [Description("Identifies a call that is set aside.")] string? Key = null,
    [Description("When it is tried again, as Unix time in milliseconds.")] long? RetryAt = null,
    [Description("Why the last attempt has failed.")] string? Problem = null,
    [Description("Whether a retry would repeat what its calls to other rooms have done, and must be confirmed.")] bool RepeatsEffects = false);

/// <summary>The outcome of a request to retry or drop calls that are set aside.</summary>
/// <param name="Count">How many calls were found.</param>
/// <param name="Problem">Why it was not done.</param>
/// <param name="Unconfirmed">How many further calls are retried only with <see cref="RoomsRequest.IsConfirmed"/>.</param>
internal sealed record ResolvedCalls(int Count, string? Problem = null, int Unconfirmed = 0)
{
    public static ResolvedCalls NotDone { get; } = new(0, "No worker did it. That needs a worker with rooms.");
}

/// <summary>The subscribers of a room.</summary>
/// <param name="First">At most <see cref="RoomsView.MaxItems"/> of them.</param>
/// <param name="Count">How many there are; null if a worker did not reply.</param>
internal sealed record RoomSubscribers(IReadOnlyList<RoomSubscriber> First, int? Count = null);

/// <summary>A subscriber. The HTTP API returns it as it is.</summary>
internal sealed record RoomSubscriber(string ConnectionId, [Description("Missing for an anonymous client.")] string? User = null);
