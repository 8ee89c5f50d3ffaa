using System.Text;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Tests.Handshake;

public class NegotiateRequestSpecs
{
    [Theory]
    [InlineData("/chat/negotiate?negotiateVersion=1", "10.0.0.1", null, "http://10.0.0.1:9090/chat?lease=L")]
    [InlineData("/negotiate", "fd00::1", null, "http://[fd00::1]:9090/?lease=L")]
    [InlineData("/a/b/Negotiate?x=1%262&useStatefulReconnect=true&lease=0123456789abcdef&y", "w", null, "http://w:9090/a/b?lease=L&x=1%262&y")]
    [InlineData("/chat/negotiate?x=1", "w", "wss://example.com/worker-1/", "https://example.com/worker-1/chat?lease=L&x=1")]
    [InlineData("/chat/negotiate?x=1", "w", "ws://example.com/?worker=1", "http://example.com/chat?worker=1&lease=L&x=1")]
    public void The_redirect_has_the_workers_address_the_hub_the_lease_and_the_clients_query(string target, string ip, string? url, string expected) =>
        Assert.Equal(expected, Read($"POST {target}").Negotiate!.UrlAt(new AllocationReply(ip, 9090, "node", "L", 10) { Url = url }));

    [Theory]
    [InlineData("", false)]
    [InlineData("Origin: https://a.example\r\n", false)]
    [InlineData("Origin: https://a.example\r\nX-Forwarded-For: 10.0.0.1\r\n", true)]
    [InlineData("Origin: https://a.example\r\nX-Forwarded-Proto: http\r\n", false)]
    [InlineData("X-Forwarded-Proto: https, http\r\n", true)]
    public void The_scheme_at_a_proxy_comes_from_its_header_or_from_the_page(string headers, bool isHttps) =>
        Assert.Equal(isHttps, Read("POST /chat/negotiate", headers).Negotiate!.IsForwardedHttps);

    [Theory]
    [InlineData("POST /chat", "", 405)]
    [InlineData("POST /renegotiate", "", 405)]
    [InlineData("PUT /chat/negotiate", "", 405)]
    [InlineData("GET /chat/negotiate", "", 426)]
    [InlineData("OPTIONS /chat/negotiate", "", 426)] // a health check
    [InlineData("POST /chat/negotiate?lease=!", "", 400)]
    [InlineData("POST /chat/negotiate", "Origin: http://a\u0001b\r\n", 400)]
    [InlineData("OPTIONS /chat/negotiate", "Origin: http://a\r\nAccess-Control-Request-Method: POST\r\nAccess-Control-Request-Headers: ä\r\n", 400)]
    public void Other_requests_are_not_taken_for_negotiate(string request, string headers, int status)
    {
        var refusal = Read(request, headers);

        Assert.Null(refusal.Negotiate);
        Assert.Equal(status, refusal.Status);
    }

    private static HttpRefusal Read(string request, string headers = "")
    {
        WebSocketUpgradeReader.TryRead(Encoding.UTF8.GetBytes($"{request} HTTP/1.1\r\nHost: h\r\n{headers}\r\n"), 1024, out _, out _, out var refusal);
        return refusal!;
    }
}
