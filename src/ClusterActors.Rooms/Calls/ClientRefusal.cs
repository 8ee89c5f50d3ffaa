using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Calls;

/// <summary>Finds the exceptions whose text is meant for the client of a hub or an endpoint.</summary>
internal static class ClientRefusal
{
    /// <summary>The code of a new watch for which the instance has no capacity. A client tries again after a pause.</summary>
    public const string OverloadedCode = "overloaded";

    /// <summary>Returns a room's refusal, or a refusal for invalid input; <see langword="null"/> for any other exception.</summary>
    public static RoomException? Of(Exception failure) => InvalidInput.Of(failure) is { } input
        ? new RoomException(RoomError.Refused, input.Problem) { Code = input.Code, IsInvalidInput = true }
        : failure as RoomException is { Error: RoomError.Refused } refusal ? refusal : null;

    /// <summary>Like <see cref="Of"/>, for a stream or a response. It includes the refusal of a new watch, which is not final.</summary>
    public static RoomException? OfStream(Exception failure) =>
        failure as RoomException is { Error: RoomError.Overloaded, Code: OverloadedCode } overloaded ? overloaded : Of(failure);

    /// <summary>Returns the text for a hub's client.</summary>
    public static string TextOf(RoomException refusal) => refusal.Code is null ? refusal.Message : $"{refusal.Message} ({refusal.Code})";
}
