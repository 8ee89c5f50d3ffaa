using ClusterActors.Testing;

namespace Shop_1.Tests;

public class GreeterTests
{
    [Fact]
    public async Task It_greets()
    {
        await using var worker = await TestWorker.StartAsync<Greeter>();
        await using var client = await worker.ConnectAsync();

        Assert.Equal("Hello Bo", await client.AskAsync("Bo"));
    }

    [Fact]
    public async Task It_counts_visits_across_workers()
    {
        await using var fleet = await TestFleet.StartAsync<Greeter>(workers: 2);
        await using var first = await fleet.Workers[0].ConnectAsync();
        await using var second = await fleet.Workers[1].ConnectAsync();

        await first.AskAsync("Bo");

        Assert.Equal("Hello Bo, this is visit 2", await second.AskAsync("Bo"));
    }
}
