using System.Net;
using ClusterActors.Actors.Configuration;
using ClusterActors.TestSupport;
using ClusterActors.Web.Tests.Harness;

namespace ClusterActors.Web.Tests.Http;

/// <summary>The requests of a browser at https://ops.example.com, as reverse proxies pass them on.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class BehindProxySpecs
{
    private const string Secret = "a-secret-for-this-test";
    private const string SignIn = $$"""{"secret":"{{Secret}}"}""";
    private const string Origin = "Origin: https://ops.example.com";

    private static readonly string[] Forwarded =
        ["X-Forwarded-For: 1.1.1.1, 203.0.113.7", "X-Forwarded-Proto: https", "X-Forwarded-Host: ops.example.com"];

    [Fact]
    public async Task A_public_name_works_whether_the_proxy_keeps_or_replaces_Host()
    {
        await using var node = await StartAsync("http.publicNames=[OPS.example.com]");

        Assert.Equal(HttpStatusCode.OK, await SignInAsync(node, "Host: ops.example.com", Origin));
        Assert.Equal(HttpStatusCode.OK, await SignInAsync(node, "Host: ops.example.com", Origin + ":8443"));
        Assert.Equal(HttpStatusCode.MisdirectedRequest, await SignInAsync(node, "Host: other.example.com"));
        Assert.Equal(HttpStatusCode.Forbidden, await SignInAsync(node, "Host: ops.example.com", "Origin: https://other.example.com"));
        Assert.Equal(HttpStatusCode.Forbidden, await SignInAsync(node, Origin + ":8443", "Sec-Fetch-Site: same-site"));
        using var replaced = await node.SendAsync("POST", "/api/v1/session", SignIn, Origin);
        Assert.Contains("; secure", Assert.Single(replaced.Headers.GetValues("Set-Cookie")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("127.0.0.0/8 x-forwarded-for")]
    public async Task A_trusted_proxy_supplies_address_scheme_and_name(string entry)
    {
        await using var node = await StartAsync($"security.trustedProxies=\"{entry}\"");

        using var signedIn = await node.SendAsync("POST", "/api/v1/session", SignIn, [Origin, .. Forwarded]);
        Assert.StartsWith("__Host-", Assert.Single(signedIn.Headers.GetValues("Set-Cookie")), StringComparison.Ordinal);
        Assert.Equal("203.0.113.7", await LoggedAddressAsync(node));

        // Forwarded headers do not weaken the protection against DNS rebinding.
        Assert.Equal(HttpStatusCode.MisdirectedRequest, await SignInAsync(node, "Host: other.example.com", "X-Forwarded-Host: localhost"));
        Assert.Equal(HttpStatusCode.Forbidden, await SignInAsync(node, ["Origin: http://ops.example.com", .. Forwarded]));
        Assert.Equal(HttpStatusCode.Forbidden, await SignInAsync(node, ["Origin: https://other.example.com", .. Forwarded]));
    }

    [Theory]
    [InlineData("10.0.0.0/8")]
    [InlineData("127.0.0.0/8, 127.0.0.1 proxy-protocol")]
    public async Task Forwarded_headers_of_other_peers_are_ignored(string entries)
    {
        await using var node = await StartAsync($"security.trustedProxies=\"{entries}\"");

        Assert.Equal(HttpStatusCode.Forbidden, await SignInAsync(node, [Origin, .. Forwarded]));
        Assert.Equal("127.0.0.1", await LoggedAddressAsync(node));
    }

    [Fact]
    public async Task A_published_port_without_a_secret_accepts_no_commands()
    {
        await using var node = await WebNode.StartAsync("http.publicNames=[ops.example.com]");

        using var view = await node.SendAsync("GET", "/api/v1/log", null, "Host: ops.example.com");
        using var command = await node.SendAsync("POST", "/api/v1/log", """{"part":"manager","level":"debug"}""", "Host: ops.example.com");

        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.Unauthorized), (view.StatusCode, command.StatusCode));
    }

    [Theory]
    [InlineData("https://ops.example.com")]
    [InlineData("ops.example.com:8443")]
    [InlineData("*.example.com")]
    [InlineData("büro.example.com")]
    public void A_public_name_is_only_a_host_name(string name) => Assert.Contains(
        "without scheme, port or path",
        Assert.ThrowsAny<Exception>(() => ConfigurationLoader.Load(null, [$"http.publicNames=\"{name}\""])).Message,
        StringComparison.Ordinal);

    private static Task<WebNode> StartAsync(string setting) =>
        WebNode.StartAsync(files => [$"security.secretFile=\"{files.Write("secret", Secret)}\""], [setting]);

    private static async Task<HttpStatusCode> SignInAsync(WebNode node, params string[] headers)
    {
        using var response = await node.SendAsync("POST", "/api/v1/session", SignIn, headers);
        return response.StatusCode;
    }

    private static async Task<string> LoggedAddressAsync(WebNode node)
    {
        const string Line = "Refused a wrong secret over HTTP from ";
        using var refused = await node.SendAsync("POST", "/api/v1/session", """{"secret":"wrong-wrong-wrong-wrong"}""", Forwarded);
        await Eventually.HoldsAsync(() => node.Warnings.Any(line => line.Contains(Line, StringComparison.Ordinal)), "the refusal is logged");
        return node.Warnings.First(line => line.Contains(Line, StringComparison.Ordinal)).Split(Line)[1].Trim();
    }
}
