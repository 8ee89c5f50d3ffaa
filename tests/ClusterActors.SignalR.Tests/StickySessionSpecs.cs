using System.Net;
using System.Text.Json;
using ClusterActors.Actors;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>Hubs on Kestrel with <c>WithoutStickySessions</c>. A new proxy sends a negotiate request to worker-1, and its WebSocket to worker-2.</summary>
public sealed class StickySessionSpecs(BalancedFleet fleet) : IClassFixture<BalancedFleet>, IDisposable
{
    private readonly RoundRobinProxy _proxy = new(fleet.Worker(0), fleet.Worker(1));
    private readonly TemporaryFiles _files = new();
    private readonly HttpClient _http = new();

    public void Dispose()
    {
        _proxy.Dispose();
        _files.Dispose();
        _http.Dispose();
    }

    [Theory]
    [InlineData("/test", false)]
    [InlineData("/base/test", true)]
    [InlineData("/base/tenants/acme/test", false)]
    public async Task A_client_negotiates_with_one_instance_and_connects_to_another(string path, bool messagePack)
    {
        await using var client = await HubClient.ConnectAsync($"{_proxy.Url}{path}?name=a%26b+c", messagePack: messagePack);

        var id = await client.CallAsync<string>("Id");
        await fleet.ContextOf(0).Clients.Client(id).SendAsync("on", "hello");

        Assert.StartsWith("worker-2~", id, StringComparison.Ordinal);
        Assert.Equal(("hello", "a&b c"), (await client.ReceiveAsync(), await client.CallAsync<string>("Query", "name")));
    }

    [Fact]
    public async Task A_client_may_skip_the_negotiation()
    {
        await using var client = await HubClient.ConnectAsync(
            $"{_proxy.Url}/hubs/typed", configure: options => (options.SkipNegotiation, options.Transports) = (true, HttpTransportType.WebSockets));

        Assert.Equal("welcome", await client.ReceiveAsync());
    }

    [Fact]
    public async Task Both_requests_need_credentials_and_a_reconnect_keeps_the_user()
    {
        await using var client = await HubClient.ConnectAsync($"{_proxy.Url}/secure", HubFleet.TokenOf("ann"), reconnects: true);
        Assert.Equal("ann", await client.CallAsync<string>("User"));
        var reconnected = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        client.Connection.Reconnected += _ => Task.FromResult(reconnected.TrySetResult());

        _proxy.Cut();
        await reconnected.Task.WaitAsync(Eventually.Limit);

        Assert.Equal("ann", await client.CallAsync<string>("User"));
        var token = (await NegotiateAsync($"{fleet.Worker(0)}/test/negotiate?negotiateVersion=1")).GetProperty("connectionToken");
        var negotiation = await Assert.ThrowsAsync<HttpRequestException>(() => HubClient.ConnectAsync($"{_proxy.Url}/secure"));
        var socket = await Assert.ThrowsAsync<System.Net.WebSockets.WebSocketException>(() => RawHubClient.ConnectAsync($"{_proxy.Url}/secure?id={token}"));
        Assert.Equal(HttpStatusCode.Unauthorized, negotiation.StatusCode);
        Assert.Contains("'401'", socket.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 0, "connectionId")]
    [InlineData("?negotiateVersion=1", 1, "connectionToken")]
    [InlineData("?negotiateVersion=7&useStatefulReconnect=true", 1, "connectionToken")]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_negotiation_offers_only_WebSockets_and_creates_no_connection(string query, int version, string tokenName)
    {
        var before = fleet.Logs.Count(line => line.Contains("New connection", StringComparison.Ordinal));

        var reply = await NegotiateAsync($"{fleet.Worker(0)}/test/negotiate{query}");

        Assert.Equal(before, fleet.Logs.Count(line => line.Contains("New connection", StringComparison.Ordinal)));
        Assert.Equal((version, false), (reply.GetProperty("negotiateVersion").GetInt32(), reply.TryGetProperty("useStatefulReconnect", out _)));
        Assert.Equal("""[{"transport":"WebSockets","transferFormats":["Text","Binary"]}]""", reply.GetProperty("availableTransports").GetRawText());
        using var poll = await _http.GetAsync(new Uri($"{fleet.Worker(0)}/test?id={reply.GetProperty(tokenName)}"));
        Assert.Equal(HttpStatusCode.BadRequest, poll.StatusCode);
        using var client = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test?id={reply.GetProperty(tokenName)}");
        Assert.Equal(before + 1, fleet.Logs.Count(line => line.Contains("New connection", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task An_invalid_negotiation_gets_the_error_of_SignalR()
    {
        using var get = await _http.GetAsync(new Uri($"{fleet.Worker(0)}/test/negotiate"));

        Assert.Equal(HttpStatusCode.MethodNotAllowed, get.StatusCode);
        Assert.True((await NegotiateAsync($"{fleet.Worker(0)}/test/negotiate?negotiateVersion=new")).TryGetProperty("error", out _));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_draining_instance_negotiates_but_refuses_the_WebSocket()
    {
        await fleet.DrainAsync("worker-2");
        try
        {
            var token = (await NegotiateAsync($"{fleet.Worker(1)}/test/negotiate?negotiateVersion=1")).GetProperty("connectionToken");

            var refusal = await Assert.ThrowsAsync<System.Net.WebSockets.WebSocketException>(() => RawHubClient.ConnectAsync($"{fleet.Worker(1)}/test?id={token}"));
            Assert.Contains("'503'", refusal.Message, StringComparison.Ordinal);
            using var client = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test?id={token}");
        }
        finally
        {
            await fleet.DrainAsync("worker-2", on: false);
        }
    }

    [Fact]
    public async Task Blazor_keeps_its_transports_and_its_connection_id()
    {
        var reply = await NegotiateAsync($"{fleet.Worker(0)}/_blazor/negotiate?negotiateVersion=1");

        Assert.Equal(3, reply.GetProperty("availableTransports").GetArrayLength());
        Assert.StartsWith("worker-1~", reply.GetProperty("connectionId").GetString(), StringComparison.Ordinal);
        using var poll = await _http.GetAsync(new Uri($"{fleet.Worker(0)}/_blazor?id={reply.GetProperty("connectionToken")}"));
        Assert.Equal(HttpStatusCode.OK, poll.StatusCode);
    }

    [Theory]
    [InlineData(true, HttpTransportType.WebSockets, "The hub TestHub allows stateful reconnect")]
    [InlineData(false, HttpTransportType.LongPolling, "The transports of the hub TestHub are LongPolling")]
    public async Task A_hub_that_needs_sticky_sessions_fails_the_start(bool isStateful, HttpTransportType transports, string expected)
    {
        var builder = WebFleet.CreateBuilder($"dataDirectory={_files.Root}");
        builder.Services.AddSignalR().AddClusterActors().WithoutStickySessions();
        await using var app = builder.Build();
        app.MapGroup("/hubs").MapHub<TestHub>("/test", options => (options.AllowStatefulReconnects, options.Transports) = (isStateful, transports));

        var failure = await Assert.ThrowsAsync<StartupException>(() => app.StartAsync().WaitAsync(Eventually.Limit));

        Assert.StartsWith(expected, failure.Message, StringComparison.Ordinal);
        await app.StopAsync();
    }

    [Fact]
    public void The_call_needs_AddClusterActors() => Assert.StartsWith(
        "Call AddClusterActors first",
        Assert.Throws<InvalidOperationException>(() => new ServiceCollection().AddSignalR().WithoutStickySessions()).Message,
        StringComparison.Ordinal);

    private async Task<JsonElement> NegotiateAsync(string url)
    {
        using var response = await _http.PostAsync(new Uri(url), content: null);
        return JsonElement.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync());
    }
}
