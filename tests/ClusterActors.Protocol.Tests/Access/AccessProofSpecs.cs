using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Protocol.Tests.Handshake;

namespace ClusterActors.Protocol.Tests.Access;

public class AccessProofSpecs
{
    private const string Nonce = "AAAAAAAAAAAAAAAAAAAAAA==";

    private static readonly SharedSecret Secret = SecretOf("0123456789abcdef");

    private static readonly HandshakeRequest Sent = new("h", HandshakeVectors.Key, "Clusters");

    // Computed by another program with HMAC-SHA256 over the texts of PROTOCOL.md section 6.
    private static readonly AccessChallenge Challenge = new(Nonce, "Pp+q/fMrgotdWiXIgjHuyw2Tmt9jJP+OsdIkLjhKD8c=");

    [Fact]
    public void Listener_and_dialer_proofs_match_the_test_vectors_of_the_specification()
    {
        Assert.Equal(Challenge.Proof, AccessProof.OfListener(Secret, HandshakeVectors.Key, Nonce));
        Assert.Equal("bYRnKi4s5kI8p+xdF3PP2hG5pwsSsgF65I5/yK5QElM=", Secret.Sign(AccessProof.DialerText(AccessScope.Node, HandshakeVectors.Key, Nonce, "w-1", "")));
        Assert.Equal("a3ExAXZg8q0KWDsym4cQgB6jQQQbErZs9gJYnStWDD0=", Secret.Sign(AccessProof.DialerText(AccessScope.Viewer, HandshakeVectors.Key, Nonce, "alice", "")));
    }

    [Fact]
    public void A_dialer_returns_its_proof_to_a_listener_that_knows_the_secret()
    {
        var key = new AccessKey(Secret, AccessScope.Node, "w-1");

        Assert.NotNull(key.Answer(key.Ask(Sent), Challenge, "", out var proof));

        Assert.Equal(("w-1", AccessScope.Node, "bYRnKi4s5kI8p+xdF3PP2hG5pwsSsgF65I5/yK5QElM="), (proof!.Node, proof.Scope, proof.Proof));
    }

    [Theory]
    [InlineData("0123456789abcdeF", HandshakeVectors.Key, Nonce, "")] // another secret
    [InlineData("0123456789abcdef", "5tAjitqO9So2Wu8lkrsq3w==", Nonce, "")] // an answer to another handshake
    [InlineData("0123456789abcdef", HandshakeVectors.Key, "BAAAAAAAAAAAAAAAAAAAAA==", "")]
    [InlineData("0123456789abcdef", HandshakeVectors.Key, Nonce, "a")] // somebody in between, with a certificate of his own
    public void A_dialer_returns_no_proof_if_the_secret_key_nonce_or_channel_binding_differs(string secret, string sentKey, string nonce, string binding)
    {
        var key = new AccessKey(SecretOf(secret), AccessScope.Node, "w-1");

        Assert.Null(key.Answer(Sent with { Key = sentKey }, Challenge with { Nonce = nonce }, binding, out var proof));

        Assert.Null(proof);
    }

    [Fact]
    public void The_listener_proof_differs_from_the_dialer_proof() =>
        Assert.NotEqual(Challenge.Proof, Secret.Sign(AccessProof.DialerText(AccessScope.Node, HandshakeVectors.Key, Nonce, "", "")));

    [Fact]
    public void An_existing_server_is_not_asked_for_a_proof()
    {
        var key = new AccessKey(Secret, AccessScope.Operator, "alice");

        Assert.Equal(AccessScope.Operator, key.Ask(Sent).Auth);
        Assert.Equal(AccessScope.Anonymous, key.Ask(Sent with { Protocol = "Protocol" }).Auth);
    }

    internal static SharedSecret SecretOf(string text)
    {
        Assert.True(SharedSecret.TryCreate(Bytes.Of(text), out var secret, out var reason), reason);
        return secret;
    }
}
