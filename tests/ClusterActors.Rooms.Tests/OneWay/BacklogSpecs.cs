using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Testing;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

/// <summary>A room that has sent many one-way calls at the same time.</summary>
public sealed class BacklogSpecs
{
    private const int Calls = 200;

    private readonly MemoryRoomStore _store = new();

    [Theory]
    [InlineData(1)]
    [InlineData(Calls)]
    public async Task The_sender_of_many_calls_does_not_write_for_each_confirmation(int targets)
    {
        await using var rooms = new RoomHarness(_store);
        var add = rooms.Script.Step(room => room.Add());

        await rooms.RunAsync(room => Array.ForEach([.. Enumerable.Range(0, Calls)], index => room.Send($"b{index % targets}", add)));
        await JobRig.UntilAsync(async () => (await SenderAsync()).Outgoing.IsEmpty);

        // A target writes when it loads, for each call, and at the end of its stream.
        Assert.InRange(rooms.Store.Writes - Calls - (2 * targets), int.MinValue, Calls / 2);
        Assert.Equal(Calls / targets, await rooms["b0"].CallAsync(new Count()));
    }

    [Fact]
    public async Task Calls_whose_confirmations_a_crash_has_lost_take_effect_once_and_in_order()
    {
        var (script, reached, hasCrashed) = (new Script(), RoomHarness.Gate(), false);
        var steps = Enumerable.Range(0, Calls).Select(number => script.Step(async (room, _) =>
        {
            if (number == 5 && !hasCrashed && reached.TrySetResult())
                await RoomHarness.Gate().Task;
            room.Save(new Tally { Text = $"{room.State.Text}{number} " });
            return "";
        })).ToList();
        await using (var crashing = new RoomHarness(_store, script: script))
        {
            await crashing.RunAsync(room => steps.ForEach(step => room.Send("b", step)));
            await reached.Task.WaitAsync(Eventually.Limit);
            crashing.Store.Outage = new IOException("The instance has crashed.");
            hasCrashed = true;
        }

        Assert.Equal(1, (await SenderAsync()).Outgoing[0].Sequence);
        await using var rooms = new RoomHarness(_store, script: script);
        await rooms.Room.CallAsync(new Count());
        await JobRig.UntilAsync(async () => (await SenderAsync()).Outgoing.IsEmpty);

        var text = await rooms["b"].CallAsync(script.Step((room, _) => Task.FromResult(room.State.Text)));
        Assert.Equal(string.Concat(Enumerable.Range(0, Calls).Select(number => $"{number} ")), text);
    }

    // Otherwise a call that kills its process would do so after each start, and would never be set aside.
    [Theory]
    [InlineData(5)]
    [InlineData(22)]
    public async Task The_call_that_was_running_in_a_crash_is_counted_before_it_runs_again(int fatal)
    {
        var (script, reached) = (new Script(), RoomHarness.Gate());
        var add = script.Step(room => room.Add());
        var hang = script.Step(async (_, _) =>
        {
            reached.TrySetResult();
            await RoomHarness.Gate().Task;
            return "";
        });

        await CrashAsync(room => Array.ForEach([.. Enumerable.Range(0, Calls)], number => room.Send("b", number == fatal ? hang : add)));
        reached = RoomHarness.Gate();
        await CrashAsync(_ => { });

        Assert.Equal(1, Assert.Single((await RecordAsync(RoomHarness.Key with { Id = "b" })).Unfinished).Value.Runs);

        async Task CrashAsync(Action<ScriptRoom> step)
        {
            await using var rooms = new RoomHarness(_store, script: script);
            await rooms.RunAsync(step);
            await reached.Task.WaitAsync(Eventually.Limit);
            rooms.Store.Outage = new IOException("The instance has crashed.");
        }
    }

    private async Task<RoomRelations> SenderAsync() => (await RecordAsync(RoomHarness.Key)).Relations;

    private async Task<RoomRecord> RecordAsync(RoomKey room) => RoomRecordJson.Read((await _store.ReadAsync(room, default))!.Json, out _);
}
