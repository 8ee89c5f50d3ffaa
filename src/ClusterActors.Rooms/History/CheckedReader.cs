using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.History;

/// <summary>A user who reads the history of a room that has rules.</summary>
/// <param name="Caller">The user. If there is none, the read is refused.</param>
/// <param name="Send">Sends a request to the room in the user's name.</param>
internal sealed record CheckedReader(Caller Caller, Func<RequestBody, CancellationToken, Task<RoomReply>> Send)
{
    /// <summary>Returns how much of the history the user may read.</summary>
    /// <exception cref="RoomException">The user has no right, or the room has not replied.</exception>
    public async Task<HistoryExtent> AskAsync(CancellationToken cancellation) =>
        CheckReaderRequest.Read(await Send(new CheckReaderRequest(), cancellation).ConfigureAwait(false));
}
