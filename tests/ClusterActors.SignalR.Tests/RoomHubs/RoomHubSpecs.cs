using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Net;
using System.Text.Json;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Client;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using static ClusterActors.SignalR.Tests.RoomHubs.RoomHubSite;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>What a client can and cannot do through <c>MapRoomHub</c>.</summary>
public sealed class RoomHubSpecs(Bank bank) : IClassFixture<Bank>
{
    private const string Guests = "/guests/rooms";
    private const string Order = """{"name":"tea","tags":["a"],"boxes":{"b":{"value":"c"}},"weight":1.5,"speed":1,"count":7}""";

    private readonly string _newId = Guid.NewGuid().ToString();

    [Theory]
    [InlineData(HttpTransportType.WebSockets)]
    [InlineData(HttpTransportType.LongPolling)]
    public async Task A_page_calls_watches_and_follows_a_room_as_its_user(HttpTransportType transport)
    {
        const string Text = "</script> ü 😀 (forbidden)";
        var id = await bank.OpenAsync();
        await using var ann = await bank.ConnectAsync("ann", transport: transport);

        var balance = await CallAsync(ann, "account", id, "Deposit", JsonSerializer.Serialize(new { amount = 5, note = Text }));

        Assert.Equal(5, balance.GetInt32());
        Assert.Equal("""{"balance":5,"viewer":"ann"}""", (await ViewAsync(ann, "account", id)).GetRawText());
        Assert.Equal(new("ann", Text), (await EntriesAsync(ann, "account", id, 1))[0].Deserialize<Bank.Line>(JsonSerializerOptions.Web));
    }

    [Fact]
    public async Task A_repeated_call_takes_effect_once_and_a_repeated_query_reads_again()
    {
        await using var guest = await bank.ConnectAsync(null, Guests);

        Assert.Equal(0, await InvokeAsync("Balance", new { }, "query"));
        Assert.False(await bank.App.Services.GetRequiredService<IRooms>().Get<Bank.AccountRoom>(_newId).ExistsAsync());
        Assert.Equal(5, await InvokeAsync("Deposit", new { amount = 5 }, "call"));
        Assert.Equal(5, await InvokeAsync("Deposit", new { amount = 5 }, "call"));
        Assert.Equal(5, await InvokeAsync("Balance", new { }, "query"));

        Task<int> InvokeAsync(string name, object input, string key) => guest.InvokeAsync<int>("ClusterActors.Call", "account", _newId, name, input, key);
    }

    [Fact]
    public async Task Only_a_signed_in_user_connects_unless_the_endpoint_allows_anonymous_ones()
    {
        var denial = await Assert.ThrowsAsync<HttpRequestException>(() => bank.ConnectAsync(null));
        await using var guest = await bank.ConnectAsync(null, Guests);

        Assert.Equal(HttpStatusCode.Unauthorized, denial.StatusCode);
        await AssertRefusedAsync("forbidden", CallAsync(guest, "cart", null, "Put", """{"name":"tea","isStaff":true}"""));
    }

    [Theory]
    [InlineData("account", "new", "Open", "not-offered")]
    [InlineData("account", "new", "FreeOrder", "not-offered")]
    [InlineData("account", "new", "Block", "not-offered")]
    [InlineData("account", "new", "balance", "not-offered")]
    [InlineData("account", "new", null, "not-offered")]
    [InlineData("account", "new", "x (outcome-unknown; may have happened)", "not-offered")]
    [InlineData("fleet.schedule", "new", "Balance", "not-offered")]
    [InlineData(null, "new", "Balance", "not-offered")]
    [InlineData("lobby", "main", "Balance", "not-offered")]
    [InlineData("account", "new", "Balance", "forbidden")]
    [InlineData("account", "new", "Freeze", "forbidden")]
    [InlineData("account", "", "Balance", "invalid-id")]
    [InlineData("account", null, "Balance", "invalid-id")]
    [InlineData("cart", "bo", "Put", "forbidden")]
    public async Task A_call_that_is_not_offered_or_allowed_is_refused_and_starts_no_room(string? type, string? id, string? name, string code)
    {
        await using var ann = await bank.ConnectAsync("ann");

        await AssertRefusedAsync(code, CallAsync(ann, type, id == "new" ? _newId : id, name));

        Assert.DoesNotContain(_newId, bank.Started);
    }

    [Theory]
    [InlineData("/rooms", "cart", null, "not-offered", "not-offered")]
    [InlineData("/rooms", "bank", "new", "not-offered", "not-offered")]
    [InlineData("/rooms", "lobby", "Main", "not-found", "not-offered")]
    [InlineData("/rooms", "account", "new", "forbidden", "forbidden")]
    [InlineData(Guests, "account", "new", "forbidden", "forbidden")]
    [InlineData(Guests, "lobby", "main", "not-offered", "not-offered")]
    public async Task A_stream_that_is_not_offered_or_allowed_is_refused_and_starts_no_room(
        string path, string type, string? id, string ofView, string ofHistory)
    {
        await using var ann = await bank.ConnectAsync("ann", path);
        id = id == "new" ? _newId : id;

        Assert.EndsWith($" ({ofView})", (await Assert.ThrowsAsync<HubException>(() => ViewAsync(ann, type, id))).Message, StringComparison.Ordinal);
        Assert.EndsWith($" ({ofHistory})", (await Assert.ThrowsAsync<HubException>(() => EntriesAsync(ann, type, id, 1))).Message, StringComparison.Ordinal);
        Assert.DoesNotContain(_newId, bank.Started);
    }

    [Theory]
    [InlineData(Order, "null", "at $.")]
    [InlineData(Order, "[]", "at $.")]
    [InlineData("\"name\":\"tea\",", "", "'name'")]
    [InlineData(",\"count\":7", "", "'count'")]
    [InlineData("{\"value\":\"c\"}", "{}", "at $.boxes[*].value.")]
    [InlineData("7", "7,\"gift\":{}", "'cards'")]
    [InlineData("7", "7,\"size\":{}", "'litres'")]
    [InlineData("7", "7,\"size\":{\"litres\":-1}", "A value is not allowed.")]
    [InlineData("\"tea\"", "null", "at $.name.")]
    [InlineData("[\"a\"]", "[\"a\",null]", "at $.tags[*].")]
    [InlineData("{\"value\":\"c\"}", "null", "at $.boxes[*].")]
    [InlineData("\"c\"", "null", "at $.boxes[*].value.")]
    [InlineData("1.5", "\"NaN\"", "at $.weight.")]
    [InlineData("1.5", "1e999", "at $.weight.")]
    [InlineData("7", "\"7\"", "at $.count.")]
    [InlineData("7", "7.5", "at $.count.")]
    [InlineData("\"speed\":1", "\"speed\":2", "at $.speed.")]
    [InlineData("7", "7,\"count\":8", "count")]
    [InlineData("7", "7,\"price\":0", "'price'")]
    [InlineData("7", "7,\"isPaid\":true", "'isPaid'")]
    [InlineData("{\"name\"", "{\"$type\":\"FreeOrder\",\"name\"", "'$type'")]
    public async Task Input_that_does_not_fit_is_refused_with_its_place(string valid, string invalid, string place)
    {
        var id = await bank.OpenAsync();
        await using var ann = await bank.ConnectAsync("ann");
        await CallAsync(ann, "account", id, "Order", Order.Replace("7", "7,\"size\":{\"litres\":1}", StringComparison.Ordinal));

        var input = Order.Replace(valid, invalid, StringComparison.Ordinal);
        var refusal = await AssertRefusedAsync("invalid-argument", CallAsync(ann, "account", id, "Order", input));

        Assert.Contains(place, refusal.Message, StringComparison.Ordinal);
        Assert.Equal(7, (await CallAsync(ann, "account", id, "Balance")).GetInt32());
    }

    [Fact]
    public async Task A_refusal_repeats_only_a_short_and_printable_part_of_the_input()
    {
        await using var ann = await bank.ConnectAsync("ann");

        var refusal = await AssertRefusedAsync("invalid-argument", CallAsync(ann, "cart", null, "Put", $$"""{"a\nb{{new string('c', 9000)}}":1}"""));

        Assert.InRange(refusal.Message.Length, 1, 1000);
        Assert.DoesNotContain('\n', refusal.Message);
    }

    [Fact]
    public async Task The_policy_and_then_the_room_decide_about_a_call()
    {
        var id = await bank.OpenAsync();
        await using var boss = await bank.ConnectAsync("boss");
        await using var thief = await bank.ConnectAsync("thief");

        await CallAsync(boss, "account", id, "Freeze");

        Assert.Equal(-1, (await CallAsync(boss, "account", id, "Balance")).GetInt32());
        await AssertRefusedAsync("negative", CallAsync(boss, "account", id, "Deposit", """{"amount":-1}"""));
        await AssertRefusedAsync("forbidden", CallAsync(thief, "account", id, "Balance"));
        await Assert.ThrowsAsync<HubException>(() => ViewAsync(thief, "account", id));
        await Assert.ThrowsAsync<HubException>(() => EntriesAsync(thief, "account", id, 1));
    }

    [Fact]
    public async Task A_policy_sees_the_user_and_the_id_of_the_room()
    {
        await using var ann = await bank.ConnectAsync("ann", Guests);

        await CallAsync(ann, "account", "ann", "Open");

        await AssertRefusedAsync("forbidden", CallAsync(ann, "account", "bo", "Open"));
    }

    [Fact]
    public async Task A_function_sets_what_only_the_server_may_in_the_users_own_room()
    {
        await using var ann = await bank.ConnectAsync("ann");
        await using var boss = await bank.ConnectAsync("boss");

        Assert.Equal("ann ann tea False", (await CallAsync(ann, "cart", null, "Put", """{"name":"tea"}""")).GetString());
        Assert.Equal("boss boss tea True", (await CallAsync(boss, "cart", null, "Put", """{"name":"tea"}""")).GetString());
        await AssertRefusedAsync("invalid-argument", CallAsync(ann, "cart", null, "Put", """{"name":"tea","isStaff":true}"""));
        await AssertRefusedAsync("banned", CallAsync(ann, "cart", null, "Put", """{"name":"gun"}"""));
    }

    [Fact]
    public async Task A_shared_view_has_an_empty_viewer()
    {
        await using var ann = await bank.ConnectAsync("ann");

        Assert.Equal("", (await ViewAsync(ann, "lobby", "side")).GetString());
    }

    [Fact]
    public async Task A_derived_hub_has_its_own_methods_on_the_same_connection()
    {
        await using var ann = await bank.ConnectAsync("ann", Guests);

        Assert.Equal("own ann", await ann.InvokeAsync<string>("Watch"));
        Assert.Equal(0, (await CallAsync(ann, "account", _newId, "Balance")).GetInt32());
    }

    [Fact]
    public async Task A_message_over_the_limit_of_the_hub_closes_the_connection()
    {
        await using var ann = await bank.ConnectAsync("ann", Guests);

        await Assert.ThrowsAnyAsync<Exception>(() =>
            ann.InvokeAsync("ClusterActors.Call", "account", _newId, "Deposit", new { amount = 1, note = new string('x', 140_000) }, "key"));

        await Eventually.HoldsAsync(() => ann.State == HubConnectionState.Disconnected, "the connection is closed");
        Assert.DoesNotContain(_newId, bank.Started);
    }

    [Fact]
    public async Task Another_protocol_is_refused_with_the_reason()
    {
        await using var ann = new HubConnectionBuilder().WithUrl($"{bank.App.Urls.Single()}/rooms?user=ann").AddMessagePackProtocol().Build();
        var closed = new TaskCompletionSource<Exception?>();
        ann.Closed += failure => Task.FromResult(closed.TrySetResult(failure));

        await ann.StartAsync();

        var reason = await closed.Task.WaitAsync(Eventually.Limit);
        Assert.Contains("only the JSON protocol, and the client uses messagepack", reason!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Metrics_traces_and_logs_name_the_room_type_and_the_call()
    {
        var spans = new ConcurrentQueue<string>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Microsoft.AspNetCore.SignalR.Server",
            Sample = (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = span => spans.Enqueue(span.DisplayName),
        };
        ActivitySource.AddActivityListener(listener);
        await using var ann = await bank.ConnectAsync("ann");

        await Assert.ThrowsAsync<HubException>(() => ann.InvokeAsync("ClusterActors.Call", "cart", null, "Put", new { name = "bug" }, "key"));
        await AssertRefusedAsync("not-offered", CallAsync(ann, "cart", null, "Invented"));
        await ViewAsync(ann, "lobby", "main");

        var methods = MeasuredMethods();
        Assert.Superset(new HashSet<string> { "cart.Put", "lobby.watch", "ClusterActors.Call" }, methods);
        Assert.DoesNotContain("cart.Invented", methods);
        Assert.Contains("ClusterActors.RoomHubs.RoomHub/cart.Put", spans);
        Assert.Contains(bank.Errors, line => line.EndsWith("The offered call cart.Put has failed: A bug.", StringComparison.Ordinal));
    }

    private static HashSet<string> MeasuredMethods()
    {
        HashSet<string> methods = [];
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, self) =>
            {
                if (instrument.Name == "clusteractors.hub.calls")
                    self.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<long>((_, _, tags, _) =>
            methods.Add((string)tags.ToArray().Single(tag => tag.Key == "clusteractors.method").Value!));
        listener.Start();
        listener.RecordObservableInstruments();
        return methods;
    }

    private static async Task<CommandException> AssertRefusedAsync(string code, Task call)
    {
        var refusal = await Assert.ThrowsAsync<CommandException>(() => call);
        Assert.Equal((code, false), (refusal.Code, refusal.MayHaveHappened));
        return refusal;
    }
}
