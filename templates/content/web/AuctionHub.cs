using ClusterActors.Rooms;
using Microsoft.AspNetCore.SignalR;

public sealed class AuctionHub(IRooms rooms) : Hub
{
    public IAsyncEnumerable<RoomChange> Watch(string lot, CancellationToken cancel) =>
        rooms.Get<AuctionRoom>(lot).WatchChangesAsync(Context.UserIdentifier, cancel);

    public Task Bid(string lot, Bid bid) => rooms.Get<AuctionRoom>(lot).CallAsync(bid);
}
