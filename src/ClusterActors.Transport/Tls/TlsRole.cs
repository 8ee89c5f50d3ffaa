using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace ClusterActors.Transport.Tls;

/// <summary>The TLS role and options of a connection (RFC 8446).</summary>
internal closed record TlsRole
{
    /// <summary>Whether the peer's first byte decides if the connection uses TLS.</summary>
    internal virtual bool CanBePlain => false;

    /// <summary>The server side of a connection between nodes.</summary>
    /// <param name="Certificate">The certificate, its private key and the intermediate certificates.</param>
    /// <param name="TakesPlain">Whether a peer that does not start with TLS is served in plaintext.</param>
    public sealed record Listener(SslStreamCertificateContext Certificate, bool TakesPlain) : TlsRole
    {
        internal override bool CanBePlain => TakesPlain;

        internal SslServerAuthenticationOptions Options { get; } = new()
        {
            ServerCertificateContext = Certificate,
            CertificateChainPolicy = CertificateRules.Offline,
            EnabledSslProtocols = SslProtocols.None,
            AllowRenegotiation = false,
            AllowTlsResume = false, // every handshake must present the certificate
        };
    }

    /// <summary>
    /// The server side of a client port. A plaintext client is accepted, so that it can get an error in its own protocol.
    /// </summary>
    /// <param name="Certificate">The certificate, its private key and the intermediate certificates.</param>
    /// <param name="Clients">The rule for client certificates; <see langword="null"/> to request none.</param>
    public sealed record Public(SslStreamCertificateContext Certificate, ClientCertificateRule? Clients = null) : TlsRole
    {
        internal override bool CanBePlain => true;

        internal SslServerAuthenticationOptions Options { get; } = new()
        {
            ServerCertificateContext = Certificate,
            ClientCertificateRequired = Clients is not null,
            RemoteCertificateValidationCallback = Clients is null ? null : Clients.Accepts,
            CertificateChainPolicy = Clients is null ? CertificateRules.Offline : CertificateRules.IssuedBy(Clients.Authorities),
            EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
            AllowRenegotiation = false,

            // A resumed session lacks the intermediate certificates that are needed to validate the client.
            AllowTlsResume = Clients is null,
        };
    }

    /// <summary>
    /// The client side. It accepts any certificate, so the first messages must authenticate <see cref="ITlsOutcome.Binding"/>.
    /// </summary>
    public sealed record Dialer : TlsRole
    {
        /// <summary>The shared instance.</summary>
        public static Dialer Instance { get; } = new();

        internal static SslClientAuthenticationOptions Options => new()
        {
            TargetHost = "",
            EnabledSslProtocols = SslProtocols.None,
            AllowRenegotiation = false,
            AllowTlsResume = false, // every handshake must present the certificate
            CertificateChainPolicy = CertificateRules.Offline,
            RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null,
        };
    }
}

/// <summary>Defines which client certificates are accepted.</summary>
/// <param name="Authorities">The trusted issuers.</param>
/// <param name="IsRequired">Whether a client without a certificate is refused.</param>
internal sealed record ClientCertificateRule(X509Certificate2Collection Authorities, bool IsRequired)
{
    internal bool Accepts(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors) =>
        certificate is null ? !IsRequired : errors == SslPolicyErrors.None;
}

/// <summary>Chain policies for a peer's certificate. .NET builds the chain even if the result is not used.</summary>
internal static class CertificateRules
{
    /// <summary>
    /// Validates with local data only. Otherwise .NET downloads issuers and revocation lists from any address in the
    /// certificate, and each address that does not respond blocks the handshake's thread for 15 s.
    /// </summary>
    public static X509ChainPolicy Offline => new() { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck };

    /// <summary>Returns an offline policy that trusts only these authorities.</summary>
    public static X509ChainPolicy IssuedBy(X509Certificate2Collection authorities)
    {
        var policy = Offline;
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.CustomTrustStore.AddRange(authorities);
        return policy;
    }
}
