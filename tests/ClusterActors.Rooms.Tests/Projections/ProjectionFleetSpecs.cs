using ClusterActors.Rooms.Hosting;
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

        Task AllRowsHaveAsync(int count) => Eventually.HoldsAsync(
            () => table.Rows.Values.Count(row => row.State?.Count == count) == Rooms,
            () => $"all rows have {count}: {table.Content}\n{string.Join('\n', fleet.Workers.SelectMany(worker => worker.Log.TakeLast(12)))}");
    }

    [Fact]
    public async Task A_new_fleet_logs_that_it_keeps_foreign_rows_and_a_rebuild_logs_their_removal()
    {
        var table = new TallyTable();
        table.Write(new SavedRoom<Tally>("other", Version: 1, IsDeleted: false, new Tally()));
        await using var fleet = await TestFleet.StartAsync(1, services => table.AddTo(services.AddSingleton<Script>()));
        await LogsAsync("has not removed the rows of missing rooms");
        await fleet.Workers[0].Rooms.Get<ScriptRoom>("a").CallAsync(new Increment());
        await table.ShowsAsync("a=1 other=0");

        await fleet.Workers[0].Services.GetRequiredService<RoomRuntime>().Projections.All[0].RebuildAsync(default);

        await table.ShowsAsync("a=1 other=deleted");
        await LogsAsync("script/TallyRows removes the rows of missing rooms");

        Task LogsAsync(string text) => Eventually.HoldsAsync(() => fleet.Log.Any(line => line.Contains(text, StringComparison.Ordinal)), text);
    }

    private static Task<int[]> IncrementAllAsync(TestFleetWorker worker) =>
        Task.WhenAll(Enumerable.Range(0, Rooms).Select(id => worker.Rooms.Get<ScriptRoom>($"{id}").CallAsync(new Increment())));
}
