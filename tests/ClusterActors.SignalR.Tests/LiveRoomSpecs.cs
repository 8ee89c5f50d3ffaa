using System.Collections.Immutable;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Client;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>Both clients for views and histories against a real room, with both protocols.</summary>
[Trait("Category", "Slow")]
public sealed class LiveRoomSpecs(JavaScriptClient javaScript) : IClassFixture<JavaScriptClient>
{
    public sealed record Diary(string Text, ImmutableDictionary<string, int> Lengths);

    public sealed record Write(string Word) : IRoomCall;

    /// <summary>Replaces a word, or erases it for <see langword="null"/>.</summary>
    public sealed record Correct(long Number, string? Word) : IRoomCall;

    [Room("diary")]
    public sealed class DiaryRoom : Room<Diary>, IRoomView<Diary>
    {
        public Diary View(string? viewer) => State;

        public void Handle(Write write)
        {
            History.Keep(count: 2);
            History.Append(write.Word);
            Save(new(State.Text + write.Word, State.Lengths.SetItem(write.Word, write.Word.Length)));
        }

        public void Handle(Correct correct)
        {
            if (correct.Word is null)
                History.Erase(correct.Number);
            else
                History.Replace(correct.Number, correct.Word);
        }

        protected override Diary Initial() => new("", []);
    }

    public sealed class DiaryHub(IRooms rooms) : Hub
    {
        public IAsyncEnumerable<RoomChange> Watch(string id, CancellationToken cancel) => rooms.Get<DiaryRoom>(id).WatchChangesAsync(null, cancel);

        public IAsyncEnumerable<HistoryEntry<string>> Words(string id, long after, CancellationToken cancel) =>
            rooms.Get<DiaryRoom>(id).WatchHistoryAsync<string>(after, cancel);

        public IAsyncEnumerable<HistoryChange<string>> Changes(string id, long after, CancellationToken cancel) =>
            rooms.Get<DiaryRoom>(id).WatchHistoryChangesAsync<string>(after, cancel);

        public Task Correct(string id, long number, string? word) => rooms.Get<DiaryRoom>(id).CallAsync(new Correct(number, word));

        public Task Write(string id, string word) => rooms.Get<DiaryRoom>(id).CallAsync(new Write(word));

        public Task Delete(string id) => rooms.Get<DiaryRoom>(id).DeleteAsync();
    }

    /// <summary>Wraps the first stream, and blocks its thread at each change after the snapshot.</summary>
    private sealed class BlockingFilter(ManualResetEventSlim unblocked) : IHubFilter
    {
        private bool _hasWrapped;

        public async ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
        {
            var result = await next(invocationContext);
            return result is IAsyncEnumerable<RoomChange> changes && !Interlocked.Exchange(ref _hasWrapped, true)
                ? changes.Where((_, index) => index == 0 || unblocked.Wait(2 * Eventually.Limit))
                : result;
        }
    }

    [Fact]
    public async Task A_filter_that_blocks_the_stream_of_one_page_delays_no_other_page()
    {
        using var data = new TemporaryFiles();
        using var limit = new CancellationTokenSource(Eventually.Limit);
        using var unblocked = new ManualResetEventSlim();
        await using var app = await StartAsync(data, new BlockingFilter(unblocked));
        await using var client = await HubClient.ConnectAsync($"{app.Urls.Single()}/diary");
        await using var blocked = client.Connection.WatchAsync<Diary>("Watch", ["mine"]).GetAsyncEnumerator(limit.Token);
        Assert.True(await blocked.MoveNextAsync());
        await using var other = client.Connection.WatchAsync<Diary>("Watch", ["mine"]).GetAsyncEnumerator(limit.Token);
        Assert.True(await other.MoveNextAsync());

        await client.CallAsync("Write", "mine", "first");

        Assert.True(await other.MoveNextAsync());
        unblocked.Set();
        Assert.True(await blocked.MoveNextAsync());
        Assert.Equal(("first", "first"), (other.Current.Text, blocked.Current.Text));
        await app.StopAsync();
    }

    [SkippableFact]
    public async Task The_JavaScript_client_passes_its_specs_in_Node()
    {
        Skip.If(javaScript.Problem is not null, javaScript.Problem);
        using var data = new TemporaryFiles();
        await using var app = await StartAsync(data);
        var script = javaScript.Files.Write("live-rooms.specs.js", await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "live-rooms.specs.js")));

        var (exitCode, output) = await Tools.RunNodeAsync(javaScript.Files.Root, script, app.Urls.Single());

        Assert.True(exitCode == 0 && output.Contains("all specs passed", StringComparison.Ordinal), output);
        await app.StopAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_dotnet_client_gets_patches_and_continues_after_trimmed_entries(bool messagePack)
    {
        using var data = new TemporaryFiles();
        using var limit = new CancellationTokenSource(Eventually.Limit);
        await using var app = await StartAsync(data);
        await using var client = await HubClient.ConnectAsync($"{app.Urls.Single()}/diary", messagePack: messagePack);
        await using var views = client.Connection.WatchAsync<Diary>("Watch", ["mine"]).GetAsyncEnumerator(limit.Token);
        List<long> firsts = [];

        Assert.True(await views.MoveNextAsync());
        foreach (var word in new[] { "first", "a/b", "~c", "d" })
        {
            var expected = views.Current.Text + word;
            await client.CallAsync("Write", "mine", word);
            Assert.True(await views.MoveNextAsync());
            Assert.Equal((expected, word.Length), (views.Current.Text, views.Current.Lengths[word]));
        }

        var options = new LiveOptions { After = 1, OnTrimmed = firsts.Add };
        var words = await client.Connection.FollowAsync<string>("Words", ["mine"], options).Take(2).ToListAsync(limit.Token);
        Assert.Equal([new(3, "~c"), new(4, "d")], words);
        Assert.Equal([3], firsts);
        await app.StopAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_dotnet_client_begins_with_the_last_entries_and_gets_the_edits_that_it_has_missed(bool messagePack)
    {
        using var data = new TemporaryFiles();
        using var limit = new CancellationTokenSource(Eventually.Limit);
        await using var app = await StartAsync(data);
        await using var client = await HubClient.ConnectAsync($"{app.Urls.Single()}/diary", messagePack: messagePack);
        var room = app.Services.GetRequiredService<IRooms>().Get<DiaryRoom>("mine");
        await room.CallAsync(new Write("one"));
        await room.CallAsync(new Write("two"));
        await using var changes = client.Connection.FollowChangesAsync<string>("Changes", ["mine"], new() { Last = 1 }).GetAsyncEnumerator(limit.Token);

        Assert.Equal(new(2, FollowedChangeKind.Appended, "two"), await NextAsync());
        await room.CallAsync(new Correct(2, "too"));
        Assert.Equal(new(2, FollowedChangeKind.Replaced, "too"), await NextAsync());
        await client.Connection.StopAsync(limit.Token);
        await room.CallAsync(new Correct(2, null));
        await room.CallAsync(new Write("three"));
        await client.Connection.StartAsync(limit.Token);

        Assert.Equal(new(2, FollowedChangeKind.Erased, null), await NextAsync());
        Assert.Equal(new(3, FollowedChangeKind.Appended, "three"), await NextAsync());
        await app.StopAsync();

        async Task<FollowedChange<string>?> NextAsync() => await changes.MoveNextAsync() ? changes.Current : null;
    }

    private static async Task<WebApplication> StartAsync(TemporaryFiles data, IHubFilter? filter = null)
    {
        var builder = WebFleet.CreateBuilder($"dataDirectory={data.Root}");
        if (filter is not null)
            builder.Services.AddSignalR(options => options.AddFilter(filter));
        builder.Services.AddRoom<DiaryRoom>().AddSignalR().AddMessagePackProtocol().AddClusterActors();
        var app = builder.Build();
        app.MapClusterActorsScripts();
        app.MapHub<DiaryHub>("/diary");
        await app.StartAsync().WaitAsync(Eventually.Limit);
        return app;
    }
}
