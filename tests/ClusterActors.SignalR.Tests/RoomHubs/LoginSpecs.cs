using System.Net;
using System.Security.Claims;
using System.Text.Json;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Client;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Infrastructure;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using static ClusterActors.SignalR.Tests.RoomHubs.RoomHubSite;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>How the logins and policies of an application apply to its rooms.</summary>
public sealed class LoginSpecs(Office office) : IClassFixture<Office>
{
    private sealed class OwnProvider(IOptions<AuthorizationOptions> options) : DefaultAuthorizationPolicyProvider(options);

    private sealed class RefusesAll : IAuthorizationHandler
    {
        public Task HandleAsync(AuthorizationHandlerContext context)
        {
            context.Fail();
            return Task.CompletedTask;
        }
    }

    /// <summary>Reads the room's id, which the hello does not have.</summary>
    private sealed class GuardsRooms : IAuthorizationHandler
    {
        public Task HandleAsync(AuthorizationHandlerContext context)
        {
            var id = (context.Resource as HubInvocationContext)?.HubMethodArguments[1];
            if (id is "closed")
                context.Fail();
            return id is "broken" ? throw new IOException("No database.") : Task.CompletedTask;
        }
    }

    private sealed class BossFilter : IHubFilter
    {
        public async ValueTask<object?> InvokeMethodAsync(HubInvocationContext call, Func<HubInvocationContext, ValueTask<object?>> next)
        {
            var policy = await call.ServiceProvider.GetRequiredService<IAuthorizationPolicyProvider>().GetFallbackPolicyAsync();
            var result = await call.ServiceProvider.GetRequiredService<IAuthorizationService>().AuthorizeAsync(call.Context.User!, call, policy!);
            return result.Succeeded ? await next(call) : throw new HubException("Only the boss.");
        }
    }

    private const string Hello = """{"text":"hello"}""";
    private const string Unnamed = "agent=max&claim=sub";

    [Theory]
    [InlineData("/boss?user=ann", HttpStatusCode.Forbidden, "/boss?user=boss", "boss")]
    [InlineData("/agents?user=ann", HttpStatusCode.Unauthorized, "/agents?agent=max", "max")]
    [InlineData("/inline?agent=max", HttpStatusCode.Unauthorized, "/inline?user=ann", "ann")]
    [InlineData("/all/members?", HttpStatusCode.Unauthorized, "/all/members?agent=max", "max")]
    public async Task A_room_hub_refuses_whom_any_hub_with_the_same_lines_refuses(string refused, HttpStatusCode status, string admitted, string caller)
    {
        var denial = await Assert.ThrowsAsync<HttpRequestException>(() => office.EnterAsync(refused));
        await using var page = await office.EnterAsync(admitted);

        Assert.Equal((status, caller), (denial.StatusCode, (await CallAsync(page, "note", "a", "Write", Hello)).GetString()));
    }

    [Fact]
    public async Task An_anonymous_room_hub_serves_guests_despite_a_fallback_policy_but_guards_its_own_methods()
    {
        await using var guest = await office.EnterAsync("/guests?");

        await CallAsync(guest, "note", "guests", "Write", Hello);
        await guest.InvokeAsync("ClusterActors.Hello");
        var view = await guest.StreamAsync<JsonElement>("ClusterActors.Watch", "note", "guests").FirstAsync();
        var entry = await guest.StreamAsync<JsonElement>("ClusterActors.Follow", "note", "guests", 0).FirstAsync();

        Assert.All([view, entry], item => Assert.Contains("hello", item.GetRawText(), StringComparison.Ordinal));
        Assert.Contains("unauthorized", (await Assert.ThrowsAsync<HubException>(() => guest.InvokeAsync("Secret"))).Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_call_without_a_policy_asks_no_authorization_handler()
    {
        await using var site = new RoomHubSite(
            builder => builder.Services.AddRoom<Office.NoteRoom>().AddSingleton<IAuthorizationHandler, RefusesAll>(), MapForGuests);
        await site.InitializeAsync();
        await using var ann = await site.ConnectAsync("ann");

        Assert.Equal("ann", (await CallAsync(ann, "note", "a", "Write", Hello)).GetString());
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task An_authorization_handler_that_throws_fails_only_its_call_and_does_not_see_the_hello()
    {
        await using var site = new RoomHubSite(
            builder =>
            {
                Office.AddServices(builder);
                builder.Services.AddSingleton<IAuthorizationHandler, GuardsRooms>();
            },
            MapForGuests);
        await site.InitializeAsync();
        await using var ann = await site.ConnectAsync("ann");
        await ann.InvokeAsync("ClusterActors.Hello").WaitAsync(Eventually.Limit);

        Assert.Equal("failed", (await WriteAsync("broken")).GetProperty("kind").GetString());
        Assert.Contains("unauthorized", (await Assert.ThrowsAsync<HubException>(() => WriteAsync("closed"))).Message, StringComparison.Ordinal);
        Assert.Equal("ann", (await WriteAsync("open")).GetProperty("value").GetString());
        Assert.Single(site.Errors, line => line.Contains("No database.", StringComparison.Ordinal));

        Task<JsonElement> WriteAsync(string id) =>
            ann.InvokeAsync<JsonElement>("ClusterActors.Call", "note", id, "Write", JsonElement.Parse(Hello), "key").WaitAsync(Eventually.Limit);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_hello_passes_the_fallback_policy_if_the_application_has_replaced_all_handlers()
    {
        await using var site = new RoomHubSite(
            builder =>
            {
                Office.AddServices(builder);
                builder.Services.RemoveAll<IAuthorizationHandler>().AddTransient<IAuthorizationHandler, PassThroughAuthorizationHandler>();
            },
            MapForGuests);
        await site.InitializeAsync();
        await using var ann = await site.ConnectAsync("ann");

        await ann.InvokeAsync("ClusterActors.Hello").WaitAsync(Eventually.Limit);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_hub_filter_that_checks_the_fallback_policy_still_refuses()
    {
        await using var site = new RoomHubSite(
            builder =>
            {
                Office.AddServices(builder);
                builder.Services.Configure<HubOptions>(hubs => hubs.AddFilter(new BossFilter()));
            },
            MapForGuests);
        await site.InitializeAsync();
        await using var ann = await site.ConnectAsync("ann");

        var refusal = await Assert.ThrowsAsync<CommandException>(() => CallAsync(ann, "note", "a", "Write", Hello));

        Assert.Contains("Only the boss.", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_room_hub_with_authentication_refresh_fails_the_start()
    {
        await using var site = new RoomHubSite(
            Office.AddServices,
            app => app.MapRoomHub("/rooms", offer => Office.Notes(offer).View(), configureOptions: options => options.EnableAuthenticationRefresh = true));

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(site.InitializeAsync);

        Assert.Contains("Remove EnableAuthenticationRefresh", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task An_offer_whose_policy_names_another_login_than_its_hub_fails_the_start()
    {
        await using var site = new RoomHubSite(Office.AddServices, MapForBothLogins);

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(site.InitializeAsync);

        Assert.StartsWith("The policy \"agent-login\" of the offer note.Write", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Such_a_policy_of_the_applications_own_provider_fails_the_call()
    {
        await using var site = new RoomHubSite(
            builder =>
            {
                Office.AddServices(builder);
                builder.Services.AddSingleton<IAuthorizationPolicyProvider, OwnProvider>();
            },
            MapForBothLogins);
        await site.InitializeAsync();
        await using var ann = await site.ConnectAsync("ann");

        await Assert.ThrowsAsync<HubException>(() => ann.InvokeAsync("ClusterActors.Call", "note", "a", "Write", JsonElement.Parse(Hello), "key"));

        Assert.Contains(site.Errors, line => line.Contains("The policy \"agent-login\" of the offer note.Write", StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_room_hub_closes_when_its_login_expires()
    {
        var closed = new TaskCompletionSource();
        var until = DateTimeOffset.UtcNow.AddSeconds(3);
        await using var page = await office.EnterAsync($"/agents?agent=max&until={until.ToUnixTimeMilliseconds()}");
        page.Closed += _ => Task.FromResult(closed.TrySetResult());

        await Eventually.HoldsAsync(() => closed.Task.IsCompleted || page.State == HubConnectionState.Disconnected, "the page is closed");

        Assert.True(DateTimeOffset.UtcNow > until.AddSeconds(-1));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_streams_of_a_user_who_no_longer_meets_their_policy_end_and_those_of_others_go_on()
    {
        var note = office.App.Services.GetRequiredService<IRooms>().Get<Office.NoteRoom>("streams");
        await note.CallAsync(new Office.Write("first"));
        await using var bo = await office.EnterAsync("/all/members?user=bo");
        await using var ann = await office.EnterAsync("/all/members?user=ann");
        await using var staying = bo.StreamAsync<JsonElement>("ClusterActors.Follow", "note", "streams", 0).GetAsyncEnumerator();
        Assert.True(await staying.MoveNextAsync());
        Task[] streams =
        [
            await OpenAsync(ann.StreamAsync<JsonElement>("ClusterActors.Watch", "note", "streams")),
            await OpenAsync(ann.StreamAsync<JsonElement>("ClusterActors.Follow", "note", "streams", 0)),
        ];

        office.Removed["ann"] = true;

        await Eventually.HoldsAsync(
            async () =>
            {
                await note.CallAsync(new Office.Write(Guid.NewGuid().ToString()));
                Assert.True(await staying.MoveNextAsync());
                return streams.All(stream => stream.IsCompleted);
            },
            () => "both streams have ended");
        foreach (var stream in streams)
            Assert.EndsWith("(forbidden)", (await Assert.ThrowsAsync<HubException>(() => stream)).Message, StringComparison.Ordinal);

        // Returns the rest of the stream once its first item has arrived.
        static async Task<Task> OpenAsync(IAsyncEnumerable<JsonElement> items)
        {
            var first = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var rest = items.Select(_ => first.TrySetResult()).CountAsync().AsTask();
            await first.Task.WaitAsync(Eventually.Limit);
            return rest;
        }
    }

    [Fact]
    public async Task A_room_hub_refuses_a_signed_in_user_without_an_identifier_and_logs_the_remedy()
    {
        office.Errors.Clear();
        await using var page = await office.EnterAsync($"/agents?{Unnamed}");

        Assert.Equal("forbidden", (await Assert.ThrowsAsync<CommandException>(() => CallAsync(page, "note", "a", "Write", Hello))).Code);
        await Assert.ThrowsAsync<CommandException>(() => CallAsync(page, "note", "a", "Write", Hello));

        Assert.Single(office.Errors, line => line.Contains("IUserIdProvider", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_own_hub_cannot_name_such_a_user_as_the_caller_and_otherwise_serves_it()
    {
        await using var page = await office.EnterAsync($"/own?{Unnamed}");
        await using var guest = await office.EnterAsync("/own?");
        using var greeted = await Harness.RawHubClient.ConnectAsync($"{office.App.Urls.Single()}/own?greet&{Unnamed}");

        var call = await Assert.ThrowsAsync<HubException>(() => page.InvokeAsync("Write"));
        var stream = await Assert.ThrowsAsync<HubException>(() => page.StreamAsync<string>("WriteLater").ToListAsync().AsTask());

        Assert.All([call.Message, stream.Message, await greeted.ReadToEndAsync()], text => Assert.Contains("(forbidden)", text, StringComparison.Ordinal));
        Assert.Null(await page.InvokeAsync<string?>("WriteAsServer"));
        Assert.Null(await guest.InvokeAsync<string?>("Write"));
    }

    [Fact]
    public async Task An_endpoint_refuses_such_a_user_and_logs_the_remedy()
    {
        office.Errors.Clear();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(office.App.Urls.Single()) };

        using var response = await http.GetAsync(new Uri($"/me?{Unnamed}", UriKind.Relative));

        Assert.Equal((HttpStatusCode.Forbidden, "anonymous"), (response.StatusCode, await http.GetStringAsync(new Uri("/me", UriKind.Relative))));
        Assert.Single(office.Errors, line => line.Contains("IUserIdProvider", StringComparison.Ordinal));
    }

    [Fact]
    public void A_component_cannot_name_such_a_user()
    {
        var users = office.App.Services.GetRequiredService<IUserIdProvider>();

        var failure = Assert.Throws<InvalidOperationException>(() => users.GetUserIdentifier(new(new ClaimsIdentity([new("sub", "max")], "token"))));

        Assert.Contains("IUserIdProvider", failure.Message, StringComparison.Ordinal);
        Assert.Null(users.GetUserIdentifier(new(new ClaimsIdentity())));
    }

    private static void MapForGuests(WebApplication app) => app.MapRoomHub("/rooms", offer => Office.Notes(offer).Call<Office.Write>()).AllowAnonymous();

    private static void MapForBothLogins(WebApplication app) =>
        app.MapRoomHub("/rooms", offer => Office.Notes(offer).Call<Office.Write>(policy: "agent-login")).RequireAuthorization();
}
