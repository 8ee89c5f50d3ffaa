using System.Net;
using System.Net.WebSockets;
using ClusterActors.SignalR.Tests.Harness;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.Tests;

[Collection(nameof(SharedFleet))]
public class AuthorizationSpecs(HubFleet fleet)
{
    public static TheoryData<string, string?, HttpStatusCode> Refused => new()
    {
        { "/secure", null, HttpStatusCode.Unauthorized },
        { "/SECURE/", null, HttpStatusCode.Unauthorized },
        { "/secure", "forged", HttpStatusCode.Unauthorized },
        { "/secure", "expired", HttpStatusCode.Unauthorized },
        { "/admin", null, HttpStatusCode.Unauthorized },
        { "/admin", "guest", HttpStatusCode.Forbidden },
        { "/missing", "guest", HttpStatusCode.NotFound },
    };

    [Theory]
    [MemberData(nameof(Refused))]
    public async Task A_protected_hub_refuses_both_negotiate_and_the_WebSocket(string path, string? kind, HttpStatusCode status)
    {
        var token = kind switch
        {
            "forged" => HubFleet.TokenOf("ann")[..^8] + "AAAAAAAA",
            "expired" => HubFleet.TokenOf("ann", lifetime: TimeSpan.FromHours(-1)),
            "guest" => HubFleet.TokenOf("ann"),
            _ => null,
        };
        using var socket = new ClientWebSocket { Options = { CollectHttpResponseDetails = true } };

        var failure = await Assert.ThrowsAsync<HttpRequestException>(() => HubClient.ConnectAsync(fleet.Manager + path, token));
        await Assert.ThrowsAsync<WebSocketException>(() => socket.ConnectAsync(new Uri($"ws{fleet.Worker(0)[4..]}{path}?access_token={token}"), default));

        Assert.Equal((status, status), (failure.StatusCode, socket.HttpStatusCode));
    }

    [Theory]
    [InlineData("/secure", "guest")]
    [InlineData("/admin", "admin")]
    public async Task The_token_follows_the_redirect_and_identifies_the_user(string path, string role)
    {
        await using var client = await HubClient.ConnectAsync(fleet.Manager + path, HubFleet.TokenOf("ann", role));

        Assert.Equal("ann", await client.CallAsync<string>("User"));
    }

    [Fact]
    public async Task A_token_in_the_query_needs_no_event_handler()
    {
        using var client = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/secure?access_token={HubFleet.TokenOf("ann")}");

        Assert.Equal("ann", await client.CallAsync("User"));
    }

    [Fact]
    public async Task The_policy_of_a_method_applies()
    {
        await using var guest = await fleet.ConnectAsync(0, "ann");
        await using var admin = await HubClient.ConnectAsync($"{fleet.Manager}/test", HubFleet.TokenOf("bo", "admin"));

        Assert.Contains("unauthorized", (await Assert.ThrowsAsync<HubException>(() => guest.CallAsync("Secret"))).Message, StringComparison.Ordinal);
        Assert.Equal("secret", await admin.CallAsync<string>("Secret"));
    }
}
