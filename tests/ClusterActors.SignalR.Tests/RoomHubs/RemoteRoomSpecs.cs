using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Client;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>The room object of the .NET client against real rooms. <see cref="RoomHistorySpecs"/> has the orders of events.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class RemoteRoomSpecs(RemoteRoomSpecs.Site site) : IClassFixture<RemoteRoomSpecs.Site>, IDisposable
{
    public enum Ink
    {
        Black,
        Red,
    }

    public abstract record Mark;

    public sealed record Circle(int Radius) : Mark;

    /// <summary>Puts a text before the others, so that a long view changes by a splice.</summary>
    public sealed record Write(string Text) : IRoomCall<int>;

    public sealed record Draw(Mark Mark, [property: JsonConverter(typeof(JsonStringEnumConverter<Ink>))] Ink Ink) : IRoomCall<Mark>;

    [Room("slate")]
    public sealed class SlateRoom : Room<string>, IRoomView<string>
    {
        public string View(string? viewer) => State;

        public int Handle(Write call)
        {
            Save(call.Text == "rude" ? throw Refuse("Be polite.", "rude") : call.Text + State);
            History.Append(call.Text);
            return State.Length;
        }

        public Mark Handle(Draw call) => call.Ink == Ink.Red ? call.Mark : new Circle(0);

        protected override string Initial() => "";
    }

    /// <summary>Closes the connection after the first attempt of each call whose text ends with an exclamation mark.</summary>
    public sealed class Cutter : IHubFilter
    {
        private readonly ConcurrentDictionary<string, bool> _cut = new();

        public async ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
        {
            var result = await next(invocationContext);
            if (invocationContext.HubMethodArguments is [_, _, var id, "Write", JsonElement input, _]
                && input.GetProperty("text").ToString().EndsWith('!') && _cut.TryAdd($"{id} {input}", true))
            {
                invocationContext.Context.Features.Get<IConnectionLifetimeNotificationFeature>()!.RequestClose();
                await Task.Delay(Timeout.Infinite, invocationContext.Context.ConnectionAborted);
            }

            return result;
        }
    }

    public sealed class Site() : RoomHubSite(
        builder => builder.Services.AddSingleton<Cutter>().AddRoom<SlateRoom>().AddSignalR(hubs => hubs.AddFilter<Cutter>()),
        app =>
        {
            app.MapRoomHub("/rooms", offer => offer.Room<SlateRoom>(RoomIds.Any).Call<Write>().Call<Draw>().View().History<string>());
            app.MapRoomHub<Bank.GuestHub>("/own", offer => offer.Room<SlateRoom>(RoomIds.Own).Call<Write>());
        });

    private readonly string _id = Guid.NewGuid().ToString("N");
    private readonly CancellationTokenSource _limit = new(Eventually.Limit);

    public void Dispose() => _limit.Dispose();

    [Fact]
    public async Task An_awaited_call_is_in_each_watch_of_its_room()
    {
        await using var connection = await site.ConnectAsync("ann");
        ConcurrentQueue<string>[] watches = [Watch(connection), Watch(connection)];
        var expected = "";

        foreach (var text in Enumerable.Range(0, 30).Select(number => $"{number} ").Prepend(new string('x', 2000)))
        {
            expected = text + expected;
            Assert.Equal(expected.Length, await connection.GetRoom("slate", _id).CallAsync<int>("Write", new Write(text)));
            Assert.All(watches, views => Assert.Equal(expected, views.Last()));
        }
    }

    [Fact]
    public async Task Calls_take_effect_once_and_in_order_through_lost_replies_while_the_view_never_goes_back()
    {
        await using var connection = new HubConnectionBuilder()
            .WithUrl($"{site.App.Urls.Single()}/rooms?user=ann").WithAutomaticReconnect(new RetryForever()).Build();
        var slate = connection.GetRoom("slate", _id);
        var views = Watch(connection);
        string[] texts = [.. Enumerable.Range(1, 200).Select(number => $" {number}{(number % 45 == 0 ? "!" : "")}")];
        var entries = slate.FollowAsync<string>().Take(texts.Length).Select(entry => entry.Value).ToArrayAsync(_limit.Token).AsTask();
        var reconnects = 0;
        connection.Reconnecting += _ => Task.FromResult(Interlocked.Increment(ref reconnects));
        Task<int>[] calls = [.. texts.Select(text => slate.CallAsync<int>("Write", new { text }))];

        await connection.StartWithRetryAsync();

        Assert.Equal(texts.Select((_, index) => texts[..(index + 1)].Sum(text => text.Length)), await Task.WhenAll(calls));
        Assert.Equal(string.Concat(texts.Reverse()), views.Last());
        Assert.Equal(views.Select(view => view.Length).Order(), views.Select(view => view.Length));
        Assert.Equal(texts, await entries);
        Assert.InRange(reconnects, 1, 4);
    }

    [Fact]
    public async Task A_loop_can_await_calls_without_waiting_for_itself()
    {
        const int Calls = 30;
        await using var connection = await site.ConnectAsync("ann");
        var slate = connection.GetRoom("slate", _id);
        var (made, watch) = (0, Stopwatch.StartNew());

        await foreach (var view in slate.WatchAsync<string>(cancel: _limit.Token).Take(Calls))
        {
            Assert.Equal(made++, view.Length);
            await slate.CallAsync("Write", new Write("x"));
        }

        // Each wait for the loop would last a second.
        Assert.InRange(watch.Elapsed.TotalSeconds, 0, Calls - 1);
    }

    [Fact]
    public async Task Inputs_and_replies_have_derived_types_and_the_options_of_their_room_object()
    {
        await using var connection = await site.ConnectAsync("ann");
        var withNames = new JsonSerializerOptions(JsonSerializerOptions.Web) { Converters = { new JsonStringEnumConverter() } };
        var slate = connection.GetRoom("slate", _id, withNames);
        var input = new { Mark = (Mark)new Circle(3), Ink = Ink.Red };

        Assert.Equal(new Circle(3), await slate.CallAsync<Mark>("Draw", input));
        var misfit = await Assert.ThrowsAsync<JsonException>(() => slate.CallAsync<int>("Draw", input));
        Assert.StartsWith("slate.Draw has succeeded, but its reply does not fit Int32.", misfit.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Write", "rude", 1, "rude")]
    [InlineData("Erase", "a", 1, "not-offered")]
    [InlineData("Write", null, 1, "invalid-argument")]
    [InlineData("Write", "x", 100_000, "too-large")]
    [InlineData("Write", "😀", 100_000, "too-large")]
    public async Task A_refused_call_has_a_code_and_the_next_one_goes_on(string name, string? text, int repeats, string code)
    {
        await using var connection = await site.ConnectAsync(_id, "/own");
        var own = connection.GetRoom("slate");

        var refused = own.CallAsync(name, new { text = text is null ? null : string.Concat(Enumerable.Repeat(text, repeats)) });
        var next = own.CallAsync<int>("Write", new Write("ab"));

        var failure = await Assert.ThrowsAsync<CommandException>(() => refused);
        Assert.Equal((code, false, 2), (failure.Code, failure.MayHaveHappened, await next));
    }

    [Fact]
    public async Task A_long_text_that_the_room_accepts_fits_although_it_is_not_ASCII()
    {
        await using var connection = await site.ConnectAsync("ann");

        Assert.Equal(30_000, await connection.GetRoom("slate", _id).CallAsync<int>("Write", new Write(new('ä', 30_000)), cancel: _limit.Token));
    }

    [Fact]
    public async Task An_input_that_cannot_be_serialized_is_not_sent()
    {
        await using var connection = new ScriptedServer().CreateConnection();

        var failure = await Assert.ThrowsAsync<CommandException>(() => connection.GetRoom("slate", _id).CallAsync("Write", new { Text = typeof(int) }));

        Assert.Equal(("invalid-argument", false), (failure.Code, failure.MayHaveHappened));
    }

    [Fact]
    public async Task A_refused_watch_has_a_code_in_its_error_and_in_the_status()
    {
        await using var connection = await site.ConnectAsync("ann", "/own");
        var reported = new TaskCompletionSource<Exception>();

        _ = connection.GetRoom("slate").WatchAsync<string>(new() { OnError = failure => reported.TrySetResult(failure) }).FirstAsync(_limit.Token).AsTask();

        var status = await connection.WatchStatusAsync().FirstAsync(each => each.State == LiveState.Refused, _limit.Token);
        Assert.All([status.Error, await reported.Task], error => Assert.Equal("not-offered", Assert.IsType<StreamException>(error).Code));
    }

    [Fact]
    public async Task An_old_instance_gets_nothing_and_a_waiting_call_goes_to_the_next_one()
    {
        var server = new ScriptedServer { HasNoHello = true };
        await using var connection = server.CreateConnection();
        await connection.StartAsync();
        var slate = connection.GetRoom("slate", _id);
        var waiting = slate.CallAsync<int>("Write");
        Watch(connection);
        var status = await connection.WatchStatusAsync().FirstAsync(each => each.State == LiveState.Refused, _limit.Token);

        var failure = await Assert.ThrowsAsync<CommandException>(() => slate.CallAsync("Write", timeout: TimeSpan.FromMilliseconds(10)));

        Assert.Equal(("not-offered", "not-offered", false), (Assert.IsType<StreamException>(status.Error).Code, failure.Code, failure.MayHaveHappened));
        Assert.False(server.Calls.TryPeek(out _) || server.Streams.TryPeek(out _));
        server.HasNoHello = false;
        server.Lose();
        (await server.Calls.ReadAsync(_limit.Token)).Complete(new { value = 7 });
        Assert.Equal(7, await waiting);
    }

    [Fact]
    public async Task A_call_is_numbered_after_a_canceled_one_in_flight_although_the_program_keeps_no_room_object()
    {
        var server = new ScriptedServer();
        await using var connection = server.CreateConnection();
        await connection.StartAsync();
        var room = new WeakReference(null);
        var first = await CancelInFlightAsync();

        await Eventually.HoldsAsync(IsCollected, () => "the room object is collected");

        Assert.Equal(first.Replace(",1,1)", ",2,2)", StringComparison.Ordinal), await CancelInFlightAsync());

        bool IsCollected()
        {
            GC.Collect();
            return !room.IsAlive;
        }

        Task CallAsync(CancellationToken cancel) => ((RemoteRoom)(room.Target = connection.GetRoom("slate", _id))).CallAsync("Write", cancel: cancel);

        async Task<string> CancelInFlightAsync()
        {
            using var cancel = new CancellationTokenSource();
            var call = CallAsync(cancel.Token);
            var key = (await server.Calls.ReadAsync(_limit.Token)).Arguments[^1].ToString();
            await cancel.CancelAsync();
            await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return key;
        }
    }

    [Fact]
    public async Task A_program_that_names_the_hub_methods_works_but_not_on_a_connection_with_room_objects()
    {
        await using var byName = await site.ConnectAsync("ann");
        await using var withRooms = await site.ConnectAsync("ann");
        object[] call = ["slate", _id, "Write", new Write("a")];
        withRooms.GetRoom("slate", _id);

        Assert.Equal(1, await byName.CommandAsync<int>("ClusterActors.Call", call));
        Assert.Equal("a", await byName.WatchAsync<string>("ClusterActors.Watch", ["slate", _id]).FirstAsync(view => view != "", _limit.Token));
        Assert.Equal(new(1, "a"), await byName.FollowAsync<string>("ClusterActors.Follow", ["slate", _id]).FirstAsync(_limit.Token));
        Assert.Throws<InvalidOperationException>(() => byName.GetRoom("slate", _id));
        await Assert.ThrowsAsync<InvalidOperationException>(() => withRooms.CommandAsync("ClusterActors.Call", call));
        await Assert.ThrowsAsync<InvalidOperationException>(() => withRooms.WatchAsync<string>("ClusterActors.Watch", ["slate", _id]).FirstAsync().AsTask());
    }

    /// <summary>Collects the views until the connection is disposed.</summary>
    private ConcurrentQueue<string> Watch(HubConnection connection)
    {
        var views = new ConcurrentQueue<string>();
        _ = ReadAsync();
        return views;

        async Task ReadAsync()
        {
            await foreach (var view in connection.GetRoom("slate", _id).WatchAsync<string>(new() { OnError = _ => { } }).ConfigureAwait(false))
                views.Enqueue(view);
        }
    }
}
