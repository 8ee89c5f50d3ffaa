namespace ClusterActors.Rooms.Tests;

/// <summary>The retry of a run that has failed with the refusal of an inner call, and has changed another room after that refusal.</summary>
public sealed class RefusedRetrySpecs
{
    private static readonly Increment Increment = new();

    private int _runs;
    private int _tries;

    [Theory]
    [InlineData("call", 1)]
    [InlineData("call", 3)]
    [InlineData("query", 1)]
    [InlineData("call that changes another room", 1)]
    public async Task A_retry_sends_the_refused_calls_of_parallel_branches_again(string kind, int branches)
    {
        await using var rooms = new RoomHarness();
        var reserve = rooms.Script.Step(async (stock, cancel) =>
        {
            if (kind == "call that changes another room")
                await stock.Other("log").CallAsync(Increment, cancel);
            RefuseFirst(branches);
            return kind == "query" ? "1" : $"{stock.Add()}";
        });
        var order = rooms.Script.Step(async (room, cancel) =>
        {
            var stocks = Enumerable.Range(0, branches).Select(index => room.Other($"stock-{index}"));
            var reserved = Task.WhenAll(stocks.Select(stock => kind == "query"
                ? stock.CallAsync(new RunQuery(reserve.Step), cancel)
                : stock.CallAsync(reserve, cancel)));

            // The first run is slower than the refusals.
            if (++_runs == 1)
                await Record.ExceptionAsync(() => reserved);
            await room.Other("bill").CallAsync(Increment, cancel);
            return string.Concat(await reserved);
        });
        await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(order, "k"));
        await rooms.StopRoomsAsync();

        var reply = await rooms.Room.CallOnceAsync(order, "k");

        Assert.Equal((new string('1', branches), 2 * branches, 1), (reply, _tries, await rooms["bill"].CallAsync(new Count())));
    }

    [Fact]
    public async Task A_retry_immediately_gets_a_refusal_that_has_not_ended_its_run()
    {
        await using var rooms = new RoomHarness();
        var reserve = rooms.Script.Step(_ => RefuseFirst(2));
        var order = rooms.Script.Step(async (room, cancel) =>
        {
            var gift = room.Other("gift").CallAsync(reserve, cancel);
            var isImmediate = gift.IsFaulted;
            await Record.ExceptionAsync(() => gift);
            await room.Other("bill").CallAsync(Increment, cancel);
            await room.Other("stock").CallAsync(reserve, cancel);
            return $"{isImmediate}";
        });
        await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(order, "k"));

        Assert.Equal("True", await rooms.Room.CallOnceAsync(order, "k"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_retry_gets_the_refusal_again_if_the_first_run_has_paid_a_refund_for_it(int calls)
    {
        await using var rooms = new RoomHarness();
        var reserve = rooms.Script.Step(_ => RefuseFirst(calls));
        var order = rooms.Script.Step(async (room, cancel) =>
        {
            List<Task<string>> replies = [];
            for (var index = 0; index < calls; index++)
            {
                // A retry makes the second call after the hold of the first has expired, and waits for it only after the refund.
                if (index > 0)
                    await Record.ExceptionAsync(() => replies[0]);
                replies.Add(room.Other($"stock-{index}").CallAsync(reserve, cancel));
            }

            try
            {
                if (++_runs == 1)
                    await Task.WhenAll(replies);
                return await replies[0];
            }
            catch (RoomException)
            {
                await room.Other("refund").CallAsync(Increment, cancel);
                await Record.ExceptionAsync(() => Task.WhenAll(replies));
                throw;
            }
        });

        for (var attempt = 0; attempt < 3; attempt++)
        {
            var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(order, "k"));
            Assert.Equal((RoomError.Refused, "busy"), (failure.Error, failure.Code));
            await rooms.StopRoomsAsync();
        }

        Assert.Equal((calls, 1), (_tries, await rooms["refund"].CallAsync(new Count())));
    }

    [Fact]
    public async Task A_retry_does_not_make_a_change_that_the_refusal_has_prevented()
    {
        await using var rooms = new RoomHarness();
        var reserve = rooms.Script.Step(_ => RefuseFirst(1));
        var read = new RunQuery(rooms.Script.Step(_ => { }).Step);
        var isShipmentCancelled = false;
        var order = rooms.Script.Step(async (room, cancel) =>
        {
            using var stop = new CancellationTokenSource();
            var reserved = room.Other("stock").CallAsync(reserve, cancel);

            // This branch only gets that far while the refusal is held.
            var shipped = ++_runs == 1 ? Task.CompletedTask : room.Other("ship").CallAsync(Increment, stop.Token);
            await Record.ExceptionAsync(() => reserved);
            await room.Other("refund").CallAsync(Increment, cancel);

            // This query would leave after a released change.
            await room.Other("ship").CallAsync(read, cancel);
            await stop.CancelAsync();
            isShipmentCancelled = await Record.ExceptionAsync(() => shipped) is OperationCanceledException;
            return await reserved;
        });
        await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(order, "k"));

        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(order, "k"));

        Assert.Equal(("busy", true, 0), (failure.Code, isShipmentCancelled, await rooms["ship"].CallAsync(new Count())));
    }

    [Fact]
    public async Task A_retry_holds_no_refusal_if_its_run_has_ended_with_one_that_no_change_has_followed()
    {
        await using var rooms = new RoomHarness();
        var isBilled = RoomHarness.Gate();
        var choose = rooms.Script.Step(_ => RefuseFirst(2));
        var reserve = rooms.Script.Step(async (_, _) =>
        {
            await isBilled.Task;
            RefuseFirst(2);
            return "";
        });
        var order = rooms.Script.Step(async (room, cancel) =>
        {
            var reserved = room.Other("stock").CallAsync(reserve, cancel);
            var gift = room.Other("gift").CallAsync(choose, cancel);
            var isImmediate = gift.IsFaulted;
            await Record.ExceptionAsync(() => gift);
            await room.Other("bill").CallAsync(Increment, cancel);
            isBilled.TrySetResult();
            return $"{await reserved}{isImmediate}";
        });
        await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(order, "k"));

        Assert.Equal("True", await rooms.Room.CallOnceAsync(order, "k"));
    }

    private void RefuseFirst(int count)
    {
        if (Interlocked.Increment(ref _tries) <= count)
            throw new RoomException(RoomError.Refused, "Busy.") { Code = "busy" };
    }
}
