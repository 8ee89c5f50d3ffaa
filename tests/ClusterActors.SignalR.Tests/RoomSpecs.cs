using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using System.Threading.Channels;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

public sealed record Lot(int Best = 0, string[]? Bidders = null);

public sealed record Bid(int Amount, string Connection) : IRoomCall<int>;

public sealed record Say(string Text) : IRoomCall;

[Room("lot")]
public sealed class LotRoom(IHubContext<LotHub> hub) : Room<Lot>
{
    public async ValueTask<int> HandleAsync(Bid call, CancellationToken cancel)
    {
        Save(new Lot(call.Amount, ["ann"]));
        Publish(State);
        await hub.Clients.Client(call.Connection).SendAsync("on", $"thanks for {call.Amount}", cancel);
        return State.Best;
    }

    public void Handle(Say say)
    {
        PublishText(say.Text);
        Publish(new { FirstDay = DayOfWeek.Monday, Place = (1, 2) });
    }

    protected override Lot Initial() => new();
}

public sealed class LotHub(IRooms rooms) : Hub
{
    public Task Watch(string id) => rooms.Get<LotRoom>(id).SubscribeAsync(Context);

    public void Leave(string id) => rooms.Get<LotRoom>(id).Unsubscribe(Context);

    public Task<int> Bid(string id, int amount) => rooms.Get<LotRoom>(id).CallAsync(new Bid(amount, Context.ConnectionId));
}

/// <summary>Two workers with rooms.</summary>
public sealed class RoomFleet : IAsyncLifetime
{
    public TestFleet Fleet { get; private set; } = null!;

    public async Task InitializeAsync() => Fleet = await TestFleet.StartAsync<HubHandler>(
        2,
        services => services.AddRoom<LotRoom>().AddHubHandler(hubs => hubs.MapHub<LotHub>("/lots"))
            .AddSignalR(options => options.EnableDetailedErrors = true).AddMessagePackProtocol()
            .AddJsonProtocol(json => json.PayloadSerializerOptions.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower),
        "connection.handshakeTimeout=1m",
        "authority.lease=10s");

    public Task DisposeAsync() => Fleet.DisposeAsync().AsTask();

    public Task<HubClient> ConnectAsync(TestFleetWorker worker, bool messagePack = false) =>
        HubClient.ConnectAsync($"http://127.0.0.1:{worker.Port}/lots", messagePack: messagePack);
}

[Trait("Category", "Slow")]
public class RoomSpecs(RoomFleet fleet) : IClassFixture<RoomFleet>
{
    [Fact]
    public async Task JSON_and_MessagePack_subscribers_receive_room_messages_until_they_unsubscribe()
    {
        await using var json = await fleet.ConnectAsync(fleet.Fleet.Workers[0]);
        await using var packed = await fleet.ConnectAsync(fleet.Fleet.Workers[1], messagePack: true);
        var (ofJson, ofPacked) = (Channel.CreateUnbounded<string>(), Channel.CreateUnbounded<string>());
        json.Connection.On<Lot, string>("lot", (lot, id) => ofJson.Writer.TryWrite($"{id} {lot.Best} {lot.Bidders![0]}"));
        packed.Connection.On<Dictionary<string, object>, string>("lot", (lot, id) => ofPacked.Writer.TryWrite($"{id} {lot["best"]} {((object[])lot["bidders"])[0]}"));
        await json.CallAsync("Watch", "a/1");
        await packed.CallAsync("Watch", "a/1");
        await packed.CallAsync("Watch", "b");

        Assert.Equal(10, await json.CallAsync<int>("Bid", "a/1", 10));

        Assert.Equal("thanks for 10", await json.ReceiveAsync());
        Assert.Equal("a/1 10 ann", await NextAsync(ofJson));
        Assert.Equal("a/1 10 ann", await NextAsync(ofPacked));

        await packed.CallAsync("Leave", "a/1");
        await packed.CallAsync("Bid", "a/1", 20);
        Assert.Equal("a/1 20 ann", await NextAsync(ofJson));
        await packed.CallAsync("Bid", "b", 5);
        Assert.Equal("b 5 ann", await NextAsync(ofPacked));

        static Task<string> NextAsync(Channel<string> channel) => channel.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Limit);
    }

    [Fact]
    public async Task A_text_arrives_as_a_string_and_a_value_has_the_names_of_the_hub()
    {
        await using var client = await fleet.ConnectAsync(fleet.Fleet.Workers[0]);
        var received = new ConcurrentQueue<string>();
        client.Connection.On<JsonElement, string>("lot", (value, _) => received.Enqueue(value.GetRawText()));
        await client.CallAsync("Watch", "text");

        await fleet.Fleet.Workers[0].Rooms.Get<LotRoom>("text").CallAsync(new Say("2024"));

        await Eventually.EqualsAsync(2, () => received.Count, "the messages");
        Assert.Equal(["\"2024\"", """{"first_day":1,"place":{"item1":1,"item2":2}}"""], received);
    }

    [Fact]
    public async Task A_room_whose_address_is_too_long_refuses_the_subscription()
    {
        await using var client = await fleet.ConnectAsync(fleet.Fleet.Workers[0]);

        await client.CallAsync("Watch", new string('x', 117));
        var failure = await Assert.ThrowsAsync<HubException>(() => client.CallAsync("Watch", new string('x', 118)));

        Assert.Contains("at most 120 bytes", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_single_trace_covers_client_hub_remote_room_and_save()
    {
        await fleet.Fleet.Workers[0].Rooms.Get<LotRoom>("traced").CallAsync(new Bid(1, "none"));
        await using var client = await fleet.ConnectAsync(fleet.Fleet.Workers.Single(worker => worker != fleet.Fleet.WorkerOf<LotRoom>("traced")));
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name is "ClusterActors.Rooms" or "Microsoft.AspNetCore.SignalR.Server" or "Microsoft.AspNetCore.SignalR.Client",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        using var root = new Activity("test").Start();

        await client.CallAsync("Bid", "traced", 2);

        await Eventually.EqualsAsync(4, () => spans.Count(span => span.TraceId == root.TraceId), "the spans of the trace");
        var chain = new List<string>();
        for (var parent = root; spans.SingleOrDefault(span => span.ParentSpanId == parent.SpanId) is { } child; parent = child)
            chain.Add($"{child.Kind} {child.DisplayName.Replace(typeof(LotHub).FullName!, "hub", StringComparison.Ordinal)}");
        Assert.Equal(["Client lots/Bid", "Server hub/Bid", "Server lot Bid", "Internal lot save"], chain);
    }
}
