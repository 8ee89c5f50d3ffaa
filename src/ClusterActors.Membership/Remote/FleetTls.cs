using System.Collections.Immutable;
using System.Net.Security;
using System.Numerics;
using System.Security.Authentication.ExtendedProtection;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor.Setup;
using ClusterActors.Core.Certificates;
using ClusterActors.Protocol.Access;
using ClusterActors.Transport.Tls;

namespace ClusterActors.Membership.Remote;

/// <summary>
/// The secrets with which members authenticate each other by mutual TLS. <see cref="FleetTransport"/> reads it from the actor
/// system's setup. Thread-safe.
/// </summary>
internal sealed class FleetTls(params ImmutableArray<SharedSecret> secrets) : Setup
{
    private volatile FleetIdentity[] _identities = [.. secrets.Select(secret => new FleetIdentity(secret))];

    /// <summary>Raised after <see cref="Replace"/> has changed the secrets.</summary>
    public event Action? Changed;

    /// <summary>One identity for each accepted secret, the node's own first.</summary>
    public IReadOnlyList<FleetIdentity> Identities => _identities;

    public IReadOnlyList<SharedSecret> Secrets => [.. _identities.Select(identity => identity.Secret)];

    /// <summary>Returns the identity that a dialer has asked for by its server name, or else the node's own.</summary>
    public FleetIdentity Find(string? serverName)
    {
        var identities = _identities;
        return Array.Find(identities, identity => identity.Name == serverName) ?? identities[0];
    }

    public void Replace(ImmutableArray<SharedSecret> accepted)
    {
        if (Secrets.SequenceEqual(accepted))
            return;
        _identities = [.. accepted.Select(secret => Array.Find(_identities, known => known.Secret.Equals(secret)) ?? new FleetIdentity(secret))];
        Changed?.Invoke();
    }
}

/// <summary>Mutual TLS that accepts only a peer with the <see cref="FleetKey"/> of one secret.</summary>
internal sealed class FleetIdentity
{
    // A peer that negotiates no protocol gets no announcements.
    private static readonly SslApplicationProtocol WithAnnouncements = new("cluster-actors/2");

    private static readonly SslApplicationProtocol Bulk = new("cluster-actors-bulk/2");

    private readonly SslStreamCertificateContext _own;
    private readonly byte[] _publicKey;

    public FleetIdentity(SharedSecret secret)
    {
        using var key = FleetKey.Derive(secret);
        Secret = secret;
        Name = $"{secret.Fingerprint}.cluster-actors";
        _publicKey = key.ExportSubjectPublicKeyInfo();
        _own = OwnCertificate.Of(key);
    }

    public SharedSecret Secret { get; }

    /// <summary>The server name (SNI) with which a dialer asks for this identity.</summary>
    public string Name { get; }

    public SslServerAuthenticationOptions Server => new()
    {
        ServerCertificateContext = _own,
        ClientCertificateRequired = true,
        RemoteCertificateValidationCallback = HasKey,
        CertificateChainPolicy = CertificateRules.Offline,
        ApplicationProtocols = [Bulk, WithAnnouncements],
        AllowRenegotiation = false,
        AllowTlsResume = false, // authenticate every connection
    };

    public SslClientAuthenticationOptions Client => new()
    {
        TargetHost = Name,
        ClientCertificateContext = _own,
        RemoteCertificateValidationCallback = HasKey,
        CertificateChainPolicy = CertificateRules.Offline,
        ApplicationProtocols = [WithAnnouncements],
        AllowRenegotiation = false,
        AllowTlsResume = false,
    };

    /// <summary>The options for a <see cref="BulkConnection"/>. A peer that is too old picks the last protocol, which tells that from a wrong secret.</summary>
    public SslClientAuthenticationOptions BulkClient
    {
        get
        {
            var options = Client;
            options.ApplicationProtocols = [Bulk, WithAnnouncements];
            return options;
        }
    }

    /// <summary>Returns whether both sides have agreed on a <see cref="BulkConnection"/>.</summary>
    public static bool IsBulk(SslStream stream) => stream.NegotiatedApplicationProtocol == Bulk;

    /// <summary>Starts to track the peer's secrets on a connection that this identity has authenticated.</summary>
    /// <returns>
    /// The proofs, and whether the two sides can announce further ones. That needs a value which is unique to the TLS session.
    /// Without it, a relay that knows only the previous secret could pass proofs on.
    /// </returns>
    public (LinkProofs Proofs, bool CanAnnounce) Track(SslStream stream)
    {
        var session = stream.NegotiatedApplicationProtocol == WithAnnouncements || IsBulk(stream) ? SessionOf(stream) : null;
        var (dialer, listener) = ($"member-dialer{session}", $"member-listener{session}");
        return (stream.IsServer ? new LinkProofs(listener, dialer, Secret) : new LinkProofs(dialer, listener, Secret), session is not null);
    }

    // The binding starts with a header of 32 bytes (SEC_CHANNEL_BINDINGS), followed by "tls-unique:" and the value.
    private static string? SessionOf(SslStream stream)
    {
        const int PrefixBytes = 32 + 11;
        using var binding = stream.TransportContext.GetChannelBinding(ChannelBindingKind.Unique);
        if (binding is not { Size: > PrefixBytes })
            return null;
        var value = new byte[binding.Size - PrefixBytes];
        System.Runtime.InteropServices.Marshal.Copy(binding.DangerousGetHandle() + PrefixBytes, value, 0, value.Length);
        return Convert.ToBase64String(value);
    }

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
