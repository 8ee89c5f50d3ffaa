using ClusterActors.Rooms.Alarms;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

public class AlarmSpecs
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);

    private readonly Script _script = new();
    private readonly FakeTimeProvider _clock = new();
    private readonly MemoryRoomStore _store = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_postponed_alarm_fires_once_and_never_early(bool restarts)
    {
        await using var room = Start();
        await room.CallAsync(_script.Step(self => self.Alarms.Set("close", Second)));
        await room.CallAsync(_script.Step(self => self.Alarms.Set("close", self.Now + (30 * Second))));
        await room.CallAsync(_script.Step(self => self.Alarms.Set("other", Second)));
        await room.CallAsync(_script.Step(self => Assert.Equal((true, false, null), (self.Alarms.Cancel("other"), self.Alarms.Cancel("other"), self.Alarms.Get("other")))));
        if (restarts)
            await room.RestartAsync();

        await room.AdvanceAsync((30 * Second) - Millisecond);
        Assert.Null(await room.GetStateAsync<Tally>());
        await room.AdvanceAsync(Millisecond);
        Assert.Equal(1, (await room.GetStateAsync<Tally>())!.Count);
        await room.AdvanceAsync(TimeSpan.FromDays(1));
        Assert.Equal(["alarm close"], _script.Events.Where(each => each.StartsWith("alarm", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task An_alarm_that_throws_is_retried_with_backoff()
    {
        await using var room = Start();
        var (start, times) = (room.Now, new List<double>());
        _script.OnDue = (self, _) =>
        {
            times.Add((self.Now - start).TotalSeconds);
            self.Add();
            if (times.Count < 4)
                throw new IOException("not yet");
        };
        await room.CallAsync(_script.Step(self => self.Alarms.Set("close", Second)));

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => room.AdvanceAsync(TimeSpan.FromHours(1)));

        Assert.IsType<IOException>(failure.InnerException);
        Assert.Equal([1, 2, 4, 8], times);
        Assert.Equal(1, await room.CallAsync(new Count()));
    }

    [Fact]
    public async Task Timers_tick_until_they_are_stopped_and_end_with_the_instance()
    {
        await using var room = Start();
        _script.OnDue = (self, _) => self.Publish($"{self.Now.Second}");
        await room.CallAsync(_script.Step(self =>
        {
            self.Timers.Start("once", 3 * Second);
            self.Timers.Start("tick", 2 * Second, 2 * Second);
            self.Timers.Start("lost", 20 * Second);
        }));

        await room.AdvanceAsync(6 * Second);
        await room.CallAsync(_script.Step(self => Assert.Equal((true, false), (self.Timers.Stop("tick"), self.Timers.Stop("once")))));
        await room.AdvanceAsync(6 * Second);
        await room.RestartAsync();
        await room.AdvanceAsync(60 * Second);

        Assert.Equal(["2", "3", "4", "6"], room.Published);
    }

    [Fact]
    public async Task Invalid_alarms_and_timers_fail_their_call()
    {
        await using var room = Start();
        Action<ScriptRoom>[] invalid =
        [
            self => self.Alarms.Set("", Second),
            self => self.Alarms.Set(new string('a', 65), Second),
            self => self.Alarms.Set("a", Timeout.InfiniteTimeSpan),
            self => self.Timers.Start("a", Second, TimeSpan.Zero),
            self => Enumerable.Range(0, 101).ToList().ForEach(number => self.Alarms.Set($"{number}", Second)),
        ];

        foreach (var step in invalid)
            await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(_script.Step(step)));
        await room.CallAsync(_script.Step(self => self.Alarms.Set("latest", TimeSpan.MaxValue)));
        await room.RestartAsync();
        await room.CallAsync(_script.Step(self => Assert.Equal(9999, self.Alarms.Get("latest")!.Value.Year)));
    }

    [Fact]
    public async Task A_period_with_a_fraction_of_a_millisecond_is_kept_exactly()
    {
        await using var room = Start();
        await room.CallAsync(_script.Step(self => self.Timers.Start("tick", Second / 128, Second / 128)));

        await room.AdvanceAsync(Second / 128);
        Assert.Equal(1, await room.CallAsync(new Count()));
        await room.AdvanceAsync(Second);
        Assert.Equal(129, await room.CallAsync(new Count()));
    }

    [Fact]
    public async Task Ticks_that_are_slightly_late_are_made_up()
    {
        await using var rooms = Harness();
        await rooms.RunAsync(room => room.Timers.Start("tick", Second / 100, Second / 100));
        await rooms.FinishMessagesAsync(); // the room sets its timer after it has replied

        _clock.Advance(Second / 20);

        await Eventually.HoldsAsync(() => _script.CountOf("timer tick") == 5, "all ticks have run");
    }

    [Fact]
    public async Task Missed_ticks_are_skipped()
    {
        await using var rooms = Harness();
        await rooms.RunAsync(room => room.Timers.Start("tick", Second, Second));

        _clock.Advance(200 * Second);
        await rooms.Runtime.Caller.WakeAsync(RoomHarness.Key, token: 0);

        Assert.Equal(1, await rooms.Room.CallAsync(new Count()));
    }

    [Fact]
    public async Task An_overdue_alarm_runs_before_the_call_that_starts_the_room()
    {
        await using var rooms = Harness();
        await rooms.RunAsync(room => room.Alarms.Set("close", Second));
        await rooms.StopRoomsAsync();

        _clock.Advance(Second);

        Assert.Equal(1, await rooms.Room.CallAsync(new Count()));
    }

    [Fact]
    public async Task The_index_entry_is_written_first_and_postponing_keeps_it()
    {
        await using var rooms = Harness();
        var recordsWithAlarms = new List<bool>();
        rooms.Store.BeforeAddAlarm = async () => recordsWithAlarms.Add(await rooms.Runtime.Operations.InspectAsync(RoomHarness.Key, default) is not null);

        for (var seconds = 10; seconds < 20; seconds++)
            await rooms.RunAsync(room => room.Alarms.Set("close", seconds * Second));

        Assert.Equal([false], recordsWithAlarms);
        Assert.Equal(_clock.GetUtcNow().AddSeconds(10).ToUnixTimeMilliseconds(), _store.Alarms.Single().Due);
    }

    [Fact]
    public async Task A_live_room_fires_its_alarm_without_a_scanner()
    {
        await using var rooms = Harness();
        await rooms.RunAsync(room => room.Alarms.Set("close", 10 * Second));
        await rooms.FinishMessagesAsync();

        _clock.Advance(10 * Second);

        Assert.Equal(1, await rooms.Room.CallAsync(new Count()));
    }

    [Fact]
    public async Task A_room_removes_the_entry_that_its_record_no_longer_names()
    {
        await using var rooms = Harness();
        await rooms.RunAsync(room => room.Alarms.Set("close", 10 * Second));
        Assert.Single(_store.Alarms);

        await rooms.RunAsync(room => room.Alarms.Cancel("close"));

        Assert.Empty(_store.Alarms);
    }

    [Fact]
    public async Task An_instance_that_was_fenced_off_does_not_release_the_entry_of_its_successor()
    {
        await using var old = Harness();
        await using var current = Harness();
        await old.Room.CallAsync(new Increment());
        await current.RunAsync(room => room.Alarms.Set("close", Second));
        await current.StopRoomsAsync();

        await AlarmScannerActor.WakeAsync(old.Runtime.Context, _store.Alarms.Single());

        Assert.Single(_store.Alarms);
    }

    [Fact]
    public async Task Scanners_wake_stopped_rooms_page_by_page_and_remove_orphans()
    {
        await using (var before = Harness())
        {
            var step = _script.Step(room => room.Alarms.Set("close", 60 * Second));
            await Task.WhenAll(Enumerable.Range(0, 20).Select(id => before[$"{id}"].CallAsync(step)));
        }

        for (var token = 1; token <= 600; token++)
            await _store.AddAlarmAsync(new AlarmEntry(3, Due: token % 7, token, new RoomKey("script", $"orphan-{token % 5}")), default);
        await using var rooms = Harness().WithKeeper();

        await Eventually.EqualsAsync(20, () => _store.Alarms.Count, "the orphans are removed");
        Assert.Equal((20, 0), (_script.CountOf("start"), _script.CountOf("alarm close")));
        _clock.Advance(61 * Second);
        await Eventually.EqualsAsync(0, () => _store.Alarms.Count, "the index is empty");
        Assert.Equal(20, _script.CountOf("alarm close"));
    }

    [Fact]
    public async Task The_alarm_of_a_room_that_cannot_start_stays_and_is_counted_as_overdue()
    {
        await _store.TryWriteAsync(new RoomKey("removed", "a"), """{"format":1,"alarms":{"close":[1,0]}}"""u8.ToArray(), null, null, default);
        await _store.AddAlarmAsync(new AlarmEntry(0, Due: 1, Token: 1, new RoomKey("removed", "a")), default);
        await _store.AddAlarmAsync(new AlarmEntry(0, Due: 1, Token: 2, new RoomKey("removed", "deleted")), default);

        await using var rooms = Harness().WithKeeper();

        await Eventually.EqualsAsync((1, 1), () => (rooms.Runtime.Overdue.Count, _store.Alarms.Count), "overdue alarms and index entries");
        Assert.Equal("a", _store.Alarms.Single().Room.Id);
    }

    private TestRoom Start() => TestRoom.Start<ScriptRoom>(services: services => services.AddSingleton(_script));

    private RoomHarness Harness() => new(_store, clock: _clock, script: _script);
}
