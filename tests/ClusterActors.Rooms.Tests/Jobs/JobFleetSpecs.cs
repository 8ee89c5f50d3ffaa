using System.Collections.Concurrent;
using ClusterActors.Testing;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
public class JobFleetSpecs
{
    private const int Jobs = 24;

    private readonly Script _script = new();
    private readonly ConcurrentDictionary<string, int> _running = [];
    private readonly ConcurrentDictionary<string, int> _attempts = [];
    private int _uncancelled;
    private int _overlaps;
    private int _probes;

    [Fact]
    public async Task A_rolling_deployment_restarts_each_job_at_most_twice_and_no_two_attempts_overlap()
    {
        _script.OnJob = RunAsync;

        // A lease that lapses on a busy machine would restart the jobs too.
        await using var fleet = await TestFleet.StartAsync(3, _script.AddTo, "authority.lease=10s");
        var start = _script.Step(room => room.Jobs.Start("a", new Work()));
        await Task.WhenAll(Enumerable.Range(0, Jobs).Select(id => fleet.Workers[0].Rooms.Get<ScriptRoom>($"{id}").CallAsync(start)));
        foreach (var worker in fleet.Workers)
            await GetsRoomsAsync(fleet, worker);

        // A shard can move for balance in the moment in which its job begins.
        await AllRunAsync();
        var before = _attempts.ToDictionary();
        foreach (var worker in fleet.Workers)
        {
            await worker.StopAsync();
            await AllRunAsync();
            await worker.RestartAsync();
            await GetsRoomsAsync(fleet, worker);
        }

        Assert.All(_attempts, job => Assert.InRange(job.Value - before[job.Key], 1, 2));
        Assert.Equal(0, _overlaps);
    }

    // A worker is ready before the coordinator knows it. The stopping worker's jobs would then go to one that has yet to stop.
    private Task GetsRoomsAsync(TestFleet fleet, TestFleetWorker worker) => Eventually.HoldsAsync(
        async () => await fleet.HostOfAsync(new RoomKey("script", $"probe-{_probes++}")) == worker, () => $"{worker} gets a new room");

    private Task AllRunAsync() => Eventually.EqualsAsync(Jobs, () => Volatile.Read(ref _uncancelled), "the running jobs");

    private async Task RunAsync(RoomJobContext job, CancellationToken cancel)
    {
        _attempts.AddOrUpdate(job.Room.Id, 1, (_, count) => count + 1);
        if (_running.AddOrUpdate(job.Room.Id, 1, (_, count) => count + 1) > 1)
            Interlocked.Increment(ref _overlaps);
        Interlocked.Increment(ref _uncancelled);
        await Task.Delay(Timeout.Infinite, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Decrement(ref _uncancelled);

        // The job rolls back for longer than its room needs to move.
        await Task.Delay(TimeSpan.FromSeconds(2), CancellationToken.None);
        _running.AddOrUpdate(job.Room.Id, 0, (_, count) => count - 1);
    }
}
