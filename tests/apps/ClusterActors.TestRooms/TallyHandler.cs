using ClusterActors.Actors.Worker;
using ClusterActors.Rooms;

namespace ClusterActors.TestRooms;

/// <summary>
/// Runs <c>room NAME AMOUNT</c> on a counter room, or <c>store NAME AMOUNT</c> on a counter in the fleet store. It replies <c>ok VALUE</c>,
/// <c>failed REASON</c> or <c>unknown REASON</c>.
/// </summary>
public sealed class TallyHandler(IRooms rooms, IFleetStore store) : IBusinessHandler
{
    public bool NeverBlocks => true;

    public void OnMessage(IClient client, in ClientMessage message) => _ = CallAsync(client, message.Text.Split(' '));

    private async Task CallAsync(IClient client, string[] words)
    {
        var (name, amount) = (words[1], int.Parse(words[2], null));
        try
        {
            client.Send($"ok {(words[0] == "room" ? await rooms.Get<CounterRoom>(name).CallAsync(new Add(amount)) : await store.AddAsync(name, amount))}");
        }
        catch (Exception failure) when (failure is RoomException or FleetStoreException)
        {
            var isUnknown = failure is RoomException { MayHaveHappened: true } or FleetStoreException { MayHaveHappened: true };
            client.Send($"{(isUnknown ? "unknown" : "failed")} {failure.Message}");
        }
    }
}
