namespace ClusterActors.Actors.Metrics;

/// <summary>What is counted of the clients of a worker.</summary>
internal enum ClientCount
{
    /// <summary>Connections whose opening was good and answered.</summary>
    Accepted,

    /// <summary>Connections that were refused because all places were taken.</summary>
    RefusedFull,

    /// <summary>Refused: more came from one address, or in one second, than may.</summary>
    RefusedLimit,

    /// <summary>Refused: no good token, or business code said no.</summary>
    RefusedAdmission,

    /// <summary>Refused: no agreement on whether and how to encrypt.</summary>
    RefusedTls,

    /// <summary>Refused: the opening was none that this port takes.</summary>
    RefusedOpening,

    /// <summary>Refused: the opening was not complete in time.</summary>
    RefusedTimeout,

    /// <summary>Refused: this server leaves, or closes the port.</summary>
    RefusedLeaving,

    /// <summary>Connections that their clients closed.</summary>
    ClosedByClient,

    /// <summary>Closed: the network broke it.</summary>
    ClosedLost,

    /// <summary>Closed: the client did not answer a ping.</summary>
    ClosedIdle,

    /// <summary>Closed: the client did not take what was sent to it.</summary>
    ClosedSlow,

    /// <summary>Closed: all connections together held too much memory, and this one the most.</summary>
    ClosedForMemory,

    /// <summary>Closed: its token expired, or a message took too long to arrive.</summary>
    ClosedByPolicy,

    /// <summary>Closed: the client broke the protocol.</summary>
    ClosedForViolation,

    /// <summary>Closed: business code wanted it.</summary>
    ClosedByHandler,

    /// <summary>Closed: business code failed.</summary>
    ClosedForFailure,

    /// <summary>Closed: this server leaves, or closes the port.</summary>
    ClosedLeaving,

    /// <summary>Closed: messages for one of its groups were lost between workers.</summary>
    ClosedForGap,

    /// <summary>Messages of clients.</summary>
    MessagesReceived,

    /// <summary>Bytes of their content, decompressed.</summary>
    BytesReceived,

    /// <summary>Messages to clients; one to all counts once for each.</summary>
    MessagesSent,

    /// <summary>Bytes of their content, before they are compressed.</summary>
    BytesSent,
}

/// <summary>
/// What the clients of one lane have done since the start: plain numbers that cost next to nothing. Written on the thread of the lane's loop only; whoever wants to
/// know adds up those of all lanes.
/// </summary>
internal sealed class ClientCounters
{
    // Two cache lines of the processor on each side, so that loops do not slow each other down.
    private const int Margin = 16;

    private static readonly int Length = Enum.GetValues<ClientCount>().Length;

    private readonly long[] _counts = new long[Margin + Length + Margin];

    /// <summary>How many there were. May be read on any thread.</summary>
    public long this[ClientCount what] => Volatile.Read(ref _counts[Margin + (int)what]);

    /// <summary>One more.</summary>
    public void Add(ClientCount what) => _counts[Margin + (int)what]++;

    /// <summary>A message has come.</summary>
    /// <param name="length">Bytes of its content.</param>
    public void Received(int length)
    {
        _counts[Margin + (int)ClientCount.MessagesReceived]++;
        _counts[Margin + (int)ClientCount.BytesReceived] += length;
    }

    /// <summary>Messages have been written.</summary>
    /// <param name="messages">How many.</param>
    /// <param name="bytes">Bytes of their content.</param>
    public void Sent(long messages, long bytes)
    {
        _counts[Margin + (int)ClientCount.MessagesSent] += messages;
        _counts[Margin + (int)ClientCount.BytesSent] += bytes;
    }
}
