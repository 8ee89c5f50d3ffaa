namespace ClusterActors.Protocol.Messages;

/// <summary>Action 31: content for another worker, which replies with content (PROTOCOL.md section 4.11).</summary>
/// <param name="IsText">Whether <paramref name="Content"/> is UTF-8 text.</param>
/// <param name="Content">The content. It must not be modified afterwards.</param>
internal sealed record ExchangeRequest(bool IsText, ReadOnlyMemory<byte> Content) : Message
{
    internal const int Action = 31;

    /// <summary>Parameter <c>node</c>: the sender, or <see langword="null"/>. See <see cref="CommandRequest.IsName"/>.</summary>
    public string? Node { get; init; }

    /// <summary>Parameter <c>for</c>.</summary>
    public ExchangeUse Use { get; init; }

    /// <summary>Parameter <c>stream</c>: identifies the sender's queue for this receiver across links. 0 if there is none.</summary>
    public long Stream { get; init; }

    /// <summary>Parameter <c>number</c>: the position of the request in its stream, from 1. 0 if the request is not numbered.</summary>
    public long Number { get; init; }

    /// <summary>Parameter <c>age</c>: how long a numbered request has waited at the sender, in milliseconds.</summary>
    public long Age { get; init; }

    /// <summary>
    /// Whether the request was already sent on an earlier link. Its <c>for</c> then begins with <c>again-</c>, so that a
    /// receiver that cannot detect duplicates rejects it.
    /// </summary>
    public bool IsResent { get; init; }

    /// <summary>
    /// Parameter <c>missed</c> of a gap notice: the age in milliseconds of the newest missing message for all clients. Null if none is missing.
    /// </summary>
    public long? MissedAge { get; init; }

    /// <summary>Parameter <c>address</c>: <c>host:port</c> of the sender's cluster port, or <see langword="null"/>.</summary>
    public string? Address { get; init; }
}

/// <summary>A successful reply to action 31: action 1000 with content (PROTOCOL.md section 4.11).</summary>
/// <param name="IsText">Whether <paramref name="Content"/> is UTF-8 text.</param>
/// <param name="Content">The receiver's answer.</param>
internal sealed record ExchangeAnswer(bool IsText, ReadOnlyMemory<byte> Content) : Message;

/// <summary>Parameter <c>for</c>: how the receiver uses the content of an exchange (PROTOCOL.md section 4.11).</summary>
internal enum ExchangeUse
{
    /// <summary>The content is passed to the receiver's handler, whose answer is returned.</summary>
    Handler,

    /// <summary>The content is sent unchanged to every client of the receiver.</summary>
    Clients,

    /// <summary>The content is an <see cref="EntryPage"/>, which the receiver writes to its own store.</summary>
    Entries,

    /// <summary>The content is a <see cref="GroupContent"/>.</summary>
    Groups,

    /// <summary>
    /// The sender has dropped the requests of its stream up to this number. The content is a
    /// <see cref="GroupContent.Gap"/>, or empty if the stream does not carry group messages.
    /// </summary>
    Gap,

    /// <summary>The content is a request of a backend, which the receiver executes (PROTOCOL.md section 4.17).</summary>
    Push,
}
