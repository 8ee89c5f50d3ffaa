using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
public class ProjectionFleetSpecs
{
    private const int Rooms = 40;

    [Fact]
    public async Task The_rows_equal_the_rooms_after_a_rollout_of_the_projection_and_a_kill_during_an_outage()
    {
        var table = new TallyTable();
        var hasProjection = false;
        await using var fleet = await TestFleet.StartAsync(3, services =>
        {
            services.AddSingleton<Script>().AddRoom<ScriptRoom>();
            if (hasProjection)
                table.AddTo(services);
        });
        await IncrementAllAsync(fleet.Workers[2]);

        hasProjection = true;
        foreach (var worker in fleet.Workers)
        {
            await worker.StopAsync();
            await worker.RestartAsync();
            await IncrementAllAsync(worker);
        }

        await AllRowsHaveAsync(4);
        table.IsDown = true;
        await IncrementAllAsync(fleet.Workers[2]);
        await fleet.Workers[0].KillAsync();
        table.IsDown = false;

        await AllRowsHaveAsync(5);

        Task AllRowsHaveAsync(int count) =>
            Eventually.EqualsAsync(Rooms, () => table.Rows.Values.Count(row => row.State?.Count == count), $"the rows with {count}");
    }

    private static Task<int[]> IncrementAllAsync(TestFleetWorker worker) =>
        Task.WhenAll(Enumerable.Range(0, Rooms).Select(id => worker.Rooms.Get<ScriptRoom>($"{id}").CallAsync(new Increment())));
}
