using System.Text;
using ClusterActors.Protocol.Handshake;

namespace ClusterActors.Protocol.Tests.Handshake;

/// <summary>What the headers of a request say about the page that has made it.</summary>
public class PageOriginSpecs
{
    [Theory]
    [InlineData("https://evil.example", "127.0.0.1:9090", false)]
    [InlineData("http://10.0.0.7", "[::1]:9090", false)]
    [InlineData("http://localhost.evil.example", "127.0.0.1:9090", false)]
    [InlineData("http://127.0.0.1.evil.example", "127.0.0.1:9090", false)]
    [InlineData("null", "127.0.0.1:9090", false)] // from the disk, or in a sandbox
    [InlineData("http://localhost:3000", "chat.example.com", false)]
    [InlineData("http://localhost:3000", "127.0.0.1:9090", true)]
    [InlineData("https://LOCALHOST", "localhost:9090", true)]
    [InlineData("http://[::1]:3000", "localhost:9090", true)]
    [InlineData("http://app.localhost:3000", "localhost:9090", true)]
    [InlineData("http://0.0.0.0:8000", "localhost:9090", true)] // as python -m http.server prints it
    public void A_page_is_local_if_it_and_the_requested_host_are_on_the_browsers_machine(string origin, string host, bool isLocal) =>
        Assert.Equal(isLocal, new PageOrigin(origin, host, IsForwarded: false).IsLocal);

    [Theory]
    [InlineData("HTTPS://a.example", true)]
    [InlineData("http://a.example", true)]
    [InlineData("null", true)]
    [InlineData("capacitor://localhost", false)] // an application with a browser inside
    [InlineData("chrome-extension://abcdef", false)]
    [InlineData("file://", false)]
    public void Only_the_origins_of_HTTP_and_the_opaque_one_can_belong_to_a_site(string origin, bool isOfSite) =>
        Assert.Equal(isOfSite, new PageOrigin(origin, "127.0.0.1:9090", IsForwarded: false).IsOfSite);

    [Theory]
    [InlineData("http://evil.example", "evil.example:9090", true)]
    [InlineData("http://evil.example:9090", "evil.example.:9090", true)]
    [InlineData("https://chat.example.com:9090", "chat.example.com:9090", false)] // no such page may use ws:// there
    [InlineData("http://10.0.0.7", "10.0.0.7:9090", false)]
    [InlineData("http://[fd00::7]", "[fd00::7]:9090", false)]
    [InlineData("http://app.localhost", "app.localhost:9090", false)]
    public void Only_an_unencrypted_page_of_a_DNS_name_may_be_rebound(string origin, string host, bool mayBeRebound) =>
        Assert.Equal(mayBeRebound, new PageOrigin(origin, host, IsForwarded: false).MayBeRebound);

    [Theory]
    [InlineData("Connection: Upgrade", true)] // Chromium, Safari
    [InlineData("Connection: keep-alive, Upgrade", true)] // Firefox
    [InlineData("Connection: upgrade", false)] // nginx, as its manual sets it up
    [InlineData("Connection: Upgrade\r\nX-Forwarded-For: 10.0.0.7", false)]
    [InlineData("Connection: Upgrade\r\nx-real-ip: 10.0.0.7", false)]
    [InlineData("Connection: Upgrade\r\nForwarded: for=10.0.0.7", false)]
    [InlineData("Connection: Upgrade\r\nVia: 1.1 proxy", false)]
    [InlineData("Connection: Upgrade\r\nX-Forwarded: 1", true)]
    public void A_request_forwarded_by_a_proxy_is_not_taken_for_DNS_rebinding(string headers, bool mayBeRebound)
    {
        var request = "GET / HTTP/1.1\r\nHost: chat.example.com\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n" +
            $"Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nOrigin: http://chat.example.com\r\n{headers}\r\n\r\n";

        WebSocketUpgradeReader.TryRead(Encoding.ASCII.GetBytes(request), 1000, out var upgrade, out _, out _);

        Assert.Equal(mayBeRebound, upgrade!.Page!.MayBeRebound);
    }
}
