using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Jobs;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>The room of a schedule is on a worker that has no schedule at all.</summary>
public sealed class ScheduleGuestSpecs : IAsyncLifetime
{
    private sealed class Link(ScheduleGuestSpecs test) : IRoomRouter
    {
        public void Send(RoomRequest request)
        {
            if (test._isCut)
                request.ReplyTo?.OnReply(RoomReply.Of(request, RoomStatus.Retry, "The link is cut."));
            else
                test.Host.Router.Send(request);
        }
    }

    private const string Name = nameof(Cleanup);

    private readonly FakeTimeProvider _clock = new();
    private readonly MemoryRoomStore _store = new();
    private readonly Runs _runs = new();
    private readonly List<RoomHarness> _guests = [];
    private ScheduleTiming _timing = new() { Poll = TimeSpan.FromMilliseconds(10), Refresh = TimeSpan.FromMilliseconds(50) };
    private Action<JobOptions> _policy = job => job.MaxFailures = 1;
    private volatile bool _isCut;

    private RoomHarness Host { get; set; } = null!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var rooms in _guests.Append(Host))
            await rooms.DisposeAsync();
    }

    [Fact]
    public async Task One_of_the_workers_that_have_the_schedule_runs_it_in_its_time_zone()
    {
        await StartAsync(guests: 2);

        _clock.Advance(TimeSpan.FromHours(1));

        await UntilAsync(status => status.LastSuccess is not null);
        Assert.Equal(_clock.GetUtcNow(), Assert.Single(_runs.Times));
        Assert.Empty(Host.Failures);
    }

    [Fact]
    public async Task A_run_that_throws_on_a_guest_is_given_up_with_its_error()
    {
        _runs.OnRun = _ => throw new FormatException("No table.");
        await StartAsync(guests: 1);

        _clock.Advance(TimeSpan.FromHours(1));

        await UntilAsync(status => status is { Phase: SchedulePhase.Waiting, LastError: { } error } && error.Contains("No table.", StringComparison.Ordinal));
        Assert.Single(_runs.Times);
    }

    [Fact]
    public async Task A_permanent_failure_on_a_guest_is_not_retried()
    {
        _runs.OnRun = _ => throw new PermanentJobException("No customer.");
        _policy = job => job.MaxFailures = 100;
        await StartAsync(guests: 1);

        _clock.Advance(TimeSpan.FromHours(1));

        await UntilAsync(status => status.LastError == "PermanentJobException: No customer.");
        Assert.Single(_runs.Times);
    }

    [Fact]
    public async Task A_guest_ends_a_run_at_the_timeout_of_its_policy()
    {
        _runs.OnRun = cancel => Task.Delay(Timeout.Infinite, cancel);
        _policy += job => job.Timeout = TimeSpan.FromMinutes(5);
        await StartAsync(guests: 1);
        _clock.Advance(TimeSpan.FromHours(1));
        await Eventually.EqualsAsync(1, () => _runs.Times.Count, "the runs");

        _clock.Advance(TimeSpan.FromMinutes(5));

        await UntilAsync(status => status.LastError?.Contains("JobOptions.Timeout", StringComparison.Ordinal) == true);
    }

    [Fact]
    public async Task A_run_that_ignores_its_cancellation_on_a_guest_does_not_hold_up_the_next()
    {
        var gate = RoomHarness.Gate();
        _runs.OnRun = _ => _runs.Times.Count == 1 ? gate.Task : Task.CompletedTask;
        _policy += job => job.Timeout = TimeSpan.FromMinutes(5);
        await StartAsync(guests: 1);
        _guests[0].Runtime.Jobs.StopTimeout = TimeSpan.FromMilliseconds(10);
        _clock.Advance(TimeSpan.FromHours(1));
        await Eventually.EqualsAsync(1, () => _runs.Times.Count, "the runs");

        try
        {
            _clock.Advance(TimeSpan.FromMinutes(5));
            await UntilAsync(status => status.HasFailed);
            await Host.Runtime.Schedules.RunNowAsync(Name, key: null);

            await UntilAsync(status => status.LastSuccess is not null);
        }
        finally
        {
            gate.SetResult();
        }
    }

    [Fact]
    public async Task A_run_goes_on_when_its_room_moves()
    {
        var gate = RoomHarness.Gate();
        _runs.OnRun = gate.Task.WaitAsync;
        await StartAsync(guests: 2);
        _clock.Advance(TimeSpan.FromHours(1));
        await Eventually.EqualsAsync(1, () => _runs.Times.Count, "the runs");

        _isCut = true;
        await Host.StopRoomsAsync();
        _isCut = false;
        await _guests[0].RefreshSchedulesAsync();
        gate.SetResult();

        await UntilAsync(status => status.LastSuccess is not null);
        Assert.Single(_runs.Times);
    }

    [Fact]
    public async Task A_guest_that_stops_leaves_its_run_to_another_without_a_failure()
    {
        _runs.OnRun = cancel => Task.Delay(_runs.Times.Count == 1 ? Timeout.Infinite : 0, cancel);
        await StartAsync(guests: 1);
        _clock.Advance(TimeSpan.FromHours(1));
        await Eventually.EqualsAsync(1, () => _runs.Times.Count, "the runs");

        await _guests[0].Runtime.Schedules.StopAsync();
        await AddGuestAsync();

        await UntilAsync(status => status is { LastSuccess: not null, LastFailure: null });
        Assert.Equal(2, _runs.Times.Count);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_guest_that_is_cut_off_cancels_its_run_before_the_room_gives_up_on_it()
    {
        var token = CancellationToken.None;
        _runs.OnRun = cancel => Task.Delay(Timeout.Infinite, token = cancel);
        _timing = _timing with { Silence = TimeSpan.FromSeconds(4) };
        await StartAsync(guests: 1);
        _clock.Advance(TimeSpan.FromHours(1));
        await Eventually.HoldsAsync(() => token.CanBeCanceled, "the run begins");

        _isCut = true;

        await UntilAsync(status => status.HasFailed);
        Assert.True(token.IsCancellationRequested);
    }

    private async Task StartAsync(int guests)
    {
        Host = new RoomHarness(_store, clock: _clock, services: services => services.AddSingleton(_timing).AddRoom<ScriptRoom>());
        while (_guests.Count < guests)
            await AddGuestAsync();
    }

    private async Task AddGuestAsync()
    {
        var zone = TimeZoneInfo.CreateCustomTimeZone("Shop", TimeSpan.FromHours(2), "Shop", "Shop");
        var guest = new RoomHarness(
            _store,
            clock: _clock,
            route: _ => new Link(this),
            services: services => services.AddSingleton(_timing).AddSingleton(_runs)
                .AddFleetSchedule<Cleanup>("0 3 * * *", zone).ConfigureFleetSchedule<Cleanup>(_policy));
        _guests.Add(guest);
        await guest.RefreshSchedulesAsync();
    }

    private async Task UntilAsync(Func<ScheduleStatus, bool> condition)
    {
        using var timeout = new CancellationTokenSource(Eventually.Limit);
        while (!(await Host.Runtime.Schedules.ListAsync(timeout.Token)).Any(status => status.Name == Name && condition(status)))
            await Task.Delay(5, timeout.Token);
    }
}
