namespace ClusterActors.Protocol;

/// <summary>The result of a read. Readers report malformed input here and never throw because of it.</summary>
internal enum ReadStatus
{
    /// <summary>One complete item was read. The reader reports how many bytes it consumed.</summary>
    Done,

    /// <summary>The item is valid so far but incomplete. Call again with the same bytes plus new ones.</summary>
    NeedMore,

    /// <summary>The input violates the protocol, and more bytes cannot fix it. The reader supplies a message for the peer.</summary>
    Violation,
}
