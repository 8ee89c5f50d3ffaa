using ClusterActors.Rooms.Records;
using ClusterActors.TestSupport;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>Inner calls that only read, whether or not they are declared as queries.</summary>
public sealed class JournalReadSpecs
{
    private readonly FakeTimeProvider _clock = new();

    [Theory]
    [InlineData("resent")]
    [InlineData("interrupted")]
    public async Task An_alarm_that_polls_gets_a_new_reply_in_each_attempt(string trouble)
    {
        await using var rooms = new RoomHarness(
            clock: _clock,
            route: router => new Relay(request => router.Send(trouble == "resent" && request.Room.Id == "b" ? request with { IsResend = true } : request)));
        using var interruption = new CancellationTokenSource();
        var poll = rooms.Script.Step(async (room, _) =>
        {
            await interruption.CancelAsync();
            return $"{room.State.Count}";
        });
        rooms.Script.BeforeDue = async (_, cancel) =>
        {
            var token = trouble == "interrupted" && !interruption.IsCancellationRequested ? interruption.Token : cancel;
            if (await rooms["b"].CallAsync(poll, token) == "0")
                throw new InvalidOperationException("The export is not ready.");
        };
        await rooms.RunAsync(room => room.Alarms.Set("poll", TimeSpan.Zero));
        await AlarmAfterAsync(rooms, failures: 1);
        await RetryAlarmAsync(rooms);
        var waiting = await AlarmAfterAsync(rooms, failures: 2);

        await rooms["b"].CallAsync(new Increment());
        await RetryAlarmAsync(rooms);

        Assert.Null(await AlarmAfterAsync(rooms, failures: 3));
        Assert.Equal(0, waiting!.Value.SafeUntil);
    }

    [Fact]
    public async Task A_read_that_was_interrupted_before_a_change_does_not_hold_up_the_later_attempts()
    {
        await using var rooms = new RoomHarness(clock: _clock);
        using var interruption = new CancellationTokenSource();
        var read = rooms.Script.Step(async (_, _) =>
        {
            await interruption.CancelAsync();
            return "";
        });
        List<string?> failures = [];
        rooms.Script.BeforeDue = async (_, cancel) =>
        {
            var failure = await Record.ExceptionAsync(() => rooms["b"].CallAsync(read, failures.Count == 0 ? interruption.Token : cancel));
            failures.Add(failure?.GetType().Name);
            await rooms["c"].CallAsync(new Increment(), cancel);
            throw new IOException("The mail server does not reply.");
        };
        await rooms.RunAsync(room => room.Alarms.Set("report", TimeSpan.Zero));

        for (var attempt = 1; attempt < 3; attempt++)
        {
            await AlarmAfterAsync(rooms, attempt);
            await RetryAlarmAsync(rooms);
        }

        await AlarmAfterAsync(rooms, failures: 3);
        Assert.Equal([null, null], failures.Skip(1));
        Assert.Equal(1, await rooms["c"].CallAsync(new Count()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_room_that_reads_for_an_alarm_does_not_keep_a_journal_for_a_day(bool refuses)
    {
        await using var rooms = new RoomHarness(clock: _clock);
        var check = rooms.Script.Step(async (room, cancel) =>
        {
            await room.Other("b").CallAsync(new Count(), cancel);
            return refuses ? throw new RoomException(RoomError.Refused, "It is closed.") : "";
        });
        var hasChecked = RoomHarness.Gate();
        rooms.Script.BeforeDue = async (_, cancel) =>
        {
            await Record.ExceptionAsync(() => rooms.Room.CallAsync(check, cancel));
            hasChecked.SetResult();
        };
        var start = _clock.GetUtcNow();
        await rooms["c"].CallAsync(rooms.Script.Step(room => room.Alarms.Set("check", TimeSpan.Zero)));
        await hasChecked.Task.WaitAsync(Eventually.Limit);

        // The worker's next inner call tells the room that the alarm has completed.
        var next = rooms.Script.Step(async (room, cancel) => $"{await room.Other("a").CallAsync(new Count(), cancel)}");
        await Eventually.HoldsAsync(
            async () =>
            {
                if (refuses)
                    await rooms["c"].CallAsync(next);
                _clock.Advance(TimeSpan.FromHours(1));
                await rooms.Room.CallAsync(new Increment());
                return (await KeySpecs.RecordAsync(rooms)).Keys is null;
            },
            () => "the journal is gone");

        Assert.InRange((_clock.GetUtcNow() - start).TotalHours, 0, 23);
    }

    [Fact]
    public async Task A_query_does_not_overtake_a_change_that_waits_for_its_write()
    {
        await using var rooms = new RoomHarness();
        var balance = new RunQuery(rooms.Script.Step((room, _) => Task.FromResult($"{room.State.Count}")).Step);

        var read = await rooms.RunAsync(async (room, cancel) =>
        {
            var change = room.Other("b").CallAsync(new Increment(), cancel);
            var query = room.Other("b").CallAsync(balance, cancel);
            await Task.WhenAll(change, query);
            return await query;
        });

        Assert.Equal("1", read);
    }

    /// <summary>Returns the stored alarm once it has failed that often; <see langword="null"/> if it completes before.</summary>
    private static async Task<Alarm?> AlarmAfterAsync(RoomHarness rooms, int failures)
    {
        Alarm? alarm = null;
        await Eventually.HoldsAsync(
            async () =>
            {
                alarm = (await KeySpecs.RecordAsync(rooms)).Alarms.Values.Cast<Alarm?>().SingleOrDefault();
                return alarm is null || alarm.Value.Failures == failures;
            },
            () => $"attempt {failures} of the alarm has ended");
        return alarm;
    }

    private async Task RetryAlarmAsync(RoomHarness rooms)
    {
        await rooms.StopRoomsAsync();
        _clock.Advance(TimeSpan.FromMinutes(1));
        await rooms.Runtime.Caller.WakeAsync(RoomHarness.Key, token: 0);
    }
}
