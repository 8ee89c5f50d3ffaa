using System.Collections.Immutable;
using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterActors.Core.Configuration;
using ClusterActors.Store.Files;
using ClusterActors.Transport.Tls;

namespace ClusterActors.Core.Certificates;

/// <summary>The TLS certificate of client ports, as loaded from its files.</summary>
/// <param name="Role">The TLS options for a connection.</param>
/// <param name="Fingerprint">A hash of the files, to detect changes.</param>
/// <param name="Warnings">Reasons why clients may reject the certificate, and unsafe file permissions.</param>
internal sealed record PortCertificate(TlsRole.Public Role, string Fingerprint, ImmutableArray<string> Warnings)
{
    private const string ServerUse = "1.3.6.1.5.5.7.3.1"; // RFC 5280 section 4.2.1.12

    public X509Certificate2 Certificate => Role.Certificate.TargetCertificate;

    /// <summary>The expiry time.</summary>
    public DateTimeOffset End => Certificate.NotAfter;

    /// <summary>The host name or subject.</summary>
    public string Names => NameOf(Certificate);

    /// <summary>The name and expiry time, for the log.</summary>
    public string Description =>
        string.Create(CultureInfo.InvariantCulture, $"{NameOf(Certificate)}, valid until {Certificate.NotAfter.ToUniversalTime():yyyy-MM-dd HH:mm} UTC");

    /// <summary>Loads the certificate from its files.</summary>
    /// <exception cref="CertificateException">A file cannot be used. The exception names the setting and the cause.</exception>
    public static PortCertificate Load(PortTlsSettings settings) => Create(settings, CertificateBytes.Read(settings));

    /// <summary>Creates the certificate from the content of its files.</summary>
    /// <exception cref="CertificateException">A file cannot be used.</exception>
    public static PortCertificate Create(PortTlsSettings settings, CertificateBytes bytes)
    {
        try
        {
            return Assemble(settings, bytes);
        }
        catch (Exception failure) when (failure is CryptographicException or NotSupportedException)
        {
            // Names, extensions and public keys are decoded only when they are used.
            throw new CertificateException($"a certificate is damaged, or TLS does not support its key: {failure.Message.TrimEnd('.')}");
        }
    }

    /// <summary>Returns the host name or subject of a certificate.</summary>
    public static string NameOf(X509Certificate2 certificate) =>
        certificate.GetNameInfo(X509NameType.DnsName, forIssuer: false) is { Length: > 0 } name
            ? name
            : certificate.Subject is { Length: > 0 } subject ? subject : certificate.Thumbprint;

    private static PortCertificate Assemble(PortTlsSettings settings, CertificateBytes bytes)
    {
        HomeDirectory.Ensure();
        var password = bytes.Password is null ? null : KeyFiles.TextOf(bytes.Password).TrimEnd('\r', '\n');
        var certificates = CertificateFile.Read(TlsSetting.Certificate, bytes.Certificate, password);
        var own = Own(certificates, bytes, password);
        X509Certificate2Collection others = [.. certificates.Where(other => !other.RawDataMemory.Span.SequenceEqual(own.RawDataMemory.Span))];
        var authorities = bytes.Authorities is null ? null : Authorities(bytes.Authorities);

        // A client with several certificates chooses one by the names of the authorities. Windows does not send them.
        var trust = authorities is null ? null : SslCertificateTrust.CreateForX509Collection(authorities, sendTrustInHandshake: OperatingSystem.IsLinux());
        var context = SslStreamCertificateContext.Create(own, others, offline: true, trust);
        var clients = authorities is null ? null : new ClientCertificateRule(authorities, settings.ClientCertificates == ClientCertificateDemand.Require);
        return new PortCertificate(
            new TlsRole.Public(context, clients), bytes.Fingerprint, [.. CompatibilityWarnings(context, others), .. PermissionWarnings(settings)]);
    }

    private static X509Certificate2 Own(X509Certificate2Collection certificates, CertificateBytes bytes, string? password)
    {
        // A chain comes in any order, and a renewed certificate may be appended to the old one.
        var own = certificates.OrderByDescending(each => each.HasPrivateKey).ThenBy(IsAuthority)
            .GroupBy(each => (each.HasPrivateKey, each.Subject)).First().MaxBy(each => each.NotAfter)!;
        if (own.HasPrivateKey)
            return own;
        var pem = KeyFiles.TextOf(bytes.Key ?? bytes.Certificate);
        return bytes.Key is not null || pem.Contains("PRIVATE KEY-----", StringComparison.Ordinal)
            ? CertificateFile.WithKey(own, pem, password)
            : throw new CertificateException("the certificate file holds no private key; set the file that contains the key", TlsSetting.Key);
    }

    private static bool IsAuthority(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(constraints => constraints.CertificateAuthority);

    private static X509Certificate2Collection Authorities(byte[] bytes)
    {
        var authorities = CertificateFile.Read(TlsSetting.ClientAuthorities, bytes, password: null);
        return authorities.FirstOrDefault(authority => IssuerOf(authority, authorities) is null) is { } alone
            ? throw new CertificateException($"{NameOf(alone)} was issued by {alone.Issuer}, whose certificate must be in it too", TlsSetting.ClientAuthorities)
            : authorities;
    }

    /// <summary>Finds the issuer's certificate. A self-signed certificate is its own issuer.</summary>
    private static X509Certificate2? IssuerOf(X509Certificate2 certificate, IEnumerable<X509Certificate2> among) =>
        among.Prepend(certificate).FirstOrDefault(other => other.SubjectName.RawData.AsSpan().SequenceEqual(certificate.IssuerName.RawData));

    private static IEnumerable<string> CompatibilityWarnings(SslStreamCertificateContext context, X509Certificate2Collection others)
    {
        var own = context.TargetCertificate;
        if (!own.Extensions.OfType<X509SubjectAlternativeNameExtension>().Any())
            yield return $"The certificate {NameOf(own)} names no host (subjectAltName), so browsers reject it.";
        if (own.Extensions.OfType<X509EnhancedKeyUsageExtension>().FirstOrDefault() is { } uses && uses.EnhancedKeyUsages[ServerUse] is null)
            yield return $"The certificate {NameOf(own)} was not issued for servers (extendedKeyUsage), so clients refuse it.";
        var last = context.IntermediateCertificates.Count > 0 ? context.IntermediateCertificates[^1] : own;
        if (IssuerOf(last, others) is null && !IsKnownHere(last.IssuerName))
        {
            yield return $"The certificate {NameOf(own)} comes without that of {last.Issuer}, an authority unknown to this machine. "
                + "Clients that do not know it "
                + "will refuse to connect. Put the intermediate certificates into the same file, as in certbot's fullchain.pem.";
        }
    }

    private static bool IsKnownHere(X500DistinguishedName issuer)
    {
        using var store = new X509Store(StoreName.Root, StoreLocation.LocalMachine);
        try
        {
            store.Open(OpenFlags.ReadOnly);
            return store.Certificates.Any(authority => authority.SubjectName.RawData.AsSpan().SequenceEqual(issuer.RawData));
        }
        catch (CryptographicException)
        {
            return false;
        }
    }

    private static IEnumerable<string> PermissionWarnings(PortTlsSettings settings)
    {
        var file = settings.Key.Length > 0 ? settings.Key : settings.Certificate;
        if (OwnerFiles.IsOpenToOthers(file))
            yield return $"Every user of this machine can read the private key in {file}. Run 'chmod 600 {file}'.";
    }
}

/// <summary>The bytes of the files that a <see cref="PortCertificate"/> is made of.</summary>
internal sealed record CertificateBytes(byte[] Certificate, byte[]? Key, byte[]? Password, byte[]? Authorities)
{
    /// <summary>A hash of all files.</summary>
    public string Fingerprint { get; } = Convert.ToHexString(SHA256.HashData(
        [.. new[] { Certificate, Key, Password, Authorities }.SelectMany(bytes => SHA256.HashData(bytes ?? []))]));

    /// <summary>Reads the files, following links.</summary>
    /// <exception cref="CertificateException">A file cannot be read. The exception names the setting and the cause.</exception>
    public static CertificateBytes Read(PortTlsSettings settings) => new(
        ReadFile(TlsSetting.Certificate, settings.Certificate)!,
        ReadFile(TlsSetting.Key, settings.Key),
        ReadFile(TlsSetting.PasswordFile, settings.PasswordFile),
        settings.ClientCertificates == ClientCertificateDemand.Off ? null : ReadFile(TlsSetting.ClientAuthorities, settings.ClientAuthorities));

    private static byte[]? ReadFile(string setting, string path)
    {
        try
        {
            return path.Length == 0 ? null : KeyFiles.Read(path);
        }
        catch (CertificateException failure)
        {
            throw new CertificateException(failure.Message, setting);
        }
    }
}

/// <summary>Names of the settings that name files, in section <c>tls</c>.</summary>
internal static class TlsSetting
{
    public const string Certificate = "certificate";
    public const string Key = "key";
    public const string PasswordFile = "passwordFile";
    public const string ClientAuthorities = "clientAuthorities";
}

/// <summary>A file of certificates or keys cannot be used.</summary>
/// <param name="problem">The cause, as text that follows the file's name.</param>
/// <param name="setting">The setting that names it (<see cref="TlsSetting"/>), or the one that is missing.</param>
internal sealed class CertificateException(string problem, string setting = TlsSetting.Certificate) : Exception(problem)
{
    /// <summary>The setting to look at.</summary>
    public string Setting => setting;
}
