using ClusterActors.Rooms;
using ClusterActors.Rooms.Hosting;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Applies what holds for each kind of stream that a page can open.</summary>
internal static class OfferedStreams
{
    /// <summary>Waits for the memory guard and requires the room. Returns the items under the offer's policy, which the user has just met.</summary>
    /// <exception cref="RoomException">Memory is short, or the room must exist and does not.</exception>
    public static async ValueTask<IAsyncEnumerable<T>> StartStreamAsync<T>(
        this OfferedRoom offered, Offer offer, IRoomRef room, IAsyncEnumerable<T> items, HubCallerContext connection, IServiceProvider services)
    {
        // A page can order thousands of streams at once. A watch or a read later asks for the memory of its own items.
        var feeds = services.GetRequiredService<RoomRuntime>().Features.Feeds;
        using (await feeds.AdmitAsync(new RoomKey(offered.Name, room.Id), need: default, connection.ConnectionAborted).ConfigureAwait(false))
            await offered.RequireAsync(room, RoomAccess.Read, connection.ConnectionAborted).ConfigureAwait(false);
        return new OfferPolicy(offer, connection, room.Id).Guard(items, services);
    }
}
