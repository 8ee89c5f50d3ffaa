using System.Text;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Time;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>Rooms that have run under a clock that was a year ahead.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public class CorrectedClockSpecs
{
    /// <summary>Real timers, with an uptime that moves only when it skips ahead.</summary>
    private sealed class SkippingUptime : TimeProvider
    {
        private long _skipped;

        public override long GetTimestamp() => TimestampFrequency + Volatile.Read(ref _skipped);

        public void Skip(int seconds) => Interlocked.Add(ref _skipped, seconds * TimestampFrequency);
    }

    private static readonly TimeSpan Error = TimeSpan.FromDays(365);

    private readonly FakeTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(RoomClock.System.Now) + Error);
    private readonly MemoryRoomStore _store = new();
    private readonly Script _script = new();
    private volatile bool _isBroken = true;

    [Fact]
    public async Task A_room_that_has_forgotten_streams_in_the_future_accepts_calls_and_one_way_calls()
    {
        var wrong = _clock.GetUtcNow().ToUnixTimeMilliseconds();
        var ended = string.Join(',', Enumerable.Range(1, 1000).Select(stream => $$"""{"stream":{{stream}},"sequence":1,"endedAt":{{wrong}}}"""));
        var record = $$"""
            {"format":1,"relations":{"outgoing":[],"incoming":[{{ended}}],"forgottenUpTo":{{wrong}},"subscriptions":[]},"forgotten":[{{wrong}},{{wrong}}]}
            """;
        await _store.TryWriteAsync(new RoomKey("script", "b"), Encoding.UTF8.GetBytes(record), expected: null, lifetime: null, default);
        await using var rooms = new RoomHarness(_store, script: _script);

        await rooms.RunAsync(room => room.Send("b", _script.Step(target => target.Publish($"{target.Add()}"))));

        await Eventually.HoldsAsync(() => !rooms.Published.IsEmpty, "the call has arrived");
        Assert.Equal(1, await rooms["b"].CallAsync(new Count()));
        Assert.Empty(rooms.Failures);
        Assert.All((await KeySpecs.RecordAsync(rooms, "b")).Relations.Incoming, stream => Assert.InRange(stream.EndedAt, 0, RoomClock.System.Now));
    }

    [Theory]
    [InlineData("send", true)]
    [InlineData("send", false)]
    [InlineData("alarm", true)]
    [InlineData("alarm", false)]
    [InlineData("job", true)]
    [InlineData("job", false)]
    public async Task Work_that_has_failed_under_the_wrong_clock_is_tried_again_without_a_call(string work, bool restarts)
    {
        var hasRun = RoomHarness.Gate();
        _script.OnDue = (_, _) => Work();
        _script.OnJob = (_, _) => Task.Run(Work, CancellationToken.None);
        await using var first = Start();
        await first.RunAsync(work switch
        {
            "send" => room => room.Send("b", _script.Step(_ => Work())),
            "alarm" => room => room.Alarms.Set("a", TimeSpan.Zero),
            _ => room => room.Jobs.Start("a", new Work()),
        });
        await Eventually.HoldsAsync(() => HasFailed(KeySpecs.RecordAsync(first).Result), "the work waits for its next attempt");
        if (restarts)
            await first.System.Terminate();

        _isBroken = false;
        _clock.AdjustTime(_clock.GetUtcNow() - Error);
        await using var second = restarts ? Start().WithKeeper() : null;
        if (!restarts)
            first.WithKeeper();

        await hasRun.Task.WaitAsync(Eventually.Limit);

        void Work() => (_isBroken ? throw new FormatException("broken") : hasRun).TrySetResult();
    }

    [Fact]
    public async Task A_scanner_with_a_right_clock_finds_what_another_clock_has_put_into_the_future()
    {
        var time = new SkippingUptime();
        await AddMisplacedEntryAsync();
        await using var rooms = new RoomHarness(_store, services: services => _script.AddTo(services.AddSingleton(new RoomClock(time)))).WithKeeper();
        await Eventually.EqualsAsync(0, () => _store.Alarms.Count, "the entries after the scanner's start");

        await AddMisplacedEntryAsync();

        await Eventually.HoldsAsync(
            () =>
            {
                time.Skip(seconds: 1);
                return _store.Alarms.Count == 0;
            },
            "the room is woken");
    }

    [Fact]
    public async Task A_scanner_whose_clock_is_set_back_looks_into_the_future_before_its_pause_has_ended()
    {
        var time = new SkippingUptime();
        await AddMisplacedEntryAsync(ahead: Error);
        await using var rooms = new RoomHarness(_store, clock: _clock, services: services => _script.AddTo(services.AddSingleton(new RoomClock(time))));
        rooms.WithKeeper();
        await Eventually.EqualsAsync(0, () => _store.Alarms.Count, "the entries after the scanner's start");
        await AddMisplacedEntryAsync();

        _clock.AdjustTime(_clock.GetUtcNow() - Error);
        time.Skip(seconds: 10);

        await Eventually.EqualsAsync(0, () => _store.Alarms.Count, "the entries after the next full pass");
    }

    [Fact]
    public async Task An_alarm_that_the_room_has_set_keeps_its_time()
    {
        await using var rooms = Start();
        var due = _clock.GetUtcNow().ToUnixTimeMilliseconds() + 1000;
        await rooms.RunAsync(room => room.Alarms.Set("a", DateTimeOffset.FromUnixTimeMilliseconds(due)));

        _clock.AdjustTime(_clock.GetUtcNow() - Error);
        await rooms.Runtime.Caller.WakeAsync(RoomHarness.Key, token: 0);

        Assert.Equal(due, (await KeySpecs.RecordAsync(rooms)).Alarms["a"].Due);
    }

    [Fact]
    public async Task A_periodic_timer_goes_on_ticking()
    {
        await using var rooms = Start();
        await rooms.RunAsync(room => room.Timers.Start("tick", TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1)));

        _clock.AdjustTime(_clock.GetUtcNow() - Error);

        await Eventually.HoldsAsync(
            () =>
            {
                _clock.Advance(TimeSpan.FromSeconds(1));
                return _script.CountOf("timer tick") >= 2;
            },
            "the timer ticks");
    }

    [Fact]
    public async Task Entries_from_the_future_do_not_keep_later_ones_beyond_their_age()
    {
        await using var rooms = Start();
        await rooms.RunAsync(room => room.History.Keep(age: TimeSpan.FromHours(1)));
        await HistoryEditSpecs.AppendTextsAsync(rooms, 70);
        _clock.AdjustTime(_clock.GetUtcNow() - Error);
        await HistoryEditSpecs.AppendTextsAsync(rooms, 1);
        await HistorySpecs.SettleAsync(rooms);
        Assert.Equal(71, (await HistoryEditSpecs.StoredTextsAsync(_store)).Count);

        _clock.Advance(TimeSpan.FromMinutes(61));
        await HistoryEditSpecs.AppendTextsAsync(rooms, 1);
        await HistorySpecs.SettleAsync(rooms);

        Assert.Equal(["[72]"], await HistoryEditSpecs.StoredTextsAsync(_store));
    }

    [Fact]
    public void The_pause_after_a_crash_ends_and_work_that_is_set_aside_stays_so()
    {
        const long Wrong = 10 * ClockCorrection.LongestPause;
        var record = RoomRecord.Empty with
        {
            Alarms = RoomRecord.Empty.Alarms.Add("paused", new Alarm(Wrong)).Add("aside", Alarm.SetAside),
            Unfinished = UnfinishedTurn.None.Add("alarm:paused", new UnfinishedTurn(Runs: 1, Wrong, IsPaused: true)),
        };

        var corrected = ClockCorrection.Apply(record, now: 1, _ => 0);

        Assert.Equal((1, 1, true), (corrected.Alarms["paused"].Due, corrected.Unfinished["alarm:paused"].At, corrected.Alarms["aside"].IsSetAside));
        Assert.Same(corrected, ClockCorrection.Apply(corrected, now: 1, _ => 0));
    }

    private static bool HasFailed(RoomRecord record) => record.Relations.Outgoing.Any(call => call.Failures > 0)
        || record.Alarms.Values.Any(alarm => alarm.Failures > 0)
        || record.Jobs.Values.Any(job => job.Failures > 0);

    // All entries are in one shard, so that the same scanner finds them.
    private Task AddMisplacedEntryAsync(TimeSpan ahead = default)
    {
        var position = new IndexEntry.Wake((_clock.GetUtcNow() + ahead).ToUnixTimeMilliseconds(), WasDueSoon: true).NewPosition();
        return _store.AddAlarmAsync(AlarmIndex.EntryOf(RoomHarness.Key, position with { Token = position.Token & -AlarmIndex.Shards }), default);
    }

    private RoomHarness Start() => new(_store, clock: _clock, script: _script);
}
