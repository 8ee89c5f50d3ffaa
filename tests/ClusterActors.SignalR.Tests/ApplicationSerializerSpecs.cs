using System.Net;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Threading.Channels;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Client;
using ClusterActors.SignalR.Tests.Contract;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using MessagePack;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>Views, histories and published values under the serializers of an application.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class ApplicationSerializerSpecs
{
    public sealed record Open(string Title) : IRoomCall;

    [DataContract]
    public sealed class Ticket
    {
        [DataMember]
        public string Title { get; set; } = "";
    }

    [Room("ticket")]
    public sealed class TicketRoom : Room<Ticket>, IRoomView<Ticket>
    {
        public Ticket View(string? viewer) => State;

        public void Handle(Open open)
        {
            Save(new Ticket { Title = open.Title });
            _ = Id == "zero" ? History.Append(0) : History.Append(new Card { HolderName = open.Title });
            Publish(new Card { HolderName = open.Title });
        }

        protected override Ticket Initial() => new();
    }

    public sealed class TicketHub(IRooms rooms, IHubPresence<TicketHub> presence) : Hub
    {
        public Task Subscribe() => Room.SubscribeAsync(Context);

        public Task Open(string title) => Room.CallAsync(new Open(title));

        public IAsyncEnumerable<RoomChange> Watch(CancellationToken cancel) => Room.WatchChangesAsync(cancellation: cancel);

        public IAsyncEnumerable<HistoryEntry<Card>> Entries(long after, CancellationToken cancel) => Room.WatchHistoryAsync<Card>(after, cancel);

        public IAsyncEnumerable<HistoryChange<Card>> Changes(long after, CancellationToken cancel) => Room.WatchHistoryChangesAsync<Card>(after, cancel);

        public IAsyncEnumerable<HistoryEntry<int>> Numbers(long after, CancellationToken cancel) => Room.WatchHistoryAsync<int>(after, cancel);

        public Task<IReadOnlyList<HistoryEntry<Card>>> Earlier() => Room.ReadHistoryAsync<Card>();

        public async Task<IAsyncEnumerable<PresenceChange>> Members(CancellationToken cancel)
        {
            await Groups.AddToGroupAsync(Context.ConnectionId, "team", cancel);
            return presence.WatchAsync("team", cancel);
        }

        private IRoomRef Room =>
            rooms.Get<TicketRoom>((string?)Context.GetHttpContext()!.Request.Query["room"] ?? Context.GetHttpContext()!.Request.Cookies["room"] ?? "shared");
    }

    private sealed class TextForStaffOnly(IHttpContextAccessor http) : JsonConverter<Card>
    {
        public override Card Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, Card value, JsonSerializerOptions options) =>
            writer.WriteStringValue($"{http.HttpContext?.Request.Query["user"]}" == "staff" ? value.HolderName : "hidden");
    }

    private sealed class Prefixed : JsonNamingPolicy
    {
        public override string ConvertName(string name) => $"m_{name}";
    }

    private static LiveOptions Strict => new() { OnError = failure => Assert.Fail(failure.ToString()) };

    [Fact]
    public async Task A_converter_writes_an_entry_for_each_reader()
    {
        await using var app = await StartAsync(hubs =>
            hubs.AddJsonProtocol(json => json.PayloadSerializerOptions.Converters.Add(new TextForStaffOnly(new HttpContextAccessor()))));
        using var limit = new CancellationTokenSource(Eventually.Limit);
        await using var staff = await HubClient.ConnectAsync($"{app.FirstHub}?user=staff");
        await using var guest = await HubClient.ConnectAsync($"{app.FirstHub}?user=guest");
        await staff.CallAsync("Open", "first");
        await using var ofStaff = staff.Connection.FollowAsync<string>("Entries", [], Strict).GetAsyncEnumerator(limit.Token);
        await using var ofGuest = guest.Connection.FollowAsync<string>("Entries", [], Strict).GetAsyncEnumerator(limit.Token);

        foreach (var title in new[] { "first", "second" })
        {
            Assert.True(await ofStaff.MoveNextAsync() && await ofGuest.MoveNextAsync());
            Assert.Equal((title, "hidden"), (ofStaff.Current.Value, ofGuest.Current.Value));
            await staff.CallAsync("Open", "second");
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Options_that_know_only_the_types_of_the_application_carry_those_of_the_product(bool messagePack)
    {
        await using var app = await StartAsync(hubs => hubs
            .AddJsonProtocol(json => json.PayloadSerializerOptions.TypeInfoResolver = CardContext.Default)
            .AddMessagePackProtocol(pack => pack.SerializerOptions = MessagePackSerializerOptions.Standard));
        using var limit = new CancellationTokenSource(Eventually.Limit);
        var builder = new HubConnectionBuilder().WithUrl(app.FirstHub);
        if (messagePack)
            builder.AddMessagePackProtocol(pack => pack.SerializerOptions = MessagePackSerializerOptions.Standard);
        await using var connection = builder.Build();
        var published = Channel.CreateUnbounded<object>();
        connection.On<object, string>("ticket", (value, _) => published.Writer.TryWrite(value));
        await connection.StartAsync(limit.Token);

        await connection.InvokeAsync("Subscribe", limit.Token);
        await connection.InvokeAsync("Open", "Lamp", limit.Token);

        Assert.NotNull(await published.Reader.ReadAsync(limit.Token));
        Assert.Equal("Lamp", (await connection.WatchAsync<Ticket>("Watch", [], Strict).FirstAsync(limit.Token)).Title);
        Assert.Equal("Lamp", (await connection.FollowAsync<Card>("Entries", [], Strict).FirstAsync(limit.Token)).Value.HolderName);
        Assert.Equal("Lamp", (await connection.FollowAsync<Card>("Changes", [], Strict).FirstAsync(limit.Token)).Value.HolderName);
        Assert.Equal("Lamp", (await connection.InvokeAsync<HistoryEntry<Card>[]>("Earlier", limit.Token)).Single().Value.HolderName);
        Assert.Single((await connection.StreamAsync<PresenceChange>("Members", limit.Token).FirstAsync(limit.Token)).Joined);
    }

    [Fact]
    public async Task An_entry_keeps_its_number_and_its_value_under_any_names_and_without_defaults()
    {
        await using var app = await StartAsync(hubs => hubs.AddJsonProtocol(json =>
        {
            json.PayloadSerializerOptions.PropertyNamingPolicy = new Prefixed();
            json.PayloadSerializerOptions.DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault;
        }));
        using var limit = new CancellationTokenSource(Eventually.Limit);
        await using var client = await HubClient.ConnectAsync($"{app.FirstHub}?room=zero");
        await client.CallAsync("Open", "Lamp");

        var entry = await client.Connection.StreamAsync<JsonElement>("Numbers", 0, limit.Token).FirstAsync(limit.Token);

        Assert.Matches("""^{"number":1,"value":0,"historyId":"[0-9a-f]{8}","roomTag":"[0-9a-f]{8}"}$""", entry.GetRawText());
    }

    [Theory]
    [InlineData(false, true, "other")]
    [InlineData(true, true, "other")]
    [InlineData(false, false, "other")]
    [InlineData(false, true, "shared")]
    [InlineData(false, false, "shared")]
    [InlineData(true, false, "shared")]
    public async Task A_follower_begins_another_history_only_if_it_clears_or_the_room_is_the_same(bool messagePack, bool clears, string nextRoom)
    {
        await using var app = await StartAsync(hubs => hubs.AddMessagePackProtocol());
        using var limit = new CancellationTokenSource(Eventually.Limit);
        var room = app.Services.GetRequiredService<IRooms>().Get<TicketRoom>("shared");
        var login = new CookieContainer();
        await using var client = await HubClient.ConnectAsync(app.FirstHub, messagePack: messagePack, configure: http => http.Cookies = login);
        List<string?> shown = [];
        var options = new LiveOptions { OnTrimmed = clears ? _ => shown.Clear() : null, OnError = _ => { } };
        await room.CallAsync(new Open("old 1"));
        await using var entries = client.Connection.FollowAsync<Card>("Entries", [], options).GetAsyncEnumerator(limit.Token);
        await ShowNextAsync();

        await client.Connection.StopAsync(limit.Token);
        await room.DeleteAsync();
        login.Add(new Uri(app.Url), new Cookie("room", nextRoom));
        room = app.Services.GetRequiredService<IRooms>().Get<TicketRoom>(nextRoom);
        await room.CallAsync(new Open("new 1"));
        await room.CallAsync(new Open("new 2"));
        await client.Connection.StartAsync(limit.Token);

        var next = ShowNextAsync();
        if (clears || nextRoom == "shared")
        {
            await next;
            await ShowNextAsync();
        }
        else
        {
            await client.Connection.WatchStatusAsync(limit.Token)
                .FirstAsync(status => status.State == LiveState.Refused && status.Error!.Message.Contains("another history", StringComparison.Ordinal));
            await limit.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => next);
        }

        Assert.Equal(clears ? ["new 1", "new 2"] : nextRoom == "shared" ? ["old 1", "new 1", "new 2"] : ["old 1"], shown);

        async Task ShowNextAsync()
        {
            Assert.True(await entries.MoveNextAsync());
            shown.Add(entries.Current.Value.HolderName);
        }
    }

    private static Task<Deployment<TicketHub>> StartAsync(Action<ISignalRServerBuilder> configure) =>
        new Deployment<TicketHub>(Hosting.Kestrel) { After = services => configure(services.AddRoom<TicketRoom>().AddSignalR()) }.StartAsync();
}
