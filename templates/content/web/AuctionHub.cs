using ClusterActors.Rooms;
using ClusterActors.SignalR;
using Microsoft.AspNetCore.SignalR;

public sealed class AuctionHub(IRooms rooms) : Hub
{
    public Task Watch(string lot) => rooms.Get<AuctionRoom>(lot).SubscribeAsync(Context);

    public Task Bid(string lot, Bid bid) => rooms.Get<AuctionRoom>(lot).CallAsync(bid);
}
