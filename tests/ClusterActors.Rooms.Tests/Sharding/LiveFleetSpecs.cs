using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
public class LiveFleetSpecs
{
    private const int Steps = 300;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Views_history_jobs_and_schedules_continue_when_the_worker_of_the_room_goes(bool isKilled)
    {
        var (script, runs, halfway) = (new Script(), new Runs(), RoomHarness.Gate());
        var step = script.Step((room, _) => Task.FromResult($"{room.History.Append(room.Add())}"));
        script.OnJob = async (job, cancel) =>
        {
            while (await job.Room.CallAsync(new Count(), cancel) is var count and < Steps)
            {
                if (count == Steps / 2 && halfway.TrySetResult())
                    await Task.Delay(Timeout.Infinite, cancel);
                await job.Room.CallAsync(step, cancel);
            }
        };
        await using var fleet = await TestFleet.StartAsync(services => script.AddTo(services.AddSingleton(runs).AddFleetSchedule<Cleanup>("* * * * * *")));
        await fleet.Workers[0].Rooms.Get<ScriptRoom>("a").CallAsync(script.Step(each => each.Jobs.Start("count", new Work())));
        await halfway.Task.WaitAsync(Eventually.Limit);

        // The room can move for balance until its job runs.
        var host = await fleet.HostOfAsync(RoomHarness.Key);
        var room = fleet.Workers.First(worker => worker != host).Rooms.Get<ScriptRoom>("a");
        await using var views = room.WatchAsync<Tally>("ann").Read();
        await using var entries = room.WatchHistoryAsync<int>().Read();
        await views.UntilAsync(view => view.Count >= Steps / 2);
        await FollowAsync(1, Steps / 2);

        await (isKilled ? host.KillAsync(loseDisk: true) : host.StopAsync());

        await FollowAsync((Steps / 2) + 1, Steps);
        await views.UntilAsync(view => view.Count == Steps);
        Assert.Equal(Enumerable.Range(1, Steps).Reverse(), (await room.ReadHistoryAsync<int>(limit: 1000)).Select(entry => entry.Value));
        Assert.Equal(1, script.CountOf("job count 1"));
        var before = runs.Times.Count;
        await Eventually.HoldsAsync(() => runs.Times.Count > before, "the schedule runs again");
        var times = runs.Times.ToArray();
        Assert.Equal(times.Order(), times);

        async Task FollowAsync(int first, int last)
        {
            for (var value = first; value <= last; value++)
                Assert.Equal(value, (await entries.NextAsync()).Value);
        }
    }

    [Fact]
    public async Task A_follower_gets_the_edits_from_before_and_after_the_worker_of_the_room_is_killed()
    {
        var script = new Script();
        await using var fleet = await TestFleet.StartAsync(script.AddTo);
        await fleet.Workers[0].Rooms.Get<ScriptRoom>("a").CallAsync(script.Step(each => HistorySpecs.Append(each, 200)));
        var host = await fleet.HostOfAsync(RoomHarness.Key);
        var room = fleet.Workers.First(worker => worker != host).Rooms.Get<ScriptRoom>("a");
        await using var changes = room.WatchHistoryChangesAsync<long>(after: -1).Read();
        await changes.NextAsync();

        await room.CallAsync(script.Step(each => each.History.Erase(2)));
        await host.KillAsync(loseDisk: true);
        await room.CallAsync(script.Step(each => each.History.Replace(3, -3L)));

        Assert.Equal(new(2, HistoryChangeKind.Erased, 0), await changes.NextAsync());
        Assert.Equal(new(3, HistoryChangeKind.Replaced, -3), await changes.NextAsync());
        Assert.Equal([-3, 1], (await room.ReadHistoryAsync<long>(before: 4)).Select(entry => entry.Value));
    }
}
