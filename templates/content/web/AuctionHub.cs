using ClusterActors.Rooms;
using Microsoft.AspNetCore.SignalR;

public sealed class AuctionHub(IRooms rooms) : Hub
{
    public IAsyncEnumerable<RoomChange> Watch(string lot, CancellationToken cancel) =>
        RoomOf(lot).WatchChangesAsync(cancellation: cancel);

    public Task Bid(string lot, Bid bid, string key) => RoomOf(lot).CallOnceAsync(bid, key);

    private IRoomRef RoomOf(string lot) => rooms.Get<AuctionRoom>(lot).As(Context.UserIdentifier);
}
