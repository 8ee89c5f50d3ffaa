using System.Net;
using ClusterActors.SignalR.Tests.RoomHubs;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>What a client without a login gets from an application that signs users in at a provider, and has its own handler for the result.</summary>
public sealed class HubChallengeSpecs(HubChallengeSpecs.Site site) : IClassFixture<HubChallengeSpecs.Site>
{
    public sealed class Site() : RoomHubSite(AddLogins, Map);

    public sealed class PlainHub : Hub;

    public sealed class TokenHub : Hub;

    private sealed class OwnHandler : IAuthorizationMiddlewareResultHandler
    {
        public Task HandleAsync(RequestDelegate next, HttpContext context, AuthorizationPolicy policy, PolicyAuthorizationResult authorizeResult)
        {
            context.Response.Headers["X-Own"] = "yes";
            return context.Request.Query.ContainsKey("admit")
                ? next(context)
                : new AuthorizationMiddlewareResultHandler().HandleAsync(next, context, policy, authorizeResult);
        }
    }

    [Theory]
    [InlineData("/hub/negotiate", HttpStatusCode.Unauthorized, 0, "")]
    [InlineData("/hub", HttpStatusCode.Unauthorized, 0, "")]
    [InlineData("/hub/negotiate?admit", HttpStatusCode.OK, 0, "")]
    [InlineData("/tokens/negotiate", HttpStatusCode.Unauthorized, 0, "Bearer")]
    [InlineData("/page", HttpStatusCode.Found, 1, "")]
    public async Task Only_a_hub_replaces_the_redirect_and_its_cookies_by_401(string path, HttpStatusCode status, int cookies, string challenge)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });

        using var response = await http.PostAsync(new Uri(site.App.Urls.Single() + path), content: null);

        Assert.Equal((status, challenge), (response.StatusCode, response.Headers.WwwAuthenticate.ToString()));
        Assert.Equal(cookies, response.Headers.TryGetValues("Set-Cookie", out var values) ? values.Count() : 0);
        Assert.True(response.Headers.Contains("X-Own"));
    }

    private static void AddLogins(WebApplicationBuilder builder)
    {
        builder.Services.AddDataProtection().UseEphemeralDataProtectionProvider();
        builder.Services.AddSingleton<IAuthorizationMiddlewareResultHandler, OwnHandler>();
        builder.Services.AddAuthentication(logins => (logins.DefaultScheme, logins.DefaultChallengeScheme) = ("Cookies", "provider"))
            .AddCookie()
            .AddJwtBearer()
            .AddOAuth("provider", provider =>
            {
                (provider.ClientId, provider.ClientSecret, provider.CallbackPath) = ("site", "secret", "/signed-in");
                (provider.AuthorizationEndpoint, provider.TokenEndpoint) = ("http://localhost/login", "http://localhost/token");
            });
    }

    private static void Map(WebApplication app)
    {
        app.MapHub<PlainHub>("/hub").RequireAuthorization();
        app.MapHub<TokenHub>("/tokens").RequireAuthorization(new AuthorizeAttribute { AuthenticationSchemes = "Bearer" });
        app.MapPost("/page", () => "page").RequireAuthorization();
    }
}
