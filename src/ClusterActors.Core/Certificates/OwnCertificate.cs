using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterActors.Core.Certificates;

/// <summary>
/// Self-signed certificates that a server creates at startup. Identity is proven separately, so they need no distribution or
/// renewal.
/// </summary>
internal static class OwnCertificate
{
    // Only the key matters, so clock skew and long uptimes must not invalidate the certificate. The end date means
    // "no expiry" (RFC 5280 section 4.1.2.5).
    private static readonly DateTimeOffset NotBefore = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset NotAfter = new(9999, 12, 31, 23, 59, 59, TimeSpan.Zero);

    /// <summary>Creates a TLS context with a new key.</summary>
    public static SslStreamCertificateContext Create()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return Of(key);
    }

    /// <summary>Creates a TLS context with a self-signed certificate for a key.</summary>
    public static SslStreamCertificateContext Of(ECDsa key)
    {
        HomeDirectory.Ensure();
        return SslStreamCertificateContext.Create(Certify(key), additionalCertificates: null, offline: true);
    }

    public static X509Certificate2 Certify(ECDsa key) =>
        ForTls(new CertificateRequest("CN=cluster-actors", key, HashAlgorithmName.SHA256).CreateSelfSigned(NotBefore, NotAfter));

    /// <summary>Makes a certificate usable for TLS. Windows only accepts keys that were in one of its key containers.</summary>
    public static X509Certificate2 ForTls(X509Certificate2 certificate)
    {
        if (!OperatingSystem.IsWindows())
            return certificate;
        using (certificate)
            return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
    }
}
