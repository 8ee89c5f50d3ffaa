using System.Text.Json;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>After the hello, a room hub sends each outcome as data.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class PageWireSpecs(PageWireSpecs.Site site) : IClassFixture<PageWireSpecs.Site>
{
    public sealed class StrictHub : RoomHub;

    /// <summary>Allows only calls, and rewords a refusal.</summary>
    public sealed class Strict : IHubFilter
    {
        public async ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
        {
            try
            {
                return invocationContext.HubMethodName == "CallRoomAsync" ? await next(invocationContext) : throw new HubException("Only calls. (only-calls)");
            }
            catch (RoomException refusal) when (refusal.Error == RoomError.Refused)
            {
                throw new HubException("Nein.");
            }
        }
    }

    public sealed class Site() : RoomHubSite(
        builder => builder.Services.AddRoom<OrderedCallSpecs.PosterRoom>().AddRoom<Clubs.HallRoom>()
            .Configure<RoomOptions>(rooms => rooms.MaxStreamsPerConnection = 2)
            .Configure<HubOptions<RoomHub>>(hub => hub.KeepAliveInterval = TimeSpan.FromSeconds(7))
            .AddSignalR(hubs => hubs.StatefulReconnectBufferSize = 1234)
            .AddHubOptions<StrictHub>(hub =>
            {
                (hub.MaximumReceiveMessageSize, hub.EnableDetailedErrors) = (1024, true);
                hub.AddFilter<Strict>();
            }),
        app =>
        {
            app.MapRoomHub("/rooms", Offer);
            app.MapRoomHub<StrictHub>("/strict", Offer);
        });

    private readonly string _id = Guid.NewGuid().ToString("N");

    public static async Task<HubConnection> GreetAsync(RoomHubSite site, string path = "/rooms")
    {
        var page = await site.ConnectAsync("ann", path);
        await page.InvokeAsync("ClusterActors.Hello").WaitAsync(Eventually.Limit);
        return page;
    }

    public static string FactsOf(JsonElement error) => $"{error.GetProperty("kind")} {error.GetProperty("code")} {error.GetProperty("mayHaveHappened")}";

    [Theory]
    [InlineData("/rooms", 134_144)]
    [InlineData("/strict", 768)]
    public async Task The_hello_has_the_tag_and_the_limits_and_passes_no_filter(string path, int maxCallBytes)
    {
        await using var page = await site.ConnectAsync("ann", path);

        var hello = await page.InvokeAsync<JsonElement>("ClusterActors.Hello");

        Assert.Equal($$"""{"userTag":"{{CommandUsers.TagOf("ann")}}","maxCalls":64,"maxCallBytes":{{maxCallBytes}},"maxQueries":100}""", hello.GetRawText());
    }

    [Fact]
    public void The_options_of_the_application_stay()
    {
        var options = site.App.Services.GetRequiredService<IOptions<HubOptions<RoomHub>>>().Value;
        var global = site.App.Services.GetRequiredService<IOptions<HubOptions>>().Value;

        Assert.Equal((TimeSpan.FromSeconds(7), 1234), (options.KeepAliveInterval, options.StatefulReconnectBufferSize));
        Assert.Equal((1, 32 * 1024), (global.MaximumParallelInvocationsPerClient, global.MaximumReceiveMessageSize));
    }

    [Fact]
    public async Task A_call_within_the_limit_of_its_room_fits_through_the_hub_and_a_larger_one_is_refused()
    {
        await using var page = await GreetAsync(site);

        var (fits, tooLarge) = (await RenameAsync(page, new string('x', 65_000)), await RenameAsync(page, new string('x', 134_000)));

        Assert.Equal((65_000, "refused too-large False"), (fits.GetProperty("value").GetString()!.Length, FactsOf(tooLarge)));
    }

    [Theory]
    [InlineData("/rooms", "^An error has occurred on the server.$")]
    [InlineData("/strict", "^An error has occurred on the server. RoomException: .*A secret")]
    public async Task A_bug_is_logged_and_reaches_the_page_only_with_detailed_errors(string path, string message)
    {
        await using var page = await GreetAsync(site, path);
        site.Errors.Clear();

        var error = await RenameAsync(page, "bug");

        Assert.Equal("failed failed False", FactsOf(error));
        Assert.Matches(message, error.GetProperty("message").GetString());
        Assert.Contains(site.Errors, line => line.StartsWith("poster.Rename of ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_filter_sees_a_refusal_as_an_exception_and_its_own_has_a_code()
    {
        await using var page = await GreetAsync(site, "/strict");

        var (reworded, own) = (await RenameAsync(page, "rude"), await LastErrorAsync(page, "Watch", "hall", _id));

        Assert.Equal(("refused rude True", "Nein."), (FactsOf(reworded), reworded.GetProperty("message").GetString()));
        Assert.Equal(("refused only-calls False", "Only calls."), (FactsOf(own), own.GetProperty("message").GetString()));
    }

    [Fact]
    public async Task A_call_of_another_user_does_not_run()
    {
        await using var page = await GreetAsync(site);

        var key = $"command({_id}-user-{CommandUsers.TagOf("bo")},1,1)";
        var error = await page.InvokeAsync<JsonElement>("ClusterActors.Call", "poster", _id, "Rename", new { title = "a" }, key);

        Assert.Equal("refused user-changed False", FactsOf(error));
    }

    [Theory]
    [InlineData("Watch", "closed", "refused refused False", "It is closed (today)")]
    [InlineData("Watch", "bug", "failed failed False", "An error has occurred on the server.")]
    [InlineData("Presence", "a", "refused not-offered False", "The server does not offer the presence of the room hall.")]
    public async Task A_stream_ends_with_its_error_and_frees_its_place(string method, string id, string facts, string message)
    {
        await using var page = await GreetAsync(site);

        for (var attempt = 0; attempt < 3; attempt++)
        {
            var error = await LastErrorAsync(page, method, "hall", id);
            Assert.Equal((facts, message), (FactsOf(error), error.GetProperty("message").GetString()));
        }
    }

    [Fact]
    public async Task A_stream_beyond_the_limit_of_its_connection_is_refused()
    {
        await using var page = await GreetAsync(site);
        for (var count = 0; count < 2; count++)
            await (await page.StreamAsChannelAsync<JsonElement>("ClusterActors.Watch", "hall", _id)).ReadAsync().AsTask().WaitAsync(Eventually.Limit);

        Assert.Equal("refused too-many False", FactsOf(await LastErrorAsync(page, "Watch", "hall", _id)));
    }

    [Fact]
    public async Task A_read_has_an_end_and_a_trimmed_follow_names_the_first_entry()
    {
        await using var page = await GreetAsync(site);
        var hall = site.App.Services.GetRequiredService<IRooms>().Get<Clubs.HallRoom>(_id);
        await hall.CallAsync(new Clubs.Post(9));
        await hall.CallAsync(new Clubs.Keep(2));

        var older = await Clubs.OlderAsync(page, "hall", _id);
        var error = await LastErrorAsync(page, "Follow", "hall", _id, 1);

        Assert.Equal((3, """{"end":true}"""), (older.Count, older[^1].GetRawText()));
        Assert.Equal(("refused trimmed False", 8), (FactsOf(error), error.GetProperty("first").GetInt32()));
    }

    private static void Offer(RoomOffers offer)
    {
        offer.Room<OrderedCallSpecs.PosterRoom>(RoomIds.Any).Call<OrderedCallSpecs.Rename>();
        offer.Room<Clubs.HallRoom>(RoomIds.Any).View().History<string>();
    }

    private static async Task<JsonElement> LastErrorAsync(HubConnection page, string method, params object[] arguments) =>
        (await page.StreamAsyncCore<JsonElement>($"ClusterActors.{method}", arguments).LastAsync().AsTask().WaitAsync(Eventually.Limit)).GetProperty("error");

    private Task<JsonElement> RenameAsync(HubConnection page, string title) =>
        page.InvokeAsync<JsonElement>("ClusterActors.Call", "poster", _id, "Rename", new { title }, $"command({Guid.NewGuid():N},1,1)")
            .WaitAsync(Eventually.Limit);
}
