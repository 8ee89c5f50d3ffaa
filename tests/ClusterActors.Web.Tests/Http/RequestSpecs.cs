using System.Net;
using System.Text;
using ClusterActors.TestSupport;
using ClusterActors.Web.Http;
using ClusterActors.Web.Tests.Harness;

namespace ClusterActors.Web.Tests.Http;

/// <summary>Malformed requests, <c>HEAD</c>, and connections that send nothing.</summary>
public sealed class RequestSpecs
{
    private const string Post = "POST /api/v1/log HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Type: application/json\r\n";

    [Fact]
    public async Task Bad_requests_get_a_4xx_with_a_reason_and_log_no_exception()
    {
        // Latin-1 stands for the bytes on the wire.
        (string Request, int Status, string Reason)[] rows =
        [
            ($"{Post}Content-Length: 70000\r\n\r\n", 413, "65536 bytes"),
            ($"{Post}Transfer-Encoding: chunked\r\n\r\nxyz\r\n", 400, "chunk"),
            (WithBody("{\"part\":\"J\u00fcrgen\"}"), 400, "not valid UTF-8"), // Windows-1252
            (WithBody("\u00ff\u00fe{\0}\0"), 400, "not valid UTF-8"), // UTF-16
            (WithBody("""{"part":"\ud83d"}"""), 400, "at byte 8"),
            (WithBody("""{"\udc00":1}"""), 400, "half of a surrogate pair"),
            (WithBody(""), 400, "not valid JSON"),
            (WithBody("{} {}"), 400, "not valid JSON"),
            (WithBody(new string('[', 1000)), 400, "depth"),
            (WithBody("\u00ef\u00bb\u00bf{}"), 400, "part must be a text"), // a byte order mark is skipped
        ];
        await using var node = await WebNode.StartAsync("clustersSwitch=0");
        using (var aborted = await ConnectAsync(node))
        {
            await aborted.SendAsync(Encoding.Latin1.GetBytes($"{Post}Content-Length: 100\r\nExpect: 100-continue\r\n\r\n"));
            await aborted.ReadExactlyAsync("HTTP/1.1 100".Length);
            aborted.Reset();
        }

        foreach (var (request, status, reason) in rows)
        {
            using var peer = await ConnectAsync(node);
            await peer.SendAsync(Encoding.Latin1.GetBytes(request));
            var reply = Encoding.UTF8.GetString(await peer.ReadToEndAsync());
            Assert.StartsWith($"HTTP/1.1 {status} ", reply, StringComparison.Ordinal);
            Assert.Contains(reason, reply, StringComparison.Ordinal);
        }

        Assert.DoesNotContain(node.Warnings, line => line.Contains("exception", StringComparison.OrdinalIgnoreCase));

        static string WithBody(string body) => $"{Post}Content-Length: {body.Length}\r\n\r\n{body}";
    }

    [Fact]
    public async Task HEAD_has_the_status_and_the_type_of_GET()
    {
        await using var node = await WebNode.StartAsync("clustersSwitch=0");
        var api = WebNode.ApiRoutes().Where(route => route.StartsWith("GET ", StringComparison.Ordinal)).Select(route => route["GET ".Length..]);

        foreach (var path in api.Concat(["/", "/app.js", "/livez", "/readyz", "/metrics"]))
        {
            using var get = await node.Client.GetAsync(new Uri(path, UriKind.Relative), HttpCompletionOption.ResponseHeadersRead);
            using var head = await node.SendAsync("HEAD", path);
            Assert.Equal((path, get.StatusCode, get.Content.Headers.ContentType), (path, head.StatusCode, head.Content.Headers.ContentType));
        }

        using var stream = await node.SendAsync("HEAD", "/api/v1/stream");
        Assert.Equal("no", Assert.Single(stream.Headers.GetValues("X-Accel-Buffering")));
    }

    [Theory]
    [InlineData("")]
    [InlineData("GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n")] // idle after one request
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Idle_connections_lock_out_neither_probes_nor_open_streams(string request)
    {
        await using var node = await WebNode.StartAsync("clustersSwitch=0");
        using var stream = new StreamReader(await node.Client.GetStreamAsync(new Uri("/api/v1/stream", UriKind.Relative)));
        var idle = new List<TcpPeer>();
        try
        {
            while (idle.Count < WebServer.MaxConnections + 10)
            {
                idle.Add(await ConnectAsync(node));
                await idle[^1].SendAsync(Encoding.ASCII.GetBytes(request));
                if (request.Length > 0)
                    await idle[^1].ReadExactlyAsync(1);
            }

            Assert.Equal("ok\n", await node.Client.GetStringAsync(new Uri("/livez", UriKind.Relative)));
            await Eventually.HoldsAsync(
                () => node.Warnings.Any(line => line.Contains("Closed an old HTTP connection", StringComparison.Ordinal)), "a connection is closed");
            for (var line = 0; line < 8; line++)
                Assert.NotNull(await stream.ReadLineAsync().WaitAsync(Eventually.Limit));
        }
        finally
        {
            idle.ForEach(peer => peer.Dispose());
        }
    }

    private static Task<TcpPeer> ConnectAsync(WebNode node) =>
        TcpPeer.ConnectAsync(new IPEndPoint(IPAddress.Loopback, node.Client.BaseAddress!.Port));
}
