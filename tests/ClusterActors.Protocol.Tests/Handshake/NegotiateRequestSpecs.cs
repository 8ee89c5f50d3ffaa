using System.Text;
using System.Text.Json;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Tests.Handshake;

public class NegotiateRequestSpecs
{
    private static readonly AllocationReply Worker = new("127.0.0.1", 9101, "node", "L", 10);

    [Theory]
    [InlineData("/chat/negotiate?negotiateVersion=1", "10.0.0.1", null, "http://10.0.0.1:9090/chat?lease=L")]
    [InlineData("/negotiate", "fd00::1", null, "http://[fd00::1]:9090/?lease=L")]
    [InlineData("/a/b/Negotiate?x=1%262&useStatefulReconnect=true&clusteractors-lease=old&y", "w", null, "http://w:9090/a/b?lease=L&x=1%262&y")]
    [InlineData("/chat/negotiate?lease=flat%207&id=5&lease=b", "w", null, "http://w:9090/chat?clusteractors-lease=L&lease=flat%207&id=5&lease=b")]
    [InlineData("/chat/negotiate?x=1", "w", "wss://example.com/worker-1/", "https://example.com/worker-1/chat?lease=L&x=1")]
    [InlineData("/chat/negotiate?x=1", "w", "ws://example.com/?worker=1", "http://example.com/chat?worker=1&lease=L&x=1")]
    public void The_redirect_has_the_workers_address_the_hub_the_lease_and_the_clients_query(string target, string ip, string? url, string expected) =>
        Assert.Equal(expected, Read($"POST {target}").Negotiate!.UrlAt(new AllocationReply(ip, 9090, "node", "L", 10) { Url = url }));

    [Theory]
    [InlineData("h", "", "http")]
    [InlineData("h", "Origin: https://a.example\r\n", "https")] // a browser would block plain HTTP
    [InlineData("localhost:9090", "Origin: https://a.example\r\n", "http")]
    [InlineData("localhost", "Origin: https://a.example\r\nX-Forwarded-For: 10.0.0.1\r\n", "https")]
    [InlineData("h", "Origin: https://a.example\r\nX-Forwarded-Proto: http\r\n", "http")]
    [InlineData("h", "X-Forwarded-Proto: https, http\r\n", "https")]
    [InlineData("h", "X-Forwarded-Proto: wss\r\n", "https")]
    [InlineData("h", "Forwarded: for=10.0.0.1;Proto=\"https\", for=10.0.0.2\r\n", "https")]
    [InlineData("h", "Forwarded: for=10.0.0.1; proto=http\r\n", "http")]
    [InlineData("h", "Forwarded: for=10.0.0.1\r\n", "unknown")]
    [InlineData("h", "X-Forwarded-For: 10.0.0.1\r\n", "unknown")]
    [InlineData("h", "Origin: http://a.example\r\nVia: 1.1 proxy\r\n", "unknown")]
    public void The_scheme_at_a_proxy_comes_from_its_header_or_from_the_page(string host, string headers, string scheme) => Assert.Equal(
        scheme, Read("POST /chat/negotiate", headers, host).Negotiate! switch { { IsForwardedHttps: true } => "https", { IsSchemeUnknown: true } => "unknown", _ => "http" });

    [Theory]
    [InlineData("", "")]
    [InlineData("Authorization: bearer  a.b-c\r\n", "a.b-c")]
    [InlineData("Authorization: Bearer\r\n", "")]
    [InlineData("Authorization: Basic YTpi\r\n", null)]
    [InlineData("Authorization: Bearer added-by-a-proxy\r\nOrigin: https://a.example\r\n", null)]
    public void The_redirect_returns_the_bearer_token_only_to_non_browser_clients(string headers, string? expected)
    {
        var response = Encoding.UTF8.GetString(Bytes.Written(output => Read("POST /chat/negotiate", headers).Negotiate!.WriteRedirect(output, Worker)));

        var body = JsonElement.Parse(response.Split("\r\n\r\n")[1]);
        Assert.Equal(expected, body.TryGetProperty("accessToken", out var token) ? token.GetString() : null);
    }

    [Theory]
    [InlineData("localhost:9090", "http://localhost:9101/chat?lease=L")]
    [InlineData("127.0.0.1:9090", "http://127.0.0.1:9101/chat?lease=L")]
    public void The_redirect_keeps_the_loopback_host_name_that_the_page_used(string host, string expected) =>
        Assert.Equal(expected, Read("POST /chat/negotiate", "Origin: http://localhost:5000\r\n", host).Negotiate!.UrlAt(Worker));

    [Theory]
    [InlineData("lease=L&id=AAAAAAAAAAAAAAAAAAAAAA", "L")]
    [InlineData("clusteractors-lease=L&lease=own&lease=", "L")]
    [InlineData("lease=own&id=5&id=AAAAAAAAAAAAAAAAAAAAAA.L", "L")]
    [InlineData("lease=flat%207&id=AAAAAAAAAAAAAAAAAAAAAA", null)]
    [InlineData("id=file.txt", null)]
    public void The_WebSocket_claims_the_lease_of_its_negotiation_and_not_one_of_the_application(string query, string? lease)
    {
        var head = $"GET /chat?{query} HTTP/1.1\r\nHost: h\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";

        Assert.Equal(ReadStatus.Done, WebSocketUpgradeReader.TryRead(Encoding.UTF8.GetBytes(head), 1024, out var upgrade, out _, out _));
        Assert.Equal(lease, upgrade!.Lease);
    }

    [Theory]
    [InlineData("POST /chat", "", 405)]
    [InlineData("POST /renegotiate", "", 405)]
    [InlineData("PUT /chat/negotiate", "", 405)]
    [InlineData("GET /chat/negotiate", "", 426)]
    [InlineData("OPTIONS /chat/negotiate", "", 426)] // a health check
    [InlineData("POST /chat/negotiate", "Origin: http://a\u0001b\r\n", 400)]
    [InlineData("OPTIONS /chat/negotiate", "Origin: http://a\r\nAccess-Control-Request-Method: POST\r\nAccess-Control-Request-Headers: ä\r\n", 400)]
    public void Other_requests_are_not_treated_as_negotiate_requests(string request, string headers, int status)
    {
        var refusal = Read(request, headers);

        Assert.Null(refusal.Negotiate);
        Assert.Equal(status, refusal.Status);
    }

    private static HttpRefusal Read(string request, string headers = "", string host = "h")
    {
        WebSocketUpgradeReader.TryRead(Encoding.UTF8.GetBytes($"{request} HTTP/1.1\r\nHost: {host}\r\n{headers}\r\n"), 1024, out _, out _, out var refusal);
        return refusal!;
    }
}
