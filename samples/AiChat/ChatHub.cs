public sealed class ChatHub(IRooms rooms) : Hub
{
    public Task Ask(string id, string text) => rooms.Get<ChatRoom>(id).CallAsync(new Ask(text));
    public IAsyncEnumerable<RoomChange> Watch(string id, CancellationToken cancel) => rooms.Get<ChatRoom>(id).WatchChangesAsync(null, cancel);
    public IAsyncEnumerable<HistoryEntry<Line>> Lines(string id, long after, CancellationToken cancel) =>
        rooms.Get<ChatRoom>(id).WatchHistoryAsync<Line>(after, cancel);
}
