using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterActors.Core.Certificates;

/// <summary>Loads certificates and private keys, and gives each failure the setting that must be corrected.</summary>
internal static class CertificateFile
{
    // ERROR_INVALID_PASSWORD, which .NET uses for PFX files on all systems.
    private const int InvalidPassword = unchecked((int)0x80070056);

    // The default limits protect a service that loads files from strangers. This file is the operator's own.
    private static readonly Pkcs12LoaderLimits OwnFile = new(Pkcs12LoaderLimits.Defaults)
    {
        MacIterationLimit = null,
        IndividualKdfIterationLimit = null,
        TotalKdfIterationLimit = null,
        MaxCertificates = null,
        MaxKeys = null,
    };

    /// <summary>Loads the certificates of a PEM file or a PFX file, or a single certificate in DER.</summary>
    /// <param name="setting">The setting that names the file.</param>
    /// <param name="bytes">The content of the file.</param>
    /// <param name="password">The password of a PFX file; <see langword="null"/> if none is configured.</param>
    /// <exception cref="CertificateException">The file is damaged, or has no certificate.</exception>
    public static X509Certificate2Collection Read(string setting, byte[] bytes, string? password)
    {
        var (text, certificates) = (KeyFiles.TextOf(bytes), new X509Certificate2Collection());
        var blocks = PemBlock.ReadAll(text).ToList();
        if (blocks.Find(block => block.Label is null) is { } damaged)
            throw new CertificateException(damaged.Damage, setting);
        var hasCertificate = blocks.Exists(block => block.Label == "CERTIFICATE" && !IsPkcs7(block));
        if (blocks.Count > 0 ? !hasCertificate && blocks.Exists(IsPkcs7) : IsPkcs7(bytes))
            throw new CertificateException(DescribePkcs7(isPem: blocks.Count > 0), setting);
        try
        {
            if (blocks.Count > 0)
                certificates.ImportFromPem(text);
            else if (X509Certificate2.GetCertContentType(bytes) == X509ContentType.Pkcs12)
                certificates = X509CertificateLoader.LoadPkcs12Collection(bytes, password, loaderLimits: OwnFile);
            else
                certificates.Add(X509CertificateLoader.LoadCertificate(bytes));
        }
        catch (CryptographicException failure) when (failure.HResult == InvalidPassword)
        {
            throw setting == TlsSetting.Certificate
                ? WrongPassword(password, "the PFX file is damaged")
                : new CertificateException("it is a PFX file with a password; export its certificates to a PEM file", setting);
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException)
        {
            throw new CertificateException(blocks.Count > 0 ? "a certificate in it is damaged" : "it is empty, damaged or of another format", setting);
        }

        return certificates.Count > 0 ? certificates : throw new CertificateException("it holds no certificate", setting);
    }

    /// <summary>Returns a copy of a certificate with its private key.</summary>
    /// <param name="certificate">The certificate.</param>
    /// <param name="pem">The text of the file that contains the key.</param>
    /// <param name="password">The password of the key; <see langword="null"/> if none is configured.</param>
    /// <exception cref="CertificateException">The text has no usable key for this certificate.</exception>
    public static X509Certificate2 WithKey(X509Certificate2 certificate, string pem, string? password)
    {
        var key = PemBlock.ReadAll(pem).FirstOrDefault(block => block.Label?.EndsWith("PRIVATE KEY", StringComparison.Ordinal) ?? true);
        if (key?.Label is null)
        {
            throw new CertificateException(
                $"{key?.Damage ?? "it holds no private key in PEM"} ('openssl pkey -in OLD -out NEW' converts a key in DER or with a Proc-Type line)",
                TlsSetting.Key);
        }

        var isEncrypted = key.Label == "ENCRYPTED PRIVATE KEY";
        try
        {
            return OwnCertificate.ForTls(isEncrypted
                ? X509Certificate2.CreateFromEncryptedPem(certificate.ExportCertificatePem(), key.Text, password)
                : X509Certificate2.CreateFromPem(certificate.ExportCertificatePem(), key.Text));
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException)
        {
            var cause = $"the private key belongs to another certificate than {PortCertificate.NameOf(certificate)}, is damaged, or is neither RSA nor EC";
            throw isEncrypted ? WrongPassword(password, cause) : new CertificateException(cause, TlsSetting.Key);
        }
    }

    /// <summary>Whether a block holds a PKCS #7 chain. Its label does not tell, because Windows calls it a certificate.</summary>
    public static bool IsPkcs7(PemBlock block) => IsPkcs7(Convert.FromBase64String(block.Text[PemEncoding.Find(block.Text).Base64Data]));

    public static string DescribePkcs7(bool isPem) =>
        $"it is a PKCS #7 chain (.p7b); 'openssl pkcs7 -print_certs {(isPem ? "" : "-inform DER ")}-in OLD -out NEW' converts it";

    // A sequence whose first member is the identifier of signed data, 1.2.840.113549.1.7.2 (RFC 2315 section 14).
    private static bool IsPkcs7(byte[] der) => der is [0x30, var length, ..]
        && der.AsSpan(Math.Min(der.Length, 2 + Math.Max(0, length - 0x80))) is [0x06, 0x09, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x07, 0x02, ..];

    private static CertificateException WrongPassword(string? password, string otherCause) => new(
        password is null ? "the private key is encrypted; set the file that contains its password" : $"the password is wrong, or {otherCause}",
        TlsSetting.PasswordFile);
}
