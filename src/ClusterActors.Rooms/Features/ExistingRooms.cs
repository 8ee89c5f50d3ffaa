using ClusterActors.Rooms.Access;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Features;

/// <summary>Makes calls that must not create their room. Thread-safe.</summary>
/// <remarks>
/// The room decides, in order with its deletion and after it has looked up the call's key. Every load of a room writes a record, however. So that
/// invented ids cause none, this worker reads the store before it first calls a room, and again after a denial.
/// </remarks>
internal static class ExistingRooms
{
    /// <summary>Returns the refusal for a room that does not exist. With access rules, it is what a stranger gets from one that does.</summary>
    /// <param name="hasRules">Whether the room's type has access rules.</param>
    /// <param name="access">The right that those would be asked for first.</param>
    public static RoomException Missing(bool hasRules, RoomAccess access) =>
        hasRules ? AccessRules.Forbidden(access) : new RoomException(RoomError.Refused, "The room does not exist.") { Code = "not-found" };

    /// <summary>Returns the refusal of a call to a room that does not exist.</summary>
    public static RoomException Missing(RoomType type, RequestBody call) => Missing(type.HasRules, type.IsQuery(call) ? RoomAccess.Read : RoomAccess.Call);

    /// <summary>Makes a call that has a key or is a query.</summary>
    /// <param name="context">The worker's rooms.</param>
    /// <param name="type">The room type.</param>
    /// <param name="room">The room.</param>
    /// <param name="call">The call.</param>
    /// <param name="send">Sends a request with that key.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public static async Task<TReply> CallAsync<TReply>(
        RoomContext context, RoomType type, RoomKey room, SerializedCall call, Func<RequestBody, Task<TReply>> send, CancellationToken cancellation)
    {
        var request = new CallRequest(call) { MustExist = true };
        if (!type.Found.Contains(room) && await StoreReads.RecordAsync(context, room, cancellation).ConfigureAwait(false) is { IsEmpty: true, Keys: null })
            throw Missing(type, request);
        type.Found.Add(room);
        try
        {
            return await send(request).ConfigureAwait(false);
        }
        catch (RoomException refusal) when (refusal.IsDenial)
        {
            type.Found.Remove(room);
            throw;
        }
    }
}
