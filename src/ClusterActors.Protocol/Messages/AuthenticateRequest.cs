using ClusterActors.Protocol.Access;

namespace ClusterActors.Protocol.Messages;

/// <summary>Action 90: the dialer authenticates, in the first message on a link (PROTOCOL.md section 6).</summary>
/// <param name="Node">Parameter <c>node</c>: the claimed name.</param>
/// <param name="Scope">Parameter <c>scope</c>: the claimed scope.</param>
/// <param name="Proof">Parameter <c>proof</c>: the signature of <see cref="AccessProof.DialerText"/>.</param>
internal sealed record AuthenticateRequest(string Node, AccessScope Scope, string Proof) : Message
{
    internal const int Action = 90;

    // 44 characters of base64, each of which may be written as an escape.
    private const int MaxProofBytes = 132;

    internal static Message? Read(ref RequestReader given)
    {
        var node = given.Name("node");
        var scope = WireNames.Parse<AccessScope>(given.Text("scope", AccessScopeWords.All, word => word is "node" or "operator" or "viewer"));
        string? proof = null;
        if (given.TryFind("proof", out var value) && (value.Length > MaxProofBytes || (proof = PercentCoding.DecodeText(value)) is null))
            given.Reject("proof", "proof must be an HMAC-SHA256 in base64");
        return node is null || scope is null || proof is null
            ? given.Refuse("action 90 needs node, scope and proof")
            : new AuthenticateRequest(node, scope.Value, proof);
    }

    internal void Write(ParameterWriter parameters)
    {
        parameters.Add("node"u8, Node);
        parameters.Add("scope"u8, Scope.ToWord());
        parameters.Add("proof"u8, Proof);
    }
}
