using System.Diagnostics.CodeAnalysis;
using ClusterActors.Rooms.OneWay;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>Retries that make other inner calls than an earlier run has.</summary>
[SuppressMessage("Design", "CA1001", Justification = "IAsyncLifetime disposes the fields.")]
public sealed class DivergedRetrySpecs : IAsyncLifetime
{
    /// <summary>Real time, in which a held call does not wait its five seconds for a parallel branch.</summary>
    private sealed class Impatient : TimeProvider
    {
        private int _skipped;

        public int Skipped => _skipped;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var isHold = dueTime.TotalSeconds is >= 5 and < 10;
            Interlocked.Add(ref _skipped, isHold ? 1 : 0);
            return base.CreateTimer(callback, state, isHold ? TimeSpan.FromMilliseconds(1) : dueTime, period);
        }
    }

    private readonly Impatient _time = new();
    private readonly RoomHarness _rooms;
    private readonly Run _charge;
    private int _runs;

    public DivergedRetrySpecs()
    {
        var script = new Script();
        _rooms = new RoomHarness(script: script, services: services => script.AddTo(services.AddSingleton(new RoomClock(_time))));
        _charge = script.Step(room => room.Add());
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _rooms.DisposeAsync().AsTask();

    [Theory]
    [InlineData("arguments", nameof(Run))]
    [InlineData("call", nameof(Increment))]
    [InlineData("target", nameof(Run))]
    public async Task A_retry_that_makes_another_call_fails_and_names_both(string difference, string name)
    {
        var order = _rooms.Script.Step(async (room, cancel) =>
        {
            var isRetry = ++_runs > 1;
            await ((isRetry ? difference : "") switch
            {
                "arguments" => room.Other("b").CallAsync(Stamped(), cancel),
                "call" => (Task)room.Other("b").CallAsync(new Increment(), cancel),
                "target" => room.Other("b2").CallAsync(_charge, cancel),
                _ => room.Other("b").CallAsync(_charge, cancel),
            });
            return isRetry ? "" : throw new IOException("The mail server does not reply.");
        });
        await Assert.ThrowsAsync<RoomException>(() => _rooms.Room.CallOnceAsync(order, "k"));
        await _rooms.StopRoomsAsync();

        var failure = await Assert.ThrowsAsync<RoomException>(() => _rooms.Room.CallOnceAsync(order, "k"));

        Assert.Equal((RoomError.Failed, true, 1), (failure.Error, failure.MayHaveHappened, await ChargesAsync()));
        Assert.Matches($"cannot make the call {name} to script/b2?, because it has not repeated the call Run to script/b,", failure.Message);
        Assert.Equal(0, await _rooms["b2"].CallAsync(new Count()));
    }

    [Fact]
    public async Task A_plain_call_that_runs_again_after_a_lost_write_does_not_charge_with_new_arguments()
    {
        var failure = await Assert.ThrowsAsync<RoomException>(() => _rooms.RunAsync(async (room, cancel) =>
        {
            await room.Other("b").CallAsync(Stamped(), cancel);
            if (++_runs == 1)
                _rooms.Store.OnNextWrite(_ => throw new IOException("The worker has died."));
            return $"{room.Add()}";
        }));

        Assert.Equal((true, 1), (failure.MayHaveHappened, await ChargesAsync()));
    }

    [Fact]
    public async Task A_room_in_the_middle_that_has_saved_nothing_does_not_charge_again_for_new_arguments()
    {
        var middle = _rooms.Script.Step(async (room, cancel) =>
        {
            await room.Other("b").CallAsync(_charge, cancel);
            throw new IOException("The mail server does not reply.");
        });
        var order = _rooms.Script.Step((room, cancel) => room.Other("c").CallAsync(middle with { Padding = $"{++_runs}" }, cancel));

        await Assert.ThrowsAsync<RoomException>(() => _rooms.Room.CallOnceAsync(order, "k"));
        await Assert.ThrowsAsync<RoomException>(() => _rooms.Room.CallOnceAsync(order, "k"));

        Assert.Equal(1, await ChargesAsync());
    }

    [Fact]
    public async Task A_retry_that_makes_the_same_calls_continues_after_a_refused_and_a_repeated_one()
    {
        var refused = _rooms.Script.Step(_ => throw new RoomException(RoomError.Refused, "No."));
        var order = _rooms.Script.Step(async (room, cancel) =>
        {
            // The number of tries differs between the runs.
            for (var tries = ++_runs; tries < 4; tries++)
                await Assert.ThrowsAsync<RoomException>(() => room.Other("b").CallAsync(refused, cancel));
            await room.Other("b").CallAsync(_charge, cancel);
            if (_runs == 1)
                throw new IOException("The mail server does not reply.");
            return await room.Other("b").CallAsync(Stamped(), cancel);
        });
        await Assert.ThrowsAsync<RoomException>(() => _rooms.Room.CallOnceAsync(order, "k"));

        await _rooms.Room.CallOnceAsync(order, "k");

        Assert.Equal(2, await ChargesAsync());
    }

    [Fact]
    public async Task A_retry_waits_long_only_once_for_calls_whose_failures_the_first_run_has_caught()
    {
        var broken = _rooms.Script.Step(_ => throw new IOException("The member's disk is full."));
        List<Exception?> failures = [];
        var notify = _rooms.Script.Step(async (room, cancel) =>
        {
            for (var member = 0; member < 10; member++)
                failures.Add(await Record.ExceptionAsync(() => room.Other($"member-{member}").CallAsync(broken, cancel)));
            await room.Other("b").CallAsync(_charge, cancel);
            return ++_runs == 1 ? throw new IOException("The mail server does not reply.") : "";
        });
        await Assert.ThrowsAsync<RoomException>(() => _rooms.Room.CallOnceAsync(notify, "k"));

        await _rooms.Room.CallOnceAsync(notify, "k");

        Assert.InRange(_time.Skipped, 1, 5);
        Assert.Contains("has caught a failure of this call", failures[^1]!.Message, StringComparison.Ordinal);
        Assert.Equal(1, await ChargesAsync());
    }

    [Fact]
    public async Task A_one_way_call_whose_retry_differs_is_set_aside_at_once()
    {
        var order = _rooms.Script.Step(async (room, cancel) =>
        {
            await room.Other("b").CallAsync(Stamped(), cancel);
            if (++_runs == 1)
                _rooms.Store.OnNextWrite(_ => throw new IOException("The worker has died."));
            return "";
        });

        await _rooms.RunAsync(room => room.Send("c", order));

        await Eventually.HoldsAsync(
            async () => (await KeySpecs.RecordAsync(_rooms)).Relations.Outgoing is [{ IsSetAside: true }], () => "the call is set aside");
        Assert.Equal((1, false), (await ChargesAsync(), _rooms.Failures.Contains("send")));
        Assert.True(NestedEffects.WouldRepeat(_rooms.Runtime.Context, (await KeySpecs.RecordAsync(_rooms)).Relations.Outgoing[0]));
    }

    [Fact]
    public async Task The_target_checks_the_retry_of_a_caller_that_has_version_0_17()
    {
        await CallAsync(keyId: 1);
        await CallAsync(keyId: 1);

        var failure = await Assert.ThrowsAsync<RoomException>(() => CallAsync(keyId: 2));

        Assert.Equal((RoomReply.DivergedType, true, 1), (failure.ExceptionType, failure.MayHaveHappened, await ChargesAsync()));

        Task CallAsync(uint keyId)
        {
            var envelope = new Envelope(Caller.Server, IsRequired: true) { Key = new CallKey(KeyOrigin.Inherited, keyId, keyId, Session: null), Position = 9 };
            var body = new CallRequest(new SerializedCall(nameof(Increment), "{}"u8.ToArray())).In(envelope);
            return _rooms.Runtime.Caller.SendAsync(new RoomKey("script", "b"), RequestBody.Decode(body.Wire));
        }
    }

    [Fact]
    public async Task A_retry_whose_first_run_has_left_no_journal_as_on_version_0_17_finds_its_calls_by_their_keys()
    {
        var order = _rooms.Script.Step(async (room, cancel) =>
        {
            var reply = await room.Other("b").CallAsync(new Increment(), cancel);
            return ++_runs == 1 ? throw new IOException("The mail server does not reply.") : $"{reply}";
        });
        await _rooms.Room.CallAsync(new Increment());
        var before = await _rooms.Store.ReadAsync(RoomHarness.Key, default);
        await Assert.ThrowsAsync<RoomException>(() => _rooms.Room.CallOnceAsync(order, "k"));
        await _rooms.StopRoomsAsync();
        var after = await _rooms.Store.ReadAsync(RoomHarness.Key, default);
        Assert.NotNull(await _rooms.Store.TryWriteAsync(RoomHarness.Key, before!.Json, after!.Version, lifetime: null, default));

        Assert.Equal("1", await _rooms.Room.CallOnceAsync(order, "k"));
    }

    private Run Stamped() => _charge with { Padding = $"{Guid.NewGuid()}" };

    private Task<int> ChargesAsync() => _rooms["b"].CallAsync(new Count());
}
