using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Calls;

/// <summary>Finds the exceptions whose text is meant for the client of a hub or an endpoint.</summary>
internal static class ClientRefusal
{
    /// <summary>Returns a room's refusal, or a refusal for invalid input; <see langword="null"/> for any other exception.</summary>
    public static RoomException? Of(Exception failure) => InvalidInput.Of(failure) is { } input
        ? new RoomException(RoomError.Refused, input.Problem) { Code = input.Code, IsInvalidInput = true }
        : failure as RoomException is { Error: RoomError.Refused } refusal ? refusal : null;

    /// <summary>Returns the text for a hub's client.</summary>
    public static string TextOf(RoomException refusal) => refusal.Code is null ? refusal.Message : $"{refusal.Message} ({refusal.Code})";
}
