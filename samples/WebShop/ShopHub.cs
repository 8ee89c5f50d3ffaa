using ClusterActors.Rooms;
using ClusterActors.SignalR;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.SignalR;

namespace WebShop;

/// <summary>Sends announcements and changes of the stock to the home page.</summary>
[Authorize]
public sealed class ShopHub(IRooms rooms) : Hub
{
    /// <summary>Sends the caller every change of the stock from now on, and returns the current stock.</summary>
    public async Task<int> Watch()
    {
        var product = rooms.Get<ProductRoom>(ProductRoom.Teapot);
        await product.SubscribeAsync(Context);
        return await product.CallAsync(new CountStock());
    }
}
