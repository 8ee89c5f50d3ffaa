using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using System.Threading.Channels;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public class RoomAccessSpecs
{
    private const string MayNotRead = "You are not allowed to read this room. (forbidden)";

    public sealed record SetMembers(string[] Users) : IRoomCall;

    [Room("team")]
    public sealed class TeamRoom : Room<string[]>, IRoomAccess, IRoomView<int>
    {
        public bool Allows(string? user, RoomAccess access) =>
            user == "eve" ? throw Refuse("Your trial has ended.", "trial-ended") : State.Contains(user);

        public int View(string? viewer) => State.Length;

        public void Handle(SetMembers call)
        {
            Save(call.Users);
            PublishText("changed");
        }

        protected override string[] Initial() => [];
    }

    public sealed class TeamHub(IRooms rooms) : Hub
    {
        private IRoomRef Team => rooms.Get<TeamRoom>("a").As(Context.UserIdentifier);

        public Task Subscribe() => Team.SubscribeAsync(Context);

        public Task SubscribeWithoutCaller() => rooms.Get<TeamRoom>("a").SubscribeAsync(Context);

        public IAsyncEnumerable<int> Size(CancellationToken cancel) => Team.WatchAsync<int>(cancellation: cancel);

        public Task SetMembers(string[] users) => Team.CallAsync(new SetMembers(users));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_removed_member_is_told_in_its_stream_its_subscription_its_calls_and_over_HTTP(bool messagePack)
    {
        using var files = new TemporaryFiles();
        var builder = WebFleet.CreateBuilder($"dataDirectory={files.Root}");
        using var setup = new HubHost();
        HubFleet.AddServices(builder.Services, setup.Events);
        builder.Services.AddRoom<TeamRoom>().AddSignalR().AddClusterActors();
        await using var app = builder.Build();
        app.MapHub<TeamHub>("/team");
        app.MapGet("/history", (IRooms rooms) => rooms.Get<TeamRoom>("a").As("bob").ReadHistoryAsync<int>());
        await app.StartAsync();
        var team = app.Services.GetRequiredService<IRooms>().Get<TeamRoom>("a").AsServer();
        await team.CallAsync(new SetMembers(["bob"]));
        await using var bob = await HubClient.ConnectAsync($"{app.Urls.Single()}/team", HubFleet.TokenOf("bob"), messagePack);
        var received = Channel.CreateUnbounded<string>();
        bob.Connection.On<string, string>("team", (text, id) => received.Writer.TryWrite($"{id}: {text}"));
        bob.Connection.On<Dictionary<string, string>, string>("team.refused", (refusal, id) => received.Writer.TryWrite($"{id}: {refusal["code"]}"));
        Assert.Contains(".As(user)", await ErrorOfAsync(bob.CallAsync("SubscribeWithoutCaller")), StringComparison.Ordinal);
        await bob.CallAsync("Subscribe");
        await bob.CallAsync("SetMembers", [(string[])["ann", "bob"]]);
        using var limit = new CancellationTokenSource(Eventually.Limit);
        await using var sizes = bob.Connection.StreamAsync<int>("Size", limit.Token).GetAsyncEnumerator(limit.Token);
        Assert.True(await sizes.MoveNextAsync());

        await team.CallAsync(new SetMembers(["ann"]));

        Assert.Equal(["a: changed", "a: forbidden"], await received.Reader.ReadAllAsync(limit.Token).Take(2).ToListAsync(limit.Token));
        Assert.Equal(MayNotRead, await ErrorOfAsync(sizes.MoveNextAsync().AsTask()));
        Assert.EndsWith("(forbidden)", await ErrorOfAsync(bob.CallAsync("SetMembers", [(string[])["bob"]])), StringComparison.Ordinal);
        using var http = new HttpClient();
        using var response = await http.GetAsync(new Uri($"{app.Urls.Single()}/history"));
        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
        Assert.Equal("forbidden", (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("code").GetString());
        await app.StopAsync();
    }

    [Fact]
    public async Task An_endpoint_names_the_user_of_a_token_and_gives_403_for_any_code_of_the_rules()
    {
        using var files = new TemporaryFiles();
        var builder = WebFleet.CreateBuilder($"dataDirectory={files.Root}");
        using var setup = new HubHost();
        HubFleet.AddServices(builder.Services, setup.Events);
        builder.Services.AddRoom<TeamRoom>().AddSignalR().AddClusterActors();
        await using var app = builder.Build();
        var rooms = app.Services.GetRequiredService<IRooms>();
        app.MapGet("/call", (HttpContext http) => Team(http).CallAsync(new SetMembers([])));
        app.MapGet("/history", (HttpContext http, int? before) => Team(http).ReadHistoryAsync<int>(before));
        app.MapGet("/view", (HttpContext http, CancellationToken cancel) => Team(http).WatchAsync<int>(null, cancel).FirstAsync(cancel));
        await app.StartAsync();
        using var eve = new HttpClient { DefaultRequestHeaders = { Authorization = new("Bearer", HubFleet.TokenOf("eve")) } };

        foreach (var path in new[] { "call", "history", "view" })
        {
            using var response = await eve.GetAsync(new Uri($"{app.Urls.Single()}/{path}"));
            var code = (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("code").GetString();
            Assert.Equal((path, HttpStatusCode.Forbidden, "trial-ended"), (path, response.StatusCode, code));
        }

        await app.StopAsync();

        IRoomRef Team(HttpContext http) => rooms.Get<TeamRoom>("a").As(http.GetUserIdentifier());
    }

    private static async Task<string> ErrorOfAsync(Task call) => (await Assert.ThrowsAsync<HubException>(() => call)).Message;
}
