using System.Diagnostics.CodeAnalysis;
using ClusterActors.Rooms.Requests;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

/// <summary>Retries that make other inner calls than an earlier run has.</summary>
[SuppressMessage("Design", "CA1001", Justification = "IAsyncLifetime disposes the fields.")]
public sealed class DivergedRetrySpecs : IAsyncLifetime
{
    private readonly RoomHarness _rooms = new();
    private readonly Run _charge;
    private int _runs;

    public DivergedRetrySpecs() => _charge = _rooms.Script.Step(room => room.Add());

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _rooms.DisposeAsync().AsTask();

    [Theory]
    [InlineData("arguments", nameof(Run))]
    [InlineData("call", nameof(Increment))]
    [InlineData("reads before", nameof(Run))]
    public async Task A_retry_that_makes_another_call_at_the_same_position_fails_and_names_it(string difference, string name)
    {
        var query = new RunQuery(_rooms.Script.Step(_ => { }).Step);
        var order = _rooms.Script.Step(async (room, cancel) =>
        {
            var isRetry = ++_runs > 1;
            if (isRetry && difference == "reads before")
                await room.Other("b").CallAsync(query, cancel);
            await (isRetry && difference == "call" ? room.Other("b").CallAsync(new Increment(), cancel) : (Task)room.Other("b").CallAsync(Stamped(), cancel));
            return isRetry ? "" : throw new IOException("The mail server does not reply.");
        });
        await Assert.ThrowsAsync<RoomException>(() => _rooms.Room.CallOnceAsync(order, "k"));
        await _rooms.StopRoomsAsync();

        var failure = await Assert.ThrowsAsync<RoomException>(() => _rooms.Room.CallOnceAsync(order, "k"));

        Assert.Equal((RoomError.Failed, true, 1), (failure.Error, failure.MayHaveHappened, await ChargesAsync()));
        Assert.Contains($"The call {name} to script/b", failure.Message, StringComparison.Ordinal);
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

        await Eventually.HoldsAsync(() => _rooms.Failures.Contains("deliver") || _runs > 1, "the retry has ended");
        Assert.Equal((1, false), (await ChargesAsync(), _rooms.Failures.Contains("send")));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_retry_finds_its_first_call_if_one_of_the_runs_is_on_version_0_16(int oldRun)
    {
        // That version sends the caller and the key, and reads nothing after them.
        await using var rooms = new RoomHarness(script: _rooms.Script, route: router => new Relay(request => router.Send(
            request is { Room.Id: "b", Body.Envelope: { } sent } && Volatile.Read(ref _runs) == oldRun
                ? request with { Body = request.Body.In(new Envelope(sent.Caller, sent.IsRequired) { Key = sent.Key }) }
                : request with { Body = RequestBody.Decode(request.Body.Wire) })));
        var order = rooms.Script.Step(async (room, cancel) =>
        {
            Interlocked.Increment(ref _runs);
            var reply = await room.Other("b").CallAsync(new Increment(), cancel);
            return _runs == 1 ? throw new IOException("The mail server does not reply.") : $"{reply}";
        });
        await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(order, "k"));
        await rooms.StopRoomsAsync();

        Assert.Equal("1", await rooms.Room.CallOnceAsync(order, "k"));
    }

    private Run Stamped() => _charge with { Padding = $"{Guid.NewGuid()}" };

    private Task<int> ChargesAsync() => _rooms["b"].CallAsync(new Count());
}
