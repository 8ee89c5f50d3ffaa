using ClusterActors.Testing;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
public class RoomFleetSpecs
{
    [Fact]
    public async Task A_room_keeps_its_state_and_its_subscribers_when_its_worker_is_killed()
    {
        await using var fleet = await TestFleet.StartAsync<AuctionHandler>(3, services => services.AddRoom<AuctionRoom>());
        Assert.Contains("not running on any worker", Assert.Throws<InvalidOperationException>(() => fleet.WorkerOf<AuctionRoom>("lot-7")).Message);
        Assert.True(await fleet.Workers[0].Rooms.Get<AuctionRoom>("lot-7").CallAsync(new Bid("ann", 120m)));
        var host = fleet.WorkerOf<AuctionRoom>("lot-7");
        var survivor = fleet.Workers.First(worker => worker != host);
        await using var watcher = await survivor.ConnectAsync();
        await watcher.AskAsync("watch");

        await host.KillAsync(loseDisk: true);

        var auction = survivor.Rooms.Get<AuctionRoom>("lot-7");
        Assert.False(await auction.CallAsync(new Bid("bo", 100m)));
        Assert.True(await auction.CallAsync(new Bid("bo", 130m)));
        Assert.Equal("""{"best":130,"leader":"bo","closed":false}""", await watcher.ReceiveAsync());
    }
}
