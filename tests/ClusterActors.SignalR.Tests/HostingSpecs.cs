using System.Net;
using System.Net.Http.Json;
using System.Net.WebSockets;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Text.Encodings.Web;
using System.Text.Json;
using ClusterActors.Actors.Worker;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ClusterActors.SignalR.Tests;

/// <summary>Single nodes, in a host as the manual builds it.</summary>
public sealed class HostingSpecs : IDisposable
{
    private sealed class UserFromQuery : IUserIdProvider
    {
        public string? GetUserId(HubConnectionContext connection) => connection.GetHttpContext()!.Request.Query["name"];
    }

    /// <summary>Accepts the cookie <c>user</c>. Its ticket has already expired if the user is <c>brief</c>.</summary>
    private sealed class CookieScheme(IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logs, UrlEncoder encoder)
        : AuthenticationHandler<AuthenticationSchemeOptions>(options, logs, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync() => Task.FromResult(Request.Cookies["user"] is not { } user
            ? AuthenticateResult.NoResult()
            : AuthenticateResult.Success(new AuthenticationTicket(
                new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.NameIdentifier, user)], Scheme.Name)),
                new AuthenticationProperties { ExpiresUtc = user == "brief" ? DateTimeOffset.UnixEpoch : null },
                Scheme.Name)));
    }

    private sealed class Echo : IAsyncBusinessHandler
    {
        public ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation) => default;
    }

    private readonly TemporaryFiles _files = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseCookies = false });
    private readonly HubHost _hosts = new();

    private string Url => _hosts.Url;

    public void Dispose()
    {
        _http.Dispose();
        _files.Dispose();
        _hosts.Dispose();
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_standalone_node_applies_the_fallback_policy_and_a_custom_user_id()
    {
        using var host = _hosts.Build(
            hubs =>
            {
                hubs.MapHub<TestHub>("/test").AllowAnonymous();
                hubs.MapHub<TypedHub>("/typed");
            },
            services => services.AddSingleton<IUserIdProvider, UserFromQuery>()
                .AddAuthorizationBuilder().SetFallbackPolicy(new AuthorizationPolicyBuilder().RequireAuthenticatedUser().Build()));
        var hub = host.Services.GetRequiredService<IHubContext<TestHub>>();
        await host.StartAsync();

        var refused = await Assert.ThrowsAsync<HttpRequestException>(() => HubClient.ConnectAsync($"{Url}/typed"));
        await using var known = await HubClient.ConnectAsync($"{Url}/typed?name=bo", HubFleet.TokenOf("ann"));
        await using var anonymous = await HubClient.ConnectAsync($"{Url}/test?name=cy");
        await anonymous.CallAsync("Join", anonymous.Id, "red");
        await hub.Clients.User("cy").SendAsync("on", "hello");

        Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);
        Assert.Equal("bo", await known.CallAsync<string>("User"));
        Assert.Equal("hello", await anonymous.ReceiveAsync());
        Assert.Equal(["cy"], (await host.Services.GetRequiredService<IHubPresence<TestHub>>().GetMembersAsync("red")).Users);
        await host.StopAsync();
        await host.Services.GetRequiredService<HubEvents>().WaitForAsync($"disconnected {anonymous.Id}");
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_node_that_is_manager_and_worker_serves_clients_without_a_redirect_and_allocates_them_after_its_election()
    {
        var cluster = FreePort.Next();
        using var host = _hosts.Build(HubFleet.MapHubs, null, "clustersSwitch=1", "clustersRole=3", $"clustersPort={cluster}", $"clustersServer:0=127.0.0.1:{cluster}");
        await host.StartAsync();

        // After the election the token carries a lease, without which a rebalance would not move the client.
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (await ConnectAsync() is var token && !token.Contains('.', StringComparison.Ordinal))
            await Task.Delay(50, limit.Token);
        using var proxied = new HttpRequestMessage(HttpMethod.Post, $"{Url}/test/negotiate") { Headers = { { "X-Forwarded-For", "192.0.2.7" } } };
        using var response = await _http.SendAsync(proxied);

        Assert.False((await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>()).TryGetProperty("url", out _));
        await host.StopAsync();

        async Task<string> ConnectAsync()
        {
            await using var client = await HubClient.ConnectAsync($"{Url}/test");
            Assert.Equal(client.Id, await client.CallAsync<string>("Id"));
            Assert.Null(await client.CallAsync<string?>("Query", "lease"));
            return await client.CallAsync<string>("Query", "id");
        }
    }

    [Theory]
    [InlineData("127.0.0.1", "https 192.0.2.1")]
    [InlineData("10.0.0.7", "http 127.0.0.1")]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_hub_request_is_fully_populated_and_uses_forwarded_headers_only_from_a_trusted_proxy(string trusted, string expected)
    {
        using var host = _hosts.Build(HubFleet.MapHubs, null, $"security:trustedProxies:0={trusted} x-forwarded-for");
        await host.StartAsync();
        using var client = await RawHubClient.ConnectAsync($"{Url}/test?a=1", ("X-Forwarded-For", "192.0.2.1"), ("X-Forwarded-Proto", "https"));
        var id = await client.CallAsync("Id");

        Assert.Equal($"{expected} 127.0.0.1:{_hosts.Port} True 101 True True", await client.CallAsync("Request"));
        await client.SendAsync(new { type = 1, invocationId = "1", target = "SetCookie", arguments = Array.Empty<int>() });
        Assert.True((await client.ReceiveAsync()).TryGetProperty("error", out _));
        await client.SendAsync(new { type = 1, target = "AbortRequest", arguments = Array.Empty<int>() });
        await _hosts.Events.WaitForAsync($"disconnected {id}");
        await _hosts.Events.WaitForAsync("completed ?a=1");
        await host.StopAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_web_application_is_warned_that_its_middleware_does_not_protect_the_hubs(bool isWeb)
    {
        using var host = _hosts.Build(hubs => hubs.MapHub<SecureHub>("/secure"), isWeb ? services => services.AddSingleton<IServer>(_ => null!) : null);

        await host.StartAsync();

        Assert.Equal(isWeb ? 1 : 0, _hosts.Warnings.Count(line => line.Contains("middleware neither runs for nor protects the hubs /secure", StringComparison.Ordinal)));
        await host.StopAsync();
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_client_timeout_does_not_close_a_client_whose_pings_wait_during_a_large_reply()
    {
        var timeout = TimeSpan.FromSeconds(2);
        using var host = _hosts.Build(HubFleet.MapHubs, services => services.PostConfigure<HubOptions>(options => options.ClientTimeoutInterval = timeout));
        await host.StartAsync();
        using var client = await RawHubClient.ConnectAsync($"{Url}/test");
        await client.SendAsync(new { type = 6 }, new { type = 1, invocationId = "1", target = "Large", arguments = new List<int> { 24_000_000 } });
        await client.WaitForMessageAsync();

        // The pause is the behaviour under test.
        await client.SendAsync(new { type = 6 });
        await Task.Delay(2 * timeout);

        // The timeout runs again once the reply is sent, and parsing the reply can take longer.
        await client.SendAsync(new { type = 1, invocationId = "2", target = "Echo", arguments = new List<string> { "still here" } });

        Assert.Equal(24_000_000, (await client.ReceiveAsync()).GetProperty("result").GetString()!.Length);
        Assert.Equal("still here", (await client.ReceiveAsync()).GetProperty("result").GetString());
        await host.StopAsync();
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Cookies_authenticate_only_listed_or_same_host_origins_and_an_expired_ticket_closes_the_connection()
    {
        using var host = _hosts.Build(
            hubs => hubs.MapHub<SecureHub>("/secure", options => options.CloseOnAuthenticationExpiration = true),
            services => services.AddAuthentication("cookie").AddScheme<AuthenticationSchemeOptions, CookieScheme>("cookie", null),
            "security:allowedOrigins:0=*",
            "security:allowedOrigins:1=https://shop.example");
        await host.StartAsync();

        await using var listed = await ConnectAsync("https://shop.example", "ann");
        await using var own = await ConnectAsync("http://127.0.0.1:5000", "bo");
        var other = await Assert.ThrowsAsync<HttpRequestException>(() => ConnectAsync("https://other.example", "ann"));

        Assert.Equal(("ann", "bo"), (await listed.CallAsync<string>("User"), await own.CallAsync<string>("User")));
        Assert.Equal(HttpStatusCode.Unauthorized, other.StatusCode);
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Cookie", "user=brief");
        await socket.ConnectAsync(new Uri($"ws{Url[4..]}/secure"), default);
        Assert.Contains("expired", (await socket.ReceiveAsync(new byte[100], default).WaitAsync(Eventually.Limit)).CloseStatusDescription, StringComparison.Ordinal);
        await host.StopAsync();

        Task<HubClient> ConnectAsync(string origin, string user) => HubClient.ConnectAsync($"{Url}/secure", configure: options =>
        {
            options.Headers["Origin"] = origin;
            options.Cookies.Add(new Uri(Url), new Cookie("user", user));
        });
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_tokens_of_the_node_satisfy_a_hub_without_any_authentication_scheme_and_the_hub_pings()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        await using var worker = await TestWorker.StartAsync<HubHandler>(
            services => services.AddHubHandler(hubs => hubs.MapHub<SecureHub>("/secure")).AddSignalR(options => options.KeepAliveInterval = TimeSpan.FromMilliseconds(1)),
            clock: null,
            "connection.handshakeTimeout=1m",
            TestToken.AudienceSetting,
            $"tokens.keys=\"{_files.Write("issuer.pem", key.ExportSubjectPublicKeyInfoPem()).Replace('\\', '/')}\"");
        var url = $"http://127.0.0.1:{worker.Port}/secure";

        await using var client = await HubClient.ConnectAsync(url, TestToken.Of("ann", key));
        using var idle = await RawHubClient.ConnectAsync($"{url}?access_token={TestToken.Of("bo", key)}");

        Assert.Equal("ann", await client.CallAsync<string>("User"));
        Assert.Equal("""{"type":6}""", (await idle.ReceiveAsync()).GetRawText());
    }

    [Fact]
    public async Task Negotiate_at_a_worker_without_hubs_returns_404_with_a_hint()
    {
        await using var worker = await TestWorker.StartAsync<Echo>();

        // Without a lease, this node would first reply as a manager.
        using var response = await _http.PostAsync(new Uri($"http://127.0.0.1:{worker.Port}/chat/negotiate?lease=any"), null);

        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
        Assert.Contains("AddClusterActorsHubs", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/rooms/{id}", "must be a literal")]
    [InlineData("/a b", "must be a literal")]
    [InlineData("TEST/", "already mapped to TestHub")]
    public void A_bad_path_is_refused_when_it_is_mapped(string path, string message) => Assert.Contains(
        message,
        Assert.Throws<ArgumentException>(() => new ServiceCollection().AddHubHandler(HubFleet.MapHubs).AddHubHandler(hubs => hubs.MapHub<SecureHub>(path))).Message,
        StringComparison.Ordinal);

    [Fact]
    public void A_map_without_hubs_or_without_WebSockets_is_refused()
    {
        Assert.Throws<ArgumentException>(() => new ServiceCollection().AddHubHandler(_ => { }));
        Assert.Throws<ArgumentException>(
            () => new ServiceCollection().AddHubHandler(hubs => hubs.MapHub<SecureHub>("/", options => options.Transports = HttpTransportType.LongPolling)));
    }
}
