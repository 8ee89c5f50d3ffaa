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

    private async Task<RoomRelations> SenderAsync() => RoomRecordJson.Read((await _store.ReadAsync(RoomHarness.Key, default))!.Json, out _).Relations;
}
