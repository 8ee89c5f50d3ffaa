using System.Globalization;
using ClusterActors.Actors;
using ClusterActors.Actors.Worker;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.Rooms.Tests;

public sealed record Auction(decimal Best = 0, string? Leader = null, bool Closed = false);

public sealed record Bid(string User, decimal Amount) : IRoomCall<bool>;

/// <summary>The room of the manual.</summary>
[Room("auction")]
public sealed class AuctionRoom : Room<Auction>
{
    public ValueTask<bool> HandleAsync(Bid call, CancellationToken cancel)
    {
        if (State.Closed || call.Amount <= State.Best)
            return new(false);
        Save(State with { Best = call.Amount, Leader = call.User });
        Alarms.Set("close", TimeSpan.FromSeconds(30));
        Publish(State);
        return new(true);
    }

    protected override Auction Initial() => new();

    protected override ValueTask OnAlarmAsync(string name, CancellationToken cancel)
    {
        Save(State with { Closed = true });
        Publish(State);
        return default;
    }
}

public sealed class AuctionHandler(IRooms rooms) : IAsyncBusinessHandler
{
    public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
    {
        var room = rooms.Get<AuctionRoom>("lot-7");
        try
        {
            if (message.Text == "watch")
                await room.SubscribeAsync(client);
            else if (message.Text == "leave")
                room.Unsubscribe(client);
            client.Send(decimal.TryParse(message.Text, CultureInfo.InvariantCulture, out var amount) ? $"{await room.CallAsync(new Bid("ann", amount), cancellation)}" : "ok");
        }
        catch (RoomException failure)
        {
            client.Send($"{failure.Error}: {failure.Message}");
        }
    }
}

[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public class RoomNodeSpecs
{
    [Fact]
    public async Task An_auction_closes_30_seconds_after_the_last_bid()
    {
        await using var room = TestRoom.Start<AuctionRoom>();
        Assert.True(await room.CallAsync(new Bid("ann", 120m)));

        await room.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.False(await room.CallAsync(new Bid("bo", 200m)));
        Assert.Equal(new Auction(120m, "ann", Closed: true), await room.GetStateAsync<Auction>());
    }

    [Fact]
    public async Task Subscribed_clients_receive_published_messages_until_they_unsubscribe()
    {
        await using var worker = await TestWorker.StartAsync<AuctionHandler>(services => services.AddRoom<AuctionRoom>());
        await using var watcher = await worker.ConnectAsync();
        await using var bidder = await worker.ConnectAsync();
        await watcher.AskAsync("watch");

        Assert.Equal("True", await bidder.AskAsync("120"));
        Assert.Equal("""{"best":120,"leader":"ann","closed":false}""", await watcher.ReceiveAsync());
        await watcher.AskAsync("leave");
        Assert.Equal("True", await bidder.AskAsync("130"));
        Assert.Equal("False", await watcher.AskAsync("125"));
    }

    [Fact]
    public async Task A_clustered_node_without_Akka_membership_refuses_room_calls()
    {
        await using var worker = await TestWorker.StartAsync<AuctionHandler>(services => services.AddRoom<AuctionRoom>(), settings: $"clustersPort={FreePort.Next()}");
        await using var client = await worker.ConnectAsync();

        Assert.Matches("^Unavailable: .*Set akkaMember = on", await client.AskAsync("120"));
    }

    [Fact]
    public async Task Invalid_options_fail_the_start_and_are_all_named()
    {
        var failure = await Assert.ThrowsAsync<StartupException>(() => TestWorker.StartAsync<AuctionHandler>(services => services
            .AddRoom<AuctionRoom>()
            .Configure<RoomOptions>(options => (options.MailboxSize, options.CallTimeout) = (0, TimeSpan.Zero))));

        Assert.Matches("CallTimeout is 00:00:00; it must be from .* RoomOptions.MailboxSize is 0; it must be from 1 to 10000", failure.Message);
    }

    [Fact]
    public async Task A_standalone_host_keeps_its_rooms_across_a_restart()
    {
        var folder = Directory.CreateTempSubdirectory("clusteractors-");
        try
        {
            Assert.True(await BidAsync(120));
            Assert.False(await BidAsync(100));
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        async Task<bool> BidAsync(decimal amount)
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            string[] settings = ["clustersSwitch=0", "host=127.0.0.1", "port=[0]", "node=alone", "store:reserve=0", $"dataDirectory={folder.FullName}"];
            builder.Configuration.AddCommandLine([.. settings.Select(setting => $"--ClusterActors:{setting}")]);
            builder.Services.AddClusterActors<AuctionHandler>(builder.Configuration).AddRoom<AuctionRoom>();
            using var host = builder.Build();

            // A call before the start waits for it.
            var bid = host.Services.GetRequiredService<IRooms>().Get<AuctionRoom>("lot-7").CallAsync(new Bid("ann", amount));
            await host.StartAsync();
            try
            {
                return await bid;
            }
            finally
            {
                await host.StopAsync();
            }
        }
    }
}
