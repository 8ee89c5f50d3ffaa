using System.Collections.Concurrent;
using System.Text.Json;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.SignalR.RoomHubs;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>The methods that a page uses for its calls and views. The specs send what live.js sends.</summary>
public sealed class OrderedCallSpecs(OrderedCallSpecs.Site site) : IClassFixture<OrderedCallSpecs.Site>
{
    public sealed record Rename(string Title) : IRoomCall<string>;

    [Room("poster")]
    public sealed class PosterRoom : Room<string>, IRoomView<string>
    {
        public string View(string? viewer) => State;

        public string Handle(Rename call)
        {
            Save(call.Title == "rude" ? throw Refuse("Be polite.", "rude") : call.Title == "front" ? call.Title + State : State + call.Title);
            return State;
        }

        protected override string Initial() => "";
    }

    /// <summary>Lets a spec hold up the calls to a room, or fail one of them. It is written like a filter for version 0.16.</summary>
    public sealed class Gates : IHubFilter
    {
        public ConcurrentDictionary<string, Task> Next { get; } = new();

        public async ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
        {
            if (invocationContext.HubMethodName == "CallRoomAsync" && Next.TryRemove((string)invocationContext.HubMethodArguments[2]!, out var gate))
                await gate;
            return await next(invocationContext);
        }
    }

    public sealed class Site() : RoomHubSite(
        builder => builder.Services.AddSingleton<Gates>().AddRoom<PosterRoom>().AddSignalR(hubs => hubs.AddFilter<Gates>()),
        app =>
        {
            app.MapRoomHub("/rooms", offer => offer.Room<PosterRoom>(RoomIds.Any).Call<Rename>().View());
            app.MapRoomHub<Bank.GuestHub>("/own", offer => offer.Room<PosterRoom>(RoomIds.Any).Call<Rename>());
        });

    private readonly string _id = Guid.NewGuid().ToString("N");

    [Fact]
    public async Task A_slow_room_delays_its_own_later_calls_and_no_other_room()
    {
        await using var page = await site.ConnectAsync("ann");
        var gate = HoldNext();
        var first = await SendAsync(page, 1, "a");
        var second = await SendAsync(page, 2, "b", follows: true);

        var elsewhere = await await SendAsync(page, 1, "x", id: $"{_id}-other");
        gate.SetResult();

        Assert.Equal(("x", "a", "ab"), (ValueOf(elsewhere), ValueOf(await first), ValueOf(await second)));
    }

    [Fact]
    public async Task The_calls_behind_one_without_an_outcome_do_not_run_until_it_is_repeated()
    {
        await using var page = await site.ConnectAsync("ann");
        var gate = HoldNext();
        Task[] attempts = [await SendAsync(page, 1, "a"), await SendAsync(page, 2, "b", follows: true), await SendAsync(page, 3, "c", follows: true)];

        gate.SetException(new RoomException(RoomError.Timeout, "The room is lost."));

        await Assert.ThrowsAsync<HubException>(() => attempts[0]);
        foreach (var attempt in attempts[1..])
            Assert.Equal(CommandReplies.NotRun, (await Assert.ThrowsAsync<HubException>(() => attempt)).Message);
        _ = await SendAsync(page, 1, "a");
        Assert.Equal("ab", ValueOf(await await SendAsync(page, 2, "b", follows: true)));
    }

    [Theory]
    [InlineData("/rooms", true)]
    [InlineData("/own", false)]
    public async Task Only_a_hub_without_methods_of_its_own_lets_a_call_go_without_an_upload(string path, bool mayGoAlone)
    {
        await using var page = await site.ConnectAsync("ann", path);

        var reply = await await SendAsync(page, 1, "a");

        Assert.Equal(mayGoAlone, reply.TryGetProperty("mayGoAlone", out _));
    }

    [Fact]
    public async Task A_slow_call_without_an_upload_delays_its_own_room_and_no_other()
    {
        await using var page = await site.ConnectAsync("ann");
        var gate = HoldNext();
        _ = page.InvokeAsync<JsonElement>("ClusterActors.CallAlone", "poster", _id, "Rename", new Rename("a"), $"command({_id},1,1)", false);
        await Eventually.HoldsAsync(() => !site.App.Services.GetRequiredService<Gates>().Next.ContainsKey(_id), "the call is held up");
        var second = await SendAsync(page, 2, "b", follows: true);

        var elsewhere = await await SendAsync(page, 1, "x", id: $"{_id}-other");
        gate.SetResult();

        Assert.Equal(("x", "ab"), (ValueOf(elsewhere), ValueOf(await second)));
    }

    [Fact]
    public async Task A_refusal_does_not_hold_up_the_next_call()
    {
        await using var page = await site.ConnectAsync("ann");
        var refused = await SendAsync(page, 1, "rude");
        var next = await SendAsync(page, 2, "b", follows: true);

        Assert.EndsWith("Be polite. (rude)", (await Assert.ThrowsAsync<HubException>(() => refused)).Message, StringComparison.Ordinal);
        Assert.Equal("b", ValueOf(await next));
    }

    [Fact]
    public async Task A_call_beyond_the_limit_of_its_connection_does_not_run()
    {
        await using var page = await site.ConnectAsync("ann");
        var gate = HoldNext();
        List<Task<JsonElement>> calls = [];
        for (var number = 1; number <= OrderedCalls.Lanes.MaxInFlight + 1; number++)
            calls.Add(await SendAsync(page, number, "a", follows: number > 1));

        Assert.Equal(CommandReplies.NotRun, (await Assert.ThrowsAsync<HubException>(() => calls[^1])).Message);
        gate.SetResult();
        Assert.Equal(OrderedCalls.Lanes.MaxInFlight, ValueOf(await calls[^2]).Length);
    }

    [Theory]
    [InlineData("a", 1)]
    [InlineData("", 0)]
    public async Task The_watch_of_a_page_gets_the_version_of_its_reply_also_if_the_view_stays(string title, int operations)
    {
        await using var page = await site.ConnectAsync("ann");
        using var limit = new CancellationTokenSource(Eventually.Limit);
        await using var items = page.StreamAsync<JsonElement>("ClusterActors.WatchVersions", "poster", _id, true, limit.Token).GetAsyncEnumerator(limit.Token);
        Assert.True(await items.MoveNextAsync());

        var reply = await await SendAsync(page, 1, title);

        Assert.True(await items.MoveNextAsync());
        Assert.Equal((VersionOf(reply), operations), (VersionOf(items.Current), items.Current.GetProperty("patch").GetArrayLength()));
    }

    [Fact]
    public async Task Only_a_page_that_asks_for_versions_gets_a_splice()
    {
        await using var page = await site.ConnectAsync("ann");
        await await SendAsync(page, 1, new string('a', 1000));
        using var limit = new CancellationTokenSource(Eventually.Limit);
        await using var items = page.StreamAsync<JsonElement>("ClusterActors.WatchVersions", "poster", _id, true, limit.Token).GetAsyncEnumerator(limit.Token);
        await using var plain = page.StreamAsync<JsonElement>("ClusterActors.Watch", "poster", _id, limit.Token).GetAsyncEnumerator(limit.Token);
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

    private TaskCompletionSource HoldNext()
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        site.App.Services.GetRequiredService<Gates>().Next[_id] = gate.Task;
        return gate;
    }

    /// <summary>Sends a call, and returns its reply. The .NET client reads an upload only after it has sent the invocation.</summary>
    private async Task<Task<JsonElement>> SendAsync(HubConnection page, int number, string title, bool follows = false, string? id = null)
    {
        var sent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var reply = page.InvokeAsync<JsonElement>(
            "ClusterActors.CallInOrder", "poster", id ?? _id, "Rename", new Rename(title), $"command({_id},{number},1)", follows, UploadAsync());
        await sent.Task.WaitAsync(Eventually.Limit);
        return reply.WaitAsync(Eventually.Limit);

        async IAsyncEnumerable<bool> UploadAsync()
        {
            sent.SetResult();
            await Task.Yield();
            yield break;
        }
    }
}
