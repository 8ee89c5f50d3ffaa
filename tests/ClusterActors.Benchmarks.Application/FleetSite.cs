using ClusterActors.Rooms;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.Benchmarks.Application;

/// <summary>The site as the README writes it. No other file names ClusterActors, so the peer loads none of its assemblies.</summary>
internal static class FleetSite
{
    public static WebApplication Build(WebApplicationBuilder builder)
    {
        builder.Services.AddSignalR().AddClusterActors().WithoutStickySessions();
        builder.Services.AddRoom<AuctionRoom>();
        builder.Services.AddHealthChecks().AddClusterActors();
        if (builder.Configuration["fleet"] is { } connectionString)
            builder.Services.AddClusterActorsPostgreSql(connectionString);

        var app = builder.Build();
        app.MapHub<RoomHub>("/hubs/auction");
        return app;
    }
}

internal sealed class RoomHub(IRooms rooms) : Hub
{
    public IAsyncEnumerable<RoomChange> Watch(string lot, CancellationToken cancel) =>
        rooms.Get<AuctionRoom>(lot).WatchChangesAsync(Context.UserIdentifier, cancel);

    public Task<decimal> Bid(string lot, decimal amount, string key) =>
        rooms.Get<AuctionRoom>(lot).As(Context.UserIdentifier).CallOnceAsync(new Bid(amount), key);
}

internal sealed record Bid(decimal Amount) : IRoomCall<decimal>;

[Room("auction")]
internal sealed class AuctionRoom : Room<decimal>, IRoomView<decimal>
{
    public decimal View(string? viewer) => State;

    public decimal Handle(Bid bid)
    {
        if (bid.Amount <= 0)
            throw Refuse("Bid more than 0.");
        Save(State + bid.Amount);
        return State;
    }

    protected override decimal Initial() => 0;
}
