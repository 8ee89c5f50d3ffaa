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
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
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
    private readonly int _port = FreePort.Next();

    private string Url => $"http://127.0.0.1:{_port}";

    public void Dispose()
    {
        _http.Dispose();
        _files.Dispose();
    }

    [Fact]
    public async Task A_standalone_node_applies_the_fallback_policy_and_a_custom_user_id()
    {
        using var host = Build(
            hubs =>
            {
                hubs.MapHub<TestHub>("/test").AllowAnonymous();
                hubs.MapHub<TypedHub>("/typed");
            },
            services => services.AddSingleton<IUserIdProvider, UserFromQuery>()
                .AddAuthorizationBuilder().SetFallbackPolicy(new AuthorizationPolicyBuilder().RequireAuthenticatedUser().Build()));
        var hub = host.Services.GetRequiredService<IHubContext<TestHub>>();
        Assert.Contains("has not started", (await Assert.ThrowsAsync<InvalidOperationException>(() => hub.Clients.All.SendAsync("on", "early"))).Message, StringComparison.Ordinal);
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
    public async Task A_node_that_is_manager_and_worker_serves_clients_before_its_election_and_allocates_them_after_it()
    {
        var cluster = FreePort.Next();
        using var host = Build(HubFleet.MapHubs, null, "clustersSwitch=1", "clustersRole=3", $"clustersPort={cluster}", $"clustersServer:0=127.0.0.1:{cluster}");
        await host.StartAsync();
        await using var early = await HubClient.ConnectAsync($"{Url}/test");

        JsonElement url;
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (!(await NegotiateAsync("/test/negotiate?a=1&negotiateVersion=1")).TryGetProperty("url", out url))
            await Task.Delay(20, limit.Token);
        await using var client = await HubClient.ConnectAsync($"{Url}/test");

        Assert.Matches($@"^{Url}/test\?lease=[\w-]+&a=1$", url.GetString());
        Assert.Equal(client.Id, await client.CallAsync<string>("Id"));
        await host.StopAsync();
    }

    [Fact]
    public async Task Cookies_count_only_for_listed_pages_and_an_expired_ticket_can_close_the_connection()
    {
        using var host = Build(
            hubs => hubs.MapHub<SecureHub>("/secure", options => options.CloseOnAuthenticationExpiration = true),
            services => services.AddAuthentication("cookie").AddScheme<AuthenticationSchemeOptions, CookieScheme>("cookie", null),
            "security:allowedOrigins:0=*",
            "security:allowedOrigins:1=https://shop.example");
        await host.StartAsync();

        await using var listed = await ConnectAsync("https://shop.example", "ann");
        await using var own = await ConnectAsync(Url, "bo");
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
    public async Task The_tokens_of_the_node_satisfy_a_hub_without_any_authentication_scheme_and_the_hub_pings()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        await using var worker = await TestWorker.StartAsync<HubHandler>(
            services => services.AddHubHandler(hubs => hubs.MapHub<SecureHub>("/secure")).AddSignalR(options => options.KeepAliveInterval = TimeSpan.FromMilliseconds(1)),
            clock: null,
            "connection.handshakeTimeout=1m",
            $"tokens.keys=\"{_files.Write("issuer.pem", key.ExportSubjectPublicKeyInfoPem()).Replace('\\', '/')}\"");
        var url = $"http://127.0.0.1:{worker.Port}/secure";

        await using var client = await HubClient.ConnectAsync(url, TestToken.Of("ann", key));
        using var idle = await RawHubClient.ConnectAsync($"{url}?access_token={TestToken.Of("bo", key)}");

        Assert.Equal("ann", await client.CallAsync<string>("User"));
        Assert.Equal("""{"type":6}""", (await idle.ReceiveAsync()).GetRawText());
    }

    [Fact]
    public async Task A_worker_without_hubs_says_so()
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

    private async Task<JsonElement> NegotiateAsync(string target)
    {
        using var response = await _http.PostAsync(new Uri(Url + target), null);
        return await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
    }

    // The container validates its services, as it does in development.
    private IHost Build(Action<HubMap> map, Action<IServiceCollection>? services, params string[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.ConfigureContainer(new DefaultServiceProviderFactory(new ServiceProviderOptions { ValidateOnBuild = true, ValidateScopes = true }));
        builder.Configuration.AddCommandLine(
        [
            .. new[] { "clustersSwitch=0", "host=127.0.0.1", $"port={_port}", "akkaMember=off", "akkaPort=0", $"dataDirectory={_files.Root}", "connection:handshakeTimeout=1m" }
                .Concat(settings).Select(setting => $"ClusterActors:{setting}"),
        ]);
        HubFleet.AddServices(builder.Services, new HubEvents());
        services?.Invoke(builder.Services);
        builder.Services.AddClusterActorsHubs(builder.Configuration, map);
        return builder.Build();
    }
}
