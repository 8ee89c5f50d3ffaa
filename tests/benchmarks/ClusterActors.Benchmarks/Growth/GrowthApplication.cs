using System.Globalization;
using ClusterActors.Actors.Worker;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.Benchmarks.Growth;

/// <summary>Returns the node on which the room runs. Only the first call saves.</summary>
internal sealed record Locate : IRoomCall<string>;

internal sealed record LocatedState(bool IsSaved);

[Room("located")]
internal sealed class LocatedRoom(IBusinessHost host) : Room<LocatedState>
{
    /// <summary>Calls the first <paramref name="count"/> rooms until each has replied, and returns their nodes, separated by spaces.</summary>
    public static async Task<string> LocateAsync(IRooms rooms, int count) => string.Join(' ', await Task.WhenAll(Enumerable.Range(0, count).Select(async id =>
    {
        while (true)
        {
            try
            {
                return await rooms.Get<LocatedRoom>(id.ToString(CultureInfo.InvariantCulture)).CallAsync(new Locate());
            }
            catch (RoomException)
            {
                // The fleet is starting or has lost a node. The client limits the wait.
                await Task.Delay(100);
            }
        }
    })));

    public ValueTask<string> HandleAsync(Locate call, CancellationToken cancel)
    {
        if (!State.IsSaved)
            Save(new LocatedState(IsSaved: true));
        return new(host.Node);
    }

    protected override LocatedState Initial() => new(IsSaved: false);
}

/// <summary>Puts all clients into one group. A number locates that many rooms, and any other message goes to the group.</summary>
internal sealed class GrowthHandler(IRooms rooms, IBusinessHost host) : IAsyncBusinessHandler
{
    public const string Group = "all";

    public async ValueTask OnConnectedAsync(IClient client, CancellationToken cancellation) => await host.Groups.AddAsync(client, Group);

    public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
    {
        if (int.TryParse(message.Text, CultureInfo.InvariantCulture, out var count))
            client.Send(await LocatedRoom.LocateAsync(rooms, count));
        else
            host.SendToGroup(Group, message.Text);
    }
}

/// <summary>Does in a web application what <see cref="GrowthHandler"/> does.</summary>
internal sealed class GrowthHub(IRooms rooms) : Hub
{
    public override Task OnConnectedAsync() => Groups.AddToGroupAsync(Context.ConnectionId, GrowthHandler.Group);

    public async Task Send(string text)
    {
        if (int.TryParse(text, CultureInfo.InvariantCulture, out var count))
            await Clients.Caller.SendAsync("receive", await LocatedRoom.LocateAsync(rooms, count));
        else
            await Clients.Group(GrowthHandler.Group).SendAsync("receive", text);
    }
}
