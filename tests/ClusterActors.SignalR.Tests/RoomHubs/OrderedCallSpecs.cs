using System.Collections.Concurrent;
using System.Text.Json;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.SignalR.RoomHubs;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>The methods that a page uses for its calls and views. The specs send what live.js sends.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class OrderedCallSpecs(OrderedCallSpecs.Site site) : IClassFixture<OrderedCallSpecs.Site>
{
    public sealed record Rename(string Title) : IRoomCall<string>;

    [Room("poster")]
    public sealed class PosterRoom : Room<string>, IRoomView<string>
    {
        public string View(string? viewer) => State;

        public string Handle(Rename call)
        {
            Save(call.Title switch
            {
                "rude" => throw Refuse("Be polite.", "rude"),
                "bug" => throw new InvalidOperationException("A secret."),
                "front" => call.Title + State,
                _ => State + call.Title,
            });
            return State;
        }

        protected override string Initial() => "";
    }

    /// <summary>Lets a spec hold up the next call to a room in a filter or in its authorization, or fail it.</summary>
    public sealed class Gates : IHubFilter, IAuthorizationHandler
    {
        public ConcurrentDictionary<string, Task> Next { get; } = new();

        public async ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
        {
            if (invocationContext.HubMethodName == "CallRoomAsync" && Next.TryRemove((string)invocationContext.HubMethodArguments[2]!, out var gate))
                await gate;
            return await next(invocationContext);
        }

        public Task HandleAsync(AuthorizationHandlerContext context) =>
            context.Resource is HubInvocationContext { HubMethodArguments: [_, string id, ..] } && Next.TryRemove($"authorize {id}", out var gate)
                ? gate
                : Task.CompletedTask;
    }

    public sealed class Site() : RoomHubSite(
        builder =>
        {
            builder.Services.AddSingleton<Gates>().AddSingleton<IAuthorizationHandler>(services => services.GetRequiredService<Gates>());
            builder.Services.AddAuthorizationBuilder().AddFallbackPolicy("signed in", policy => policy.RequireAuthenticatedUser());
            builder.Services.AddRoom<PosterRoom>().AddSignalR(hubs => hubs.AddFilter<Gates>());
        },
        app =>
        {
            app.MapRoomHub("/rooms", offer => offer.Room<PosterRoom>(RoomIds.Any).Call<Rename>().View());
            app.MapRoomHub<Bank.GuestHub>("/own", offer => offer.Room<PosterRoom>(RoomIds.Any).Call<Rename>());
        })
    {
        public TaskCompletionSource Hold(string name)
        {
            var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            App.Services.GetRequiredService<Gates>().Next[name] = gate.Task;
            return gate;
        }

        public Task WhenHeldAsync(string name) =>
            Eventually.HoldsAsync(() => !App.Services.GetRequiredService<Gates>().Next.ContainsKey(name), "the call is held up");
    }

    private const string NotRun = "unavailable unavailable False";

    private readonly string _id = Guid.NewGuid().ToString("N");

    [Theory]
    [InlineData("/rooms")]
    [InlineData("/own")]
    public async Task A_slow_room_delays_its_own_later_calls_and_no_other_room(string path)
    {
        await using var page = await PageWireSpecs.GreetAsync(site, path);
        var gate = site.Hold(_id);
        var first = await SendAsync(page, 1, "a");
        var second = await SendAsync(page, 2, "b");

        var elsewhere = await await SendAsync(page, 1, "x", id: $"{_id}-other");
        gate.SetResult();

        Assert.Equal(("x", "a", "ab"), (ValueOf(elsewhere), ValueOf(await first), ValueOf(await second)));
    }

    [Fact]
    public async Task The_calls_behind_one_without_an_outcome_do_not_run_until_it_is_repeated()
    {
        await using var page = await PageWireSpecs.GreetAsync(site);
        var gate = site.Hold(_id);
        Task<JsonElement>[] attempts = [await SendAsync(page, 1, "a"), await SendAsync(page, 2, "b"), await SendAsync(page, 3, "c")];

        gate.SetException(new RoomException(RoomError.Timeout, "The room is lost.") { MayHaveHappened = true });

        Assert.Equal(["unavailable unavailable True", NotRun, NotRun], (await Task.WhenAll(attempts)).Select(PageWireSpecs.FactsOf));
        _ = await SendAsync(page, 1, "a");
        Assert.Equal("ab", ValueOf(await await SendAsync(page, 2, "b")));
    }

    [Fact]
    public async Task A_call_whose_authorization_ends_first_keeps_its_place()
    {
        await using var page = await PageWireSpecs.GreetAsync(site);
        var gate = site.Hold($"authorize {_id}");
        var slow = await SendAsync(page, 1, "a");
        var fast = await SendAsync(page, 2, "b");

        gate.SetResult();

        Assert.Equal(("a", "ab"), (ValueOf(await slow), ValueOf(await fast)));
    }

    [Fact]
    public async Task A_call_whose_authorization_has_failed_holds_up_no_later_one()
    {
        await using var page = await PageWireSpecs.GreetAsync(site);
        var gate = site.Hold($"authorize {_id}");
        _ = await SendAsync(page, 1, "a");
        var next = await SendAsync(page, 2, "b", oldest: 2);

        gate.SetException(new InvalidOperationException("The database is down."));

        Assert.Equal("b", ValueOf(await next));
    }

    [Fact]
    public async Task A_call_behind_one_that_has_not_arrived_does_not_run()
    {
        await using var page = await PageWireSpecs.GreetAsync(site);
        await await SendAsync(page, 1, "a");

        Assert.Equal(NotRun, PageWireSpecs.FactsOf(await await SendAsync(page, 3, "c", oldest: 2)));

        Assert.Equal("ac", ValueOf(await await SendAsync(page, 3, "c", oldest: 3)));
    }

    [Fact]
    public async Task A_call_waits_for_one_that_the_page_has_given_up_and_needs_no_outcome_of_it()
    {
        await using var page = await PageWireSpecs.GreetAsync(site);
        var gate = site.Hold(_id);
        _ = await SendAsync(page, 1, "a");
        var next = await SendAsync(page, 2, "b", oldest: 2);
        await await SendAsync(page, 1, "x", id: $"{_id}-other");
        Assert.False(next.IsCompleted);

        gate.SetException(new RoomException(RoomError.Timeout, "The room is lost."));

        Assert.Equal("b", ValueOf(await next));
    }

    [Fact]
    public async Task A_refusal_does_not_hold_up_the_next_call()
    {
        await using var page = await PageWireSpecs.GreetAsync(site);
        var refused = await SendAsync(page, 1, "rude");
        var next = await SendAsync(page, 2, "b");

        Assert.Equal("""{"kind":"refused","code":"rude","message":"Be polite.","mayHaveHappened":false}""", (await refused).GetRawText());
        Assert.Equal("b", ValueOf(await next));
    }

    [Fact]
    public async Task A_call_beyond_the_limit_of_its_connection_does_not_run()
    {
        await using var page = await PageWireSpecs.GreetAsync(site);
        var gate = site.Hold(_id);
        List<Task<JsonElement>> calls = [];
        for (var number = 1; number <= CallLanes.MaxInFlight + 1; number++)
            calls.Add(await SendAsync(page, number, "a"));

        Assert.Equal(NotRun, PageWireSpecs.FactsOf(await calls[^1]));
        gate.SetResult();
        Assert.Equal(CallLanes.MaxInFlight, ValueOf(await calls[^2]).Length);
    }

    [Fact]
    public async Task The_calls_of_a_client_without_a_hello_run_one_at_a_time_and_have_plain_replies()
    {
        await using var client = await site.ConnectAsync("ann");
        var gate = site.Hold($"authorize {_id}");
        await client.SendAsync("ClusterActors.Call", "poster", _id, "Rename", new Rename("a"), "first");
        var second = client.InvokeAsync<string>("ClusterActors.Call", "poster", _id, "Rename", new Rename("b"), "second");
        await site.WhenHeldAsync($"authorize {_id}");
        Assert.Equal("", (await RoomHubSite.ViewAsync(client, "poster", _id)).GetString());

        gate.SetResult();

        Assert.Equal("ab", await second.WaitAsync(Eventually.Limit));
    }

    [Theory]
    [InlineData("a", 1)]
    [InlineData("", 0)]
    public async Task The_watch_of_a_page_gets_the_version_of_its_reply_also_if_the_view_stays(string title, int operations)
    {
        await using var page = await PageWireSpecs.GreetAsync(site);
        using var limit = new CancellationTokenSource(Eventually.Limit);
        await using var items = page.StreamAsync<JsonElement>("ClusterActors.Watch", "poster", _id, limit.Token).GetAsyncEnumerator(limit.Token);
        Assert.True(await items.MoveNextAsync());

        var reply = await await SendAsync(page, 1, title);

        Assert.True(await items.MoveNextAsync());
        Assert.Equal((VersionOf(reply), operations), (VersionOf(items.Current), items.Current.GetProperty("patch").GetArrayLength()));
    }

    [Fact]
    public async Task Only_a_client_that_has_sent_the_hello_gets_a_splice()
    {
        await using var page = await PageWireSpecs.GreetAsync(site);
        await using var client = await site.ConnectAsync("ann");
        await await SendAsync(page, 1, new string('a', 1000));
        using var limit = new CancellationTokenSource(Eventually.Limit);
        await using var items = page.StreamAsync<JsonElement>("ClusterActors.Watch", "poster", _id, limit.Token).GetAsyncEnumerator(limit.Token);
        await using var plain = client.StreamAsync<JsonElement>("ClusterActors.Watch", "poster", _id, limit.Token).GetAsyncEnumerator(limit.Token);
        Assert.True(await items.MoveNextAsync() && await plain.MoveNextAsync());

        await await SendAsync(page, 2, "front");

        do
            Assert.True(await items.MoveNextAsync());
        while (items.Current.GetProperty("patch").GetArrayLength() == 0);
        Assert.Equal("""[{"op":"splice","path":"","at":0,"remove":0,"value":"front"}]""", items.Current.GetProperty("patch").GetRawText());
        Assert.True(await plain.MoveNextAsync());
        Assert.Equal("replace", plain.Current[0].GetProperty("op").GetString());
    }

    private static string ValueOf(JsonElement reply) => reply.GetProperty("value").GetString()!;

    private static (long, long) VersionOf(JsonElement item) => (item.GetProperty("epoch").GetInt64(), item.GetProperty("version").GetInt64());

    /// <summary>Sends a call, and returns its reply. The client writes its messages in order, so the hello's reply shows that the call has arrived.</summary>
    private async Task<Task<JsonElement>> SendAsync(HubConnection page, int number, string title, int oldest = 1, string? id = null)
    {
        id ??= _id;
        var reply = page.InvokeAsync<JsonElement>("ClusterActors.Call", "poster", id, "Rename", new Rename(title), $"command({id},{number},{oldest})");
        await page.InvokeAsync("ClusterActors.Hello").WaitAsync(Eventually.Limit);
        return reply.WaitAsync(Eventually.Limit);
    }
}
