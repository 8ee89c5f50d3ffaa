using System.Net;
using System.Threading.Channels;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Client;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Tests;

/// <summary>What ends or refuses a watch in a hub or in an HTTP response.</summary>
public sealed class WatchLimitSpecs : IDisposable
{
    public sealed record Post(int Length) : IRoomCall;

    /// <summary>Shows a text of some length, and refuses if that is negative.</summary>
    [Room("wall")]
    public sealed class WallRoom : Room<int>, IRoomView<string>
    {
        public string View(string? viewer) => State < 0 ? throw Refuse("The wall is closed.", "closed") : new('x', State);

        public void Handle(Post post) => Save(post.Length);

        protected override int Initial() => 1;
    }

    public sealed class WallHub(IRooms rooms) : Hub
    {
        public IAsyncEnumerable<RoomChange> Watch(string id, CancellationToken cancel) => rooms.Get<WallRoom>(id).WatchChangesAsync(null, cancel);

        public Task Post(string id, int length) => rooms.Get<WallRoom>(id).CallAsync(new Post(length));

        public async Task<IAsyncEnumerable<int>> Overloaded(bool isEarly) =>
            isEarly ? (await OverloadedWatch().ToListAsync()).ToAsyncEnumerable() : OverloadedWatch();

        public ChannelReader<int> Nothing()
        {
            var channel = Channel.CreateBounded<int>(1);
            channel.Writer.Complete();
            return channel.Reader;
        }
    }

    private readonly HubHost _setup = new();
    private readonly TemporaryFiles _files = new();
    private readonly HttpClient _http = new();
    private readonly CancellationTokenSource _limit = new(Eventually.Limit);

    public void Dispose()
    {
        _limit.Dispose();
        _http.Dispose();
        _files.Dispose();
        _setup.Dispose();
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_stream_beyond_the_limit_of_its_connection_is_refused_until_another_has_ended()
    {
        await using var app = await StartAsync();
        await using var client = await HubClient.ConnectAsync($"{app.Urls.Single()}/wall");
        await using var other = await HubClient.ConnectAsync($"{app.Urls.Single()}/wall");
        using var first = new CancellationTokenSource();

        // Neither a stream that ends nor one that fails to begin keeps its place.
        Assert.Empty(await client.Connection.StreamAsync<int>("Nothing").ToListAsync(_limit.Token));
        Assert.NotNull(await TryWatchAsync(client, "", _limit.Token));
        Assert.Null(await TryWatchAsync(client, "a", first.Token));
        Assert.Null(await TryWatchAsync(client, "b", _limit.Token));

        Assert.EndsWith("(too-many)", await TryWatchAsync(client, "c", _limit.Token), StringComparison.Ordinal);
        Assert.Null(await TryWatchAsync(other, "c", _limit.Token));
        await first.CancelAsync();
        while (await TryWatchAsync(client, "c", _limit.Token) is { } error)
            Assert.EndsWith("(too-many)", error, StringComparison.Ordinal);
        Assert.EndsWith("(too-many)", await TryWatchAsync(client, "d", _limit.Token), StringComparison.Ordinal);
        await app.StopAsync();
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_watch_for_which_the_instance_has_no_capacity_gets_a_code_in_a_hub_and_status_503_over_HTTP()
    {
        await using var app = await StartAsync();
        await using var client = await HubClient.ConnectAsync($"{app.Urls.Single()}/wall");

        foreach (var isEarly in (bool[])[false, true])
        {
            var items = client.Connection.StreamAsync<int>("Overloaded", isEarly).ToListAsync(_limit.Token).AsTask();
            Assert.Equal("Try again later. (overloaded)", (await Assert.ThrowsAsync<HubException>(() => items)).Message);
        }

        using var events = await OpenAsync(app, "overloaded");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, events.StatusCode);
        Assert.Contains("\"code\":\"overloaded\"", await events.Content.ReadAsStringAsync(_limit.Token), StringComparison.Ordinal);
        await app.StopAsync();
        AssertNoFailureIsLogged();
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_view_as_large_as_a_state_reaches_a_client_of_the_own_transport()
    {
        using var host = _setup.Build(hubs => hubs.MapHub<WallHub>("/wall"), services => services.AddRoom<WallRoom>());
        await host.StartAsync();
        await using var client = await HubClient.ConnectAsync($"{_setup.Url}/wall");

        await client.CallAsync("Post", "a", 520_000);

        Assert.Equal(520_000, (await client.Connection.WatchAsync<string>("Watch", ["a"]).FirstAsync(_limit.Token)).Length);
        await host.StopAsync();
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_refusal_ends_an_event_stream_with_its_reason_and_aborts_any_other_body()
    {
        await using var app = await StartAsync();
        using var events = await OpenAsync(app, "events");
        using var array = await OpenAsync(app, "array");

        await app.Services.GetRequiredService<IRooms>().Get<WallRoom>("a").CallAsync(new Post(-1));

        Assert.Equal(
            "data: x\n\nevent: refused\ndata: {\"detail\":\"The wall is closed.\",\"code\":\"closed\"}\n\n",
            await events.Content.ReadAsStringAsync(_limit.Token));
        await Assert.ThrowsAsync<HttpRequestException>(() => array.Content.ReadAsStringAsync(_limit.Token));
        using var again = await OpenAsync(app, "events");
        Assert.Equal(HttpStatusCode.Conflict, again.StatusCode);
        await app.StopAsync();
        AssertNoFailureIsLogged();
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_stop_ends_the_watches_in_responses_also_if_a_client_does_not_read()
    {
        await using var app = await StartAsync();
        using var events = await OpenAsync(app, "events");
        using var unread = await OpenAsync(app, "flood");

        // The host would wait for the responses for longer than this.
        await app.StopAsync().WaitAsync(_limit.Token);

        Assert.Equal("data: x\n\n", await events.Content.ReadAsStringAsync(_limit.Token));
        AssertNoFailureIsLogged();
    }

    private static IAsyncEnumerable<int> OverloadedWatch() =>
        AsyncEnumerable.Range(0, 1).Select(int (int _) => throw new RoomException(RoomError.Overloaded, "Try again later.") { Code = "overloaded" });

    /// <summary>Returns the error of a stream, or null after its first item. The stream then stays open.</summary>
    private static async Task<string?> TryWatchAsync(HubClient client, string id, CancellationToken cancel)
    {
        var changes = await client.Connection.StreamAsChannelAsync<object>("Watch", id, cancel);
        return (await Record.ExceptionAsync(async () => await changes.WaitToReadAsync(cancel)))?.Message;
    }

    private Task<HttpResponseMessage> OpenAsync(WebApplication app, string path) =>
        _http.GetAsync(new Uri($"{app.Urls.Single()}/{path}"), HttpCompletionOption.ResponseHeadersRead, _limit.Token);

    private void AssertNoFailureIsLogged() => Assert.All(_setup.Warnings, warning => Assert.DoesNotMatch("unhandled exception", warning));

    private async Task<WebApplication> StartAsync()
    {
        var builder = WebFleet.CreateBuilder($"dataDirectory={_files.Root}");
        builder.Logging.AddProvider(_setup);
        builder.Services.Configure<Microsoft.Extensions.Hosting.HostOptions>(host => host.ShutdownTimeout = 2 * Eventually.Limit);
        builder.Services.Configure<RoomOptions>(rooms => rooms.MaxStreamsPerConnection = 2).AddRoom<WallRoom>().AddSignalR().AddClusterActors();
        var app = builder.Build();
        var room = app.Services.GetRequiredService<IRooms>().Get<WallRoom>("a");
        app.MapHub<WallHub>("/wall");
        app.MapGet("/events", (CancellationToken cancel) => TypedResults.ServerSentEvents(room.WatchAsync<string>(null, cancel)));
        app.MapGet("/overloaded", () => TypedResults.ServerSentEvents(OverloadedWatch()));
        app.MapGet("/array", (CancellationToken cancel) => room.WatchAsync<string>(null, cancel));
        app.MapGet("/flood", (CancellationToken cancel) => TypedResults.ServerSentEvents(
            room.WatchAsync<string>(null, cancel).SelectMany(_ => Enumerable.Repeat(new string('x', 100_000), 100_000))));
        await app.StartAsync().WaitAsync(Eventually.Limit);
        return app;
    }
}
