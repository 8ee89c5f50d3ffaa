using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Features;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Applies <see cref="RoomIds.Existing"/>. It follows the checks of a page's arguments, whose errors would otherwise show which ids exist.</summary>
internal static class RoomExistence
{
    /// <summary>Returns the reference for a call, which the room itself refuses if it does not exist.</summary>
    public static async ValueTask<IRoomRef> ForCallAsync(this OfferedRoom offered, IRoomRef room, CancellationToken cancellation)
    {
        if (offered.Ids.MustExist && room is RoomRef own)
            return own.OnlyIfExists();

        // An application's decorator of IRooms can return references of its own.
        await offered.RequireAsync(room, RoomAccess.Call, cancellation).ConfigureAwait(false);
        return room;
    }

    /// <summary>Throws the refusal for a room that must exist and does not.</summary>
    public static async ValueTask RequireAsync(this OfferedRoom offered, IRoomRef room, RoomAccess access, CancellationToken cancellation)
    {
        if (offered.Ids.MustExist && !await room.ExistsAsync(cancellation).ConfigureAwait(false))
            throw ExistingRooms.Missing(offered.HasRules, access);
    }
}
