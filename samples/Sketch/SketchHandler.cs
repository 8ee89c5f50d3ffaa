using ClusterActors.Actors.Worker;
using ClusterActors.Rooms;

namespace Sketch;

/// <summary>Passes the messages of the page to the player's room, on whichever worker that lives.</summary>
public sealed class SketchHandler(IRooms rooms, IBusinessHost host) : IAsyncBusinessHandler, IClientGate
{
    private sealed record Input(string? Enter, bool Draw, short[]? Line, string? Color, string? Guess);

    // The name is not verified. Use signed tokens if identity matters.
    public ValueTask<ClientAdmission> AdmitAsync(ClientRequest request, CancellationToken cancellation) => ValueTask.FromResult(
        request.Token is { Length: > 0 and <= 30 } name ? ClientAdmission.Accept(name) : ClientAdmission.Refuse("Enter a name of 1 to 30 characters.", 401));

    public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
    {
        var (input, user) = (message.Json<Input>(), client.Admission.User!);
        if (client.State is null && input is { Enter: { Length: > 0 and <= 30 } id })
        {
            var entered = rooms.Get<SketchRoom>(id);
            client.State = entered;
            await entered.SubscribeAsync(client);
            await PlayAsync(entered, new Enter(user));
            await ShowPeopleAsync(entered);
        }
        else if (client.State is not IRoomRef room)
            client.Close("Enter a room first.");
        else if (input is { Draw: true })
            await PlayAsync(room, new Draw(user));
        else if (input is { Guess: { Length: > 0 and <= 60 } guess })
            await PlayAsync(room, new Guess(user, guess));
        else if (input is { Line: { Length: <= 400 } line, Color: { Length: 7 } color })
            await room.CallAsync(new Stroke(user, line, color), cancellation);

        async Task PlayAsync(IRoomRef room, IRoomCall<string?> call)
        {
            if (await room.CallAsync(call, cancellation) is { } word)
                client.SendJson(new { word });
        }
    }

    public async ValueTask OnDisconnectedAsync(IClient client)
    {
        if (client.State is not IRoomRef room)
            return;
        room.Unsubscribe(client);
        await ShowPeopleAsync(room);
        await room.CallAsync(new Leave(client.Admission.User!));
    }

    private async Task ShowPeopleAsync(IRoomRef room) => host.SendJsonToGroup(room.Group, new { people = (await host.Groups.WhoIsInAsync(room.Group)).Users });
}
