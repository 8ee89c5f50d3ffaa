using System.Text;
using ClusterActors.Actors.Configuration;
using ClusterActors.Rooms;
using ClusterActors.Testing;
using ClusterActors.TestRooms;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Node.Tests.Manual;

/// <summary>Uses the settings of "Recover in 4 seconds" as the page has them.</summary>
public sealed class ShortLeaseSpecs
{
    [Fact]
    public void An_application_reads_a_lease_just_under_two_seconds_from_the_recipe() =>
        Assert.InRange(ConfigurationLoader.Load(Recipe()).Settings.Authority.Lease.TotalMilliseconds, 1800, 1999);

    [Fact]
    [Trait("Category", "Slow")]
    public async Task With_the_recipe_a_room_continues_after_its_worker_is_killed()
    {
        var settings = Recipe().GetRequiredSection("ClusterActors").AsEnumerable(makePathsRelative: true)
            .Where(pair => pair.Value is not null).Select(pair => $"{pair.Key.Replace(':', '.')}={pair.Value}");
        await using var fleet = await TestFleet.StartAsync(3, services => services.AddRoom<CounterRoom>(), [.. settings]);
        await fleet.Workers[0].Rooms.Get<CounterRoom>("lamp").CallAsync(new Add(2));
        var victim = fleet.WorkerOf<CounterRoom>("lamp");

        await victim.KillAsync();

        Assert.Equal(5, await fleet.Workers.First(worker => worker != victim).Rooms.Get<CounterRoom>("lamp").CallAsync(new Add(3)));
    }

    private static IConfigurationRoot Recipe()
    {
        using var json = new MemoryStream(Encoding.UTF8.GetBytes(ManualPage.At("docs/operate/leadership.md").Examples("json").Single().Code));
        return new ConfigurationBuilder().AddJsonStream(json).Build();
    }
}
