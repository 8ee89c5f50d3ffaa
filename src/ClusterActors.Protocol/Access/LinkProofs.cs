using System.Text;

namespace ClusterActors.Protocol.Access;

/// <summary>
/// Tracks which secrets the peer of an open link has proven, so that the link can outlive the secret that opened it
/// (PROTOCOL.md section 6.1). Each side announces a proof for every secret that it accepts. Thread-safe.
/// </summary>
internal sealed class LinkProofs
{
    private const int MaxSecrets = 2;
    private const int ProofLength = 44;

    private readonly string _ownText;
    private readonly string _peerText;
    private readonly string _first;
    private volatile string[] _announced = [];

    /// <summary>Starts to track a link. Both texts must be unique to the link, and differ from each other.</summary>
    /// <param name="ownText">The text that this side signs.</param>
    /// <param name="peerText">The text that the peer signs.</param>
    /// <param name="proven">The secret that the peer has proven while the link was opened.</param>
    public LinkProofs(string ownText, string peerText, SharedSecret proven)
    {
        ArgumentNullException.ThrowIfNull(proven);
        (_ownText, _peerText, _first) = (ownText, peerText, proven.Sign(peerText));
    }

    private static ReadOnlySpan<byte> Prefix => "proofs "u8;

    /// <summary>Returns the announcement of one or two secrets. It fits into a ping.</summary>
    public byte[] Announce(IEnumerable<SharedSecret> secrets) =>
        [.. Prefix, .. Encoding.ASCII.GetBytes(string.Join(' ', secrets.Take(MaxSecrets).Select(secret => secret.Sign(_ownText))))];

    /// <summary>Stores an announcement of the peer in place of its previous one. Ignores any other payload.</summary>
    public void Receive(ReadOnlySpan<byte> payload)
    {
        if (payload.StartsWith(Prefix) && payload.Length < Prefix.Length + (MaxSecrets * (ProofLength + 1)))
            _announced = Encoding.ASCII.GetString(payload[Prefix.Length..]).Split(' ', MaxSecrets);
    }

    /// <summary>Returns whether the peer has proven one of these secrets.</summary>
    public bool ProvesAny(IEnumerable<SharedSecret> secrets) => secrets
        .Select(secret => secret.Sign(_peerText))
        .Any(expected => _announced.Append(_first).Any(proof => AccessProof.AreEqual(proof, expected)));
}
