using System.Net.Security;
using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor.Setup;
using ClusterActors.Protocol.Access;
using ClusterActors.Transport.Tls;

namespace ClusterActors.Actors.Gateway.Remote;

/// <summary>
/// Mutual TLS that accepts only a peer with the <see cref="FleetKey"/>. <see cref="FleetTransport"/> reads it from the actor
/// system's setup.
/// </summary>
internal sealed class FleetTls : Setup
{
    private readonly SslStreamCertificateContext _own;
    private readonly byte[] _publicKey;

    public FleetTls(SharedSecret secret)
    {
        using var key = FleetKey.Derive(secret);
        _publicKey = key.ExportSubjectPublicKeyInfo();
        _own = OwnCertificate.Of(key);
    }

    public SslServerAuthenticationOptions Server => new()
    {
        ServerCertificateContext = _own,
        ClientCertificateRequired = true,
        RemoteCertificateValidationCallback = HasKey,
        CertificateChainPolicy = CertificateRules.Offline,
        AllowRenegotiation = false,
        AllowTlsResume = false, // authenticate every connection
    };

    public SslClientAuthenticationOptions Client => new()
    {
        TargetHost = "cluster-actors",
        ClientCertificateContext = _own,
        RemoteCertificateValidationCallback = HasKey,
        CertificateChainPolicy = CertificateRules.Offline,
        AllowRenegotiation = false,
        AllowTlsResume = false,
    };

    /// <summary>
    /// Ignores names, dates and issuers. TLS has verified that the peer has the private key, which only the fleet can
    /// derive.
    /// </summary>
    private bool HasKey(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors) =>
        certificate is X509Certificate2 { PublicKey: var key } && key.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(_publicKey);
}

/// <summary>
/// The key with which Akka.Cluster members authenticate each other. Each derives the same key from the shared secret, so no
/// certificates have to be distributed.
/// </summary>
internal static class FleetKey
{
    private const string Use = "ClusterActors Akka.Remote key 1";

    // 128 bits longer than the order, to avoid bias (FIPS 186-5, A.2.1).
    private const int SeedBytes = 48;
    private const int KeyBytes = 32;

    // The order of curve P-256 (SP 800-186, 3.2.1.3).
    private static readonly BigInteger Order = new(
        Convert.FromHexString("FFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551"), isUnsigned: true, isBigEndian: true);

    /// <summary>Derives the private key. The platform's cryptography library computes the public key.</summary>
    public static ECDsa Derive(SharedSecret secret)
    {
        var seed = new BigInteger(secret.DeriveKey(Use, SeedBytes), isUnsigned: true, isBigEndian: true);
        var scalar = (seed % (Order - 1)) + 1;
        var bytes = scalar.ToByteArray(isUnsigned: true, isBigEndian: true);
        var padded = new byte[KeyBytes];
        bytes.CopyTo(padded, KeyBytes - bytes.Length);
        return ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = padded });
    }
}
