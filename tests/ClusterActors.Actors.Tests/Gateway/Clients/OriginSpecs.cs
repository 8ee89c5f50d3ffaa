using ClusterActors.Actors.Tests.Harness;

namespace ClusterActors.Actors.Tests.Gateway.Clients;

/// <summary>Web pages and business ports that are open on loopback only (PROTOCOL.md section 7).</summary>
public class OriginSpecs
{
    private const string Foreign = "https://evil.example";

    [Theory]
    [InlineData("clustersSwitch = 0")]
    [InlineData("clustersRole = 2")] // its business port tells who the workers are, and gives leases
    public async Task A_foreign_origin_is_refused_and_local_origins_are_accepted(string role)
    {
        await using var node = await TestNode.StartAsync(role);

        var refused = await UpgradeAsync(node, Foreign);
        Assert.StartsWith("HTTP/1.1 403 Forbidden\r\n", refused, StringComparison.Ordinal);
        Assert.Contains("is local, and pages of 'https://evil.example' may not connect. Add the origin to security.allowedOrigins", refused, StringComparison.Ordinal);
        await node.HasLoggedAsync("is local, and pages of 'https://evil.example' may not connect");

        Assert.StartsWith("HTTP/1.1 101 ", await UpgradeAsync(node, "null"), StringComparison.Ordinal); // docs/browser-client.html
        Assert.StartsWith("HTTP/1.1 101 ", await UpgradeAsync(node, "http://localhost:3000"), StringComparison.Ordinal);
        Assert.StartsWith("HTTP/1.1 101 ", await UpgradeAsync(node, Foreign, "Connection: upgrade"), StringComparison.Ordinal); // by nginx
    }

    [Fact]
    public async Task Configured_allowed_origins_replace_the_default_list()
    {
        await using var node = await TestNode.StartAsync("clustersSwitch = 0, security.allowedOrigins = [\"https://Evil.example/\"]");

        Assert.StartsWith("HTTP/1.1 101 ", await UpgradeAsync(node, Foreign), StringComparison.Ordinal);
        Assert.StartsWith("HTTP/1.1 403 ", await UpgradeAsync(node, "null"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("security.allowedOrigins = \"*\"")]
    [InlineData("bind = any")] // whoever wants may reach it without a browser
    public async Task Any_origin_is_accepted_with_a_wildcard_or_a_public_bind_address(string setting)
    {
        await using var node = await TestNode.StartAsync($"clustersSwitch = 0, {setting}");

        Assert.StartsWith("HTTP/1.1 101 ", await UpgradeAsync(node, Foreign), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_request_from_a_foreign_origin_gets_403()
    {
        await using var node = await TestNode.StartAsync("clustersSwitch = 0, worker { handler = chat, page = on }");

        Assert.StartsWith("HTTP/1.1 403 ", await GetAsync("Host: 127.0.0.1\r\nOrigin: https://evil.example"), StringComparison.Ordinal);
        Assert.StartsWith("HTTP/1.1 200 ", await GetAsync("Host: 127.0.0.1"), StringComparison.Ordinal);

        async Task<string> GetAsync(string headers)
        {
            using var browser = await FramePeer.ConnectAsync(node.BusinessPort);
            await browser.Tcp.SendAsync(Wire.Ascii($"GET / HTTP/1.1\r\n{headers}\r\n\r\n"));
            return await browser.ReadToEndAsync();
        }
    }

    private static async Task<string> UpgradeAsync(TestNode node, string origin, string connection = "Connection: Upgrade")
    {
        using var browser = await FramePeer.ConnectAsync(node.BusinessPort);
        await browser.Tcp.SendAsync(Wire.Ascii(
            $"GET / HTTP/1.1\r\nHost: 127.0.0.1:{node.BusinessPort}\r\n{connection}\r\nUpgrade: websocket\r\nOrigin: {origin}\r\n" +
            "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n\r\n"));
        var head = await browser.ReadHeadAsync();
        return head.StartsWith("HTTP/1.1 101 ", StringComparison.Ordinal) ? head : head + await browser.ReadToEndAsync();
    }
}
