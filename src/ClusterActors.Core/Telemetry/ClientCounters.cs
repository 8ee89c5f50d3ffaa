namespace ClusterActors.Core.Telemetry;

/// <summary>The counters of a worker's clients.</summary>
internal enum ClientCount
{
    /// <summary>Connections that completed the handshake.</summary>
    Accepted,

    /// <summary>Refused: no free connection slot.</summary>
    RefusedFull,

    /// <summary>Refused: too many connections per address or per second.</summary>
    RefusedLimit,

    /// <summary>Refused: no valid token, or the handler rejected the client.</summary>
    RefusedAdmission,

    /// <summary>Refused: TLS negotiation failed, or only one side uses TLS.</summary>
    RefusedTls,

    /// <summary>Refused: the handshake is invalid for this port.</summary>
    RefusedOpening,

    /// <summary>Refused: the handshake timed out.</summary>
    RefusedTimeout,

    /// <summary>Refused: the node is shutting down or closing the port.</summary>
    RefusedLeaving,

    ClosedByClient,

    /// <summary>Closed: network failure.</summary>
    ClosedLost,

    /// <summary>Closed: the client did not answer a ping.</summary>
    ClosedIdle,

    /// <summary>Closed: the client did not read its output.</summary>
    ClosedSlow,

    /// <summary>Closed: the total buffer limit was exceeded, and this connection held the most.</summary>
    ClosedForMemory,

    /// <summary>Closed: its token expired, or a message took too long to arrive.</summary>
    ClosedByPolicy,

    /// <summary>Closed: the client violated the protocol.</summary>
    ClosedForViolation,

    ClosedByHandler,

    /// <summary>Closed: the handler threw an exception.</summary>
    ClosedForFailure,

    /// <summary>Closed: the node is shutting down or closing the port.</summary>
    ClosedLeaving,

    /// <summary>Closed: messages for one of its groups were lost between workers.</summary>
    ClosedForGap,

    MessagesReceived,

    /// <summary>Payload bytes after decompression.</summary>
    BytesReceived,

    /// <summary>A broadcast counts once per client.</summary>
    MessagesSent,

    /// <summary>Payload bytes before compression.</summary>
    BytesSent,

    /// <summary>Connections that a rebalance may move.</summary>
    MovableOpened,

    /// <summary>Those of them that have ended.</summary>
    MovableClosed,
}

/// <summary>
/// The totals of one lane's clients since startup. Only the lane's event loop writes them, so they need no synchronization.
/// Readers sum all lanes.
/// </summary>
internal sealed class ClientCounters
{
    // Two cache lines of padding on each side prevent false sharing between event loops.
    private const int Margin = 16;

    private static readonly int Length = Enum.GetValues<ClientCount>().Length;

    private readonly long[] _counts = new long[Margin + Length + Margin];

    /// <summary>Reads a counter from any thread.</summary>
    public long this[ClientCount what] => Volatile.Read(ref _counts[Margin + (int)what]);

    public void Add(ClientCount what) => _counts[Margin + (int)what]++;

    /// <summary>Counts a received message and its payload bytes.</summary>
    public void Received(int length)
    {
        _counts[Margin + (int)ClientCount.MessagesReceived]++;
        _counts[Margin + (int)ClientCount.BytesReceived] += length;
    }

    /// <summary>Counts sent messages and their payload bytes.</summary>
    public void Sent(long messages, long bytes)
    {
        _counts[Margin + (int)ClientCount.MessagesSent] += messages;
        _counts[Margin + (int)ClientCount.BytesSent] += bytes;
    }
}
