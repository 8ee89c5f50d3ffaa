using ClusterActors.Core.Telemetry;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.Telemetry;

/// <summary>Decides whether the exception of a hub method is an error.</summary>
internal static class CallResults
{
    /// <param name="failure">The exception.</param>
    /// <param name="isCanceled">Whether the client has disconnected, or has canceled the stream.</param>
    public static CallResult Of(Exception failure, bool isCanceled) => failure switch
    {
        _ when ClientRefusal.Of(failure) is not null => CallResult.Refused,
        _ when RoomFailureIn(failure) is { } room => room.Error == RoomError.Refused ? CallResult.Refused : CallResult.Error,
        HubException or UnauthorizedAccessException => CallResult.Refused,

        // A method that waits for a result from its client gets an IOException when that client leaves.
        OperationCanceledException or IOException when isCanceled => CallResult.Canceled,
        _ => CallResult.Error,
    };

    // A hub can wrap a room's exception in a HubException to choose the text for its client.
    private static RoomException? RoomFailureIn(Exception? failure) => failure switch
    {
        RoomException room => room,
        HubException => RoomFailureIn(failure.InnerException),
        _ => null,
    };
}
