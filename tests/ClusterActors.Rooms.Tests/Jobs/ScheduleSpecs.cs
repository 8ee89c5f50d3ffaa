using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using ClusterActors.Rooms.Jobs;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>What the runs of a <see cref="Cleanup"/> do, and their times.</summary>
public sealed class Runs
{
    public ConcurrentQueue<DateTimeOffset> Times { get; } = new();

    public Func<CancellationToken, Task> OnRun { get; set; } = _ => Task.CompletedTask;
}

public sealed class Cleanup(Runs runs) : IScheduledJob
{
    public Task RunAsync(DateTimeOffset due, CancellationToken cancel)
    {
        runs.Times.Enqueue(due);
        return runs.OnRun(cancel);
    }
}

public class ScheduleSpecs
{
    private static readonly RoomKey Key = new(ScheduleRoom.TypeName, nameof(Cleanup));

    private readonly FakeTimeProvider _clock = new();
    private readonly MemoryRoomStore _store = new();
    private readonly Runs _runs = new();
    private Action<JobOptions> _policy = _ => { };

    private IEnumerable<string> Times => _runs.Times.Select(time => time.UtcDateTime.ToString("dd HH:mm:ss", CultureInfo.InvariantCulture));

    [Theory]
    [InlineData("0 3 * * *", 0, "01 03:00:00", "02 03:00:00")]
    [InlineData(" 30  0\t3 * * * ", 0, "01 03:00:30", "02 03:00:30")]
    [InlineData("0 3 * * *", 2, "01 01:00:00", "02 01:00:00")]
    public async Task A_schedule_runs_at_its_times(string cron, int offset, string first, string second)
    {
        await using var rooms = await StartAsync(cron, TimeZoneInfo.CreateCustomTimeZone($"{offset}", TimeSpan.FromHours(offset), null, null));

        await AdvanceAsync(rooms, TimeSpan.FromHours(4), runs: 1);
        await AdvanceAsync(rooms, TimeSpan.FromHours(24), runs: 2);

        Assert.Equal([first, second], Times);
    }

    [Fact]
    public async Task The_times_of_an_outage_become_one_run()
    {
        await (await StartAsync("0 * * * *")).DisposeAsync();
        _clock.Advance(TimeSpan.FromHours(5.5));

        await using var rooms = await StartAsync("0 * * * *");
        await AdvanceAsync(rooms, TimeSpan.Zero, runs: 1);
        await AdvanceAsync(rooms, TimeSpan.FromHours(0.5), runs: 2);

        Assert.Equal(["01 05:00:00", "01 06:00:00"], Times);
    }

    [Fact]
    public async Task Runs_do_not_overlap()
    {
        var gate = RoomHarness.Gate();
        _runs.OnRun = _ => gate.Task;
        await using var rooms = await StartAsync("0 * * * *");
        await AdvanceAsync(rooms, TimeSpan.FromHours(1), runs: 1, waitsForEnd: false);

        await AdvanceAsync(rooms, TimeSpan.FromHours(3), runs: 1, waitsForEnd: false);
        gate.SetResult();
        await AdvanceAsync(rooms, TimeSpan.Zero, runs: 2);

        Assert.Equal(["01 01:00:00", "01 04:00:00"], Times);
    }

    [Fact]
    public async Task A_run_that_is_given_up_is_reported_and_the_schedule_goes_on()
    {
        _runs.OnRun = _ => throw new FormatException();
        await using var rooms = await StartAsync("0 * * * *");

        await AdvanceAsync(rooms, TimeSpan.FromHours(1), runs: 1);
        await AdvanceAsync(rooms, TimeSpan.FromHours(1), runs: 2);

        Assert.Equal(["job", "finish", "job", "finish"], rooms.Failures);
    }

    [Fact]
    public async Task A_changed_expression_replaces_the_stored_one()
    {
        await (await StartAsync("0 1 * * *")).DisposeAsync();

        await using var rooms = await StartAsync("0 2 * * *");
        await AdvanceAsync(rooms, TimeSpan.FromHours(1.5), runs: 0);
        await AdvanceAsync(rooms, TimeSpan.FromHours(1), runs: 1);

        Assert.Equal(["01 02:00:00"], Times);
    }

    [Fact]
    public async Task A_schedule_that_no_instance_has_is_reported_and_deleted_after_a_week()
    {
        await (await StartAsync("0 * * * *")).DisposeAsync();
        await using var rooms = await StartAsync("0 0 1 1 *", name: "other");

        await AdvanceAsync(rooms, TimeSpan.FromHours(1), runs: 0);
        Assert.Empty(rooms.Failures);
        await AdvanceAsync(rooms, TimeSpan.FromDays(6), runs: 0);
        Assert.Equal(["schedule"], rooms.Failures);
        Assert.Equal(SchedulePhase.Unregistered, (await StatusAsync(rooms)).Phase);
        Assert.Equal("unregistered", (await Assert.ThrowsAsync<RoomException>(() => rooms.Runtime.Schedules.RunNowAsync(Key.Id, key: null))).Code);

        _clock.Advance(TimeSpan.FromDays(2));
        await rooms.Runtime.Caller.WakeAsync(Key, 0);
        await UntilAsync(async () => await rooms.Runtime.Operations.InspectAsync(Key, default) is null);
    }

    [Fact]
    public async Task A_schedule_that_was_rolled_back_for_days_makes_up_its_run()
    {
        await (await StartAsync("0 3 1 * *")).DisposeAsync();
        await using (var older = new RoomHarness(_store, clock: _clock))
        {
            await AdvanceAsync(older, TimeSpan.FromHours(4), runs: 0);
            await AdvanceAsync(older, TimeSpan.FromDays(3), runs: 0);
        }

        await using var rooms = await StartAsync("0 3 1 * *");
        await AdvanceAsync(rooms, TimeSpan.Zero, runs: 1);

        Assert.Equal(["01 03:00:00"], Times);
    }

    [Theory]
    [InlineData("*/10 * * * *", 10, 11)]
    [InlineData("0 1 1 * *", 60, 61)]
    public async Task A_run_that_outlasts_its_next_time_or_an_hour_is_reported_once(string cron, int minutesToRun, int minutesInRun)
    {
        _runs.OnRun = cancel => Task.Delay(Timeout.Infinite, cancel);
        await using var rooms = await StartAsync(cron);
        await AdvanceAsync(rooms, TimeSpan.FromMinutes(minutesToRun), runs: 1, waitsForEnd: false);
        await rooms.RefreshSchedulesAsync();
        Assert.Empty(rooms.Failures);

        _clock.Advance(TimeSpan.FromMinutes(minutesInRun));
        await rooms.RefreshSchedulesAsync();
        await rooms.RefreshSchedulesAsync();

        Assert.Equal(["schedule"], rooms.Failures);
        var status = Assert.Single(rooms.Runtime.Schedules.Registered);
        Assert.Equal((SchedulePhase.Overrunning, TimeSpan.FromMinutes(1)), (status.Phase, status.Lateness));
        Assert.Contains("schedule Cleanup", status.Warning(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_paused_schedule_runs_only_on_request_and_skips_its_times()
    {
        await using var rooms = await StartAsync("0 * * * *");
        var schedules = rooms.Runtime.Schedules;

        Assert.Equal(SchedulePhase.Paused, (await schedules.PauseAsync(Key.Id, default)).Phase);
        await AdvanceAsync(rooms, TimeSpan.FromHours(2.5), runs: 0);
        await schedules.RunNowAsync(Key.Id, key: null);
        await AdvanceAsync(rooms, TimeSpan.Zero, runs: 1);
        Assert.True(await StatusAsync(rooms) is { Phase: SchedulePhase.Paused, Next: null } paused && paused.LastSuccess == _clock.GetUtcNow());
        await schedules.ResumeAsync(Key.Id, default);
        await AdvanceAsync(rooms, TimeSpan.FromHours(0.5), runs: 2);

        Assert.Equal(["01 02:30:00", "01 03:00:00"], Times);
    }

    [Fact]
    public async Task A_pause_that_an_import_has_restored_is_reported_before_the_room_next_writes()
    {
        await using var rooms = await StartAsync("0 3 1 * *");
        var schedules = rooms.Runtime.Schedules;
        await schedules.PauseAsync(Key.Id, default);
        var backup = await _store.ReadAsync(Key, default);
        await schedules.ResumeAsync(Key.Id, default);

        Assert.NotNull(await _store.TryWriteAsync(Key, backup!.Json, (await _store.ReadAsync(Key, default))!.Version, lifetime: null, default));
        await rooms.RefreshSchedulesAsync();

        Assert.True(Assert.Single(schedules.Registered).IsPaused);
    }

    [Fact]
    public async Task A_request_for_an_unknown_or_a_running_schedule_is_refused()
    {
        _runs.OnRun = cancel => Task.Delay(Timeout.Infinite, cancel);
        await using var rooms = await StartAsync("0 * * * *");
        var schedules = rooms.Runtime.Schedules;
        await schedules.RunNowAsync(Key.Id, key: null);

        Assert.Equal("running", (await Assert.ThrowsAsync<RoomException>(() => schedules.RunNowAsync(Key.Id, key: null))).Code);
        Assert.Equal("no-schedule", (await Assert.ThrowsAsync<RoomException>(() => schedules.PauseAsync("other", default))).Code);
        Assert.Equal("no-schedule", (await Assert.ThrowsAsync<RoomException>(() => schedules.RunNowAsync("", key: null))).Code);
        Assert.Single(await schedules.ListAsync(default));
    }

    [Fact]
    public async Task The_last_error_stays_after_a_success()
    {
        _runs.OnRun = _ => throw new FormatException("No table.");
        await using var rooms = await StartAsync("0 * * * *");
        await AdvanceAsync(rooms, TimeSpan.FromHours(1), runs: 1);
        Assert.True(await StatusAsync(rooms) is { HasFailed: true, LastSuccess: null });

        _runs.OnRun = _ => Task.CompletedTask;
        await AdvanceAsync(rooms, TimeSpan.FromHours(1), runs: 2);

        var status = await StatusAsync(rooms);
        Assert.Equal((false, "FormatException: No table."), (status.HasFailed, status.LastError));
        Assert.Equal(TimeSpan.FromHours(1), status.LastSuccess - status.LastFailure);
    }

    [Fact]
    public async Task A_run_that_hangs_ends_at_the_timeout_of_its_policy()
    {
        _runs.OnRun = cancel => Task.Delay(Timeout.Infinite, cancel);
        _policy = job => job.Timeout = TimeSpan.FromMinutes(5);
        await using var rooms = await StartAsync("0 * * * *");
        await AdvanceAsync(rooms, TimeSpan.FromHours(1), runs: 1, waitsForEnd: false);

        await AdvanceAsync(rooms, TimeSpan.FromMinutes(5), runs: 1);

        Assert.StartsWith("TimeoutException", (await StatusAsync(rooms)).LastError, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_retry_that_a_wrong_clock_has_put_into_the_future_happens_now()
    {
        const string Record = """
            {"format":3,"stateVersion":1,
             "state":{"cron":"0 * * * *","zone":"UTC","next":"2030-01-01T01:00:00+00:00","lastDue":"2030-01-01T00:00:00+00:00","lastProblem":null},
             "jobs":{"run":{"type":"fleet.schedule","input":{"due":"2030-01-01T00:00:00+00:00"},"run":7,"attempt":1,"retryAt":1893456001000}}}
            """;
        await _store.TryWriteAsync(Key, Encoding.UTF8.GetBytes(Record), expected: null, lifetime: null, default);

        await using var rooms = await StartAsync("0 * * * *");
        await AdvanceAsync(rooms, TimeSpan.Zero, runs: 1);
        await AdvanceAsync(rooms, TimeSpan.FromHours(1), runs: 2);

        Assert.Equal([2030, 2000], _runs.Times.Select(time => time.Year));
    }

    [Fact]
    public async Task A_record_of_version_0_9_goes_on_with_its_run()
    {
        const string Record = """
            {"format":3,"stateVersion":1,"naming":"highScore",
             "state":{"cron":"0 * * * *","zone":"UTC","next":"2000-01-01T01:00:00+00:00","lastDue":"2000-01-01T00:00:00+00:00","lastProblem":null},
             "jobs":{"run":{"type":"fleet.schedule","input":{"due":"2000-01-01T00:00:00+00:00"},"run":7,"attempt":0}}}
            """;
        await _store.TryWriteAsync(Key, Encoding.UTF8.GetBytes(Record), expected: null, lifetime: null, default);

        await using var rooms = await StartAsync("0 * * * *");
        await AdvanceAsync(rooms, TimeSpan.Zero, runs: 1);
        await AdvanceAsync(rooms, TimeSpan.FromHours(1), runs: 2);

        Assert.Equal(["01 00:00:00", "01 01:00:00"], Times);
    }

    [Theory]
    [InlineData("")]
    [InlineData("0 3 * *")]
    [InlineData("0 25 * * *")]
    [InlineData("0 0 30 2 *")]
    [InlineData("0 0 3 * * ? 2030")]
    [InlineData("H * * * *")]
    [InlineData("every day")]
    public void A_bad_expression_is_refused_at_its_registration(string cron)
    {
        var failure = Assert.Throws<ArgumentException>(() => new ServiceCollection().AddFleetSchedule<Cleanup>(cron));

        Assert.Contains("of the schedule Cleanup is invalid", failure.Message, StringComparison.Ordinal);
        Assert.Contains("Use five fields", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Two_schedules_of_one_job_need_names()
    {
        var services = new ServiceCollection().AddFleetSchedule<Cleanup>("@daily").AddFleetSchedule<Cleanup>("@daily");

        Assert.Contains("Two schedules are named Cleanup", Assert.Throws<ArgumentException>(() => services.AddFleetSchedule<Cleanup>("@hourly")).Message);
        Assert.Equal(2, services.AddFleetSchedule<Cleanup>("@hourly", name: "hourly").Count(service => service.ServiceType == typeof(Schedule)));
    }

    private static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var timeout = new CancellationTokenSource(Eventually.Limit);
        while (!await condition())
            await Task.Delay(5, timeout.Token);
    }

    private static async Task<ScheduleStatus> StatusAsync(RoomHarness rooms) =>
        (await rooms.Runtime.Schedules.ListAsync(default)).Single(status => status.Name == Key.Id);

    private async Task<RoomHarness> StartAsync(string cron, TimeZoneInfo? zone = null, string? name = null)
    {
        var rooms = new RoomHarness(
            _store,
            options => options.MaxJobFailures = 1,
            _clock,
            services: services => services.AddSingleton(_runs).AddFleetSchedule<Cleanup>(cron, zone, name).ConfigureFleetSchedule<Cleanup>(_policy));
        await rooms.RefreshSchedulesAsync();
        return rooms;
    }

    private async Task AdvanceAsync(RoomHarness rooms, TimeSpan time, int runs, bool waitsForEnd = true)
    {
        _clock.Advance(time);
        await rooms.Runtime.Caller.WakeAsync(Key, 0);
        await Eventually.EqualsAsync(runs, () => _runs.Times.Count, "the runs");
        await UntilAsync(async () => !waitsForEnd || (await StatusAsync(rooms)).RunningSince is null);
    }
}
