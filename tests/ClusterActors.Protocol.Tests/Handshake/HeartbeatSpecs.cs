using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Handshake;

namespace ClusterActors.Protocol.Tests.Handshake;

public class HeartbeatSpecs
{
    [Fact]
    public void A_heartbeat_is_written_as_specified_and_round_trips()
    {
        Assert.Equal([0x81, 28, .. "clusteractors:heartbeat=2500"u8], Bytes.Written(w => Heartbeat.Write(w, Opcode.Text, TimeSpan.FromSeconds(2.5))));
        Assert.EndsWith("=60000", Bytes.Text(w => Heartbeat.Write(w, Opcode.Ping, TimeSpan.FromHours(1))), StringComparison.Ordinal);
        Assert.True(Heartbeat.TryRead("clusteractors:heartbeat=2500"u8, out var spread));
        Assert.Equal(TimeSpan.FromSeconds(2.5), spread);
    }

    [Theory]
    [InlineData("clusteractors:heartbeat=60001", 60)]
    [InlineData("clusteractors:heartbeat=4294967295", 60)]
    [InlineData("clusteractors:heartbeat=4294967296", null)]
    [InlineData("clusteractors:heartbeat=", null)]
    [InlineData("clusteractors:heartbeat=1 ", null)]
    [InlineData("clusteractors:heartbeat=-1", null)]
    [InlineData("clusteractors", null)]
    [InlineData("", null)]
    public void The_spread_is_capped_at_60_seconds_and_a_malformed_payload_is_not_a_heartbeat(string payload, int? seconds)
    {
        Assert.Equal(seconds is not null, Heartbeat.TryRead(Bytes.Of(payload), out var spread));
        Assert.Equal(seconds ?? 0, spread.TotalSeconds);
    }

    [Theory]
    [InlineData("5", 5)]
    [InlineData("300", 300)]
    [InlineData("4", null)]
    [InlineData("301", null)]
    [InlineData("15s", null)]
    [InlineData("", null)]
    public void A_requested_interval_of_5_to_300_seconds_is_read_and_other_values_are_ignored(string value, int? seconds)
    {
        Assert.Equal(seconds, Heartbeat.ReadSeconds(Bytes.Of(value)));
        var head = $"GET /?heartbeat={value}&lease=abc HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Key: {HandshakeVectors.Key}\r\nSec-WebSocket-Version: 13\r\n\r\n";
        Assert.Equal(ReadStatus.Done, WebSocketUpgradeReader.TryRead(Bytes.Of(head), 8192, out var upgrade, out _, out _));
        Assert.Equal((seconds, "abc"), (upgrade!.HeartbeatSeconds, upgrade.Lease));
        var request = HandshakeVectors.Request.Replace("Protocol:", $"Heartbeat:{value}\r\nProtocol:", StringComparison.Ordinal);
        Assert.Equal(ReadStatus.Done, HandshakeRequestReader.TryRead(Bytes.Of(request), 1024, out var raw, out _, out _));
        Assert.Equal(seconds, raw!.HeartbeatSeconds);
        if (seconds is not null)
            Assert.Equal(request, Bytes.Text(w => HandshakeWriter.WriteRequest(w, raw)));
    }
}
