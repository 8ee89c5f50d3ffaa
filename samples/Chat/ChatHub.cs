using ClusterActors.Actors.Worker;
using ClusterActors.Rooms;
using ClusterActors.SignalR;
using Microsoft.AspNetCore.SignalR;

namespace Chat;

/// <summary>An ordinary SignalR hub. It calls the room on whichever instance that runs.</summary>
public sealed class ChatHub(IRooms rooms, IBusinessHost host) : Hub
{
    private const int MaxLength = 500;

    private IRoomRef Lobby => rooms.Get<ChatRoom>("lobby").As(Context.UserIdentifier);

    /// <summary>Sends the caller every new line from now on, as the client method <c>chat</c>, and returns the latest lines.</summary>
    public async Task<IReadOnlyList<Line>> Join()
    {
        await Lobby.SubscribeAsync(Context);
        return await Lobby.CallAsync(new Read());
    }

    /// <summary>Adds a line, and returns its number.</summary>
    public Task<int> Say(string text) => text is { Length: > 0 and <= MaxLength }
        ? Lobby.CallAsync(new Say(text))
        : throw new HubException($"A line must have 1 to {MaxLength} characters.");

    /// <summary>Returns the instance that the caller is connected to.</summary>
    public string Instance() => host.Node;
}
