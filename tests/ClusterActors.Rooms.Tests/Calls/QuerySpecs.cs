using ClusterActors.Rooms.Records;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

public class QuerySpecs
{
    private static readonly Dictionary<string, Action<ScriptRoom>> Changes = new()
    {
        ["save"] = room => room.Add(),
        ["delete"] = room => room.Delete(),
        ["publish"] = room => room.Publish("hello"),
        ["send"] = room => room.Send("b", new Run("")),
        ["alarm"] = room => room.Alarms.Set("later", TimeSpan.FromHours(1)),
        ["timer"] = room => room.Timers.Start("tick", TimeSpan.FromHours(1)),
        ["history"] = room => room.History.Append("entry"),
        ["job"] = room => room.Jobs.Start("job", new Work()),
        ["call"] = room => room.Other("b").CallAsync(new Increment()),
        ["delete another"] = room => room.Other("b").DeleteAsync(),
    };

    public static TheoryData<string> Kinds => [.. Changes.Keys];

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_query_that_tries_to_change_something_fails_and_changes_nothing(string kind)
    {
        await using var rooms = new RoomHarness();
        await rooms.Room.CallAsync(new Increment());
        var writes = rooms.Store.Writes;

        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallAsync(new RunQuery(rooms.Script.Step(Changes[kind]).Step)));

        Assert.Contains("The query RunQuery cannot ", failure.Message, StringComparison.Ordinal);
        Assert.Equal((RoomError.Failed, false, writes), (failure.Error, failure.MayHaveHappened, rooms.Store.Writes));
        Assert.Equal(1, await rooms.Room.CallAsync(new Count()));
        Assert.Empty(rooms.Published);
    }

    [Fact]
    public async Task A_query_can_query_other_rooms()
    {
        await using var rooms = new RoomHarness();
        await rooms["b"].CallAsync(new Increment());
        var inner = new RunQuery(rooms.Script.Step((room, _) => Task.FromResult($"{room.State.Count}")).Step);

        Assert.Equal("1", await rooms.Room.CallAsync(new RunQuery(rooms.Script.Step((room, cancel) => room.Other("b").CallAsync(inner, cancel)).Step)));
    }

    [Fact]
    public async Task A_resent_query_and_its_late_first_attempt_write_nothing()
    {
        await using var caller = new RelayedCaller();
        await caller.Host.Room.CallAsync(new Increment());
        var writes = caller.Host.Store.Writes;
        var query = caller.Room.CallAsync(new RunQuery(caller.Host.Script.Step((room, _) => Task.FromResult($"{room.State.Count}")).Step));
        var (first, resend) = (caller.NextAttempt(), caller.NextAttempt());

        // A caller in whose version the call is no query waits for a recorded reply.
        Assert.True((await caller.RunAsync(resend)).IsRecorded);
        await caller.RunAsync(caller.NextAttempt());
        await caller.DeliverAsync(first);

        Assert.Equal(("1", writes), (await query.WaitAsync(Eventually.Limit), caller.Host.Store.Writes));
    }

    [Fact]
    public async Task A_query_that_ends_while_its_room_hands_over_a_job_writes_nothing()
    {
        await using var rig = new JobRig();
        var (started, mayReply, rolledBack) = (RoomHarness.Gate(), RoomHarness.Gate(), RoomHarness.Gate());
        rig.Rooms.Runtime.Jobs.StopTimeout = Eventually.Limit;
        rig.Script.OnJob = (_, _) => rolledBack.Task;
        await rig.StartJobAsync("a");
        await Eventually.EqualsAsync(1, () => rig.Script.CountOf("job a 1"), "the attempts");
        var query = rig.Rooms.Room.CallAsync(new RunQuery(rig.Script.Step(async (_, _) =>
        {
            started.SetResult();
            await mayReply.Task;
            return "done";
        }).Step));
        await started.Task.WaitAsync(Eventually.Limit);
        var stopped = rig.Rooms.StopRoomsAsync();
        await JobRig.UntilAsync(async () => (await rig.ReadAsync()).Jobs["a"].PhaseAt(rig.Rooms.Runtime.Node.Now) == JobPhase.Leaving);
        var writes = rig.Rooms.Store.Writes;

        mayReply.SetResult();

        await stopped.WaitAsync(Eventually.Limit);
        Assert.Equal(("done", writes), (await query.WaitAsync(Eventually.Limit), rig.Rooms.Store.Writes));
        rolledBack.SetResult();
    }

    [Fact]
    public async Task A_query_accepts_the_reply_to_its_first_attempt_while_a_resend_is_on_its_way()
    {
        await using var caller = new RelayedCaller();
        var query = caller.Room.CallAsync(new RunQuery(caller.Host.Script.Step((_, _) => Task.FromResult("done")).Step));
        var (first, _) = (caller.NextAttempt(), caller.NextAttempt());

        await caller.DeliverAsync(first);

        Assert.Equal("done", await query.WaitAsync(Eventually.Limit));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_resent_query_that_times_out_or_throws_has_not_happened(bool timesOut)
    {
        await using var caller = new RelayedCaller();
        var query = caller.Room.CallAsync(new RunQuery(caller.Host.Script.Step(_ => throw new InvalidDataException()).Step));
        var (_, resend) = (caller.NextAttempt(), caller.NextAttempt());

        if (timesOut)
            caller.Pass(130_000);
        else
            await caller.DeliverAsync(resend);

        var failure = await Assert.ThrowsAsync<RoomException>(() => query.WaitAsync(Eventually.Limit));
        Assert.Equal((timesOut ? RoomError.Timeout : RoomError.Failed, false), (failure.Error, failure.MayHaveHappened));
        Assert.EndsWith("It has saved nothing.", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_repeated_call_with_a_key_gets_the_first_reply_of_its_nested_query()
    {
        await using var rooms = new RoomHarness();
        var (inner, runs) = (new RunQuery(rooms.Script.Step((room, _) => Task.FromResult($"{room.State.Count}")).Step), 0);
        var outer = rooms.Script.Step(async (room, cancel) =>
        {
            var seen = await room.Other("b").CallAsync(inner, cancel);
            await room.Other("b").CallAsync(new Increment(), cancel);
            return ++runs == 1 ? throw new InvalidDataException() : seen;
        });
        await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(outer, "key"));

        Assert.Equal("0", await rooms.Room.CallOnceAsync(outer, "key"));
    }
}
