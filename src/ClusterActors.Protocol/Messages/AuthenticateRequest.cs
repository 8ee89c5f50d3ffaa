using ClusterActors.Protocol.Access;

namespace ClusterActors.Protocol.Messages;

/// <summary>Action 90: the dialer authenticates, in the first message on a link (PROTOCOL.md section 6).</summary>
/// <param name="Node">Parameter <c>node</c>: the claimed name.</param>
/// <param name="Scope">Parameter <c>scope</c>: the claimed scope.</param>
/// <param name="Proof">Parameter <c>proof</c>: <see cref="AccessProof.OfDialer"/>.</param>
[EditorBrowsable(Never)]
public sealed record AuthenticateRequest(string Node, AccessScope Scope, string Proof) : Message
{
    internal const int Action = 90;

    // 44 characters of base64, each of which may be written as an escape.
    private const int MaxProofBytes = 132;

    internal static (Message? Message, string? Reason) Read(ReadOnlySpan<byte> payload)
    {
        string? node = null, proof = null;
        var scope = AccessScope.Anonymous;
        var position = 0;
        while (ParameterReader.TrySplit(payload, ref position, out var name, out var value) == ReadStatus.Done)
        {
            if (name.SequenceEqual("node"u8))
            {
                node = Backup.BackupWireNames.ToName(value);
                if (node is null)
                    return (null, $"node {Wording.Quote(value)} must be 1-{CommandRequest.MaxNameBytes} bytes of UTF-8 without control characters");
            }
            else if (name.SequenceEqual("scope"u8))
            {
                scope = AccessScopeWords.Of(value);
                if (scope == AccessScope.Anonymous)
                    return (null, $"scope {Wording.Quote(value)} must be {AccessScopeWords.All}");
            }
            else if (name.SequenceEqual("proof"u8))
            {
                proof = value.Length <= MaxProofBytes ? PercentCoding.DecodeText(value) : null;
                if (proof is null)
                    return (null, $"proof must be an HMAC-SHA256 in base64");
            }
        }

        return node is null || scope == AccessScope.Anonymous || proof is null
            ? (null, "action 90 needs node, scope and proof")
            : (new AuthenticateRequest(node, scope, proof), null);
    }

    internal void Write(ParameterWriter parameters)
    {
        parameters.Add("node"u8, Node);
        parameters.Add("scope"u8, Scope.ToWord());
        parameters.Add("proof"u8, Proof);
    }
}
