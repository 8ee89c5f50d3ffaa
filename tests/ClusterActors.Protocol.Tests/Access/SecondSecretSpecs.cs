using System.Text;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Handshake;

namespace ClusterActors.Protocol.Tests.Access;

/// <summary>The handshake and the announcements during a rotation (PROTOCOL.md section 6.1).</summary>
public class SecondSecretSpecs
{
    private const string Nonce = "AAAAAAAAAAAAAAAAAAAAAA==";

    private static readonly HandshakeRequest Sent = new("h", HandshakeKey.Create(), HandshakeRequest.Clusters);

    [Theory]
    [InlineData("a", "ab", true)]
    [InlineData("b", "ab", true)]
    [InlineData("ab", "b", true)]
    [InlineData("ab", "cb", true)]
    [InlineData("c", "ab", false)]
    [InlineData("ab", "cd", false)]
    public void Two_sides_connect_if_they_share_any_secret(string ofDialer, string ofListener, bool connects)
    {
        var (dialer, listener) = Open(ofDialer, ofListener);

        Assert.Equal(connects, dialer is not null);
        Assert.Equal(connects, listener is not null);
    }

    [Fact]
    public void An_announcement_proves_a_new_secret_on_an_open_link()
    {
        var (dialer, listener) = Open("a", "a");
        Assert.False(listener!.ProvesAny(Secrets("b")));

        var announcement = dialer!.Announce(Secrets("ab"));
        listener.Receive(announcement);

        Assert.InRange(announcement.Length, 1, 125);
        Assert.True(listener.ProvesAny(Secrets("b")));
        Assert.False(listener.ProvesAny(Secrets("c")));
    }

    [Fact]
    public void An_announcement_counts_neither_when_it_is_echoed_nor_on_another_link()
    {
        var (_, listener) = Open("a", "a");
        var (otherDialer, _) = Open("a", "a", binding: "another certificate");

        foreach (var payload in new[] { listener!.Announce(Secrets("ab")), otherDialer!.Announce(Secrets("ab")), "proofs "u8.ToArray(), [] })
        {
            listener.Receive(payload);
            Assert.False(listener.ProvesAny(Secrets("b")));
        }
    }

    private static SharedSecret[] Secrets(string letters) =>
        [.. letters.Select(letter => SharedSecret.TryCreate(Encoding.ASCII.GetBytes(new string(letter, 16)), out var secret, out _) ? secret : null!)];

    private static (LinkProofs? Dialer, LinkProofs? Listener) Open(string ofDialer, string ofListener, string binding = "")
    {
        string[] proofs = [.. Secrets(ofListener).Select(secret => AccessProof.OfListener(secret, Sent.Key, Nonce, binding))];
        var written = new System.Buffers.ArrayBufferWriter<byte>();
        HandshakeWriter.WriteResponse(written, Sent, new AccessChallenge(Nonce, proofs[0]) { SecondProof = proofs.ElementAtOrDefault(1) });
        Assert.Equal(ReadStatus.Done, HandshakeResponseReader.TryRead(written.WrittenSpan, Sent, 1024, out var response, out _, out _));

        var key = new AccessKey(Secrets(ofDialer)[0], AccessScope.Node, "w-1") { Source = () => Secrets(ofDialer) };
        var dialer = key.Answer(Sent, response!.Challenge!, binding, out var proof);
        return (dialer, proof is null ? null : AccessProof.Verify(proof, Secrets(ofListener), Sent.Key, Nonce, binding));
    }
}
