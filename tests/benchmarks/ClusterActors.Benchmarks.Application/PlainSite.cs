using System.Collections.Concurrent;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.Benchmarks.Application;

/// <summary>What the pages alone cost: plain SignalR, which saves nothing. All pages of an auction must connect to the same instance.</summary>
internal static class PlainSite
{
    public static WebApplication Build(WebApplicationBuilder builder)
    {
        builder.Services.AddSignalR();
        builder.Services.AddHealthChecks();

        var app = builder.Build();
        app.MapHub<PlainHub>("/hubs/auction");
        return app;
    }
}

internal sealed class PlainHub : Hub
{
    private static readonly ConcurrentDictionary<string, decimal> Prices = new();

    public async Task<decimal> Watch(string lot)
    {
        await Groups.AddToGroupAsync(Context.ConnectionId, lot);
        return Prices.GetValueOrDefault(lot);
    }

    public async Task<decimal> Bid(string lot, decimal amount)
    {
        var price = Prices.AddOrUpdate(lot, amount, (_, before) => before + amount);
        await Clients.Group(lot).SendAsync("Price", price);
        return price;
    }
}
