using ClusterActors.Rooms;
using ClusterActors.TestRooms;

namespace ClusterActors.LifeApp;

/// <summary>The counters in the fleet store and in rooms, which the handler and the hub share.</summary>
public sealed class Counters(IFleetStore store, IRooms rooms)
{
    /// <summary>Runs <c>store NAME AMOUNT</c> or <c>room NAME AMOUNT</c>. Returns <c>ok VALUE</c>, <c>failed REASON</c> or <c>unknown REASON</c>.</summary>
    /// <remarks>An amount of 0 only reads.</remarks>
    public async Task<string> RunAsync(string[] words)
    {
        var (name, amount) = (words[1], int.Parse(words[2], null));
        try
        {
            if (words is ["store", _, "0"])
                return $"ok {await store.GetTextAsync(name) ?? "0"}";
            return $"ok {(words[0] == "room" ? await rooms.Get<CounterRoom>(name).CallAsync(new Add(amount)) : await store.AddAsync(name, amount))}";
        }
        catch (Exception failure) when (failure is RoomException or FleetStoreException)
        {
            var isUnknown = failure is RoomException { MayHaveHappened: true } or FleetStoreException { MayHaveHappened: true };
            return $"{(isUnknown ? "unknown" : "failed")} {failure.Message}";
        }
    }

    /// <summary>Saves a client that has disconnected, if it had sent <c>play NAME MILLISECONDS</c>. The delay stands for a long queue of saves.</summary>
    public async Task SaveAsync(object? play)
    {
        if (play is not string[] words)
            return;
        await Task.Delay(int.Parse(words[2], null));
        await Task.WhenAll(store.AddAsync(words[1]), SaveToRoomAsync());

        async Task SaveToRoomAsync() => await rooms.Get<CounterRoom>(words[1]).CallAsync(new Add(1));
    }
}
