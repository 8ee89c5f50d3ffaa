namespace ClusterActors.Protocol.Messages;

/// <summary>Action 110: asks the leader to add or remove one voter (PROTOCOL.md section 4.6).</summary>
/// <param name="Node">Parameter <c>add</c> or <c>remove</c>: the server's node id or cluster address.</param>
/// <param name="Adds">Whether the server is to vote.</param>
[EditorBrowsable(Never)]
public sealed record VoterChangeRequest(string Node, bool Adds) : Message
{
    internal const int Action = 110;

    /// <summary>Parameter <c>by</c>: who issues the request, for the audit log.</summary>
    public string? By { get; init; }

    /// <summary>Parses a well-formed payload. Returns the message or a human-readable error.</summary>
    internal static (Message? Message, string? Reason) Read(ReadOnlySpan<byte> payload)
    {
        string? add = null, remove = null, by = null, problem = null;
        var position = 0;
        while (problem is null && ParameterReader.TrySplit(payload, ref position, out var name, out var value) == ReadStatus.Done)
        {
            if (name.SequenceEqual("add"u8))
                problem = CommandReader.TakeName("add", value, ref add);
            else if (name.SequenceEqual("remove"u8))
                problem = CommandReader.TakeName("remove", value, ref remove);
            else if (name.SequenceEqual("by"u8))
                problem = CommandReader.TakeName("by", value, ref by);
        }

        if (problem is null && (add is null) == (remove is null))
            problem = "specify either add or remove, with a node id or a cluster address";
        return problem is null ? (new VoterChangeRequest(add ?? remove!, add is not null) { By = by }, null) : (null, problem);
    }

    /// <summary>Writes the parameters after action and seq.</summary>
    internal void Write(ParameterWriter parameters)
    {
        parameters.Add(Adds ? "add"u8 : "remove"u8, Node);
        if (By is not null)
            parameters.Add("by"u8, By);
    }
}
