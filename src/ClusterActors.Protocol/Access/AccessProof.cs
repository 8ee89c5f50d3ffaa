using System.Diagnostics.CodeAnalysis;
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
[EditorBrowsable(Never)]
public static class AccessProof
{
    /// <summary>Computes the listener's proof: <c>HMAC-SHA256(secret, "listener" + Key + Nonce + Binding)</c>.</summary>
    /// <param name="secret">The secret of the scope that the dialer claims.</param>
    /// <param name="key">The key of the handshake request.</param>
    /// <param name="nonce">The nonce of the handshake response.</param>
    /// <param name="binding">SHA-256 of the listener's certificate in base64; empty where the link is not encrypted.</param>
    public static string OfListener(SharedSecret secret, string key, string nonce, string binding = "")
    {
        ArgumentNullException.ThrowIfNull(secret);
        return secret.Sign($"listener{key}{nonce}{binding}");
    }

    /// <summary>Computes the dialer's proof: <c>HMAC-SHA256(secret, "dialer" + Key + Nonce + node + scope + Binding)</c>.</summary>
    /// <param name="secret">The secret of the scope.</param>
    /// <param name="scope">The scope that the dialer claims.</param>
    /// <param name="key">The key of the handshake request.</param>
    /// <param name="nonce">The nonce of the handshake response.</param>
    /// <param name="node">The name that the dialer claims.</param>
    /// <param name="binding">As for <see cref="OfListener"/>.</param>
    public static string OfDialer(SharedSecret secret, AccessScope scope, string key, string nonce, string node, string binding = "")
    {
        ArgumentNullException.ThrowIfNull(secret);
        return secret.Sign($"dialer{key}{nonce}{node}{scope.ToWord()}{binding}");
    }

    /// <summary>Creates a listener nonce of 24 characters.</summary>
    public static string CreateNonce() => HandshakeKey.Create();

    /// <summary>Compares in constant time.</summary>
    public static bool AreEqual(string given, string expected) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(given), Encoding.UTF8.GetBytes(expected));
}

/// <summary>The challenge that a listener adds to its handshake response (PROTOCOL.md section 6).</summary>
/// <param name="Nonce">The listener's nonce.</param>
/// <param name="Proof">The listener's own proof; see <see cref="AccessProof.OfListener"/>.</param>
[EditorBrowsable(Never)]
public sealed record AccessChallenge(string Nonce, string Proof);

/// <summary>The credentials with which a dialer authenticates itself and the listener (PROTOCOL.md section 6).</summary>
/// <param name="Secret">The shared secret.</param>
/// <param name="Scope">The scope that the dialer claims.</param>
/// <param name="Node">The dialer's node id, or an operator's name.</param>
[EditorBrowsable(Never)]
public sealed record AccessKey(SharedSecret Secret, AccessScope Scope, string Node)
{
    /// <summary>The <c>seq</c> of the dialer's proof, which identifies the reply to it.</summary>
    public const string Seq = "proof";

    /// <summary>Adds <c>Auth</c> to a handshake request, except for CshBBrain servers, which do not support it.</summary>
    public HandshakeRequest Ask(HandshakeRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        return request.IsCshBBrain ? request : request with { Auth = Scope };
    }

    /// <summary>Verifies the listener's proof and creates the dialer's.</summary>
    /// <param name="sent">The handshake request.</param>
    /// <param name="challenge">The challenge from the response.</param>
    /// <param name="binding">SHA-256 of the listener's certificate in base64; empty where the link is not encrypted.</param>
    /// <param name="proof">The request to send as the first message.</param>
    /// <returns>Whether the listener knows the secret.</returns>
    public bool TryAnswer(HandshakeRequest sent, AccessChallenge challenge, string binding, [NotNullWhen(true)] out AuthenticateRequest? proof)
    {
        ArgumentNullException.ThrowIfNull(sent);
        ArgumentNullException.ThrowIfNull(challenge);
        proof = AccessProof.AreEqual(challenge.Proof, AccessProof.OfListener(Secret, sent.Key, challenge.Nonce, binding))
            ? new AuthenticateRequest(Node, Scope, AccessProof.OfDialer(Secret, Scope, sent.Key, challenge.Nonce, Node, binding)) { Seq = Seq }
            : null;
        return proof is not null;
    }
}
