using ClusterActors.Actors.Tests.Harness;

namespace ClusterActors.Actors.Tests.Gateway.Clients;

/// <summary>Which web pages may use a client port (PROTOCOL.md section 7).</summary>
public class OriginSpecs
{
    private const string Foreign = "https://evil.example";
    private const string Proxied = "chat.example.com\r\nX-Forwarded-For: 10.1.1.1";

    [Theory]
    [InlineData("clustersSwitch = 0")]
    [InlineData("clustersSwitch = 0, bind = any")]
    [InlineData("clustersRole = 2")] // its client port tells who the workers are, and gives leases
    public async Task By_default_only_pages_of_the_requested_host_or_of_this_machine_connect(string settings)
    {
        await using var node = await TestNode.StartAsync(settings);

        await AssertStatusesAsync(
            node,
            (Foreign, "127.0.0.1:9090", 403),
            ("null", "127.0.0.1:9090", 403), // a sandboxed frame of any site
            ("null", Proxied, 403),
            (Foreign, Proxied, 403),
            (Foreign, "chat.example.com", 403), // behind a proxy that adds no header
            ("https://www.example.com", Proxied, 403),
            ("https://chat.example.com.evil.example", Proxied, 403),
            ("http://10.0.0.8:9090", "10.0.0.7:9090", 403),
            ("http://localhost:3000", "10.0.0.7:9090", 403), // a page of the visitor's machine
            ("http://localhost:3000", "127.0.0.1:9090", 101),
            ("http://10.0.0.7:9090", "10.0.0.7:9090", 101),
            ("http://10.0.0.7", "10.0.0.7:9090", 101),
            ("https://chat.example.com", Proxied, 101),
            ("http://chat.example.com", Proxied, 101),
            ("https://chat.example.com", "chat.example.com:443", 101),
            ("file://", "10.0.0.7:9090", 101)); // no site can send it, and libraries for devices do
    }

    [Fact]
    public async Task A_refusal_names_the_origin_and_the_setting()
    {
        const string Reason = "Pages of 'https://evil.example' may not connect to '127.0.0.1:9090'. Add the origin to security.allowedOrigins";
        await using var node = await TestNode.StartAsync("clustersSwitch = 0");

        Assert.Contains(Reason, await UpgradeAsync(node, Foreign, "127.0.0.1:9090"), StringComparison.Ordinal);
        await node.HasLoggedAsync(Reason);
    }

    [Theory]
    [InlineData("loopback")]
    [InlineData("any")]
    public async Task Listed_origins_connect_directly_and_through_a_proxy_and_others_do_not(string bind)
    {
        await using var node = await TestNode.StartAsync($"clustersSwitch = 0, bind = {bind}, security.allowedOrigins = [\"https://Shop.example/\", \"null\"]");

        await AssertStatusesAsync(
            node,
            ("https://shop.example", "127.0.0.1:9090", 101),
            ("https://shop.example", Proxied, 101),
            ("null", "127.0.0.1:9090", 101),
            (Foreign, Proxied, 403));
    }

    [Fact]
    public async Task Any_origin_is_accepted_with_a_wildcard()
    {
        await using var node = await TestNode.StartAsync("clustersSwitch = 0, security.allowedOrigins = \"*\"");

        await AssertStatusesAsync(node, (Foreign, "127.0.0.1:9090", 101), ("null", Proxied, 101));
    }

    [Theory]
    [InlineData("bind = loopback", 403)]
    [InlineData("bind = any, security.openData = on", 403)] // a container whose port is published on loopback
    [InlineData("bind = any", 101)]
    [InlineData("host = node.example, security.openData = on", 101)]
    [InlineData("security.trustedProxies = \"10.0.0.7\"", 101)]
    public async Task A_site_that_points_its_name_at_a_local_port_is_refused(string settings, int status)
    {
        await using var node = await TestNode.StartAsync($"clustersSwitch = 0, {settings}");

        await AssertStatusesAsync(node, ("http://node.example:9090", "node.example:9090", status));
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

    private static async Task AssertStatusesAsync(TestNode node, params (string Origin, string Host, int Status)[] expected)
    {
        foreach (var each in expected)
            Assert.Equal(each, each with { Status = int.Parse((await UpgradeAsync(node, each.Origin, each.Host)).Split(' ')[1], provider: null) });
    }

    private static async Task<string> UpgradeAsync(TestNode node, string origin, string host)
    {
        using var browser = await FramePeer.ConnectAsync(node.BusinessPort);
        await browser.Tcp.SendAsync(Wire.Ascii(
            $"GET / HTTP/1.1\r\nHost: {host}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nOrigin: {origin}\r\n" +
            "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n\r\n"));
        var head = await browser.ReadHeadAsync();
        return head.StartsWith("HTTP/1.1 101 ", StringComparison.Ordinal) ? head : head + await browser.ReadToEndAsync();
    }
}
