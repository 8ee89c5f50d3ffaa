using System.Collections.Concurrent;
using System.Globalization;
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

    public Func<Task> OnRun { get; set; } = () => Task.CompletedTask;
}

public sealed class Cleanup(Runs runs) : IScheduledJob
{
    public Task RunAsync(DateTimeOffset due, CancellationToken cancel)
    {
        runs.Times.Enqueue(due);
        return runs.OnRun();
    }
}

public class ScheduleSpecs
{
    private static readonly RoomKey Key = new(ScheduleRoom.TypeName, nameof(Cleanup));

    private readonly FakeTimeProvider _clock = new();
    private readonly MemoryRoomStore _store = new();
    private readonly Runs _runs = new();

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
        _runs.OnRun = () => gate.Task;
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
        _runs.OnRun = () => throw new FormatException();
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
    public async Task A_schedule_that_is_no_longer_registered_is_reported_and_then_deleted()
    {
        await (await StartAsync("0 * * * *")).DisposeAsync();
        await using var rooms = await StartAsync("0 0 1 1 *", name: "other");

        _clock.Advance(TimeSpan.FromHours(1));
        await rooms.Runtime.WakeAsync(Key, 0);
        await Eventually.HoldsAsync(() => rooms.Failures.Contains("alarm"), "the schedule is reported");
        await rooms.Runtime.WakeAsync(Key, 0);
        _clock.Advance(TimeSpan.FromHours(1));
        await rooms.Runtime.WakeAsync(Key, 0);

        await UntilAsync(async () => await rooms.Runtime.InspectAsync(Key, default) is null);
        Assert.Empty(Times);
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

    private async Task<RoomHarness> StartAsync(string cron, TimeZoneInfo? zone = null, string? name = null)
    {
        var rooms = new RoomHarness(
            _store,
            options => options.MaxJobFailures = 1,
            _clock,
            services: services => services.AddSingleton(_runs).AddFleetSchedule<Cleanup>(cron, zone, name));
        await ScheduleRoom.RefreshAllAsync(rooms.Runtime);
        return rooms;
    }

    private async Task AdvanceAsync(RoomHarness rooms, TimeSpan time, int runs, bool waitsForEnd = true)
    {
        _clock.Advance(time);
        await rooms.Runtime.WakeAsync(Key, 0);
        await Eventually.EqualsAsync(runs, () => _runs.Times.Count, "the runs");
        await UntilAsync(async () => !waitsForEnd || (await rooms.Runtime.InspectAsync(Key, default))!.Record.Jobs.IsEmpty);
    }
}
