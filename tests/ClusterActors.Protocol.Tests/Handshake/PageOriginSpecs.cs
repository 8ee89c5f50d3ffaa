using System.Text;
using ClusterActors.Protocol.Handshake;

namespace ClusterActors.Protocol.Tests.Handshake;

/// <summary>Which requests a foreign page may have sent straight to port 9090 of the machine that its browser runs on.</summary>
public class PageOriginSpecs
{
    [Theory]
    [InlineData("https://evil.example", "127.0.0.1:9090", true)]
    [InlineData("http://evil.example:9090", "localhost:9090", true)]
    [InlineData("http://10.0.0.7", "[::1]:9090", true)]
    [InlineData("http://localhost.evil.example", "127.0.0.1:9090", true)]
    [InlineData("http://127.0.0.1.evil.example", "127.0.0.1:9090", true)]
    [InlineData("https://evil.example", "0.0.0.0:9090", true)] // browsers reach this machine by it
    [InlineData("https://evil.example", "localhost:8080", true)] // through a tunnel of ssh
    [InlineData("http://evil.example", "evil.example:9090", true)] // a name that was made to point here
    [InlineData("http://evil.example:9090", "evil.example.:9090", true)]
    [InlineData("null", "127.0.0.1:9090", true)] // from the disk, or in a sandbox
    [InlineData("http://localhost:3000", "127.0.0.1:9090", false)] // pages of this machine
    [InlineData("http://127.0.0.1:9090", "127.0.0.1:9090", false)]
    [InlineData("https://LOCALHOST", "localhost:9090", false)]
    [InlineData("http://[::1]:3000", "localhost:9090", false)]
    [InlineData("http://app.localhost:3000", "localhost:9090", false)]
    [InlineData("http://0.0.0.0:8000", "localhost:9090", false)] // as python -m http.server prints it
    [InlineData("https://chat.example.com", "chat.example.com", false)] // behind a proxy that passes on Host
    [InlineData("https://www.example.com", "chat.example.com", false)]
    [InlineData("https://chat.example.com:9090", "chat.example.com:9090", false)] // also on the same port: no such page may use ws:// there
    [InlineData("http://chat.example.com", "chat.example.com", false)]
    [InlineData("https://chat.example.com", "backend", false)] // nginx names its upstream
    [InlineData("capacitor://localhost", "127.0.0.1:9090", false)] // an application with a browser inside
    [InlineData("chrome-extension://abcdef", "127.0.0.1:9090", false)]
    [InlineData("file://", "127.0.0.1:9090", false)]
    public void A_foreign_page_is_detected_from_the_Origin_and_Host_headers(string origin, string host, bool isForeign) =>
        Assert.Equal(isForeign, new PageOrigin(origin, host, IsForwarded: false).IsForeignOn(9090));

    [Theory]
    [InlineData("Connection: Upgrade", true)] // Chromium, Safari
    [InlineData("Connection: keep-alive, Upgrade", true)] // Firefox
    [InlineData("Connection: upgrade", false)] // nginx, as its manual sets it up
    [InlineData("Connection: Upgrade\r\nX-Forwarded-For: 10.0.0.7", false)]
    [InlineData("Connection: Upgrade\r\nx-real-ip: 10.0.0.7", false)]
    [InlineData("Connection: Upgrade\r\nForwarded: for=10.0.0.7", false)]
    [InlineData("Connection: Upgrade\r\nVia: 1.1 proxy", false)]
    [InlineData("Connection: Upgrade\r\nX-Forwarded: 1", true)]
    public void A_request_forwarded_by_a_proxy_is_not_treated_as_a_foreign_page(string headers, bool isForeign)
    {
        var request = "GET / HTTP/1.1\r\nHost: 127.0.0.1:9090\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n" +
            $"Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nOrigin: https://chat.example.com\r\n{headers}\r\n\r\n";

        WebSocketUpgradeReader.TryRead(Encoding.ASCII.GetBytes(request), 1000, out var upgrade, out _, out _);

        Assert.Equal(isForeign, upgrade!.Page!.IsForeignOn(9090));
    }
}
