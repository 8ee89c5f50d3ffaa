using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Contract;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.SignalR.Tests.RoomHubs;
using ClusterActors.TestSupport;
using MessagePack;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>What a hub's protocol hides in its results does not reach a client through a room.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class HiddenMemberSpecs
{
    public abstract record Item;

    public sealed record Ticket(string Title) : Item
    {
        [IgnoreMember]
        [Newtonsoft.Json.JsonIgnore]
        public required string Secret { get; init; }

        [IgnoreMember]
        [Newtonsoft.Json.JsonIgnore]
        [JsonInclude]
        public string Caption => $"About {Title}";

        public string? Draft { get; init; }

        public bool ShouldSerializeDraft() => Draft != "private";
    }

    public sealed record Payment([property: Newtonsoft.Json.JsonConverter(typeof(Mask))] string Card);

    public sealed record Board(Item[] Items, Payment? Payment, string Padding);

    public sealed record Open(Ticket Ticket, Payment? Payment = null) : IRoomCall<Ticket>;

    public union Attachment(Ticket, bool);

    public sealed record Folder(Item[] Items, Attachment Attachment)
    {
        public Item First => Items[0];
    }

    public sealed record Archive : IRoomCall;

    [Room("board")]
    public sealed class BoardRoom : Room<Board>, IRoomView<Board>
    {
        public Board View(string? viewer) => State;

        public Ticket Handle(Open open)
        {
            Save(State with { Items = [.. State.Items, open.Ticket], Payment = open.Payment });
            History.Append(open.Ticket);
            Publish(open.Ticket);
            return open.Ticket;
        }

        public void Handle(Archive archive) => History.Append(new Folder([Lamp], Lamp));

        protected override Board Initial() => new([], null, new string('x', 500));
    }

    public sealed class BoardHub(IRooms rooms) : Hub
    {
        public Task Subscribe() => rooms.Get<BoardRoom>("a").SubscribeAsync(Context);

        public IAsyncEnumerable<RoomChange> Watch(CancellationToken cancel) => rooms.Get<BoardRoom>("a").WatchChangesAsync(cancellation: cancel);

        public IAsyncEnumerable<HistoryEntry<Item>> Entries(CancellationToken cancel) => rooms.Get<BoardRoom>("a").WatchHistoryAsync<Item>(0, cancel);

        public IAsyncEnumerable<HistoryChange<JsonElement>> RawChanges(CancellationToken cancel) =>
            rooms.Get<BoardRoom>("a").WatchHistoryChangesAsync<JsonElement>(0, cancel);

        public Task<IReadOnlyList<HistoryEntry<JsonElement>>> RawPage() => rooms.Get<BoardRoom>("a").ReadHistoryAsync<JsonElement>();
    }

    private sealed class Mask : Newtonsoft.Json.JsonConverter<string>
    {
        public override void WriteJson(Newtonsoft.Json.JsonWriter writer, string? value, Newtonsoft.Json.JsonSerializer serializer) => writer.WriteValue("*");

        public override string ReadJson(
            Newtonsoft.Json.JsonReader reader, Type objectType, string? existingValue, bool hasExistingValue, Newtonsoft.Json.JsonSerializer serializer) => "*";
    }

    private static readonly Ticket Lamp = new("Lamp") { Secret = "for staff" };

    [Theory]
    [InlineData("MessagePack")]
    [InlineData("Newtonsoft.Json")]
    [InlineData("AddJsonProtocol")]
    public async Task A_hidden_member_is_in_no_view_patch_entry_or_published_value(string serializer)
    {
        await using var app = await StartAsync(serializer);
        using var limit = new CancellationTokenSource(Eventually.Limit);
        var room = app.Services.GetRequiredService<IRooms>().Get<BoardRoom>("a");
        await using var client = await HubClient.ConnectAsync(app.FirstHub, messagePack: serializer == "MessagePack");
        var published = new TaskCompletionSource<object>();
        client.Connection.On<object, string>("board", (value, _) => published.TrySetResult(value));
        await client.CallAsync("Subscribe");
        await room.CallAsync(new Open(Lamp));
        await using var changes = client.Connection.StreamAsync<object>("Watch", limit.Token).GetAsyncEnumerator(limit.Token);
        Assert.True(await changes.MoveNextAsync());
        var snapshot = changes.Current;
        await room.CallAsync(new Open(Lamp));
        Assert.True(await changes.MoveNextAsync());

        object[] received =
        [
            snapshot, changes.Current, await published.Task.WaitAsync(limit.Token),
            await client.Connection.StreamAsync<object>("Entries", limit.Token).FirstAsync(limit.Token),
            await client.Connection.StreamAsync<object>("RawChanges", limit.Token).FirstAsync(limit.Token),
            await client.Connection.InvokeAsync<object>("RawPage", limit.Token),
        ];

        Assert.All(received.Select(each => JsonSerializer.Serialize(each)), json =>
        {
            Assert.Contains("About Lamp", json, StringComparison.Ordinal);
            Assert.DoesNotContain("for staff", json, StringComparison.Ordinal);
        });
        Assert.Null(Assert.IsType<Ticket>((await room.WatchAsync<Board>().FirstAsync(limit.Token)).Items[0]).Secret);
        Assert.Equal("for staff", (await room.ReadHistoryAsync<JsonElement>())[0].Value.GetProperty("secret").GetString());

        // Only with MessagePack is there a second protocol, whose clients may miss the member.
        var warnings = app.Journal.Log.Where(line => line.Category.EndsWith(".HiddenMembers", StringComparison.Ordinal)).Select(line => line.Text).ToList();
        Assert.Equal(serializer == "MessagePack" ? 1 : 0, warnings.Count);
        Assert.All(warnings, warning => Assert.Matches(@"Ticket\.Secret .* MessagePack hides", warning));
    }

    [Fact]
    public async Task A_condition_of_the_protocol_applies_and_its_converter_fails_the_view()
    {
        await using var app = await StartAsync("Newtonsoft.Json");
        var room = app.Services.GetRequiredService<IRooms>().Get<BoardRoom>("a");
        await room.CallAsync(new Open(Lamp with { Draft = "private" }));
        await room.CallAsync(new Open(Lamp with { Draft = "public" }));
        var view = await room.WatchAsync<Board>().FirstAsync();

        await room.CallAsync(new Open(Lamp, new Payment("4000")));

        Assert.Equal([null, "public"], view.Items.Cast<Ticket>().Select(ticket => ticket.Draft));
        var failure = await Assert.ThrowsAsync<RoomException>(() => room.WatchAsync<Board>().FirstAsync(board => board.Payment is not null).AsTask());
        Assert.Matches(@"Payment\.Card .*Newtonsoft\.Json.*\[JsonInclude\]", failure.Message);
    }

    [Fact]
    public async Task An_offer_has_a_hidden_member_neither_in_its_replies_and_entries_nor_in_their_type()
    {
        var types = "";
        await using var site = new RoomHubSite(
            builder => builder.Services.AddRoom<BoardRoom>().AddSignalR().AddMessagePackProtocol(),
            app => app.MapRoomHub("/rooms", offer =>
            {
                offer.Room<BoardRoom>(RoomIds.Any).Call((string _, PageCaller _) => new Open(Lamp)).History<Item>();
                types = offer.ToTypeScript();
            }));
        await site.InitializeAsync();
        await using var ann = await site.ConnectAsync("ann");

        var reply = await RoomHubSite.CallAsync(ann, "board", "a", "Open", "\"\"");
        var entries = await RoomHubSite.EntriesAsync(ann, "board", "a", 1);

        Assert.All([reply.GetRawText(), entries[0].GetRawText(), types], text =>
        {
            Assert.Contains("caption", text, StringComparison.Ordinal);
            Assert.DoesNotContain("secret", text, StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task A_history_that_is_offered_as_JSON_has_no_hidden_member_at_any_depth()
    {
        await using var site = new RoomHubSite(
            builder => builder.Services.AddRoom<BoardRoom>().AddSignalR().AddMessagePackProtocol(),
            app => app.MapRoomHub("/rooms", offer =>
                offer.Room<BoardRoom>(RoomIds.Any).Call((string _, PageCaller _) => new Archive()).History<JsonElement>()));
        await site.InitializeAsync();
        await using var ann = await site.ConnectAsync("ann");

        await RoomHubSite.CallAsync(ann, "board", "a", "Archive", "\"\"");
        var entry = (await RoomHubSite.EntriesAsync(ann, "board", "a", 1))[0].GetRawText();

        Assert.Equal(3, entry.AsSpan().Count("About Lamp"));
        Assert.DoesNotContain("secret", entry, StringComparison.Ordinal);
    }

    private static Task<Deployment<BoardHub>> StartAsync(string serializer) => new Deployment<BoardHub>(Hosting.Kestrel)
    {
        After = services =>
        {
            var hubs = services.AddRoom<BoardRoom>().Configure<RoomOptions>(rooms => rooms.Json.Converters.Add(new JsonStringEnumConverter())).AddSignalR();
            _ = serializer switch
            {
                "MessagePack" => hubs.AddMessagePackProtocol(),
                "Newtonsoft.Json" => hubs.AddNewtonsoftJsonProtocol(),
                _ => hubs.AddJsonProtocol(json =>
                    json.PayloadSerializerOptions.TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { ApplicationParts.HideSecret } }),
            };
        },
    }.StartAsync();
}
