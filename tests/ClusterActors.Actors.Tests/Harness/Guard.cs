using System.Text;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Actors.Tests.Harness;

/// <summary>The secrets of a fleet that asks for proofs, and links that give them (PROTOCOL.md section 6).</summary>
internal sealed class Guard : IDisposable
{
    private readonly TemporaryFiles _files = new();

    /// <summary>A secret for each scope.</summary>
    public static SharedSecret SecretOf(AccessScope scope) =>
        SharedSecret.TryCreate(Encoding.ASCII.GetBytes(TextOf(scope)), out var secret, out var reason) ? secret : throw new InvalidOperationException(reason);

    /// <summary>Section <c>security</c> of a server that has them all.</summary>
    public string Settings =>
        $"security {{ secretFile = \"{FileOf(AccessScope.Node)}\", operatorSecretFile = \"{FileOf(AccessScope.Operator)}\", viewerSecretFile = \"{FileOf(AccessScope.Viewer)}\" }}";

    /// <summary>The same for a manager whose view the test reads without a secret.</summary>
    public string ViewableSettings => $"{Settings}\nsecurity.anonymousView = on";

    /// <summary>Shakes hands, checks that the far end knows the secret of a scope, and asks to be taken for somebody.</summary>
    /// <param name="port">Cluster port.</param>
    /// <param name="scope">What the handshake says.</param>
    /// <param name="proven">What the proof says; by default the same.</param>
    /// <param name="known">Whose secret is known; by default that of the scope.</param>
    /// <returns>The link, and the reply to the proof.</returns>
    public static async Task<(FramePeer Link, Parameters Reply)> ProveAsync(int port, AccessScope scope, AccessScope? proven = null, AccessScope? known = null)
    {
        var link = await FramePeer.ConnectAsync(port);
        await link.Tcp.SendAsync(Wire.Ascii($"CshBBrain\r\nHost:127.0.0.1:9999\r\nAuth:{scope.ToWord()}\r\nKey:{Wire.Key}\r\nProtocol:Clusters\r\n"));
        var answer = await ManagerStub.ReadRequestAsync(link.Tcp);
        var nonce = ManagerStub.Header(answer, "Nonce");
        Assert.Equal(AccessProof.OfListener(SecretOf(scope), Wire.Key, nonce), ManagerStub.Header(answer, "Proof"));

        var proof = SecretOf(known ?? scope).Sign(AccessProof.DialerText(proven ?? scope, Wire.Key, nonce, "w-1", ""));
        return (link, await link.AskAsync(ProofOf(proven ?? scope, proof)));
    }

    public static string ProofOf(AccessScope scope, string proof) =>
        $"action=90&seq=p&node=w-1&scope={scope.ToWord()}&proof={Uri.EscapeDataString(proof)}";

    public void Dispose() => _files.Dispose();

    private static string TextOf(AccessScope scope) => $"the secret of every {scope.ToWord()}";

    private string FileOf(AccessScope scope) => _files.Write(scope.ToWord(), TextOf(scope) + "\n").Replace('\\', '/');
}
