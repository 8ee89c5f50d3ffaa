using ClusterActors.Rooms.Jobs;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

public class JobQueueSpecs
{
    [Fact]
    public async Task A_type_that_runs_nothing_starts_although_all_slots_are_taken_and_then_gets_its_share()
    {
        var queue = new JobQueue(slots: 4);
        var flood = Enumerable.Range(0, 10).Select(_ => Enter<int>(queue)).ToArray();
        Task[] other = [Enter<string>(queue), Enter<string>(queue)];
        Assert.Equal((4, true, false), (flood.Count(job => job.IsCompleted), other[0].IsCompleted, other[1].IsCompleted));

        queue.Leave(typeof(int));
        queue.Leave(typeof(int));

        await other[1].WaitAsync(Eventually.Limit);
        Assert.Equal(4, flood.Count(job => job.IsCompleted));
    }

    [Fact]
    public async Task A_type_keeps_its_own_limit_and_a_cancelled_job_takes_no_slot()
    {
        var queue = new JobQueue(slots: 4);
        using var cancel = new CancellationTokenSource();
        Task[] jobs = [Enter<int>(queue, 1), Enter<int>(queue, 1, cancel.Token), Enter<int>(queue, 1)];
        Assert.Equal([true, false, false], jobs.Select(job => job.IsCompleted));

        await cancel.CancelAsync();
        queue.Leave(typeof(int));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => jobs[1]);
        await jobs[2].WaitAsync(Eventually.Limit);
    }

    [Fact]
    public async Task A_suspect_that_must_run_alone_waits_for_the_others_and_keeps_them_out()
    {
        var gate = new SuspectGate();
        var first = await gate.EnterAsync(int.MaxValue, default);
        var alone = gate.EnterAsync(1, default);
        var second = await gate.EnterAsync(int.MaxValue, default);
        first.Dispose();
        Assert.False(alone.IsCompleted);

        second.Dispose();
        var inside = await alone.WaitAsync(Eventually.Limit);
        var late = gate.EnterAsync(int.MaxValue, default);

        Assert.False(late.IsCompleted);
        inside.Dispose();
        await late.WaitAsync(Eventually.Limit);
    }

    private static Task Enter<T>(JobQueue queue, int maxRunning = int.MaxValue, CancellationToken cancel = default) =>
        queue.EnterAsync(typeof(T), maxRunning, isFirst: false, cancel);
}
