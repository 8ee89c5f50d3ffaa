using System.Collections.Concurrent;
using System.Text.Json;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

public class JobSpecs
{
    private readonly Script _script = new();

    private IEnumerable<string> Attempts => _script.Events.Where(each => each.StartsWith("job ", StringComparison.Ordinal));

    [Fact]
    public async Task A_job_runs_beside_its_room_and_ends_when_it_returns()
    {
        var gate = RoomHarness.Gate();
        _script.OnJob = async (job, cancel) =>
        {
            await gate.Task;
            await job.Room.CallAsync(new Increment(), cancel);
        };
        await using var room = TestRoom.Start<ScriptRoom>(services: _script.AddTo);

        await room.CallAsync(Start("a"));

        Assert.Equal(["a"], await room.GetJobsAsync());
        Assert.Equal(0, await room.CallAsync(new Count()));
        gate.SetResult();
        await room.WaitForJobsAsync();
        Assert.Equal(1, await room.CallAsync(new Count()));
        Assert.Equal(["job a 1"], Attempts);
    }

    [Fact]
    public async Task A_job_starts_only_when_its_call_is_durable()
    {
        await using var rooms = new RoomHarness(script: _script);
        var stored = new TaskCompletionSource<JsonElement>();
        _script.OnJob = async (_, cancel) => stored.SetResult(JsonElement.Parse((await rooms.Store.ReadAsync(RoomHarness.Key, cancel))!.Json.Span));
        await Assert.ThrowsAsync<RoomException>(() => rooms.RunAsync(room =>
        {
            room.Jobs.Start("never", new Work());
            throw new FormatException();
        }));

        await rooms.Room.CallAsync(Start("a"));

        var record = await stored.Task.WaitAsync(Eventually.Limit);
        Assert.Equal(1, record.GetProperty("jobs").GetProperty("a").GetProperty("attempt").GetInt32());
        Assert.Equal(["job a 1"], Attempts);
    }

    [Fact]
    public async Task After_a_move_the_job_starts_again_and_the_room_refuses_the_earlier_attempt()
    {
        var attempts = new ConcurrentQueue<(RoomJobContext Job, CancellationToken Cancel)>();
        _script.OnJob = async (job, cancel) =>
        {
            attempts.Enqueue((job, cancel));
            await Task.Delay(Timeout.Infinite, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        };
        await using var room = TestRoom.Start<ScriptRoom>(services: _script.AddTo);
        await room.CallAsync(Start("a"));
        await Eventually.EqualsAsync(1, () => attempts.Count, "the attempts");

        await room.RestartAsync();

        await Eventually.EqualsAsync(2, () => attempts.Count, "the attempts");
        var (first, second) = (attempts.First(), attempts.Last());
        Assert.Equal((true, 2, false), (first.Cancel.IsCancellationRequested, second.Job.Attempt, second.Cancel.IsCancellationRequested));
        Assert.Equal("job-ended", (await Assert.ThrowsAsync<RoomException>(() => first.Job.Room.CallAsync(new Increment()))).Code);
        Assert.Equal("job-ended", (await Assert.ThrowsAsync<RoomException>(() => first.Job.Room.DeleteAsync())).Code);
        Assert.Equal(1, await second.Job.Room.CallAsync(new Increment()));
    }

    [Fact]
    public async Task After_a_crash_the_job_starts_again_without_a_call()
    {
        var (store, clock) = (new MemoryRoomStore(), new FakeTimeProvider(TimeProvider.System.GetUtcNow()));
        _script.OnJob = (_, cancel) => Task.Delay(Timeout.Infinite, cancel);
        await using (var crashed = new RoomHarness(store, clock: clock, script: _script))
        {
            await crashed.Room.CallAsync(Start("a"));
            await Eventually.HoldsAsync(() => Attempts.Any(), "the job runs");
            crashed.Store.Outage = new IOException("The worker has died.");
        }

        await using var next = new RoomHarness(store, clock: clock, script: _script).WithKeeper();

        await Eventually.HoldsAsync(() => Attempts.Contains("job a 2"), "the job runs again");
    }

    [Fact]
    public async Task A_job_that_stops_itself_gets_its_reply_and_does_not_start_again()
    {
        var finished = RoomHarness.Gate();
        _script.OnJob = async (job, cancel) =>
        {
            await job.Room.CallAsync(_script.Step(room => Assert.True(room.Jobs.Stop("a"))), cancel);
            await Task.Delay(Timeout.Infinite, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            finished.SetResult();
        };
        await using var room = TestRoom.Start<ScriptRoom>(services: _script.AddTo);

        await room.CallAsync(Start("a"));
        await finished.Task.WaitAsync(Eventually.Limit);
        await room.RestartAsync();
        await room.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(["job a 1"], Attempts);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_job_is_cancelled_when_it_is_replaced_or_its_room_is_deleted(bool isDeleted)
    {
        var running = new TaskCompletionSource<CancellationToken>();
        _script.OnJob = (_, cancel) => running.TrySetResult(cancel) ? Task.Delay(Timeout.Infinite, cancel) : Task.CompletedTask;
        await using var room = TestRoom.Start<ScriptRoom>(services: _script.AddTo);
        await room.CallAsync(Start("a"));
        var first = await running.Task.WaitAsync(Eventually.Limit);

        await (isDeleted ? room.Room.DeleteAsync() : room.CallAsync(Start("a")));
        await room.WaitForJobsAsync();

        await Eventually.HoldsAsync(() => first.IsCancellationRequested, "the job is cancelled");
        Assert.Equal(isDeleted ? ["job a 1"] : ["job a 1", "job a 1"], Attempts);
    }

    [Fact]
    public async Task A_failing_job_is_tried_again_with_growing_pauses_and_then_its_room_is_told()
    {
        _script.OnJob = (_, _) => throw new FormatException("No model.");
        _script.OnJobFailed = room => room.Save(new Tally { Text = $"active: {room.Jobs.IsActive("a")}" });
        await using var room = TestRoom.Start<ScriptRoom>(services: _script.AddTo);
        var start = room.Now;

        await room.CallAsync(Start("a"));
        await room.WaitForJobsAsync();

        Assert.Equal(["job a 1", "job a 2", "job a 3", "job a 4", "job a 5"], Attempts);
        Assert.Equal(TimeSpan.FromSeconds(1 + 2 + 4 + 8), room.Now - start);
        Assert.Equal(1, _script.CountOf("failed a: FormatException: No model."));
        Assert.Equal("active: False", (await room.GetStateAsync<Tally>())!.Text);
    }

    [Fact]
    public async Task Only_so_many_jobs_run_at_a_time_and_the_others_follow()
    {
        var gate = RoomHarness.Gate();
        _script.OnJob = (_, _) => gate.Task;
        await using var rooms = new RoomHarness(options: options => options.MaxRunningJobs = 2, script: _script);

        foreach (var name in "abcde")
            await rooms.Room.CallAsync(Start($"{name}"));

        await Eventually.EqualsAsync((2, 3, 2), () => (rooms.Runtime.Jobs.Running, rooms.Runtime.Jobs.Waiting, Attempts.Count()), "the jobs");
        gate.SetResult();
        await Eventually.EqualsAsync(5, Attempts.Count, "the attempts");
    }

    [Fact]
    public async Task An_unregistered_or_oversized_job_fails_its_call()
    {
        await using var rooms = new RoomHarness(script: _script);

        var unknown = await Assert.ThrowsAsync<RoomException>(() => rooms.RunAsync(room => room.Jobs.Start("a", new Tally())));
        var large = await Assert.ThrowsAsync<RoomException>(() => rooms.RunAsync(room => room.Jobs.Start("a", new Work(new string('x', 70_000)))));

        Assert.Contains("No registered job takes Tally. Implement IRoomJob<Tally>, and call services.AddRoomJob", unknown.Message, StringComparison.Ordinal);
        Assert.Equal(RoomError.TooLarge, large.Error);
        Assert.Contains("is not a job", Assert.Throws<ArgumentException>(() => new ServiceCollection().AddRoomJob<Tally>()).Message);
    }

    [Fact]
    public async Task A_stored_job_waits_on_a_worker_that_does_not_have_it()
    {
        var store = new MemoryRoomStore();
        _script.OnJob = (_, cancel) => Task.Delay(Timeout.Infinite, cancel);
        await using var current = new RoomHarness(store, script: _script);
        await current.Room.CallAsync(Start("a"));
        await Eventually.HoldsAsync(() => Attempts.Any(), "the job runs");
        await current.Runtime.Jobs.StopAsync();
        await current.StopRoomsAsync();
        await using var older = new RoomHarness(store, script: _script, services: services => services.AddSingleton(_script).AddRoom<ScriptRoom>());

        await older.Room.CallAsync(new Increment());
        await Eventually.HoldsAsync(() => older.Failures.Contains("job"), "the worker reports the job");
        await older.StopRoomsAsync();
        await using var newer = new RoomHarness(store, script: _script);
        await newer.Room.CallAsync(new Count());

        await Eventually.HoldsAsync(() => Attempts.Contains("job a 2"), "the job runs again");
    }

    private Run Start(string name) => _script.Step(room => room.Jobs.Start(name, new Work()));
}
