using System.Net;
using Microsoft.AspNetCore.SignalR;
using Orleans.Configuration;
using Orleans.Serialization;
using Orleans.Storage;

namespace ClusterActors.Benchmarks.Application;

/// <summary>The same site with a co-hosted silo, the ADO.NET providers on PostgreSQL, and SignalR's Redis backplane.</summary>
internal static class OrleansSite
{
    public static WebApplication Build(WebApplicationBuilder builder)
    {
        // Npgsql's advice for speed: prepare the statements, and do not reset a connection that returns to the pool.
        var connectionString = $"{builder.Configuration["orleans"]};Max Auto Prepare=20;No Reset On Close=true";
        builder.UseOrleans(silo => silo
            .ConfigureEndpoints(IPAddress.Loopback, builder.Configuration.GetValue<int>("siloPort"), gatewayPort: 0)
            .UseAdoNetClustering(options =>
            {
                options.Invariant = "Npgsql";
                options.ConnectionString = connectionString;
            })
            .AddAdoNetGrainStorageAsDefault(storage => storage.Configure<Serializer>((options, serializer) =>
            {
                options.Invariant = "Npgsql";
                options.ConnectionString = connectionString;

                // The binary format is faster than the default, which is Newtonsoft.Json.
                options.GrainStorageSerializer = new OrleansGrainStorageSerializer(serializer);
            })));
        builder.Services.AddSignalR().AddStackExchangeRedis(builder.Configuration["redis"]!);
        builder.Services.AddHealthChecks();
        SqlTracker.Add(builder, connectionString);

        var app = builder.Build();
        app.MapHub<GrainHub>("/hubs/auction");
        app.MapHub<LotGrainHub>("/hubs/lot");
        SqlTracker.Map(app);
        Documents.Map(app, id => GrainOf(id).Read(), (id, text) => GrainOf(id).Write(text));
        return app;

        IDocumentGrain GrainOf(string id) => app.Services.GetRequiredService<IGrainFactory>().GetGrain<IDocumentGrain>(id);
    }
}

/// <summary>Publishes outside the grain's turn, so that the grain waits only for the database. A page therefore ignores a price that it has passed.</summary>
internal sealed class GrainHub(IGrainFactory grains) : Hub
{
    /// <summary>Joins before it reads, so that the page misses no bid. A page calls it after each reconnect.</summary>
    public async Task<decimal> Watch(string lot)
    {
        await Groups.AddToGroupAsync(Context.ConnectionId, lot);
        return await grains.GetGrain<IAuctionGrain>(lot).GetPrice();
    }

    /// <summary>Also publishes a repeated bid, because its first instance may have crashed after the save.</summary>
    public async Task<decimal> Bid(string lot, decimal amount, string page, long number)
    {
        var price = await grains.GetGrain<IAuctionGrain>(lot).Bid(amount, page, number);
        await Clients.Group(lot).SendAsync("Price", price);
        return price;
    }
}

public interface IAuctionGrain : IGrainWithStringKey
{
    ValueTask<decimal> GetPrice();

    /// <summary>Raises the price once for each number of a page, and returns the price after that bid.</summary>
    ValueTask<decimal> Bid(decimal amount, string page, long number);
}

[GenerateSerializer]
public readonly record struct LastBid(long Number, decimal Price);

[GenerateSerializer]
public sealed class Auction
{
    [Id(0)]
    public decimal Price { get; set; }

    /// <summary>The newest bid of each page. That is the least state with which a repeated bid counts once.</summary>
    [Id(1)]
    public Dictionary<string, LastBid> LastBids { get; set; } = [];
}

public sealed class AuctionGrain([PersistentState("auction")] IPersistentState<Auction> auction) : Grain, IAuctionGrain
{
    public ValueTask<decimal> GetPrice() => new(auction.State.Price);

    public async ValueTask<decimal> Bid(decimal amount, string page, long number)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(amount);
        if (auction.State.LastBids.TryGetValue(page, out var last) && number <= last.Number)
            return last.Price;

        auction.State.Price += amount;
        auction.State.LastBids[page] = new LastBid(number, auction.State.Price);
        try
        {
            await auction.WriteStateAsync();
        }
        catch
        {
            // The next activation reads what the database has.
            DeactivateOnIdle();
            throw;
        }

        return auction.State.Price;
    }
}
