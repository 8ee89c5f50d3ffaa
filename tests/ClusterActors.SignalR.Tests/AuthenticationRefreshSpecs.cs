using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>A client can replace the token of its open connection.</summary>
public sealed class AuthenticationRefreshSpecs
{
    [Authorize]
    public sealed class AccountHub : Hub
    {
        public string Describe() => $"{Context.ConnectionId} {(Context.User!.IsInRole("admin") ? "admin" : "guest")}";

        public Task Tell(string user, string text) => Clients.User(user).SendAsync("on", text);
    }

    [Fact]
    public async Task A_connection_keeps_its_id_and_its_messages_after_a_refresh_that_only_its_instance_offers()
    {
        // One connection fills an instance, which must still accept a refresh.
        await using var fleet = new WebFleet
        {
            Settings = ["worker:maxClientCount=1"],
            MapMore = (node, app) => app.MapHub<AccountHub>("/account", options => options.EnableAuthenticationRefresh = node == "worker-2"),
        };
        await fleet.InitializeAsync();
        var url = $"{fleet.Worker(1)}/account";
        var negotiated = await PostAsync($"{url}/negotiate?negotiateVersion=1", "guest");
        var (id, token) = (negotiated.GetProperty("connectionId").GetString(), negotiated.GetProperty("connectionToken").GetString());
        using var ann = await RawHubClient.ConnectAsync($"{url}?id={token}", ("Authorization", $"Bearer {HubFleet.TokenOf("ann")}"));
        await using var bo = await HubClient.ConnectAsync($"{fleet.Worker(0)}/account", HubFleet.TokenOf("bo"));
        Assert.Equal($"{id} guest", await ann.CallAsync("Describe"));

        await PostAsync($"{url}/refresh", "admin", token);

        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (await ann.CallAsync("Describe") != $"{id} admin")
            await Task.Delay(10, limit.Token);
        await bo.CallAsync("Tell", "ann", "hello");
        Assert.Equal("hello", (await ann.ReceiveAsync()).GetProperty("arguments")[0].GetString());
        await ann.SendAsync(new { type = 1, target = "Tell", arguments = (string[])["bo", "welcome"] });
        Assert.Equal("welcome", await bo.ReceiveAsync());
    }

    [Fact]
    public async Task A_refresh_without_sticky_sessions_fails_the_start()
    {
        using var files = new TemporaryFiles();
        var builder = WebFleet.CreateBuilder($"dataDirectory={files.Root}");
        builder.Services.AddSignalR().AddClusterActors().WithoutStickySessions();
        await using var app = builder.Build();
        app.MapHub<TypedHub>("/typed", options => options.EnableAuthenticationRefresh = true);

        var failure = await Assert.ThrowsAsync<Actors.StartupException>(() => app.StartAsync().WaitAsync(Eventually.Limit));
        await app.StopAsync();

        Assert.Contains("Remove either EnableAuthenticationRefresh", failure.Message, StringComparison.Ordinal);
    }

    private static async Task<JsonElement> PostAsync(string url, string role, string? connectionToken = null)
    {
        using var http = new HttpClient { DefaultRequestHeaders = { Authorization = new("Bearer", HubFleet.TokenOf("ann", role)) } };
        if (connectionToken is not null)
            http.DefaultRequestHeaders.Add("X-SignalR-Connection-Token", connectionToken);
        using var response = await http.PostAsync(new Uri(url), null);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        return await response.Content.ReadFromJsonAsync<JsonElement>();
    }
}
