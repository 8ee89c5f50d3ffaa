using System.Text.Json;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.Rooms.Tests.Queries;

/// <summary>Watches queries and makes calls as a hub does for one page. A call returns when all its watches have the call's version.</summary>
internal sealed class QueryPage(IRoomRef room) : IAsyncDisposable
{
    private sealed record Item(long Epoch, long Version);

    private sealed class Watch(Reader<Item> reader, Item last)
    {
        public Reader<Item> Reader => reader;

        public Item Last { get; set; } = last;
    }

    private readonly VersionedWatches _page = new();
    private readonly Dictionary<(string User, Ask Query), Watch> _watches = [];
    private int _number;

    public IReadOnlyCollection<(string User, Ask Query)> Watched => _watches.Keys;

    public async Task WatchAsync(Ask query, string user = "ann")
    {
        if (_watches.ContainsKey((user, query)))
            return;
        var reader = ((RoomStream<RoomChange>)room.As(user).WatchChangesAsync(query)).WithVersions!(_page)
            .Select(change => JsonSerializer.SerializeToElement(change).Deserialize<Item>(JsonSerializerOptions.Web)!).Read();
        _watches[(user, query)] = new(reader, await reader.NextAsync());
    }

    public async Task StopAsync(Ask query, string user)
    {
        _watches.Remove((user, query), out var watch);
        await watch!.Reader.DisposeAsync();
    }

    /// <summary>Returns the result that the page's worker has. A further watch there does not ask the room.</summary>
    public async Task<string> ShownAsync(Ask query, string user = "ann") => string.Join(' ', await room.As(user).WatchAsync(query).FirstAsync());

    public async Task CallAsync<TReply>(IRoomCall<TReply> call)
    {
        var version = await SendAsync(call);
        _page.Await(new RoomKey("ledger", room.Id), version);
        foreach (var watch in _watches.Values)
        {
            while (watch.Last.Epoch != version.Epoch || watch.Last.Version < version.Count)
                watch.Last = await watch.Reader.NextAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var watch in _watches.Values)
            await watch.Reader.DisposeAsync();
    }

    private async Task<RoomVersion> SendAsync<TReply>(IRoomCall<TReply> call)
    {
        var scope = CommandScope.Enter();
        scope.WantsVersion = true;
        await room.AsServer().CallOnceAsync(call, $"command(0123456789abcdef,{++_number},{_number})");
        return scope.Saved!.Value.Item2;
    }
}
