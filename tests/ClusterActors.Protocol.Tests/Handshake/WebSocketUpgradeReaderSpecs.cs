using System.Text;
using ClusterActors.Protocol.Handshake;

namespace ClusterActors.Protocol.Tests.Handshake;

public class WebSocketUpgradeReaderSpecs
{
    // RFC 6455 section 1.2, as a browser words it.
    private const string Example =
        "GET /chat?x=1&lease=tok_EN-9 HTTP/1.1\r\nHost: server.example.com\r\nConnection: keep-alive, Upgrade\r\nUpgrade: websocket\r\n" +
        "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nOrigin: http://example.com\r\nSec-WebSocket-Protocol: chat\r\nSec-WebSocket-Version: 13\r\n\r\n";

    private static (ReadStatus Status, WebSocketUpgrade? Upgrade, int Consumed, HttpRefusal? Refusal) Read(string text, int limit = WebSocketUpgrade.DefaultMaxBytes)
    {
        var status = WebSocketUpgradeReader.TryRead(Encoding.Latin1.GetBytes(text), limit, out var upgrade, out var consumed, out var refusal);
        return (status, upgrade, consumed, refusal);
    }

    private static string Change(string from, string to)
    {
        Assert.Contains(from, Example, StringComparison.Ordinal);
        return Example.Replace(from, to, StringComparison.Ordinal);
    }

    [Fact]
    public void The_example_of_RFC_6455_is_read_and_accepted()
    {
        var (status, upgrade, consumed, _) = Read(Example);

        Assert.Equal((ReadStatus.Done, Example.Length), (status, consumed));
        Assert.Equal(
            new WebSocketUpgrade("/chat", "server.example.com", "dGhlIHNhbXBsZSBub25jZQ==", "tok_EN-9", "http://example.com") { Subprotocol = "chat" },
            upgrade);
        Assert.Equal(
            "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n" +
            "Sec-WebSocket-Protocol: chat\r\n\r\n",
            Bytes.Text(w => WebSocketWriter.WriteAccept(w, upgrade!)));
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("Sec-WebSocket-Protocol: json\r\n", "json")]
    [InlineData("sec-websocket-protocol:  v2.json ,json\r\n", "v2.json")]                       // the first is what the client likes best
    [InlineData("Sec-WebSocket-Protocol: json\r\nSec-WebSocket-Protocol: xml\r\n", "json")]     // a list over two lines
    [InlineData("Sec-WebSocket-Protocol: , a/b, json\r\n", "json")]                             // a/b is invalid, and must not stand in an answer
    [InlineData("Sec-WebSocket-Protocol: TOKEN, json\r\n", "json")]
    [InlineData("Sec-WebSocket-Protocol: access_token, TOKEN\r\n", "access_token")]
    [InlineData("Sec-WebSocket-Protocol: TOKEN\r\n", "TOKEN")]                                  // a browser fails a connection without an answer
    public void The_first_subprotocol_that_is_no_access_token_is_chosen(string headers, string? chosen)
    {
        var token = "eyJhbGciOiJIUzI1NiJ9." + new string('x', 60);
        var text = Change("Sec-WebSocket-Protocol: chat\r\n", headers.Replace("TOKEN", token, StringComparison.Ordinal));

        Assert.Equal(chosen == "TOKEN" ? token : chosen, Read(text).Upgrade!.Subprotocol);
    }

    [Fact]
    public void A_partial_request_needs_more_input_and_trailing_bytes_are_not_consumed()
    {
        for (var length = 0; length < Example.Length; length++)
            Assert.Equal(ReadStatus.NeedMore, Read(Example[..length]).Status);
        Assert.Equal((ReadStatus.Done, Example.Length), (Read(Example + "\u0081\u0080").Status, Read(Example + "\u0081\u0080").Consumed));
    }

    public static TheoryData<string> Accepted =>
    [
        Change("Upgrade: websocket", "UPGRADE: WebSocket"),                          // names and tokens in any case
        Change("Upgrade: websocket", "Upgrade: foo/1, websocket"),                   // a list
        Change("Upgrade: websocket", "Upgrade: foo\r\nUpgrade:\twebsocket \t"),      // a list over two lines, white space
        Change("keep-alive, Upgrade", "upgrade"),
        Change("Connection: keep-alive, Upgrade", "Connection: keep-alive\r\nConnection: Upgrade"),
        Change("GET /chat", "GET http://server.example.com/chat"),                   // absolute form, RFC 9112 section 3.2.2
        Change("Origin: http://example.com", "X-Anything: ü\u00ff"),                 // obs-text in a value
        Change("Origin: http://example.com", "Content-Length: 0"),
        Change("GET /chat?x=1&lease=tok_EN-9", "GET http://server.example.com"),     // without a path
        Change("GET /chat?x=1&lease=tok_EN-9", "GET /gr\u00c3\u00bc\u00c3\u009fe"),   // UTF-8 without escapes, as curl sends it
        Change("HTTP/1.1", "HTTP/1.2"),                                              // a later minor version is understood (RFC 9110 section 2.5)
        Change("Origin: http://example.com", "Cookie: a=\u0001"),                    // nobody looks at it
        "\r\n" + Example,                                                            // RFC 9112 section 2.2
        Example.Replace("\r\n", "\n", StringComparison.Ordinal),                    // the same
    ];

    [Fact]
    public void A_request_with_32_KiB_of_cookies_is_accepted()
    {
        // What nginx takes by default: lines of up to 8 KiB, 33 KiB in all.
        var cookies = string.Concat(Enumerable.Range(0, 4).Select(i => $"Cookie: c{i}={new string('x', 8170)}\r\n"));
        var text = Change("Origin: http://example.com\r\n", cookies);

        Assert.InRange(text.Length, 32 * 1024, WebSocketUpgrade.DefaultMaxBytes);
        Assert.Equal((ReadStatus.Done, text.Length), (Read(text).Status, Read(text).Consumed));
    }

    [Theory]
    [MemberData(nameof(Accepted))]
    public void Valid_variations_of_the_upgrade_request_are_accepted(string text) => Assert.Null(Read(text).Refusal);

    [Theory]
    [InlineData("/", "/", null)]
    [InlineData("/?lease=A", "/", "A")]
    [InlineData("/a/b?x=1&y", "/a/b", null)]
    [InlineData("/a%20b?release=1", "/a%20b", null)] // another name that ends in lease
    public void Path_and_lease_come_from_the_target(string target, string path, string? lease)
    {
        var upgrade = Read(Change("/chat?x=1&lease=tok_EN-9", target)).Upgrade!;
        Assert.Equal((path, lease), (upgrade.Path, upgrade.Lease));
    }

    public static TheoryData<string, int, string> Refused => new()
    {
        { "GET / HTTP/1.1\r\nHost: h\r\n\r\n", 426, "This port speaks WebSocket" },                              // a plain page
        { "GET / HTTP/1.0\r\n\r\n", 426, "This port speaks WebSocket" },                                         // an old one, without Host
        { Change("HTTP/1.1", "HTTP/1.0"), 426, "uses HTTP/1.0" },                                             // 1.0 knows no upgrade
        { Change("Upgrade: websocket\r\n", ""), 426, "has no Upgrade header" },                         // a proxy that is not set up for it
        { Change("Connection: keep-alive, Upgrade\r\nUpgrade: websocket\r\n", "").Replace("/1.1", "/1.0", StringComparison.Ordinal), 426, "uses HTTP/1.0" },
        { "GET / HTTP/1.1\r\nHost: h\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n", 426, "This port speaks WebSocket" },  // curl --http2
        { Change("Upgrade: websocket", "Upgrade: xwebsocket"), 426, "has no Upgrade header" },         // a part is not the token
        { Change("Version: 13", "Version: 8"), 426, "version 13" },
        { Change("Sec-WebSocket-Version: 13\r\n", ""), 426, "version 13" },
        { Change("Version: 13", "Version: 013"), 426, "version 13" },
        { Change("GET", "POST"), 405, "POST is not supported" },
        { "HEAD / HTTP/1.1\r\nHost: h\r\n\r\n", 426, "This port speaks WebSocket" },
        { "OPTIONS * HTTP/1.1\r\nHost: h\r\n\r\n", 426, "This port speaks WebSocket" },
        { "GET / HTTP/1.1\r\n\r\n", 400, "There is no Host header" },
        { Change("HTTP/1.1", "HTTP/2.0"), 505, "HTTP/2.0 is not supported" },
        { Change("HTTP/1.1", "HTTP/1.12"), 400, "The request line must be" },
        { Change("HTTP/1.1", "http/1.1"), 400, "The request line must be" },
        { Change(" HTTP/1.1", ""), 400, "The request line must be" },
        { Change("GET /chat", "GET /ch at"), 400, "The request line must be" },
        { Change("GET /chat", "G\u00c4T /chat"), 400, "The request line must be" },
        { Change("GET /chat", "GET chat"), 400, "must be a path" },
        { Change("GET /chat", "GET http:///chat"), 400, "must be a path" },
        { "\r\n\r\n\r\n", 400, "The request line must be" },
        { Change("Host: server.example.com\r\n", ""), 400, "There is no Host header" },
        { Change("Host: server.example.com", "Host:"), 400, "There is no Host header" },
        { Change("Host: server.example.com", "Host: a\r\nhost: b"), 400, "The header Host appears twice" },
        { Change("Sec-WebSocket-Version: 13", "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Version: 13"), 400, "appears twice" },
        { Change("keep-alive, Upgrade", "keep-alive"), 400, "The Connection header must name Upgrade" },
        { Change("dGhlIHNhbXBsZSBub25jZQ==", "dGhlIHNhbXBsZQ=="), 400, "16 bytes in base64" },                   // 10 bytes
        { Change("dGhlIHNhbXBsZSBub25jZQ==", "dGhlIHNhbXBsZSBub25jZQ"), 400, "16 bytes in base64" },             // no padding
        { Change("dGhlIHNhbXBsZSBub25jZQ==", "dGhlIHNhbXBsZSBub25j!!=="), 400, "16 bytes in base64" },
        { Change("Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n", ""), 400, "16 bytes in base64" },
        { Change("Origin: http://example.com", "Content-Length: 5"), 400, "must not have a body" },
        { Change("Origin: http://example.com", "Transfer-Encoding: chunked"), 400, "must not have a body" },
        { Change("Origin: http://example.com", " folded"), 400, "is folded" },                                   // obsolete folding
        { Change("Origin: http://example.com", "\tfolded"), 400, "is folded" },
        { Change("Origin: http", "Origin : http"), 400, "is not Name: value" },                                  // space ahead of the colon
        { Change("Origin: http", "no colon here"), 400, "is not Name: value" },
        { Change("Origin: http", "Origin: \0http"), 400, "The header Origin contains a control character" },
        { Change("Origin: http", "Origin: a\rb"), 400, "must end in CR LF" },                                    // bare CR
        { Change("tok_EN-9", "no%20token"), 400, "lease 'no%20token' is invalid" },
        { Change("tok_EN-9", ""), 400, "lease '' is invalid" },
        { Change("x=1", "lease=a"), 400, "lease twice" },
    };

    [Theory]
    [MemberData(nameof(Refused))]
    public void An_invalid_request_is_rejected_with_its_HTTP_status_and_a_reason(string text, int status, string words)
    {
        var (read, upgrade, consumed, refusal) = Read(text);

        Assert.Equal((ReadStatus.Violation, null, 0), (read, upgrade, consumed));
        Assert.Equal(status, refusal!.Status);
        Assert.Contains(words, refusal.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_head_over_the_limit_is_refused_as_soon_as_that_is_seen()
    {
        var text = "GET / HTTP/1.1\r\nX: " + new string('x', 9000);

        Assert.Equal(ReadStatus.NeedMore, Read(text[..8191], 8192).Status);
        Assert.Equal(431, Read(text[..8192], 8192).Refusal!.Status);
    }

    [Fact]
    public void A_head_of_exactly_the_limit_is_read() => Assert.Equal(ReadStatus.Done, Read(Example, Example.Length).Status);

    public class Refusals_on_the_wire
    {
        private static string Written(HttpRefusal refusal) => Bytes.Text(w => WebSocketWriter.WriteRefusal(w, refusal));

        [Fact]
        public void A_plain_HTTP_request_receives_426_with_a_WebSocket_hint() =>
            Assert.Equal(
                "HTTP/1.1 426 Upgrade Required\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nConnection: Upgrade, close\r\n" +
                "Content-Type: text/plain; charset=utf-8\r\nContent-Length: 61\r\n\r\nThis port speaks WebSocket; open it with ws://, not http://.\n",
                Written(Read("GET / HTTP/1.1\r\nHost: h\r\n\r\n").Refusal!));

        [Theory]
        [InlineData("HEAD / HTTP/1.1\r\nHost: h\r\n\r\n")]
        [InlineData("HEAD / HTTP/1.1\r\n\r\n")]
        [InlineData("HEAD /\r\n\r\n")] // also where the request is bad
        public void Nothing_follows_the_headers_of_an_answer_to_HEAD(string request)
        {
            var answer = Written(Read(request).Refusal!);

            Assert.Contains("\r\nContent-Length: ", answer, StringComparison.Ordinal);
            Assert.Equal(answer.Length - 4, answer.IndexOf("\r\n\r\n", StringComparison.Ordinal));
        }

        [Fact]
        public void A_full_server_replies_503_with_Retry_After() =>
            Assert.StartsWith(
                "HTTP/1.1 503 Service Unavailable\r\nRetry-After: 7\r\nConnection: close\r\n",
                Written(HttpRefusal.ServerFull(7)),
                StringComparison.Ordinal);

        [Fact]
        public void An_unsupported_method_receives_an_Allow_header() =>
            Assert.Contains("\r\nAllow: GET, HEAD, OPTIONS\r\n", Written(Read(Change("GET", "PUT")).Refusal!), StringComparison.Ordinal);

        [Fact]
        public void The_length_counts_bytes_and_not_characters() =>
            Assert.Contains("\r\nContent-Length: 7\r\n\r\n字字\n", Written(new HttpRefusal(400, "Bad Request", "字字")), StringComparison.Ordinal);
    }
}
