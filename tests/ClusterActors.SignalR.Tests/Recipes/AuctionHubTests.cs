using System.Net;
using ClusterActors.SignalR.Client;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.SignalR.Client;

namespace Shop.Tests;

public sealed class ShopApp : WebApplicationFactory<AuctionRoom>
{
    public ShopApp() => UseKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port: 0));

    public async Task<HubConnection> ConnectAsync()
    {
        StartServer();
        var connection = new HubConnectionBuilder().WithUrl(new Uri(ClientOptions.BaseAddress, "rooms")).Build();
        await connection.StartAsync();
        return connection;
    }
}

public sealed class AuctionHubTests(ShopApp app) : IClassFixture<ShopApp>
{
    [Fact]
    public async Task A_bid_reaches_another_client_and_a_lower_one_is_refused()
    {
        await using var ann = await app.ConnectAsync();
        await using var bo = await app.ConnectAsync();
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var seen = bo.GetRoom("auction", "lamp").WatchAsync<Auction>().FirstAsync(lot => lot.Price > 0, timeout.Token);

        await ann.GetRoom("auction", "lamp").CallAsync("Bid", new Bid("Ann", 120));

        Assert.Equal(new Auction(120, "Ann"), await seen);
        var refusal = await Assert.ThrowsAsync<CommandException>(() =>
            bo.GetRoom("auction", "lamp").CallAsync("Bid", new Bid("Bo", 90)));
        Assert.Contains("Bid more than 120.", refusal.Message);
    }
}
