using ClusterActors.Actors.Worker;
using ClusterActors.Rooms;
using ClusterActors.SignalR;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.SignalR;

namespace Auction.Worker;

/// <summary>An ordinary SignalR hub. It runs on the bidder's worker, and calls the room wherever that runs.</summary>
[Authorize]
public sealed class AuctionHub(IRooms rooms, IBusinessHost host) : Hub
{
    /// <summary>Sends the caller every change of a lot from now on, and returns its current state.</summary>
    public async Task<LotView> Watch(int lot)
    {
        await RoomOf(lot).SubscribeAsync(Context);
        return await RoomOf(lot).CallAsync(new Look());
    }

    /// <summary>Stops sending the changes of a lot.</summary>
    public void Unwatch(int lot) => RoomOf(lot).Unsubscribe(Context);

    /// <summary>Bids as the user in the caller's token. Returns null, or the reason why the bid was refused.</summary>
    public Task<string?> Bid(int lot, int amount) => RoomOf(lot).CallAsync(new Bid(Context.UserIdentifier!, amount));

    /// <summary>Returns the worker that the caller is connected to.</summary>
    public string Worker() => host.Node;

    private IRoomRef RoomOf(int lot) => rooms.Get<AuctionRoom>($"lot-{lot}");
}
