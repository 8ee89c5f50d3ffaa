using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using ClusterActors.Protocol.Frames;
using ClusterActors.TestSupport;

namespace ClusterActors.Client.Tests;

public class EncryptionSpecs
{
    [Fact]
    public async Task A_client_fetches_nothing_that_a_certificate_names()
    {
        using var issuer = new DistantIssuer();
        using var port = TcpPort.Open();
        await using var connection = await FramedConnection.ConnectAsync(
            new ServerAddress("127.0.0.1", port.Port), FrameRules.Link, TimeSpan.Zero, TimeProvider.System, CancellationToken.None);
        using var peer = await port.AcceptAsync();
        await using var stream = new SslStream(new NetworkStream(peer.Socket));

        var answering = stream.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificateContext = issuer.Context });
        await connection.EncryptAsync(CancellationToken.None).WaitAsync(Eventually.Limit);
        await answering.WaitAsync(Eventually.Limit);

        Assert.Equal(Convert.ToBase64String(SHA256.HashData(issuer.Certificate.RawData)), connection.Binding);
        Assert.Equal(0, issuer.Visits);
    }
}
