using Akka.Actor;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>What a worker does while an import replaces its rooms.</summary>
public sealed class ImportHoldSpecs
{
    private static readonly HoldRequest Request = new("first", "ann");

    private readonly Script _script = new();

    [Fact]
    public async Task No_alarm_fires_and_no_call_runs_until_the_hold_ends()
    {
        var clock = new FakeTimeProvider();
        await using var rooms = new RoomHarness(clock: clock, script: _script).WithKeeper();
        var holds = HoldsOf(rooms);
        await rooms.RunAsync(room => room.Alarms.Set("pay", TimeSpan.FromMinutes(1)));

        await StopRoomsAsync(holds);
        clock.Advance(TimeSpan.FromMinutes(2));
        var call = rooms.Room.CallAsync(new Increment());
        await Eventually.HoldsAsync(
            () => call.IsCompleted || rooms.Runtime.Context.Caller.ListInFlight().Any(pending => pending is { Request.Body: CallRequest, HasReply: true }),
            "the call has reached its room");
        await StopRoomsAsync(holds);
        var status = await AskAsync(holds, Request);

        var failure = await Assert.ThrowsAsync<RoomException>(() => call);
        Assert.Equal((RoomError.Unavailable, 1), (failure.Error, status.FailedCalls));
        Assert.Equal(("start dispose", "ann is importing a backup"), (string.Join(' ', _script.Events), rooms.Runtime.Node.Gate.WhyHeld));
        await AskAsync(holds, Request with { Ends = true });
        await Eventually.EqualsAsync(1, () => _script.CountOf("alarm pay"), "the alarms");
    }

    [Fact]
    public async Task The_hold_waits_for_a_job_to_end_and_the_job_runs_again_afterwards()
    {
        var (cancelled, mayEnd) = (RoomHarness.Gate(), RoomHarness.Gate());
        _script.OnJob = async (_, cancel) =>
        {
            await Task.Delay(Timeout.Infinite, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancelled.TrySetResult();
            await mayEnd.Task;
        };
        var clock = new FakeTimeProvider();
        await using var rooms = new RoomHarness(clock: clock, script: _script).WithKeeper();
        rooms.Runtime.Jobs.StopTimeout = Eventually.Limit;
        var holds = HoldsOf(rooms);
        await rooms.RunAsync(room => room.Jobs.Start("invoice", new Work()));
        await Eventually.EqualsAsync(1, () => _script.CountOf("job invoice 1"), "the attempts");

        await AskAsync(holds, Request);
        await cancelled.Task.WaitAsync(Eventually.Limit);
        await rooms.StopRoomsAsync();
        Assert.Equal(1, (await AskAsync(holds, Request)).Running);
        mayEnd.SetResult();
        await StopRoomsAsync(holds);

        await AskAsync(holds, Request with { Ends = true });
        clock.Advance(TimeSpan.FromHours(1));
        await Eventually.EqualsAsync(2, () => _script.Events.Count(each => each.StartsWith("job", StringComparison.Ordinal)), "the attempts");
    }

    [Fact]
    public async Task A_hold_that_is_not_renewed_ends_and_keeps_out_other_imports_until_then()
    {
        var clock = new FakeTimeProvider();
        await using var rooms = new RoomHarness(script: _script, services: services => _script.AddTo(services.AddSingleton(new RoomClock(clock))));
        var holds = HoldsOf(rooms);
        var first = await AskAsync(holds, Request);

        clock.Advance(HoldRequest.Lease * 0.9);
        Assert.Equal(first.Hold, (await AskAsync(holds, Request)).Hold);
        clock.Advance(HoldRequest.Lease * 0.9);
        Assert.Equal(FailureCode.Conflict, (await holds.Ask<Reply>(new HoldRequest("second", "bob"), Eventually.Limit)).Code);
        clock.Advance(HoldRequest.Lease * 0.1);

        await Eventually.HoldsAsync(() => rooms.Runtime.Node.Gate.IsOpen, "the hold has ended");
        Assert.NotEqual(first.Hold, (await AskAsync(holds, Request)).Hold);
    }

    [Fact]
    public async Task The_hold_of_the_setting_outlasts_that_of_an_import()
    {
        await using var rooms = new RoomHarness(script: _script, workGate: WorkGate.HeldBySetting);
        var holds = HoldsOf(rooms);

        await StopRoomsAsync(holds);
        await AskAsync(holds, Request with { Ends = true });

        Assert.Equal((1, "worker.holdBackgroundWork is on"), (await rooms.Room.CallAsync(new Increment()), rooms.Runtime.Node.Gate.WhyHeld));
    }

    private static IActorRef HoldsOf(RoomHarness rooms) => rooms.System.ActorOf(ImportHoldActor.Props(rooms.Runtime.Features));

    private static async Task<HoldStatus> AskAsync(IActorRef holds, HoldRequest request) => HoldStatus.Read(await holds.Ask<Reply>(request, Eventually.Limit));

    private static Task StopRoomsAsync(IActorRef holds) =>
        Eventually.HoldsAsync(async () => (await AskAsync(holds, Request)).Running == 0, () => "all rooms and jobs have stopped");
}
