using System.Runtime;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.Benchmarks.Hubs;

/// <summary>Compares a command through <c>MapRoomHub</c> with one through a hand-written hub method. Each client has a room of its own.</summary>
internal sealed class OfferScenarios(Scenarios scenarios, Servers offering)
{
    private const int Connections = 64;

    public static void Map(WebApplication app) => app.MapRoomHub<TallyHub>("/hub", offer =>
    {
        offer.Room<TallyRoom>(RoomIds.Any).Call<Count>();
        offer.Room<ExistingTallyRoom>(RoomIds.Existing).Call<Count>();
    }).AllowAnonymous();

    public async Task RunAsync()
    {
        await CompareAsync("any", goal: 1.1);

        // The hand-written method does not ask whether its room exists.
        await CompareAsync("existing", goal: 1.5);
    }

    private Task CompareAsync(string type, double goal) => scenarios.CompareCpuAsync($"CPU per command, {type} id", goal, depth: 1, async servers =>
    {
        var clients = await HubClients.ConnectAsync(servers.Ports, Connections);
        return (clients, await Task.WhenAll(clients.Select(client => PrepareAsync(client, type, isOffered: servers == offering))));
    });

    private static async Task<Func<ValueTask>> PrepareAsync(HubClient client, string type, bool isOffered)
    {
        var (page, number, count) = (Guid.NewGuid().ToString("N"), 0, new { by = "Ann", amount = 1 });
        await client.CallAsync(nameof(TallyHub.Create), page);
        return async () =>
        {
            var key = $"command({page},{++number},{number})";
            await client.SendAsync(isOffered
                ? HubClient.Call("ClusterActors.Call", type, page, nameof(Count), count, key)
                : HubClient.Call(nameof(TallyHub.Count), page, count, key));
            await client.ReceiveAsync();
        };
    }
}

public sealed record Tally(string? By, long Total);

public sealed record Count(string By, int Amount) : IRoomCall<Tally>;

[Room("any")]
public class TallyRoom : Room<Tally>
{
    public Tally Handle(Count count)
    {
        Save(new Tally(count.By, State.Total + count.Amount));
        return State;
    }

    protected override Tally Initial() => new(null, 0);
}

[Room("existing")]
public sealed class ExistingTallyRoom : TallyRoom;

/// <summary>Has the hand-written method, and those of <see cref="BenchHub"/> that the scenarios need.</summary>
public sealed class TallyHub(IRooms rooms) : RoomHub
{
    public Task<Tally> Count(string id, Count count, string key) => rooms.Get<TallyRoom>(id).As(Context.UserIdentifier).CallOnceAsync(count, key);

    public async Task<long> Create(string id) => (await rooms.Get<ExistingTallyRoom>(id).CallAsync(new Count("", 0))).Total;

    public async Task<int> Join(string group)
    {
        await Groups.AddToGroupAsync(Context.ConnectionId, group);
        return 0;
    }

    public Task Publish(string group, string text) => Clients.Group(group).SendAsync("on", text);

    public long Compiled() => JitInfo.GetCompiledMethodCount();
}
