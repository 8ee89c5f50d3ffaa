using System.Globalization;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

public class JobPolicySpecs
{
    private sealed class UnreadableException : Exception
    {
        public override string Message => string.Format(CultureInfo.InvariantCulture, Data["format"] as string ?? "{0}", []);
    }

    private readonly Script _script = new();

    private int Attempts => _script.Events.Count(each => each.StartsWith("job ", StringComparison.Ordinal));

    [Fact]
    public async Task A_job_is_retried_for_as_long_and_with_the_delays_that_its_options_say()
    {
        _script.OnJob = (_, _) => throw new FormatException();
        await using var room = await StartAsync(job =>
        {
            job.RetryFor = TimeSpan.FromMinutes(2);
            job.FirstRetryDelay = TimeSpan.FromSeconds(10);
            job.MaxRetryDelay = TimeSpan.FromSeconds(25);
        });
        var start = room.Now;

        await room.WaitForJobsAsync();

        Assert.Equal((7, TimeSpan.FromSeconds(10 + 20 + (4 * 25))), (Attempts, room.Now - start));
    }

    [Fact]
    public async Task A_permanent_failure_is_not_retried()
    {
        _script.OnJob = (_, _) => throw new PermanentJobException("No such customer.");
        await using var room = await StartAsync(_ => { });

        await room.WaitForJobsAsync();

        Assert.Equal((1, 1), (Attempts, _script.CountOf("failed a: PermanentJobException: No such customer.")));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public async Task A_permanent_failure_of_blocking_code_is_retried_only_beside_another_failure(bool hasOther, int attempts)
    {
        Exception other = hasOther ? new IOException() : new AggregateException(new PermanentJobException("No such order."));
        _script.OnJob = (_, _) => throw new AggregateException(new PermanentJobException("No such customer."), other);
        await using var room = await StartAsync(job => job.MaxFailures = 2);

        await room.WaitForJobsAsync();

        Assert.Equal(attempts, Attempts);
    }

    [Fact]
    public async Task An_exception_whose_message_throws_counts_as_a_failure()
    {
        _script.OnJob = (_, _) => Attempts < 10 ? throw new UnreadableException() : Task.CompletedTask;
        await using var room = await StartAsync(job => job.MaxFailures = 1);

        await room.WaitForJobsAsync();

        var error = "InvalidOperationException: The job has thrown UnreadableException, whose text throws FormatException.";
        Assert.Equal((1, 1), (Attempts, _script.CountOf($"failed a: {error}")));
    }

    [Fact]
    public async Task An_attempt_that_runs_for_too_long_is_cancelled_and_has_failed_even_if_it_returns()
    {
        _script.OnJob = async (_, cancel) => await Task.Delay(Timeout.Infinite, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await using var room = await StartAsync(job =>
        {
            job.Timeout = TimeSpan.FromMinutes(1);
            job.MaxFailures = 1;
        });
        await Eventually.EqualsAsync(1, () => Attempts, "the attempts");

        await room.AdvanceAsync(TimeSpan.FromMinutes(1));
        await room.WaitForJobsAsync();

        Assert.Equal(1, _script.CountOf("failed a: TimeoutException: The attempt has run for longer than JobOptions.Timeout (00:01:00)."));
    }

    [Fact]
    public async Task Only_as_many_jobs_of_a_type_run_as_its_options_allow()
    {
        _script.OnJob = (_, cancel) => Task.Delay(Timeout.Infinite, cancel);
        await using var rooms = new RoomHarness(script: _script, services: services => Register(services, job => job.MaxRunning = 1));

        foreach (var name in "abc")
            await rooms.RunAsync(room => room.Jobs.Start($"{name}", new Work()));

        await Eventually.EqualsAsync((1, 2), () => (rooms.Runtime.Jobs.Running, rooms.Runtime.Jobs.Waiting), "the jobs");
    }

    [Fact]
    public void Invalid_options_throw_at_registration()
    {
        var failure = Assert.Throws<ArgumentException>(() => new ServiceCollection().AddRoomJob<ScriptJob>(job => job.MaxRunning = 0));

        Assert.Equal("The options of the job ScriptJob are invalid. JobOptions.MaxRunning is 0; it must be from 1 to 2147483647.", failure.Message);
    }

    private void Register(IServiceCollection services, Action<JobOptions> configure) => _script.AddTo(services.AddRoomJob<ScriptJob>(configure));

    private async Task<TestRoom> StartAsync(Action<JobOptions> configure)
    {
        var room = TestRoom.Start<ScriptRoom>(services: services => Register(services, configure));
        await room.CallAsync(_script.Step(each => each.Jobs.Start("a", new Work())));
        return room;
    }
}
