using ClusterActors.Protocol.Handshake;

namespace ClusterActors.Protocol.Tests.Handshake;

public class WebSocketClientHandshakeSpecs
{
    // Recorded of a Java server; it repeats the request target.
    private const string Java =
        "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: bEVeGLZrb9fS3Rj8WzExJdCsedg=\r\n"
        + "Sec-WebSocket-Origin: null\r\nSec-WebSocket-Location: ws://127.0.0.1:17070/?heartbeat=15&lease=abc\r\n\r\n";

    private static readonly WebSocketRequest Request = new("127.0.0.1:17070", HandshakeVectors.Key, 15, "abc");

    [Fact]
    public void The_client_handshake_round_trips_with_the_server_reader_and_writer()
    {
        var text = Bytes.Text(w => WebSocketClientHandshake.WriteRequest(w, Request));

        Assert.Equal(ReadStatus.Done, WebSocketUpgradeReader.TryRead(Bytes.Of(text), 8192, out var upgrade, out var consumed, out _));
        Assert.Equal(text.Length, consumed);
        Assert.Equal(new WebSocketUpgrade("/", "127.0.0.1:17070", HandshakeVectors.Key, "abc", null) { HeartbeatSeconds = 15 }, upgrade);
        var answer = Bytes.Text(w => WebSocketWriter.WriteAccept(w, upgrade!));
        Assert.Equal((ReadStatus.Done, false, answer.Length, null), Read(answer + "frame"));
    }

    [Fact]
    public void A_Java_server_is_known_by_its_answer_however_that_is_split()
    {
        for (var length = 0; length < Java.Length; length++)
            Assert.Equal(ReadStatus.NeedMore, Read(Java[..length]).Status);
        Assert.Equal((ReadStatus.Done, true, Java.Length, null), Read(Java));
    }

    [Theory]
    [InlineData("HTTP/1.1 503 Service Unavailable\r\nRetry-After: 5\r\n\r\nThis server is full.\n", "the server responded with 'HTTP/1.1 503 Service Unavailable': This server is full.")]
    [InlineData("HTTP/1.1 502 Bad Gateway\r\n\r\n<html>", "the server responded with 'HTTP/1.1 502 Bad Gateway'")]
    [InlineData("HTTP/1.1 101 Switching Protocols\r\nSec-WebSocket-Accept: x\r\n\r\n", "Sec-WebSocket-Accept does not match the key that was sent")]
    [InlineData("HTTP/1.1 404 Not Found\n\n", "the server responded with 'HTTP/1.1 404 Not Found'")]
    [InlineData("SSH-2.0-x\n", "the response is not HTTP")]
    public void A_failed_upgrade_is_reported_with_the_server_response_or_the_cause(string answer, string reason) =>
        Assert.Equal((ReadStatus.Violation, false, 0, reason), Read(answer));

    [Fact]
    public void A_response_head_over_the_size_limit_is_rejected() =>
        Assert.Equal("the response head exceeds 16384 bytes", Read($"HTTP/1.1 101 x\r\nA: {new string('a', 17000)}").Reason);

    private static (ReadStatus Status, bool IsCshBBrain, int Consumed, string? Reason) Read(string answer)
    {
        var status = WebSocketClientHandshake.TryReadResponse(Bytes.Of(answer), Request, out var isCshBBrain, out var consumed, out var reason);
        return (status, isCshBBrain, consumed, reason);
    }
}
