using System.Runtime;
using System.Text;
using System.Text.Json;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.Benchmarks.Hubs;

/// <summary>Compares a page's command through <c>MapRoomHub</c> with a hand-written hub method, or with a baseline. Each client has its own room.</summary>
internal sealed class OfferScenarios(Servers offering, Servers peer)
{
    private const int Connections = 64;
    private const string Call = "ClusterActors.Call";

    // The cheapest method of version 0.17, for a call that was the only one of its connection.
    private const string CallAlone = "ClusterActors.CallAlone";

    public static void Map(WebApplication app) => app.MapRoomHub<TallyHub>("/hub", offer =>
    {
        offer.Room<TallyRoom>(RoomIds.Any).Call<Count>();
        offer.Room<ExistingTallyRoom>(RoomIds.Existing).Call<Count>();
    }).AllowAnonymous();

    public async Task RunAsync()
    {
        await CompareAsync("any");
        await CompareAsync("existing");
    }

    /// <summary>A call takes the same path whether or not its connection has others in flight.</summary>
    private Task CompareAsync(string type)
    {
        // The hand-written method does not ask whether its room exists.
        var goal = peer.IsBaseline ? 1.05 : type == "existing" ? 1.5 : 1.1;
        var methodOfPeer = peer.IsBaseline ? CallAlone : nameof(TallyHub.Count);
        return new Scenarios(Mode.Offers, offering, peer).CompareCpuAsync($"CPU per command, {type} id", goal, depth: 1, async servers =>
        {
            var clients = await HubClients.ConnectAsync(servers.Ports, Connections);
            return (clients, await Task.WhenAll(clients.Select(client => PrepareAsync(client, type, servers == offering ? Call : methodOfPeer))));
        });
    }

    /// <summary>Returns a loop that sends the messages of live.js.</summary>
    private static async Task<Func<ValueTask>> PrepareAsync(HubClient client, string type, string method)
    {
        var (page, number, count) = (Guid.NewGuid().ToString("N"), 0, new { by = "Ann", amount = 1 });
        await client.CallAsync(nameof(TallyHub.Create), page);
        await client.SendAsync(method == Call
            ? HubClient.Call("ClusterActors.Hello")
            : HubClient.Encode(new { type = 4, invocationId = "0", target = "ClusterActors.User", arguments = Array.Empty<object>() }));
        var greeting = JsonElement.Parse((await client.ReceiveAsync()).Span);
        var userTag = (method == Call ? greeting.GetProperty("result").GetProperty("userTag") : greeting.GetProperty("item")).GetString();
        return async () =>
        {
            var key = $"command({page}-user-{userTag},{++number},{number})";
            await client.SendAsync(method switch
            {
                Call => HubClient.Call(method, type, page, nameof(Count), count, key),
                CallAlone => HubClient.Call(method, type, page, nameof(Count), count, key, false),
                _ => HubClient.Call(method, page, count, key),
            });

            // A refusal is a result too, and costs less than a save.
            var reply = await client.ReceiveAsync();
            if (reply.Span.IndexOf("\"total\":"u8) < 0)
                throw new IOException($"{method} has not returned a tally: {Encoding.UTF8.GetString(reply.Span)}");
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
