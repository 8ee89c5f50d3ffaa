using System.Text.Json;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>A page's stream of the users in a room. Its items look like <c>+ann -bo</c>.</summary>
internal sealed class PresenceWatch : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly IAsyncEnumerator<JsonElement> _items;

    private PresenceWatch(HubConnection page, string type, string id) =>
        _items = page.StreamAsync<JsonElement>("ClusterActors.Presence", type, id, _stop.Token).GetAsyncEnumerator();

    public string First { get; private set; } = "";

    public static async Task<PresenceWatch> OpenAsync(HubConnection page, string type, string id)
    {
        var watch = new PresenceWatch(page, type, id);
        watch.First = await watch.NextAsync();
        return watch;
    }

    public async Task<string> NextAsync()
    {
        Assert.True(await _items.MoveNextAsync().AsTask().WaitAsync(Eventually.Limit));
        return string.Join(' ', [.. Users("joined", '+'), .. Users("left", '-')]);

        IEnumerable<string> Users(string member, char sign) =>
            _items.Current.GetProperty(member).EnumerateArray().Select(user => $"{sign}{user}").Order(StringComparer.Ordinal);
    }

    public Task StopAsync() => _stop.CancelAsync();

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }
}
