using System.Diagnostics.CodeAnalysis;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>What a retry knows of the inner calls of its earlier runs.</summary>
[SuppressMessage("Design", "CA1001", Justification = "IAsyncLifetime disposes the fields.")]
public sealed class JournalSpecs : IAsyncLifetime
{
    private static readonly Increment Increment = new();

    private readonly FakeTimeProvider _clock = new();
    private readonly RoomHarness _rooms;
    private readonly RunQuery _balance;
    private int _runs;

    public JournalSpecs()
    {
        _rooms = new RoomHarness(clock: _clock);
        _balance = new RunQuery(_rooms.Script.Step((room, _) => Task.FromResult($"{room.State.Count}")).Step);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _rooms.DisposeAsync().AsTask();

    [Fact]
    public async Task In_a_test_room_a_retry_that_leaves_out_the_undoing_of_a_call_saves_nothing()
    {
        var script = new Script();
        await using var room = TestRoom.Start<ScriptRoom>("a", script.AddTo);
        var release = script.Step(slots => slots.Save(new Tally()));
        var book = script.Step(async (visit, cancel) =>
        {
            await visit.Other("b").CallAsync(Increment, cancel);
            if (_runs == 0)
                await visit.Other("b").CallAsync(release, cancel);
            FailOnce();
            return $"{visit.Add()}";
        });
        await Assert.ThrowsAsync<RoomException>(() => room.CallOnceAsync(book, "k"));
        await room.RestartAsync();

        var failure = await Assert.ThrowsAsync<RoomException>(() => room.CallOnceAsync(book, "k"));

        Assert.Equal((true, 0), (failure.MayHaveHappened, await room.CallAsync(new Count())));
        Assert.Contains("without the call Run to script/b", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("failure")]
    [InlineData("crash")]
    public async Task A_retry_does_not_delete_a_room_again(string interruption)
    {
        await _rooms["b"].CallAsync(Increment);
        await _rooms.Room.CallOnceAsync(Increment, "loads the room");
        var publish = _rooms.Script.Step(async (room, cancel) =>
        {
            await room.Other("b").DeleteAsync(cancel);
            if (interruption == "failure")
                await room.Other("b").CallAsync(Increment, cancel);
            else if (_runs == 0)
                await FromOutsideAsync(() => _rooms["b"].CallAsync(Increment));
            return Interrupt(interruption, room);
        });

        await RetryAsync(publish);

        Assert.Equal((2, 1), (_runs, await CountAsync("b")));
    }

    [Theory]
    [InlineData("query", "failure")]
    [InlineData("query", "crash")]
    [InlineData("exists", "failure")]
    [InlineData("exists", "crash")]
    [InlineData("refusal", "failure")]
    [InlineData("refusal", "crash")]
    public async Task A_retry_takes_the_same_branch_although_the_first_run_has_changed_what_it_read(string read, string interruption)
    {
        var check = _rooms.Script.Step(room => _ = room.State.Count == 0 ? throw new RoomException(RoomError.Refused, "It is new.") { Code = "new" } : 0);
        var order = _rooms.Script.Step(async (room, cancel) =>
        {
            var other = room.Other("b");
            var isNew = read switch
            {
                "query" => await other.CallAsync(_balance, cancel) == "0",
                "exists" => !await other.ExistsAsync(cancel),
                _ => await Record.ExceptionAsync(() => other.CallAsync(check, cancel)) is RoomException { Code: "new", Message: "It is new." },
            };
            if (isNew)
                await other.CallAsync(Increment, cancel);
            return $"{Interrupt(interruption, room)}{isNew}";
        });

        Assert.Equal(("True", 1), (await RetryAsync(order), await CountAsync("b")));
    }

    [Theory]
    [InlineData("call", "failure")]
    [InlineData("call", "crash")]
    [InlineData("query", "failure")]
    [InlineData("query", "crash")]
    public async Task A_retry_gets_the_refusals_of_a_call_that_its_run_has_repaired_and_made_again(string kind, string interruption)
    {
        var take = _rooms.Script.Step((stock, _) => stock.State.Count < 2
            ? throw new RoomException(RoomError.Refused, "Sold out.") { Code = "sold-out" }
            : Task.FromResult($"{(kind == "call" ? stock.Add() : stock.State.Count)}"));
        var order = _rooms.Script.Step(async (room, cancel) =>
        {
            var stock = room.Other("b");
            var restocks = 0;
            while (await Record.ExceptionAsync(TakeAsync) is RoomException { Code: "sold-out" })
                restocks = await stock.CallAsync(Increment, cancel);
            return $"{Interrupt(interruption, room)}{restocks}";

            Task TakeAsync() => kind == "call" ? stock.CallAsync(take, cancel) : stock.CallAsync(new RunQuery(take.Step), cancel);
        });

        Assert.Equal(("2", 2, kind == "call" ? 3 : 2), (await RetryAsync(order), _runs, await CountAsync("b")));
    }

    [Theory]
    [InlineData("no no no", "failure")]
    [InlineData("yes no no", "crash")]
    [InlineData("no yes no", "failure")]
    [InlineData("no no yes", "crash")]
    public async Task A_retry_gets_the_replies_to_equal_parallel_calls_although_some_were_refused(string replies, string interruption)
    {
        var unsent = new Queue<string>(replies.Split(' '));

        // A call that starts after the refusal of an equal one would be its next try.
        var haveStarted = RoomHarness.Gate();
        var take = _rooms.Script.Step(async (_, _) =>
        {
            await haveStarted.Task;
            return unsent.Dequeue() == "yes" ? "" : throw new RoomException(RoomError.Refused, "no");
        });
        var order = _rooms.Script.Step(async (room, cancel) =>
        {
            var calls = Task.WhenAll(Enumerable.Range(0, 3).Select(_ => Record.ExceptionAsync(() => room.Other("b").CallAsync(take, cancel))));
            haveStarted.TrySetResult();
            var failures = await calls;
            await room.Other("c").CallAsync(Increment, cancel);
            return Interrupt(interruption, room) + string.Join(' ', failures.Select(failure => failure?.Message ?? "yes"));
        });

        Assert.Equal((replies, 2, 1), (await RetryAsync(order), _runs, await CountAsync("c")));
    }

    [Theory]
    [InlineData("failure")]
    [InlineData("crash")]
    public async Task In_a_retry_one_branch_does_not_take_the_reply_to_an_equal_call_of_another(string interruption)
    {
        // Otherwise the first run could get its first reply before the second branch starts.
        var haveStarted = RoomHarness.Gate();
        var draw = _rooms.Script.Step(async (counter, _) =>
        {
            await haveStarted.Task;
            return $"{counter.Add()}";
        });
        var order = _rooms.Script.Step(async (room, cancel) =>
        {
            var counter = room.Other("b");
            var (twice, once) = (DrawTwiceAsync(), counter.CallAsync(draw, cancel));
            haveStarted.TrySetResult();
            return $"{await twice} {await once}{Interrupt(interruption, room)}";

            async Task<string> DrawTwiceAsync() => $"{await counter.CallAsync(draw, cancel)} {await counter.CallAsync(draw, cancel)}";
        });

        Assert.Equal(("1 3 2", 2, 3), (await RetryAsync(order), _runs, await CountAsync("b")));
    }

    [Theory]
    [InlineData("before")]
    [InlineData("beside")]
    public async Task A_retry_can_leave_out_a_query_before_or_beside_parallel_calls(string place)
    {
        Task? cached = null;
        var order = _rooms.Script.Step(async (room, cancel) =>
        {
            if (place == "before")
                await ReadOnceAsync();
            await Task.WhenAll(room.Other("b").CallAsync(Increment, cancel), room.Other("b").CallAsync(Increment, cancel), ReadOnceAsync());
            return Interrupt("failure", room);

            Task ReadOnceAsync() => cached ??= room.Other("c").CallAsync(_balance, cancel);
        });

        var retry = RetryAsync(order);
        await Eventually.HoldsAsync(
            () =>
            {
                if (place == "beside" && _runs == 1)
                    _clock.Advance(TimeSpan.FromMilliseconds(100));
                return retry.IsCompleted;
            },
            "the retry ends");

        Assert.Equal(("", 2, 2), (await retry, _runs, await CountAsync("b")));
    }

    [Fact]
    public async Task The_recorded_replies_to_different_parallel_calls_are_immediate()
    {
        var order = _rooms.Script.Step(async (room, cancel) =>
        {
            var first = room.Other("b").CallAsync(Increment, cancel);
            var isImmediate = first.IsCompleted;
            await Task.WhenAll(first, room.Other("c").CallAsync(Increment, cancel));
            return $"{Interrupt("failure", room)}{isImmediate}";
        });

        Assert.Equal(("True", 2), (await RetryAsync(order), _runs));
    }

    [Fact]
    public async Task A_retry_sends_the_last_refused_try_again_although_a_parallel_change_is_still_to_be_repeated()
    {
        var tries = 0;
        var take = _rooms.Script.Step((stock, _) => ++tries <= 2 ? throw new RoomException(RoomError.Refused, "Busy.") : Task.FromResult($"{stock.Add()}"));
        var order = _rooms.Script.Step(async (room, cancel) =>
        {
            _runs++;
            await Task.WhenAll(TakeAsync(), room.Other("c").CallAsync(Increment, cancel));
            return "";

            async Task TakeAsync()
            {
                if (await Record.ExceptionAsync(() => room.Other("b").CallAsync(take, cancel)) is not null)
                    await room.Other("b").CallAsync(take, cancel);
            }
        });

        await RetryAsync(order);

        Assert.Equal((2, 1, 1), (_runs, await CountAsync("b"), await CountAsync("c")));
    }

    [Fact]
    public async Task A_retry_gets_the_first_list_and_so_deletes_the_remaining_rooms()
    {
        await Task.WhenAll(_rooms["t/1"].CallAsync(Increment), _rooms["t/2"].CallAsync(Increment));
        var purge = _rooms.Script.Step(async (room, cancel) =>
        {
            var page = await _rooms.Runtime.ListAsync<ScriptRoom, Tally>("t/", cancellation: cancel);
            foreach (var listed in page.Rooms)
            {
                await room.Other(listed.Id).DeleteAsync(cancel);
                FailOnce();
            }

            return string.Join(' ', page.Rooms.Select(listed => $"{listed.Id}={listed.State.Count}"));
        });

        Assert.Equal("t/1=1 t/2=1", await RetryAsync(purge));
        Assert.Empty((await _rooms.Runtime.ListAsync<ScriptRoom, Tally>("t/")).Rooms);
    }

    [Fact]
    public async Task Lists_of_any_size_do_not_keep_a_run_from_making_a_change()
    {
        await _rooms["t/1"].CallAsync(Append(new string('x', 300_000)));

        await _rooms.RunAsync(async (room, cancel) =>
        {
            for (var count = 0; count < 25; count++)
                await _rooms.Runtime.ListAsync<ScriptRoom, Tally>("t/", cancellation: cancel);
            return $"{await room.Other("b").CallAsync(Increment, cancel)}";
        });

        Assert.Equal(1, await CountAsync("b"));
    }

    [Fact]
    public async Task An_alarm_gets_its_first_read_before_its_change_and_a_new_one_after_it()
    {
        List<string> reads = [];
        _rooms.Script.BeforeDue = async (_, cancel) =>
        {
            var before = await _rooms["b"].CallAsync(_balance, cancel);
            await _rooms["b"].CallAsync(Increment, cancel);
            reads.Add($"{before} {await _rooms["b"].CallAsync(_balance, cancel)}");
            FailOnce();
        };
        await _rooms.RunAsync(room => room.Alarms.Set("renew", TimeSpan.Zero));
        await Eventually.HoldsAsync(() => _rooms.Failures.Contains("alarm"), "the alarm has failed");
        await _rooms["b"].CallAsync(Increment);
        await _rooms.StopRoomsAsync();

        _clock.Advance(TimeSpan.FromSeconds(1));
        await _rooms.Runtime.Caller.WakeAsync(RoomHarness.Key, token: 0);

        await Eventually.HoldsAsync(async () => await CountAsync("a") == 1, () => "the alarm has completed");
        Assert.Equal(["0 1", "0 2"], reads);
    }

    [Fact]
    public async Task A_new_call_waits_until_a_parallel_branch_has_repeated_its_call()
    {
        var (blood, xray) = (Append("blood"), Append("xray"));
        var fetch = _rooms.Script.Step(async (room, cancel) =>
        {
            var first = _runs == 0 ? Task.CompletedTask : room.Other("b").CallAsync(blood, cancel);
            await room.Other("b").CallAsync(_balance, cancel);
            await Task.WhenAll(first, room.Other("b").CallAsync(xray, cancel));
            FailOnce();
            return "";
        });

        await RetryAsync(fetch);

        Assert.Equal(" xray blood", await TextAsync("b"));
    }

    [Fact]
    public async Task A_retry_of_parallel_calls_makes_only_the_one_that_has_failed()
    {
        await _rooms["c"].CallAsync(Append("fails"));
        var charge = _rooms.Script.Step(room =>
        {
            if (room.State.Text == " fails")
                FailOnce();
            room.Add();
        });
        string[] ids = ["b", "c", "d"];
        var bill = _rooms.Script.Step(async (room, cancel) => string.Concat(await Task.WhenAll(ids.Select(id => room.Other(id).CallAsync(charge, cancel)))));

        await RetryAsync(bill);

        Assert.Equal((2, 1, 1, 1), (_runs, await CountAsync("b"), await CountAsync("c"), await CountAsync("d")));
    }

    [Fact]
    public async Task Parallel_calls_leave_in_their_order_after_the_write_that_they_share()
    {
        await Task.WhenAll(CountAsync("a"), CountAsync("b"));
        List<int> arrived = [];
        var calls = Enumerable.Range(0, 15).Select(number => _rooms.Script.Step(_ => arrived.Add(number))).ToList();
        var hasCalled = RoomHarness.Gate();
        var write = _rooms.Store.HoldNextWrite();
        var before = _rooms.Store.Writes;
        var reply = _rooms.RunAsync(async (room, cancel) =>
        {
            Task[] replies = [.. calls.Select(call => room.Other("b").CallAsync(call, cancel))];
            hasCalled.SetResult();
            await Task.WhenAll(replies);
            return "";
        });
        await hasCalled.Task.WaitAsync(Eventually.Limit);

        await CountAsync("b");
        Assert.Empty(arrived);
        write.SetResult();
        await reply;

        Assert.Equal(Enumerable.Range(0, 15), arrived);
        Assert.InRange(_rooms.Store.Writes - before, 1, 2);
    }

    [Theory]
    [InlineData(0, 0, 1)]
    [InlineData(3, 0, 1)]
    [InlineData(0, 1, 3)]
    [InlineData(3, 2, 5)]
    public async Task A_change_costs_one_write_in_each_room_and_a_query_none(int queries, int changes, int writes)
    {
        await Task.WhenAll(CountAsync("a"), CountAsync("b"));
        var before = _rooms.Store.Writes;

        await _rooms.Room.CallOnceAsync(
            _rooms.Script.Step(async (room, cancel) =>
            {
                for (var count = 0; count < queries + changes; count++)
                    await (count < queries ? room.Other("b").CallAsync(_balance, cancel) : (Task)room.Other("b").CallAsync(Increment, cancel));
                return $"{room.Add()}";
            }),
            "k");

        await Eventually.EqualsAsync(writes, () => _rooms.Store.Writes - before, "writes");
        Assert.Single(UsedKey.ReadAll((await KeySpecs.RecordAsync(_rooms)).Keys!.Recent));
    }

    [Fact]
    public async Task A_change_whose_journal_would_be_too_large_does_not_leave()
    {
        var large = new RunQuery(_rooms.Script.Step((_, _) => Task.FromResult(new string('x', 60_000))).Step);

        var message = await _rooms.RunAsync(async (room, cancel) =>
        {
            for (var count = 0; count < 150; count++)
                await room.Other("b").CallAsync(large, cancel);
            var failure = await Assert.ThrowsAsync<RoomException>(() => room.Other("b").CallAsync(Increment, cancel));
            return $"{failure.Error} {failure.MayHaveHappened} {failure.Message}";
        });

        Assert.Matches("^TooLarge False .*Increment to script/b.* 8 MiB", message);
        Assert.Equal(0, await CountAsync("b"));
    }

    [Fact]
    public async Task A_journal_with_large_replies_outlasts_a_move()
    {
        var large = new RunQuery(_rooms.Script.Step((room, _) => Task.FromResult(new string((char)('a' + room.State.Count), 60_000))).Step);
        var order = _rooms.Script.Step(async (room, cancel) =>
        {
            var letters = "";
            for (var count = 0; count < 6; count++)
            {
                letters += (await room.Other("b").CallAsync(large, cancel))[^1];
                await room.Other("b").CallAsync(Increment, cancel);
            }

            FailOnce();
            return letters;
        });

        Assert.Equal(("abcdef", 6), (await RetryAsync(order), await CountAsync("b")));
    }

    [Theory]
    [InlineData(1, false, false)]
    [InlineData(11, false, true)]
    [InlineData(11, true, false)]
    [InlineData(25 * 60, true, true)]
    public async Task After_an_outage_a_one_way_call_is_set_aside_if_it_cannot_tell_what_it_has_charged(int minutes, bool hasStoredReply, bool isSetAside)
    {
        var store = new MemoryRoomStore();
        var hangs = RoomHarness.Gate();
        var bill = _rooms.Script.Step(async (room, cancel) =>
        {
            await room.Other("c").CallAsync(Increment, cancel);
            if (hasStoredReply)
                FailOnce();
            if (hangs.TrySetResult())
                await RoomHarness.Gate().Task;
            return $"{room.Add()}";
        });
        await using (var crashing = new RoomHarness(store, clock: _clock, script: _rooms.Script))
        {
            await crashing.RunAsync(room => room.Send("b", bill));
            if (hasStoredReply)
            {
                await Eventually.HoldsAsync(() => crashing.Failures.Contains("send"), "the first attempt has failed");
                _clock.Advance(TimeSpan.FromSeconds(1));
                await crashing.Runtime.Caller.WakeAsync(RoomHarness.Key, token: 0);
            }

            await hangs.Task.WaitAsync(Eventually.Limit);
            crashing.Store.Outage = new IOException("The worker has died.");
        }

        // With a limit, the sender itself would set a call aside that has failed so long ago.
        _clock.Advance(TimeSpan.FromMinutes(minutes));
        await using var rooms = new RoomHarness(store, options => options.MaxSendAttempts = int.MaxValue, _clock, script: _rooms.Script);
        await rooms.Runtime.Caller.WakeAsync(RoomHarness.Key, token: 0);

        IEnumerable<OneWayCall> left = [];
        await Eventually.HoldsAsync(
            async () => (left = (await KeySpecs.RecordAsync(rooms)).Relations.Outgoing).All(call => call.IsSetAside), () => "the call has ended");
        Assert.Equal((isSetAside, 1), (left.Any(), await rooms["c"].CallAsync(new Count())));
        Assert.Equal(isSetAside ? 0 : 1, await rooms["b"].CallAsync(new Count()));
    }

    [Fact]
    public async Task An_alarm_that_a_crash_has_interrupted_is_set_aside_after_a_day()
    {
        var store = new MemoryRoomStore();
        var hangs = RoomHarness.Gate();
        await using (var crashing = new RoomHarness(store, clock: _clock, script: _rooms.Script))
        {
            _rooms.Script.BeforeDue = async (_, cancel) =>
            {
                await crashing["b"].CallAsync(Increment, cancel);
                hangs.SetResult();
                await RoomHarness.Gate().Task;
            };
            await crashing.RunAsync(room => room.Alarms.Set("renew", TimeSpan.Zero));
            await hangs.Task.WaitAsync(Eventually.Limit);
            crashing.Store.Outage = new IOException("The worker has died.");
        }

        _rooms.Script.BeforeDue = (_, _) => Task.CompletedTask;
        _clock.Advance(TimeSpan.FromDays(2));
        await using var rooms = new RoomHarness(store, clock: _clock, script: _rooms.Script);
        await rooms.Runtime.Caller.WakeAsync(RoomHarness.Key, token: 0);
        await rooms.Room.CallAsync(new Count());

        Assert.True(Assert.Single((await KeySpecs.RecordAsync(rooms)).Alarms).Value.IsSetAside);
    }

    private static Task FromOutsideAsync(Func<Task> call)
    {
        using (ExecutionContext.SuppressFlow())
            return Task.Run(call);
    }

    private void FailOnce()
    {
        if (++_runs == 1)
            throw new IOException("The mail server does not reply.");
    }

    /// <summary>Makes the first run fail, or lose its save.</summary>
    private string Interrupt(string how, ScriptRoom room)
    {
        room.Add();
        if (how == "failure")
            FailOnce();
        else if (++_runs == 1)
            _rooms.Store.OnNextWrite(_ => throw new IOException("The worker has died."));
        return "";
    }

    /// <summary>Makes a call, and after a failure makes it again in the room's next actor.</summary>
    private async Task<string> RetryAsync(Run call)
    {
        try
        {
            return await _rooms.Room.CallOnceAsync(call, "k");
        }
        catch (RoomException) when (_runs == 1)
        {
            await _rooms.StopRoomsAsync();
            return await _rooms.Room.CallOnceAsync(call, "k");
        }
    }

    private Run Append(string text) => _rooms.Script.Step(room => room.Save(new Tally { Text = $"{room.State.Text} {text}" }));

    private Task<string> TextAsync(string id) => _rooms[id].CallAsync(_rooms.Script.Step((room, _) => Task.FromResult(room.State.Text)));

    private Task<int> CountAsync(string id) => _rooms[id].CallAsync(new Count());
}
