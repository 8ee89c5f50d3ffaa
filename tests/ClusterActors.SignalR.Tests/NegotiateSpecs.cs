using System.Net;
using System.Net.Http.Json;
using System.Net.WebSockets;
using System.Text.Json;
using ClusterActors.SignalR.Tests.Harness;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.Tests;

[Collection(nameof(SharedFleet))]
public sealed class NegotiateSpecs(HubFleet fleet) : IDisposable
{
    private const string Page = "http://localhost:5173";

    private readonly HttpClient _http = new();

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task The_manager_spreads_clients_over_the_workers_and_keeps_their_query()
    {
        var clients = new List<HubClient>();
        var nodes = new HashSet<string>();
        while (nodes.Count < 2 && clients.Count < 100)
        {
            clients.Add(await HubClient.ConnectAsync($"{fleet.Manager}/test?lot=a%26b"));
            nodes.Add(await clients[^1].CallAsync<string>("Node"));
            Assert.Equal("a&b", await clients[^1].CallAsync<string>("Query", "lot"));
        }

        Assert.Equal(2, nodes.Count);
        foreach (var client in clients)
            await client.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_page_may_send_credentials_and_read_the_response(bool atManager)
    {
        var url = $"{(atManager ? fleet.Manager : fleet.Worker(0))}/secure/negotiate";

        using var preflight = await SendAsync(
            HttpMethod.Options, url, ("Origin", Page), ("Access-Control-Request-Method", "POST"), ("Access-Control-Request-Headers", "authorization,x-signalr-user-agent"));
        using var response = await SendAsync(HttpMethod.Post, url, ("Origin", Page));

        Assert.Equal(HttpStatusCode.NoContent, preflight.StatusCode);
        Assert.Equal(["authorization,x-signalr-user-agent"], preflight.Headers.GetValues("Access-Control-Allow-Headers"));
        Assert.Equal(atManager ? HttpStatusCode.OK : HttpStatusCode.Unauthorized, response.StatusCode);
        Assert.All([preflight, response], each => Assert.Equal(
            (Page, "true"), (each.Headers.GetValues("Access-Control-Allow-Origin").Single(), each.Headers.GetValues("Access-Control-Allow-Credentials").Single())));
    }

    [Theory]
    [InlineData("POST")]
    [InlineData("OPTIONS")]
    public async Task A_page_that_is_not_allowed_is_refused(string method)
    {
        using var response = await SendAsync(
            new HttpMethod(method), $"{fleet.Manager}/test/negotiate", ("Origin", "https://other.example"), ("Access-Control-Request-Method", "POST"));

        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
        Assert.False(response.Headers.Contains("Access-Control-Allow-Origin"));
        Assert.Contains("security.allowedOrigins", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("X-Forwarded-Proto", "https", "publicAddress")]
    [InlineData("Forwarded", "proto=https", "publicAddress")]
    [InlineData("X-Forwarded-For", "192.0.2.7", "X-Forwarded-Proto")]
    public async Task A_client_that_may_use_https_is_not_sent_to_a_worker_without_TLS(string header, string value, string advice)
    {
        using var response = await SendAsync(HttpMethod.Post, $"{fleet.Manager}/test/negotiate", (header, value));

        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.Contains(advice, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("lease", "flat 7")]
    [InlineData("lease", "7")]
    [InlineData("heartbeat", "1")]
    [InlineData("id", "5")]
    public async Task The_query_may_use_parameter_names_that_the_transport_also_uses(string name, string value)
    {
        var url = $"{fleet.Manager}/test?{name}={Uri.EscapeDataString(value)}";
        await using var client = await HubClient.ConnectAsync(url);

        Assert.Equal(value, (await client.CallAsync<string>("Query", name)).Split(',')[0]);
        Assert.Equal(client.Id, await client.CallAsync<string>("Id"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Skipping_negotiation_at_a_manager_fails_with_an_explanation(bool messagePack)
    {
        var failure = await Assert.ThrowsAsync<HubException>(() => HubClient.ConnectAsync(
            $"{fleet.Manager}/test", messagePack: messagePack, configure: options => (options.SkipNegotiation, options.Transports) = (true, HttpTransportType.WebSockets)));

        Assert.Contains("This is a manager, which serves no hubs. Turn off skipNegotiation", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(HttpTransportType.LongPolling)]
    [InlineData(HttpTransportType.ServerSentEvents)]
    public async Task A_client_without_WebSockets_fails_with_a_transport_error(HttpTransportType transport)
    {
        var failure = await Assert.ThrowsAsync<AggregateException>(
            () => HubClient.ConnectAsync($"{fleet.Manager}/test", configure: options => options.Transports = transport));

        Assert.Contains("WebSockets failed: The transport is disabled by the client.", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_can_skip_negotiation_at_a_worker()
    {
        await using var client = await HubClient.ConnectAsync(
            $"{fleet.Worker(1)}/test", configure: options => (options.SkipNegotiation, options.Transports) = (true, HttpTransportType.WebSockets));

        Assert.StartsWith("worker-2~", await client.CallAsync<string>("Id"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_second_connection_cannot_take_the_id_of_an_open_one()
    {
        using var response = await SendAsync(HttpMethod.Post, $"{fleet.Worker(0)}/test/negotiate?negotiateVersion=1");
        var reply = await response.Content.ReadFromJsonAsync<JsonElement>();
        var (id, token) = (reply.GetProperty("connectionId").GetString(), reply.GetProperty("connectionToken").GetString());
        using var first = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test?id={token}");
        using var withId = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test?id={id}");

        var failure = await Assert.ThrowsAsync<WebSocketException>(() => RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test?id={token}"));

        Assert.Contains("409", failure.Message, StringComparison.Ordinal);
        Assert.Equal(id, await first.CallAsync("Id"));
        Assert.NotEqual(id, await withId.CallAsync("Id"));
    }

    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, string url, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(method, url);
        foreach (var (name, value) in headers)
            request.Headers.Add(name, value);
        return await _http.SendAsync(request);
    }
}
