using System.Collections.Immutable;
using ClusterActors.Actors.Worker;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Worker.Clients;

/// <summary>
/// Sends a client the message history of a group as fast as the client reads it. The history may be larger than
/// <c>connection.outputLimit</c>, and only the piece in flight is copied. Later messages wait until it is sent.
/// </summary>
internal sealed class HistoryReplay(ClientHandle client, string group, ImmutableArray<ExchangeMessage> messages) : IOutputSource
{
    private const int PieceBytes = 32 * 1024;

    private int _next;

    /// <summary>Starts the replay after everything that was sent to the client before. On the client's event loop only.</summary>
    public static void Start(ClientHandle client, string group, ImmutableArray<ExchangeMessage> messages)
    {
        client.WritePushes();
        client.Connection.Send(new HistoryReplay(client, group, messages));
    }

    /// <inheritdoc/>
    public void WriteNext(OutputBuffer output)
    {
        while (_next < messages.Length && output.Length < PieceBytes)
        {
            if (client.Encode(client.Encoder, messages[_next++], group, isDirect: false) is not { } message)
                continue;
            client.WriteFrame(output, ClientHandle.ToOpcode(message.Kind), message.Payload.Span);
            client.LaneClients.Counters.Sent(1, message.Payload.Length);
        }
    }
}
