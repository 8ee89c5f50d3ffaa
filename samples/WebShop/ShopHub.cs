using ClusterActors.Rooms;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.SignalR;

namespace WebShop;

/// <summary>Gives the pages the stock and the sales. They also receive announcements through it.</summary>
[Authorize]
public sealed class ShopHub(IRooms rooms) : Hub
{
    public IAsyncEnumerable<RoomChange> Stock(string product, CancellationToken cancel) => Get(product).WatchChangesAsync(cancellation: cancel);

    public IAsyncEnumerable<HistoryEntry<Sale>> Sales(string product, long after, CancellationToken cancel) =>
        Get(product).WatchHistoryAsync<Sale>(after, cancel);

    /// <summary>The page's <c>command</c> adds the key, so an order that it repeats after a crash is one sale.</summary>
    public Task<int?> Buy(string product, string key) => Get(product).CallOnceAsync(new Buy(), key);

    private IRoomRef Get(string product) => product == ProductRoom.Teapot
        ? rooms.Get<ProductRoom>(product).As(Context.UserIdentifier)
        : throw new HubException("The shop does not have this product.");
}
