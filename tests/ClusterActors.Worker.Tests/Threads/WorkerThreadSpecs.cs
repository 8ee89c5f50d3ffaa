using System.Collections.Concurrent;
using ClusterActors.Worker.Threads;

namespace ClusterActors.Worker.Tests.Threads;

public class WorkerThreadSpecs
{
    private sealed class Work(WorkerThread thread, Action run) : ThreadWork
    {
        public override int Pieces => 1;

        public override void Run()
        {
            run();
            thread.Done();
        }
    }

    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<(int Number, string? Thread)> _done = new();

    private WorkerThread Start()
    {
        var thread = new WorkerThread(7);
        thread.Start(() => _ended.SetResult());
        return thread;
    }

    private void Post(WorkerThread thread, int number) =>
        thread.Post(new Work(thread, () => _done.Enqueue((number, Thread.CurrentThread.Name))));

    [Fact]
    public async Task Work_runs_in_order_on_one_thread()
    {
        var thread = Start();

        for (var i = 0; i < 10_000; i++)
            Post(thread, i);
        thread.Retire();
        await _ended.Task.WaitAsync(Eventually.Limit);

        Assert.Equal(Enumerable.Range(0, 10_000).Select(i => (i, (string?)"worker-thread-7")), _done);
    }

    [Fact]
    public async Task Work_posted_concurrently_all_runs_in_order_per_poster()
    {
        var thread = Start();
        await Task.WhenAll(Enumerable.Range(0, 4).Select(poster => Task.Run(() =>
        {
            for (var i = 0; i < 5_000; i++)
                Post(thread, (poster * 5_000) + i);
        })));

        // Nothing more is posted: whatever was not woken for would never be done.
        await Eventually.EqualsAsync(20_000, () => _done.Count, "work that is done");
        Assert.All(Enumerable.Range(0, 4), poster => Assert.Equal(
            Enumerable.Range(poster * 5_000, 5_000), _done.Select(work => work.Number).Where(number => number / 5_000 == poster)));
        thread.Retire();
        await _ended.Task.WaitAsync(Eventually.Limit);
    }

    [Fact]
    public async Task Waiting_counts_queued_and_running_work()
    {
        var thread = Start();
        var release = new TaskCompletionSource();
        thread.Post(new Work(thread, () => release.Task.Wait(Eventually.Limit)));
        Post(thread, 1);
        Post(thread, 2);
        Assert.Equal(3, thread.Waiting);

        release.SetResult();

        await Eventually.EqualsAsync(0, () => thread.Waiting, "waiting work");
        thread.Abandon();
    }

    [Fact]
    public async Task A_retiring_thread_exits_only_after_its_last_client_has_left()
    {
        var thread = Start();
        Assert.True(thread.TryJoin());
        thread.Retire();
        Post(thread, 1);
        await Eventually.EqualsAsync(1, () => _done.Count, "work after the order to finish");
        Assert.False(_ended.Task.IsCompleted);

        thread.Post(new Work(thread, thread.Leave));

        await _ended.Task.WaitAsync(Eventually.Limit);
    }

    [Fact]
    public async Task An_abandoned_thread_finishes_its_queue_and_exits_without_waiting_for_clients()
    {
        var thread = Start();
        Assert.True(thread.TryJoin());
        Post(thread, 1);

        thread.Abandon();

        await _ended.Task.WaitAsync(Eventually.Limit);
        Assert.Single(_done);
    }

    [Fact]
    public void A_retiring_thread_refuses_new_clients_and_retains_existing_clients()
    {
        var thread = new WorkerThread(7);
        Assert.True(thread.TryJoin());
        thread.Retire();

        Assert.False(thread.TryJoin());

        Assert.Equal((1, true), (thread.Clients, thread.IsRetiring));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task No_concurrent_join_succeeds_after_Retire_returns()
    {
        for (var round = 0; round < 500; round++)
        {
            var thread = new WorkerThread(round);
            var joining = Task.Run(() =>
            {
                for (var i = 0; i < 1_000_000 && thread.TryJoin(); i++)
                {
                    // On and on, so that the order comes in the middle of it.
                }
            });
            while (thread.Clients == 0)
                Thread.Yield();

            thread.Retire();
            var clients = thread.Clients;

            await joining;
            Assert.Equal(clients, thread.Clients);
        }
    }

    [Fact]
    public async Task A_retiring_thread_exits_when_its_last_client_leaves_from_another_thread()
    {
        var thread = Start();
        Assert.True(thread.TryJoin());
        Assert.True(thread.TryJoin());
        thread.Retire();
        thread.Leave();
        Assert.False(_ended.Task.IsCompleted);

        thread.Leave();

        await _ended.Task.WaitAsync(Eventually.Limit);
    }

    [Fact]
    public async Task A_client_that_joins_concurrently_with_Retire_is_either_served_or_refused()
    {
        for (var round = 0; round < 200; round++)
        {
            var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var thread = new WorkerThread(round);
            thread.Start(ended.SetResult);
            var (joined, served) = (0, 0);
            using var together = new Barrier(4);
            var clients = Enumerable.Range(0, 3).Select(_ => Task.Run(() =>
            {
                together.SignalAndWait();
                for (var i = 0; i < 50 && thread.TryJoin(); i++)
                {
                    Interlocked.Increment(ref joined);
                    thread.Post(new Work(thread, () =>
                    {
                        Interlocked.Increment(ref served);
                        thread.Leave();
                    }));
                }
            })).ToList();

            together.SignalAndWait();
            thread.Retire();
            await Task.WhenAll(clients);

            await ended.Task.WaitAsync(Eventually.Limit);
            Assert.Equal((joined, 0), (served, thread.Clients));
        }
    }
}
