using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using ClusterActors.TestSupport;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Tls;

namespace ClusterActors.Transport.Tests.Harness;

/// <summary>What every engine has to fulfil for connections that are encrypted, with .NET's own TLS at the far end.</summary>
public abstract class TlsContract(TestEngine engine) : TransportContract(engine)
{
    protected const int MiB = 1024 * 1024;

    protected static SslStreamCertificateContext Certificate { get; } = SslStreamCertificateContext.Create(Create(), null);

    /// <summary>The side of the node.</summary>
    private protected virtual TlsRole Role { get; } = new TlsRole.Listener(Certificate, TakesPlain: true);

    protected static Task ShakeAsync(SslStream stream) => stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
    {
        TargetHost = "test",
        RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate!.Subject == "CN=test",
    }).WaitAsync(Eventually.Limit);

    private protected static Connection With(Connection connection, TlsRole role)
    {
        connection.Tls = role;
        return connection;
    }

    /// <summary>Opens a port, connects, and returns both ends when they have agreed.</summary>
    private protected async Task<(TcpPeer Peer, SslStream Stream, ConnectionNews.Opened Server)> SecureAsync(
        Func<Connection, Props> create, int receiveBuffer = 0, int cut = 64 * MiB)
    {
        var (peer, server) = await PairAsync(connection => create(With(connection, Role)), receiveBuffer);
        var stream = new SslStream(new CutStream(peer.Socket, cut));
        await ShakeAsync(stream);
        return (peer, stream, server);
    }

    private static X509Certificate2 Create()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256).CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(200));
    }
}
