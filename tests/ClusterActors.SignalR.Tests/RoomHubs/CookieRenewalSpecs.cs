using System.Net;
using System.Security.Claims;
using System.Text.Json;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>The server's side of the request with which an active page renews a sliding cookie.</summary>
public sealed class CookieRenewalSpecs
{
    [Fact]
    public async Task The_request_of_a_page_renews_its_cookie_and_creates_no_connection()
    {
        await using var site = new RoomHubSite(
            builder =>
            {
                builder.Services.AddRoom<Office.NoteRoom>();
                builder.Services.AddAuthentication(CookieAuthenticationDefaults.AuthenticationScheme).AddCookie(cookie =>
                    cookie.Events.OnCheckSlidingExpiration = check =>
                    {
                        check.ShouldRenew = true;
                        return Task.CompletedTask;
                    });
            },
            app =>
            {
                app.MapGet("/login", () => Results.SignIn(new(new ClaimsIdentity([new(ClaimTypes.NameIdentifier, "ann")], "test"))));
                app.MapRoomHub("/rooms", offer => Office.Notes(offer).View());
            });
        await site.InitializeAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(site.App.Urls.Single()) };
        using var login = await http.GetAsync(new Uri("/login", UriKind.Relative));

        using var reply = await http.PostAsync(new Uri("/rooms/negotiate?negotiateVersion=renew-cookie", UriKind.Relative), content: null);

        Assert.Equal((HttpStatusCode.OK, true), (reply.StatusCode, reply.Headers.Contains("Set-Cookie")));
        Assert.Equal("error", Assert.Single(JsonElement.Parse(await reply.Content.ReadAsStringAsync()).EnumerateObject()).Name);
    }
}
