using System.Buffers;
using System.Globalization;
using System.Text;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Handshake;

namespace ClusterActors.Gateway;

/// <summary>What a client asks for with its handshake.</summary>
internal enum ClientIntent
{
    /// <summary>A connection, or an ordinary refusal.</summary>
    Connect,

    /// <summary>A connection, or a refusal with a status that the client library can read.</summary>
    Explain,

    /// <summary>A connection to a manager. A port that serves clients refuses it before any handler is called.</summary>
    AskManager,
}

/// <summary>
/// Writes refusals whose status reaches the application (PROTOCOL.md section 7.3). A browser hides the HTTP status of a
/// failed WebSocket handshake from scripts, and the raw handshake has no status of its own.
/// </summary>
internal static class ExplainedRefusals
{
    private const string Parameter = "clusteractors";

    // Close codes from 4000 to 4999 are for private use (RFC 6455 section 7.4.2).
    private const int FirstCloseCode = 4000;

    /// <summary>The reply of a worker's client port to <see cref="ClientIntent.AskManager"/>.</summary>
    public static HttpRefusal NotAManagerPort { get; } = new(421, "Misdirected Request", "this port serves clients; connect to it directly");

    /// <summary>Why a manager refuses a SignalR client that has opened a WebSocket.</summary>
    public static string NegotiationSkipped =>
        "This is a manager, which serves no hubs. Turn off skipNegotiation, so that it can redirect the client to a worker. You need no sticky sessions.";

    /// <summary>Refuses a first message that is SignalR's handshake, in a form that its clients show. Close the connection afterwards.</summary>
    /// <returns>False for any other message.</returns>
    public static bool TryRefuseHubHandshake(IBufferWriter<byte> output, FrameEventKind kind, ReadOnlySpan<byte> message)
    {
        // JSON, and a record separator after it.
        if (message is not [(byte)'{', .., 0x1e])
            return false;
        FrameWriter.Write(
            output, kind == FrameEventKind.Text ? Opcode.Text : Opcode.Binary, Encoding.UTF8.GetBytes($"{{\"error\":\"{NegotiationSkipped}\"}}\u001e"));
        return true;
    }

    /// <summary>Reads the intent of a valid handshake.</summary>
    /// <param name="peer">The client.</param>
    /// <param name="opening">Its handshake.</param>
    public static ClientIntent IntentOf(Peer peer, ReadOnlySpan<byte> opening)
    {
        // Existing CshBBrain clients never ask for a heartbeat, so they never receive the extra line.
        if (peer is Peer.Raw)
            return peer.HeartbeatSeconds is null ? ClientIntent.Connect : ClientIntent.Explain;
        if (peer is Peer.Negotiating || opening.IndexOf("clusteractors="u8) < 0)
            return ClientIntent.Connect;
        return RequestHead.Read(opening).ReadQuery().GetValueOrDefault(Parameter) switch
        {
            "explain" => ClientIntent.Explain,
            "ask" => ClientIntent.AskManager,
            _ => ClientIntent.Connect,
        };
    }

    /// <summary>Writes a refusal with its status. Close the connection afterwards.</summary>
    public static void Write(IBufferWriter<byte> output, Peer peer, HttpRefusal refusal)
    {
        if (peer is Peer.Web)
        {
            peer.WriteAccept(output);
            FrameWriter.WriteClose(output, FirstCloseCode + refusal.Status, refusal.Text);
            return;
        }

        // Older clients stop reading at the Error line.
        peer.WriteRefusal(output, refusal);
        Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"Status:{refusal.Status}\r\n"), output);
    }
}
