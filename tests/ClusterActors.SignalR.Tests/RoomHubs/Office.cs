using System.Collections.Concurrent;
using System.Globalization;
using System.Security.Claims;
using System.Text.Encodings.Web;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>An application with a second login, for agents. Its default policy accepts both logins, and its fallback policy only the boss.</summary>
public sealed class Office() : RoomHubSite(AddServices, Map)
{
    public sealed record Write(string Text) : IRoomCall<string?>;

    [Room("note")]
    public sealed class NoteRoom : Room<string>, IRoomView<string>
    {
        public string View(string? viewer) => State;

        public string? Handle(Write write)
        {
            Save(write.Text);
            History.Append(write.Text);
            return Caller;
        }

        protected override string Initial() => "";
    }

    public sealed class AgentHub : RoomHub;

    public sealed class MemberHub : RoomHub;

    public sealed class InlineHub : RoomHub;

    public sealed class GuestHub : RoomHub
    {
        [Authorize(Roles = "boss")]
        public string Secret() => "secret";
    }

    /// <summary>Names its caller as the manual does. Its query can ask for a call while it connects.</summary>
    public sealed class OwnHub(IRooms rooms) : Hub
    {
        private IRoomRef Note => rooms.Get<NoteRoom>("own").As(Context.UserIdentifier);

        public override Task OnConnectedAsync() => Context.GetHttpContext()!.Request.Query.ContainsKey("greet") ? Write() : Task.CompletedTask;

        public Task<string?> Write() => Note.CallAsync(new Write("hello"));

        // ASP.NET Core 11.0 would otherwise apply the fallback policy, because the method is asynchronous.
        [Authorize]
        public async IAsyncEnumerable<string?> WriteLater()
        {
            await Task.Yield();
            yield return await Write();
        }

        public Task<string?> WriteAsServer() => rooms.Get<NoteRoom>("own").AsServer().CallAsync(new Write("hello"));
    }

    /// <summary>Signs <c>agent</c> in. The query can name the <c>claim</c> for that name, and the login's end in Unix milliseconds.</summary>
    private sealed class AgentLogin(IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logs, UrlEncoder encoder)
        : AuthenticationHandler<AuthenticationSchemeOptions>(options, logs, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync()
        {
            if (Request.Query["agent"] is not [{ } name])
                return Task.FromResult(AuthenticateResult.NoResult());
            var user = new ClaimsPrincipal(new ClaimsIdentity([new((string?)Request.Query["claim"] ?? ClaimTypes.NameIdentifier, name)], Scheme.Name));
            var login = new AuthenticationProperties();
            if (Request.Query["until"] is [{ } until])
                login.ExpiresUtc = DateTimeOffset.FromUnixTimeMilliseconds(long.Parse(until, CultureInfo.InvariantCulture));
            return Task.FromResult(AuthenticateResult.Success(new(user, login, Scheme.Name)));
        }
    }

    /// <summary>The users whom the policy <c>member</c> refuses.</summary>
    public ConcurrentDictionary<string, bool> Removed => App.Services.GetRequiredService<ConcurrentDictionary<string, bool>>();

    public static void AddServices(WebApplicationBuilder builder)
    {
        var removed = new ConcurrentDictionary<string, bool>();
        builder.Services.AddRoom<NoteRoom>().AddSingleton(removed)
            .AddAuthentication("query").AddScheme<AuthenticationSchemeOptions, AgentLogin>("agent", null);
        builder.Services.AddAuthorizationBuilder()
            .SetDefaultPolicy(new AuthorizationPolicyBuilder("query", "agent").RequireAuthenticatedUser().Build())
            .SetFallbackPolicy(new AuthorizationPolicyBuilder().RequireRole("boss").Build())
            .AddPolicy("agent-login", policy => policy.AddAuthenticationSchemes("agent").RequireAuthenticatedUser())
            .AddPolicy("member", policy => policy.RequireAssertion(request => !removed.ContainsKey(((PageCaller)request.Resource!).User!)));
    }

    public static RoomOffer Notes(RoomOffers offer) => offer.Room<NoteRoom>(RoomIds.Any);

    /// <summary>Connects to a path with its query.</summary>
    public Task<HubConnection> EnterAsync(string address) => ConnectAsync(user: null, $"{address}&unused=");

    private static void Map(WebApplication app)
    {
        app.MapRoomHub("/boss", offer => Notes(offer).Call<Write>());
        app.MapRoomHub<AgentHub>("/agents", offer => Notes(offer).Call<Write>(policy: "agent-login")).RequireAuthorization("agent-login");
        app.MapRoomHub<InlineHub>("/inline", offer => Notes(offer).Call<Write>()).RequireAuthorization(policy => policy.RequireAuthenticatedUser());
        app.MapGroup("/all").RequireAuthorization()
            .MapRoomHub<MemberHub>("/members", offer => Notes(offer).Call<Write>().View(policy: "member").History<string>(policy: "member"));
        app.MapRoomHub<GuestHub>("/guests", offer => Notes(offer).Call<Write>().View().History<string>()).AllowAnonymous();
        app.MapHub<OwnHub>("/own").RequireAuthorization().AllowAnonymous();
        app.MapGet("/me", (HttpContext http) => http.GetUserIdentifier() ?? "anonymous").RequireAuthorization().AllowAnonymous();
    }
}
