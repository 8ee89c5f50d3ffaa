using ClusterActors.Rooms;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.SignalR;

namespace WebShop;

/// <summary>Gives the pages the stock and the sales. They also receive announcements through it.</summary>
[Authorize]
public sealed class ShopHub(IRooms rooms) : Hub
{
    public IAsyncEnumerable<RoomChange> Stock(string product, CancellationToken cancel) => Get(product).WatchChangesAsync(null, cancel);

    public IAsyncEnumerable<HistoryEntry<Sale>> Sales(string product, long after, CancellationToken cancel) =>
        Get(product).WatchHistoryAsync<Sale>(after, cancel);

    public Task<int?> Buy(string product) => Get(product).CallAsync(new Buy(Context.UserIdentifier!));

    private IRoomRef Get(string product) =>
        product == ProductRoom.Teapot ? rooms.Get<ProductRoom>(product) : throw new HubException("The shop does not have this product.");
}
