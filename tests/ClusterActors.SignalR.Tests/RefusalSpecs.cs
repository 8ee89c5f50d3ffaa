using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using System.Threading.Channels;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Tests;

public sealed record Knock(string? Code) : IRoomCall<int>;

/// <summary>Refuses every call, and the subscribers of the room <c>closed</c>. It greets the others.</summary>
[Room("door")]
public sealed class DoorRoom : Room<int>
{
    public int Handle(Knock knock) => throw Refuse($"The door {Id} is <locked>.", knock.Code);

    protected override int Initial() => 0;

    protected override ValueTask OnSubscribedAsync(Subscriber subscriber, CancellationToken cancel)
    {
        PublishTo(subscriber, $"welcome {subscriber.User}");
        return Id == "closed" ? throw Refuse("We are closed.", "closed") : default;
    }

    protected override ValueTask OnUnsubscribedAsync(Subscriber subscriber, CancellationToken cancel)
    {
        Publish($"goodbye {subscriber.User}");
        return default;
    }
}

public sealed record Ring(int Times) : IRoomCall<long>;

/// <summary>Keeps only its last ring, and shows a view to everybody but a stranger.</summary>
[Room("bell")]
public sealed class BellRoom : Room<int>, IRoomView<int>
{
    public int View(string? viewer) => viewer == "stranger" ? throw Refuse("Go away.", "private") : State;

    public long Handle(Ring ring) => Enumerable.Range(1, ring.Times).Max(History.Append);

    protected override int Initial() => 0;

    protected override ValueTask OnStartAsync(CancellationToken cancel)
    {
        History.Keep(count: 1);
        return default;
    }
}

public sealed class DoorHub(IRooms rooms) : Hub
{
    public Task<long> Ring(int times) => rooms.Get<BellRoom>("front").CallAsync(new Ring(times));

    public IAsyncEnumerable<HistoryEntry<int>> Rings(long after, CancellationToken cancel) => rooms.Get<BellRoom>("front").WatchHistoryAsync<int>(after, cancel);

    public IAsyncEnumerable<RoomChange> Bell(string viewer, CancellationToken cancel) => rooms.Get<BellRoom>("front").WatchChangesAsync(viewer, cancel);

    public override Task OnConnectedAsync() => Context.GetHttpContext()!.Request.Query["door"] is [{ } id] ? Watch(id) : Task.CompletedTask;

    public Task Watch(string id) => rooms.Get<DoorRoom>(id).SubscribeAsync(Context);

    public void Leave(string id) => rooms.Get<DoorRoom>(id).Unsubscribe(Context);

    public Task<int> Knock(string? code) => rooms.Get<DoorRoom>("front").CallAsync(new Knock(code));

    /// <summary>Sends some items, and is then refused.</summary>
    public async IAsyncEnumerable<int> Count(int items, string code)
    {
        for (var item = 0; item < items; item++)
            yield return item;
        yield return await Knock(code);
    }

    public async Task<IAsyncEnumerable<int>> CountAfterKnock(string code) => Count(await Knock(code), code);

    public ChannelReader<int> CountInChannel(string code)
    {
        var channel = Channel.CreateUnbounded<int>();
        channel.Writer.TryWrite(0);
        channel.Writer.Complete(new RoomException(RoomError.Refused, "No more.") { Code = code });
        return channel.Reader;
    }

    public async ValueTask<ChannelReader<int>> CountInChannelAfterKnock(string code) => CountInChannel($"{await Knock(code)}");

    public IAsyncEnumerable<int> CountToEnd() => AsyncEnumerable.Range(0, 2);

    public IAsyncEnumerable<int> CountUntilFailure() => CountToEnd().Select(item => item == 0 ? item : throw new RoomException(RoomError.Failed, "secret"));
}

/// <summary>Refusals and subscribers on both kinds of hub hosting.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public class RefusalSpecs
{
    [Fact]
    public async Task A_refusal_reaches_the_clients_of_a_hub_on_the_own_transport()
    {
        using var setup = new HubHost();
        using var host = setup.Build(hubs => hubs.MapHub<DoorHub>("/doors"), services => services.AddRoom<DoorRoom>().AddRoom<BellRoom>());
        await host.StartAsync();

        await CheckHubAsync($"{setup.Url}/doors");
        await CheckStreamsAsync($"{setup.Url}/doors");

        AssertNoFailureIsLogged(setup);
        await using var client = await HubClient.ConnectAsync($"{setup.Url}/doors");
        Assert.Equal("0 An error occurred on the server while streaming results. (failed)", await ReadAsync(client, "CountUntilFailure"));
        await CheckStopAsync($"{setup.Url}/doors", host, setup);
    }

    [Fact]
    public async Task A_refusal_reaches_the_clients_of_a_hub_and_an_endpoint_on_Kestrel()
    {
        using var setup = new HubHost();
        using var files = new TemporaryFiles();
        var builder = WebFleet.CreateBuilder($"dataDirectory={files.Root}");
        builder.Logging.AddProvider(setup);
        HubFleet.AddServices(builder.Services, setup.Events);
        builder.Services.AddRoom<DoorRoom>().AddRoom<BellRoom>().AddProblemDetails().AddSignalR().AddClusterActors();
        await using var app = builder.Build();
        app.UseExceptionHandler();
        app.MapHub<DoorHub>("/doors", options => options.AllowStatefulReconnects = true);
        app.MapGet("/doors/{id}/knock", (string id, IRooms rooms) => rooms.Get<DoorRoom>(id).CallAsync(new Knock("locked")));
        await app.StartAsync();
        using var http = new HttpClient();

        await CheckHubAsync($"{app.Urls.Single()}/doors");
        await CheckStreamsAsync($"{app.Urls.Single()}/doors");
        using var response = await http.GetAsync(new Uri($"{app.Urls.Single()}/doors/back/knock"));

        var problem = await response.Content.ReadFromJsonAsync<JsonElement>();
        Assert.Equal((HttpStatusCode.Conflict, "application/problem+json"), (response.StatusCode, response.Content.Headers.ContentType!.MediaType));
        Assert.Equal(("The door back is <locked>.", "locked"), (problem.GetProperty("detail").GetString(), problem.GetProperty("code").GetString()));
        AssertNoFailureIsLogged(setup);
        await CheckStopAsync($"{app.Urls.Single()}/doors", app, setup);
    }

    // A loaded machine causes other warnings.
    private static void AssertNoFailureIsLogged(HubHost setup) =>
        Assert.All(setup.Warnings, warning => Assert.DoesNotMatch("hub method|on hub|unhandled exception|Room door/", warning));

    private static async Task CheckStreamsAsync(string url)
    {
        await using var json = await HubClient.ConnectAsync(url);
        await using var stateful = await HubClient.ConnectAsync(url, messagePack: true, configure: options => options.UseStatefulReconnect = true);
        foreach (var client in new[] { json, stateful })
        {
            // The streams run concurrently, and each must get its own refusal.
            var streams = await Task.WhenAll(
                ReadAsync(client, "Count", 2, "trimmed"),
                ReadAsync(client, "Count", 0, "too-large"),
                ReadAsync(client, "CountToEnd"),
                ReadAsync(client, "CountAfterKnock", "early"),
                ReadAsync(client, "CountInChannel", "empty"),
                ReadAsync(client, "CountInChannelAfterKnock", "early"));
            Assert.Equal(
                [
                    "0 1 The door front is <locked>. (trimmed)", "The door front is <locked>. (too-large)", "0 1",
                    "The door front is <locked>. (early)", "0 No more. (empty)", "The door front is <locked>. (early)",
                ],
                streams);
        }

        await json.CallAsync("Ring", 3);
        Assert.EndsWith("(trimmed)", await ReadAsync(json, "Rings", 1), StringComparison.Ordinal);
        Assert.Equal("Go away. (private)", await ReadAsync(json, "Bell", "stranger"));
    }

    // A client watches again after a reconnect, but not after an error of its stream.
    private static async Task CheckStopAsync(string url, IHost host, HubHost setup)
    {
        using var client = await RawHubClient.ConnectAsync(url);
        await client.SendAsync(new { type = 4, invocationId = "s", target = "Bell", arguments = new object[] { "ann" } });
        Assert.True((await client.ReceiveAsync()).TryGetProperty("item", out _));
        var ended = client.ReadToEndAsync();

        await host.StopAsync().WaitAsync(Eventually.Limit);

        Assert.DoesNotContain("invocationId", await ended, StringComparison.Ordinal);
        Assert.DoesNotContain(setup.Warnings, warning => warning.Contains("hub method Bell", StringComparison.Ordinal));
    }

    /// <summary>Returns the items of a stream, followed by its error.</summary>
    private static async Task<string> ReadAsync(HubClient client, string method, params object[] arguments)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        var texts = new List<string>();
        try
        {
            await foreach (var item in client.Connection.StreamAsyncCore<int>(method, arguments, limit.Token))
                texts.Add($"{item}");
        }
        catch (HubException failure)
        {
            texts.Add(failure.Message);
        }

        return string.Join(' ', texts);
    }

    private static async Task CheckHubAsync(string url)
    {
        await using var ann = await HubClient.ConnectAsync(url, HubFleet.TokenOf("ann"));
        var bo = await HubClient.ConnectAsync(url, HubFleet.TokenOf("bo"), messagePack: true);
        Assert.Equal("The door front is <locked>. (locked)", await ErrorOfAsync(ann.CallAsync<int>("Knock", "locked")));
        Assert.Equal("The door front is <locked>.", await ErrorOfAsync(bo.CallAsync<int>("Knock", [null])));
        Assert.Equal("We are closed. (closed)", await ErrorOfAsync(ann.CallAsync("Watch", "closed")));

        // The tag is the start of the SHA-256 of "ann". Instances of all versions must agree on it.
        var tags = await ann.Connection.StreamAsChannelAsync<string>(CommandUsers.Method);
        Assert.Equal("49915e0d7d4b402e", await tags.ReadAsync().AsTask().WaitAsync(Eventually.Limit));

        await using var refused = await HubClient.ConnectAsync($"{url}?door=closed", reconnects: true);
        Assert.EndsWith("We are closed. (closed)", (await refused.Closed)!.Message, StringComparison.Ordinal);

        var messages = Channel.CreateUnbounded<string>();
        ann.Connection.On<string, string>("door", (text, id) => messages.Writer.TryWrite($"{id}: {text}"));
        await ann.CallAsync("Watch", "open");
        await ann.CallAsync("Leave", "open");
        await ann.CallAsync("Watch", "open");
        await bo.CallAsync("Watch", "open");
        await bo.DisposeAsync();
        var received = new List<string>();
        while (!received.Contains("open: goodbye bo"))
            received.Add(await messages.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Limit));
        Assert.Equal(["open: welcome ann", "open: welcome ann", "open: goodbye bo"], received);

        static async Task<string> ErrorOfAsync(Task call) => (await Assert.ThrowsAsync<HubException>(() => call)).Message;
    }
}
