using ClusterActors.Rooms;
using Microsoft.AspNetCore.SignalR;

/// <summary>Connects the page to a chat's room. It has no state, so a client can reconnect to any instance.</summary>
public sealed class ChatHub(IRooms rooms) : Hub
{
    /// <summary>Asks a question. It completes when the question is saved, and the answer arrives on the two streams.</summary>
    /// <remarks>The page's <c>command</c> adds the key, so a question that it repeats after a crash is asked once.</remarks>
    public Task Ask(string id, string text, string key) => RoomOf(id).CallOnceAsync(new Ask(text), key);

    /// <summary>Erases a line from the store and from every window that shows the chat.</summary>
    public Task Erase(string id, long number) => RoomOf(id).CallAsync(new Erase(number));

    /// <summary>Streams the chat's <see cref="ChatView"/>, for <c>watch</c> in the page.</summary>
    public IAsyncEnumerable<RoomChange> Watch(string id, CancellationToken cancel) =>
        RoomOf(id).WatchChangesAsync(cancellation: cancel);

    /// <summary>Streams the lines after the last one that the client has, and the erasures, for <c>follow</c> in the page.</summary>
    public IAsyncEnumerable<HistoryChange<Line>> Lines(string id, long after, CancellationToken cancel) =>
        RoomOf(id).WatchHistoryChangesAsync<Line>(after, cancel);

    private IRoomRef RoomOf(string id) => rooms.Get<ChatRoom>(id).As(Context.UserIdentifier);
}
