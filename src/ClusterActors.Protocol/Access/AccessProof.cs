using System.Security.Cryptography;
using System.Text;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Access;

/// <summary>
/// Proofs that one side of a handshake knows a secret, without revealing it (PROTOCOL.md section 6). A proof covers the
/// nonces of both sides, so it cannot be replayed or reflected. On an encrypted link it also covers the listener's
/// certificate, which defeats a man in the middle.
/// </summary>
internal static class AccessProof
{
    /// <summary>Computes the listener's proof: <c>HMAC-SHA256(secret, "listener" + Key + Nonce + Binding)</c>.</summary>
    /// <param name="secret">The secret of the scope that the dialer claims.</param>
    /// <param name="key">The key of the handshake request.</param>
    /// <param name="nonce">The nonce of the handshake response.</param>
    /// <param name="binding">SHA-256 of the listener's certificate in base64; empty where the link is not encrypted.</param>
    public static string OfListener(SharedSecret secret, string key, string nonce, string binding = "")
    {
        ArgumentNullException.ThrowIfNull(secret);
        return secret.Sign(ListenerText(key, nonce, binding));
    }

    /// <summary>Verifies a dialer's proof against each secret that the listener accepts.</summary>
    /// <param name="proof">The dialer's first message.</param>
    /// <param name="secrets">The secrets of the scope that it claims.</param>
    /// <param name="key">The key of the handshake request.</param>
    /// <param name="nonce">The nonce of the handshake response.</param>
    /// <param name="binding">As for <see cref="OfListener"/>.</param>
    /// <returns>The proofs of the link; <see langword="null"/> if no secret matches.</returns>
    public static LinkProofs? Verify(AuthenticateRequest proof, IEnumerable<SharedSecret> secrets, string key, string nonce, string binding)
    {
        ArgumentNullException.ThrowIfNull(proof);
        var text = DialerText(proof.Scope, key, nonce, proof.Node, binding);
        return secrets.FirstOrDefault(secret => AreEqual(proof.Proof, secret.Sign(text))) is { } proven
            ? new LinkProofs(ListenerText(key, nonce, binding), text, proven)
            : null;
    }

    /// <summary>Creates a listener nonce of 24 characters.</summary>
    public static string CreateNonce() => HandshakeKey.Create();

    /// <summary>Compares in constant time.</summary>
    public static bool AreEqual(string given, string expected) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(given), Encoding.UTF8.GetBytes(expected));

    internal static string ListenerText(string key, string nonce, string binding) => $"listener{key}{nonce}{binding}";

    internal static string DialerText(AccessScope scope, string key, string nonce, string node, string binding) =>
        $"dialer{key}{nonce}{node}{scope.ToWord()}{binding}";
}

/// <summary>The challenge that a listener adds to its handshake response (PROTOCOL.md section 6).</summary>
/// <param name="Nonce">The listener's nonce.</param>
/// <param name="Proof">The listener's own proof; see <see cref="AccessProof.OfListener"/>.</param>
internal sealed record AccessChallenge(string Nonce, string Proof)
{
    /// <summary>The listener's proof of its second secret, if it has one.</summary>
    public string? SecondProof { get; init; }
}

/// <summary>The credentials with which a dialer authenticates itself and the listener (PROTOCOL.md section 6).</summary>
/// <param name="Secret">The shared secret.</param>
/// <param name="Scope">The scope that the dialer claims.</param>
/// <param name="Node">The dialer's node id, or an operator's name.</param>
[EditorBrowsable(Never)]
public sealed record AccessKey(SharedSecret Secret, AccessScope Scope, string Node)
{
    /// <summary>The <c>seq</c> of the dialer's proof, which identifies the reply to it.</summary>
    internal const string Seq = "proof";

    /// <summary>Returns the secrets to use in place of <see cref="Secret"/>, for a dialer whose secrets are rotated.</summary>
    internal Func<IReadOnlyList<SharedSecret>>? Source { get; init; }

    /// <summary>The secrets that the dialer can prove now, the preferred one first.</summary>
    internal IReadOnlyList<SharedSecret> Secrets => Source?.Invoke() ?? [Secret];

    /// <summary>Adds <c>Auth</c> to a handshake request, except for CshBBrain servers, which do not support it.</summary>
    internal HandshakeRequest Ask(HandshakeRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        return request.IsCshBBrain ? request : request with { Auth = Scope };
    }

    /// <summary>Verifies the listener's proofs, and creates the dialer's with the first secret that both sides know.</summary>
    /// <param name="sent">The handshake request.</param>
    /// <param name="challenge">The challenge from the response.</param>
    /// <param name="binding">SHA-256 of the listener's certificate in base64; empty where the link is not encrypted.</param>
    /// <param name="proof">The request to send as the first message.</param>
    /// <returns>The proofs of the link; <see langword="null"/> if the listener knows none of the secrets.</returns>
    internal LinkProofs? Answer(HandshakeRequest sent, AccessChallenge challenge, string binding, out AuthenticateRequest? proof)
    {
        ArgumentNullException.ThrowIfNull(sent);
        ArgumentNullException.ThrowIfNull(challenge);
        proof = null;
        var (own, listener) = (AccessProof.DialerText(Scope, sent.Key, challenge.Nonce, Node, binding), AccessProof.ListenerText(
            sent.Key, challenge.Nonce, binding));
        string[] given = [challenge.Proof, challenge.SecondProof ?? ""];
        if (Secrets.FirstOrDefault(secret => given.Any(each => AccessProof.AreEqual(each, secret.Sign(listener)))) is not { } common)
            return null;
        proof = new AuthenticateRequest(Node, Scope, common.Sign(own)) { Seq = Seq };
        return new LinkProofs(own, listener, common);
    }
}
