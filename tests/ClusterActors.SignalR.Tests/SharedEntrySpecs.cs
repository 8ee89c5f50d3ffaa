using System.Text.Json;
using ClusterActors.Node.Tests.Processes;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

public sealed class SharedEntrySpecs
{
    public sealed record Say(string Text) : IRoomCall;

    /// <summary>An entry that counts how often it is deserialized and serialized.</summary>
    public sealed class Line
    {
        private static int _reads;
        private static int _writes;

        public Line() => Interlocked.Increment(ref _reads);

        public string Text
        {
            get
            {
                Interlocked.Increment(ref _writes);
                return field;
            }
            set;
        } = "";

        public static (int Reads, int Writes) TakeCounts() => (Interlocked.Exchange(ref _reads, 0), Interlocked.Exchange(ref _writes, 0));
    }

    [Room("talk")]
    public sealed class TalkRoom : Room<int>
    {
        public void Handle(Say say) => History.Append(say);

        protected override int Initial() => 0;
    }

    public sealed class TalkHub(IRooms rooms) : Hub
    {
        public IAsyncEnumerable<HistoryEntry<Line>> Entries(CancellationToken cancel) => rooms.Get<TalkRoom>("lobby").WatchHistoryAsync<Line>(0, cancel);

        public IAsyncEnumerable<HistoryChange<Line>> Changes(CancellationToken cancel) =>
            rooms.Get<TalkRoom>("lobby").WatchHistoryChangesAsync<Line>(0, cancel);

        public IAsyncEnumerable<HistoryEntry<Line>> Masked(CancellationToken cancel) => Entries(cancel).Select(entry =>
        {
            entry.Value.Text = "***";
            return entry;
        });

        public Task Say(string text) => rooms.Get<TalkRoom>("lobby").CallAsync(new Say(text));
    }

    [Fact]
    public async Task Pages_share_one_reading_and_one_encoding_of_an_entry_unless_the_hub_wraps_their_stream()
    {
        using var data = new TemporaryFiles();
        using var limit = new CancellationTokenSource(Eventually.Limit);
        var builder = WebFleet.CreateBuilder($"dataDirectory={data.Root}");
        builder.Services.AddRoom<TalkRoom>().AddSignalR().AddClusterActors();
        await using var app = builder.Build();
        app.MapHub<TalkHub>("/talk");
        await app.StartAsync(limit.Token);
        await using var client = await HubClient.ConnectAsync($"{app.Urls.Single()}/talk");
        await client.CallAsync("Say", "hello");

        Assert.Equal("hello", await FirstTextAsync("Entries"));
        Assert.Equal("hello", await FirstTextAsync("Changes"));
        Assert.Equal("***", await FirstTextAsync("Masked"));
        Line.TakeCounts();

        Assert.Equal("hello", await FirstTextAsync("Entries"));
        Assert.Equal("hello", await FirstTextAsync("Changes"));
        Assert.Equal((0, 0), Line.TakeCounts());
        Assert.Equal("***", await FirstTextAsync("Masked"));
        Assert.Equal((1, 1), Line.TakeCounts());
        await app.StopAsync(limit.Token);

        // The stream stays open, so that the instance keeps watching the room.
        async Task<string?> FirstTextAsync(string method)
        {
            var stream = await client.Connection.StreamAsChannelAsync<JsonElement>(method, limit.Token);
            return (await stream.ReadAsync(limit.Token)).GetProperty("value").GetProperty("text").GetString();
        }
    }
}
