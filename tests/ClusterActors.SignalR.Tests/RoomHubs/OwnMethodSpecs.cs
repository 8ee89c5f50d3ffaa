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

/// <summary>The methods of a class that derives from <see cref="RoomHub"/> run as those of any hub do.</summary>
public sealed class OwnMethodSpecs(OwnMethodSpecs.Site site) : IClassFixture<OwnMethodSpecs.Site>
{
    /// <summary>What has happened on one connection.</summary>
    public sealed class Diary
    {
        public ConcurrentQueue<string> Steps { get; } = new();

        public TaskCompletionSource Gate { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    public class DeskHub(ConcurrentDictionary<string, Diary> diaries) : RoomHub
    {
        private Diary Diary => diaries[Context.ConnectionId];

        public void Note(string step) => Diary.Steps.Enqueue(step);

        public async Task Wait()
        {
            await Diary.Gate.Task;
            Note("waited");
        }

        [Authorize("slow")]
        public void Guarded(bool isAllowed) => Note($"guarded {isAllowed}");

        public Task<int> Ask() => Clients.Caller.InvokeAsync<int>("question", Context.ConnectionAborted);

        public override Task OnDisconnectedAsync(Exception? exception)
        {
            Note("left");
            return Task.CompletedTask;
        }
    }

    public sealed class ParallelHub(ConcurrentDictionary<string, Diary> diaries) : DeskHub(diaries);

    public sealed class Site() : RoomHubSite(
        builder =>
        {
            var diaries = new ConcurrentDictionary<string, Diary>();
            builder.Services.AddSingleton(diaries).AddRoom<OrderedCallSpecs.PosterRoom>()
                .AddSignalR().AddHubOptions<ParallelHub>(hub => hub.MaximumParallelInvocationsPerClient = 2);
            builder.Services.AddAuthorizationBuilder().AddPolicy("slow", policy => policy.RequireAssertion(async request =>
            {
                var call = (HubInvocationContext)request.Resource!;
                await diaries[call.Context.ConnectionId].Gate.Task;
                return call.HubMethodArguments[0] is true;
            }));
        },
        app =>
        {
            app.MapRoomHub<DeskHub>("/rooms", offer => offer.Room<OrderedCallSpecs.PosterRoom>(RoomIds.Any).Call<OrderedCallSpecs.Rename>());
            app.MapRoomHub<ParallelHub>("/parallel", offer => offer.Room<OrderedCallSpecs.PosterRoom>(RoomIds.Any).Call<OrderedCallSpecs.Rename>());
        });

    private readonly Diary _diary = new();

    [Fact]
    public void One_that_is_rejected_while_it_waits_leaves_nothing_and_frees_no_place()
    {
        var queue = new OwnInvocations(limit: 1);
        var running = queue.Reserve();

        queue.Reserve().Leave();

        Assert.True(queue.WhenAllStarted.IsCompleted);
        var next = queue.Reserve();
        Assert.False(next.Turn.IsCompleted || queue.WhenAllStarted.IsCompleted);
        running.Leave();
        Assert.True(next.Turn.IsCompleted);
    }

    [Theory]
    [InlineData("/rooms", "waited, next")]
    [InlineData("/parallel", "next, waited")]
    public async Task They_have_the_limit_of_the_application_and_delay_no_call_to_a_room(string path, string steps)
    {
        await using var page = await ConnectAsync(path);
        Task[] invocations = [page.InvokeAsync("Wait"), page.InvokeAsync("Note", "next")];

        await CallRoomAsync(page);
        _diary.Gate.SetResult();

        await Task.WhenAll(invocations).WaitAsync(Eventually.Limit);
        Assert.Equal(steps, string.Join(", ", _diary.Steps));
    }

    [Theory]
    [InlineData(true, "guarded True, next")]
    [InlineData(false, "next")]
    public async Task A_slow_policy_does_not_change_their_order(bool isAllowed, string steps)
    {
        await using var page = await ConnectAsync();
        await page.SendAsync("Guarded", isAllowed);
        var next = page.InvokeAsync("Note", "next");

        await CallRoomAsync(page);
        Assert.Empty(_diary.Steps);
        _diary.Gate.SetResult();

        await next.WaitAsync(Eventually.Limit);
        Assert.Equal(steps, string.Join(", ", _diary.Steps));
    }

    [Fact]
    public async Task A_client_can_invoke_the_hub_before_it_gives_its_result()
    {
        await using var page = await ConnectAsync();
        page.On("question", async () =>
        {
            await page.InvokeAsync("Note", "meanwhile");
            return 42;
        });

        // SignalR would fail at a place that was given back twice.
        for (var round = 0; round < 3; round++)
            Assert.Equal(42, await page.InvokeAsync<int>("Ask").WaitAsync(Eventually.Limit));
    }

    [Fact]
    public async Task The_disconnect_is_reported_after_those_that_have_waited()
    {
        await using var page = await ConnectAsync();
        await page.SendAsync("Wait");
        await page.SendAsync("Note", "next");
        await page.SendAsync("Note", "last");
        await CallRoomAsync(page);

        await page.StopAsync();
        _diary.Gate.SetResult();

        await Eventually.HoldsAsync(() => _diary.Steps.Count == 4, "all have run");
        Assert.Equal(["waited", "next"], _diary.Steps.Take(2));
    }

    private static async Task CallRoomAsync(HubConnection page)
    {
        var reply = page.InvokeAsync<JsonElement>("ClusterActors.Call", "poster", page.ConnectionId, "Rename", new { title = "a" }, "key");
        Assert.Equal("a", (await reply.WaitAsync(Eventually.Limit)).GetProperty("value").GetString());
    }

    private async Task<HubConnection> ConnectAsync(string path = "/rooms")
    {
        var page = await PageWireSpecs.GreetAsync(site, path);
        site.App.Services.GetRequiredService<ConcurrentDictionary<string, Diary>>()[page.ConnectionId!] = _diary;
        return page;
    }
}
