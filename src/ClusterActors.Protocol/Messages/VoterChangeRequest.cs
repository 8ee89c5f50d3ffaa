namespace ClusterActors.Protocol.Messages;

/// <summary>Action 110: asks the leader to add or remove one voter (PROTOCOL.md section 4.6).</summary>
/// <param name="Node">Parameter <c>add</c> or <c>remove</c>: the server's node id or cluster address.</param>
/// <param name="Adds">Whether the server is to vote.</param>
internal sealed record VoterChangeRequest(string Node, bool Adds) : Message
{
    internal const int Action = 110;

    /// <summary>Parameter <c>by</c>: who issues the request, for the audit log.</summary>
    public string? By { get; init; }

    internal static Message? Read(ref RequestReader given)
    {
        var (add, remove, by) = (given.Name("add"), given.Name("remove"), given.Name("by"));
        return (add is null) == (remove is null)
            ? given.Refuse("specify either add or remove, with a node id or a cluster address")
            : new VoterChangeRequest(add ?? remove!, add is not null) { By = by };
    }

    /// <summary>Writes the parameters after action and seq.</summary>
    internal void Write(ParameterWriter parameters)
    {
        parameters.Add(Adds ? "add"u8 : "remove"u8, Node);
        parameters.AddIfAny("by"u8, By);
    }
}
