using System.Text;

namespace ClusterActors.Protocol.Messages;

/// <summary>
/// Action 48 (extension): a node reads or updates a register that the voters store (PROTOCOL.md section 4.8).
/// The reply is <see cref="RegisterReply"/>.
/// </summary>
/// <param name="Name">Parameter <c>name</c>: which register, see <see cref="CommandRequest.IsName"/>.</param>
internal sealed record RegisterRequest(string Name) : Message
{
    /// <summary>The maximum length of <see cref="Value"/> in UTF-8 bytes.</summary>
    public const int MaxValueBytes = 4096;

    /// <summary>The highest revision. Peers that use floating-point numbers can still represent it exactly.</summary>
    public const long MaxRevision = 1L << 53;

    /// <summary>
    /// Parameter <c>revision</c>: the expected revision, or 0 if the register must not exist yet. For a read, this and
    /// <see cref="Value"/> are <see langword="null"/>.
    /// </summary>
    public long? Revision { get; init; }

    /// <summary>Parameter <c>value</c>: the new value.</summary>
    public string? Value { get; init; }

    /// <summary>Returns whether a text fits in a register.</summary>
    public static bool IsValue(string? text) => text is not null && Encoding.UTF8.GetByteCount(text) <= MaxValueBytes;

    internal static Message? Read(ref RequestReader given)
    {
        var (revision, value) = (given.Int64("revision", max: MaxRevision), given.Text("value", $"at most {MaxValueBytes} bytes of UTF-8", IsValue));
        if (given.Name("name") is not { } name)
            return given.Refuse("action 48 needs name (the register)");
        return revision is null == value is null
            ? new RegisterRequest(name) { Revision = revision, Value = value }
            : given.Refuse("action 48 needs both revision and value to change a register, and neither to read it");
    }

    /// <summary>Writes the parameters after action and seq.</summary>
    internal void Write(ParameterWriter parameters)
    {
        parameters.Add("name"u8, Name);
        parameters.AddIfAny("revision"u8, Revision);
        parameters.AddIfAny("value"u8, Value);
    }
}

/// <summary>The state of a register: the reply to action 48 (PROTOCOL.md section 4.8).</summary>
/// <param name="Revision">Parameter <c>revision</c>: the number of updates; 0 if the register does not exist.</param>
/// <param name="Value">Parameter <c>value</c>; <see langword="null"/> if the register does not exist.</param>
/// <param name="IsConflict">Whether the update was rejected because the revision differed: code <c>conflict</c>.</param>
internal sealed record RegisterReply(long Revision, string? Value, bool IsConflict = false)
{
    /// <summary>Converts this value to a reply.</summary>
    /// <param name="seq">The request id.</param>
    public Reply ToReply(string? seq = null)
    {
        var revision = new Parameter("revision", Revision.ToString(System.Globalization.CultureInfo.InvariantCulture));
        Parameter[] values = Value is null ? [revision] : [revision, new Parameter("value", Value)];
        return (IsConflict
            ? Reply.Failed(FailureCode.Conflict, "the register is at another revision; nothing was changed", values)
            : Reply.Done(values)) with
        {
            Seq = seq,
        };
    }

    /// <summary>Parses a reply to action 48.</summary>
    /// <param name="reply">A reply.</param>
    /// <param name="answer">The state of the register, on success.</param>
    /// <param name="reason">Why the reply is invalid or the request failed.</param>
    public static bool TryRead(Reply reply, out RegisterReply? answer, out string? reason)
    {
        ArgumentNullException.ThrowIfNull(reply);
        answer = null;
        var isConflict = reply.Code == FailureCode.Conflict;
        var values = new ReplyReader(isConflict ? reply with { Code = null } : reply);
        var revision = values.Whole("revision", 0, RegisterRequest.MaxRevision);
        var value = reply.Find("value");
        reason = values.Reason;
        if (reason is null && (revision > 0 ? !RegisterRequest.IsValue(value) : value is not null))
            reason = $"revision {revision} must have {(revision > 0 ? $"a value of at most {RegisterRequest.MaxValueBytes} bytes" : "no value")}";
        if (reason is null)
            answer = new RegisterReply(revision, value, isConflict);
        return reason is null;
    }
}
