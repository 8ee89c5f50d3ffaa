using System.Diagnostics.CodeAnalysis;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>The calls that an alarm awaits.</summary>
[SuppressMessage("Design", "CA1001", Justification = "IAsyncLifetime disposes the fields.")]
public sealed class AlarmKeySpecs : IAsyncLifetime
{
    private readonly FakeTimeProvider _clock = new();
    private readonly RoomHarness _rooms;
    private int _runs;

    public AlarmKeySpecs() => _rooms = new RoomHarness(clock: _clock);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _rooms.DisposeAsync().AsTask();

    [Fact]
    public async Task In_a_test_room_an_alarm_that_is_retried_charges_once()
    {
        var script = new Script();
        await using var room = TestRoom.Start<ScriptRoom>("a", script.AddTo);
        script.BeforeDue = async (_, cancel) =>
        {
            await room.Rooms.Get<ScriptRoom>("b").CallAsync(new Increment(), cancel);
            FailUpTo(2);
        };
        await room.CallAsync(script.Step(each => each.Alarms.Set("renew", TimeSpan.FromSeconds(1))));

        await Assert.ThrowsAsync<InvalidOperationException>(() => room.AdvanceAsync(TimeSpan.FromMinutes(1)));

        Assert.Equal((3, 1), (_runs, await room.Rooms.Get<ScriptRoom>("b").CallAsync(new Count())));
    }

    [Fact]
    public async Task An_alarm_whose_write_is_lost_charges_once()
    {
        await SetAsync(async cancel =>
        {
            await ChargeAsync(cancel);
            if (++_runs == 1)
                _rooms.Store.OnNextWrite(_ => throw new IOException("The worker has died."));
        });

        await FireAfterAsync(TimeSpan.FromSeconds(1), runs: 2);

        Assert.Equal((1, 1), (await CountAsync("a"), await CountAsync("b")));
    }

    [Fact]
    public async Task An_alarm_that_fails_for_hours_charges_once()
    {
        await SetAsync(ChargeAndFailOnceAsync);
        await FireAfterAsync(TimeSpan.FromSeconds(1), runs: 1);
        await _rooms.StopRoomsAsync();

        await FireAfterAsync(TimeSpan.FromHours(20), runs: 2);

        Assert.Equal((1, 1), (await CountAsync("a"), await CountAsync("b")));
    }

    [Fact]
    public async Task An_alarm_that_is_set_again_for_the_same_time_charges_again()
    {
        var due = _clock.GetUtcNow() + TimeSpan.FromSeconds(1);
        _rooms.Script.OnDue = (room, _) =>
        {
            if (++_runs < 3)
                room.Alarms.Set("renew", due);
        };
        await SetAsync(ChargeAsync);

        await FireAfterAsync(TimeSpan.FromSeconds(1), runs: 3);

        Assert.Equal(3, await CountAsync("b"));
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(60, 2)]
    public async Task A_failed_alarm_that_a_call_sets_again_charges_again_only_if_its_time_is_in_the_future(int seconds, int charges)
    {
        await SetAsync(ChargeAndFailOnceAsync);
        await FireAfterAsync(TimeSpan.FromSeconds(1), runs: 1);

        await _rooms.RunAsync(room => room.Alarms.Set("renew", _clock.GetUtcNow() + TimeSpan.FromSeconds(seconds)));
        await FireAfterAsync(TimeSpan.FromSeconds(seconds), runs: 2);

        Assert.Equal((1, charges), (await CountAsync("a"), await CountAsync("b")));
    }

    [Theory]
    [InlineData("differs", 1)]
    [InlineData("is late", 24 * 60)]
    public async Task An_alarm_whose_retry_would_charge_again_waits_for_an_operator(string retry, int minutes)
    {
        var charge = _rooms.Script.Step(room => room.Add());
        await SetAsync(retry == "is late" ? ChargeAndFailOnceAsync : async cancel =>
        {
            if (_runs != 1)
                await _rooms["b"].CallAsync(charge, cancel);
            FailUpTo(1);
        });
        await FireAfterAsync(TimeSpan.FromSeconds(1), runs: 1);
        await _rooms.StopRoomsAsync();

        await FireAfterAsync(TimeSpan.FromMinutes(minutes), runs: 1);
        await FireAfterAsync(TimeSpan.FromMinutes(minutes), runs: 1);

        var item = Assert.Single(WorkItem.AllOf(RoomHarness.Key, await KeySpecs.RecordAsync(_rooms), _rooms.Runtime.Node.Now));
        Assert.Contains("other rooms", item.Problem, StringComparison.Ordinal);
        Assert.Equal((0, 1), (await CountAsync("a"), await CountAsync("b")));

        await new WorkDecision(WorkAction.Retry, Key: null).SendAsync(_rooms.Runtime.Caller, RoomHarness.Key, default);
        await FireAfterAsync(TimeSpan.Zero, runs: retry == "differs" ? 3 : 2);
        Assert.Equal((1, 2), (await CountAsync("a"), await CountAsync("b")));
    }

    [Fact]
    public async Task An_alarm_that_has_changed_no_other_room_is_retried_after_days()
    {
        await SetAsync(async cancel =>
        {
            await _rooms["b"].CallAsync(new Count(), cancel);
            FailUpTo(1);
        });
        await FireAfterAsync(TimeSpan.FromSeconds(1), runs: 1);

        await FireAfterAsync(TimeSpan.FromDays(3), runs: 2);

        Assert.Equal(1, await CountAsync("a"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_room_keeps_few_keys_of_an_alarm_that_repeats(bool isIndirect)
    {
        var middle = _rooms.Script.Step(async (room, cancel) => $"{await room.Other("b").CallAsync(new Increment(), cancel)}");
        _rooms.Script.OnDue = (room, _) =>
        {
            _runs++;
            room.Alarms.Set("renew", TimeSpan.FromMinutes(5));
        };
        await SetAsync(cancel => isIndirect ? _rooms["c"].CallAsync(middle, cancel) : ChargeAsync(cancel));

        for (var run = 1; run <= 20; run++)
            await FireAfterAsync(TimeSpan.FromMinutes(5), run);

        Assert.InRange(UsedKey.ReadAll((await KeySpecs.RecordAsync(_rooms, "b")).Keys?.Recent ?? []).Count, 1, 4);
        Assert.Equal(20, await CountAsync("b"));
    }

    private Task<string> SetAsync(Func<CancellationToken, Task> onAlarm)
    {
        _rooms.Script.BeforeDue = (_, cancel) => onAlarm(cancel);
        return _rooms.RunAsync(room => room.Alarms.Set("renew", TimeSpan.FromSeconds(1)));
    }

    /// <summary>Advances the clock, and waits until the alarm has run a number of times and the room has saved.</summary>
    private async Task FireAfterAsync(TimeSpan delay, int runs)
    {
        _clock.Advance(delay);
        await _rooms.Runtime.Caller.WakeAsync(RoomHarness.Key, token: 0);
        await Eventually.HoldsAsync(() => Volatile.Read(ref _runs) >= runs, "the alarm has run");
        await CountAsync("a");
    }

    private Task ChargeAsync(CancellationToken cancel) => _rooms["b"].CallAsync(new Increment(), cancel);

    private async Task ChargeAndFailOnceAsync(CancellationToken cancel)
    {
        await ChargeAsync(cancel);
        FailUpTo(1);
    }

    private void FailUpTo(int runs)
    {
        if (++_runs <= runs)
            throw new IOException("The mail server does not reply.");
    }

    private Task<int> CountAsync(string id) => _rooms[id].CallAsync(new Count());
}
