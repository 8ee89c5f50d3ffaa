using ClusterActors.Actors.Worker;
using ClusterActors.Rooms;

namespace Sketch;

/// <summary>Passes the messages of the page to the player's room, on whichever worker that lives.</summary>
public sealed class SketchHandler(IRooms rooms, IBusinessHost host) : IAsyncBusinessHandler, IClientGate
{
    // The name is not verified. Use signed tokens if identity matters.
    public ValueTask<ClientAdmission> AdmitAsync(ClientRequest request, CancellationToken cancellation) => new(
        request.Token is { Length: > 0 and <= 30 } name ? ClientAdmission.Accept(name) : ClientAdmission.Refuse("Enter a name of 1 to 30 characters.", 401));

    public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
    {
        var move = message.Json<Move>() ?? new();
        if (client.State is null && move.Enter is { Length: > 0 and <= 30 } id)
        {
            var entered = rooms.Get<SketchRoom>(id).As(client.Admission.User);
            client.State = entered;
            await entered.SubscribeAsync(client);
            await ShowPeopleAsync(entered);
        }

        if (client.State is not IRoomRef room)
            client.Close("Enter a room first.");
        else if (await room.CallAsync(move, cancellation) is { } word)
            client.SendJson(new { word });
    }

    public async ValueTask OnDisconnectedAsync(IClient client)
    {
        if (client.State is not IRoomRef room)
            return;
        room.Unsubscribe(client);
        await Task.WhenAll(ShowPeopleAsync(room), room.CallAsync(new Move(Leave: true)));
    }

    private async Task ShowPeopleAsync(IRoomRef room) => host.SendJsonToGroup(room.Group, new { people = (await host.Groups.WhoIsInAsync(room.Group)).Users });
}
