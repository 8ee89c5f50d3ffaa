using ClusterActors.Actors.Worker;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.SignalR;

namespace Auction.Worker;

/// <summary>An ordinary SignalR hub. It runs on the bidder's worker, and calls the room wherever that runs.</summary>
[Authorize]
public sealed class AuctionHub(IRooms rooms, IBusinessHost host) : Hub
{
    /// <summary>Streams the view of a lot, and then its changes.</summary>
    public IAsyncEnumerable<RoomChange> Watch(int lot, CancellationToken cancel) => RoomOf(lot).WatchChangesAsync(cancellation: cancel);

    /// <summary>Bids as the user in the caller's token. Returns null, or the reason why the bid was refused.</summary>
    /// <remarks>The page's <c>command</c> adds the key, so a bid that it repeats gets its first reply.</remarks>
    public Task<string?> Bid(int lot, int amount, string key) => RoomOf(lot).CallOnceAsync(new PlaceBid(amount), key);

    /// <summary>Returns the worker that the caller is connected to, and its time.</summary>
    public object Worker() => new { Name = host.Node, Now = DateTimeOffset.UtcNow };

    private IRoomRef RoomOf(int lot) => rooms.Get<AuctionRoom>($"lot-{lot}").As(Context.UserIdentifier);
}
