using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterActors.Protocol;

namespace ClusterActors.Core.Certificates;

/// <summary>The certificates and private keys of one file: PEM (RFC 7468), PFX (PKCS #12), or a single certificate or key in DER.</summary>
internal sealed class CertificateFile
{
    private const byte DerSequence = 0x30;

    // ERROR_INVALID_PASSWORD, which .NET uses for PFX files on all systems.
    private const int InvalidPassword = unchecked((int)0x80070056);

    private const string UnknownFormat = "it is neither a PEM file, which has a line -----BEGIN CERTIFICATE-----, nor a PFX file";
    private const string Pkcs7 = "it is a PKCS #7 file, which has no private key; 'openssl pkcs7 -print_certs -in OLD -out NEW' makes a PEM file of it";

    private readonly List<AsymmetricAlgorithm> _keys = [];
    private readonly List<PemBlock> _blocks = [];
    private readonly string? _password;
    private readonly bool _readsKeys;

    private CertificateFile(string? password, bool readsKeys) => (_password, _readsKeys) = (password, readsKeys);

    /// <summary>The certificates, in the order of the file.</summary>
    public X509Certificate2Collection Certificates { get; } = [];

    /// <summary>The private keys.</summary>
    public IReadOnlyList<AsymmetricAlgorithm> Keys => _keys;

    /// <summary>The blocks that were skipped because their BEGIN line is missing or damaged, each with its line.</summary>
    public IEnumerable<string> Skipped => _blocks.Select(block => block.Problem).OfType<string>();

    /// <summary>Reads certificates and keys.</summary>
    /// <param name="bytes">The content of the file.</param>
    /// <param name="password">The password of its keys; <see langword="null"/> if none is configured.</param>
    /// <exception cref="CertificateException">The file cannot be used. The message gives the cause and, for PEM, the line.</exception>
    public static CertificateFile Read(byte[] bytes, string? password) => new CertificateFile(password, readsKeys: true).Load(bytes);

    /// <summary>Reads only the certificates.</summary>
    /// <inheritdoc cref="Read"/>
    public static CertificateFile ReadCertificates(byte[] bytes) => new CertificateFile(null, readsKeys: false).Load(bytes);

    /// <summary>Explains why the file has no certificate or no private key.</summary>
    /// <param name="missing">"certificate" or "private key".</param>
    public string ExplainMissing(string missing) =>
        _blocks.FirstOrDefault(block => block.IsBeginLineMissing)?.Problem
        ?? (_blocks is [var first, ..] ? $"it holds no {missing}; line {first.Line} begins a block of type {first.Label}" : $"it holds no {missing}");

    private CertificateFile Load(byte[] bytes)
    {
        // The text decides first, because a comment may begin with "0", which is also the first byte of DER.
        var text = EncodedText.Read(bytes);
        _blocks.AddRange(PemBlock.ReadAll(text));
        if (_blocks.Count > 0)
            _blocks.ForEach(Add);
        else if (bytes is [DerSequence, ..])
            AddDer(bytes);
        else
            throw new CertificateException(PemBlock.ExplainAbsence(text) ?? UnknownFormat);
        return this;
    }

    private void Add(PemBlock block)
    {
        if (block.IsBeginLineMissing)
            return;
        if (block.Problem is { } problem)
            throw new CertificateException(problem);
        var where = $"line {block.Line}: ";
        switch (block.Label)
        {
            case "CERTIFICATE" or "X509 CERTIFICATE":
                AddCertificate(block.Content, where);
                break;
            case "PRIVATE KEY" or "RSA PRIVATE KEY" or "EC PRIVATE KEY" when _readsKeys:
                _keys.Add(ImportKey(block.Content) ?? throw new CertificateException($"{where}the private key {KeyStructure.Explain(block.Content)}"));
                break;
            case "ENCRYPTED PRIVATE KEY" when _readsKeys:
                _keys.Add(Decrypt(block.Content, where));
                break;
            case "CERTIFICATE REQUEST" or "NEW CERTIFICATE REQUEST":
                throw new CertificateException($"{where}it holds a request for a certificate; use the certificate that the authority issued for it");
            case "OPENSSH PRIVATE KEY":
                throw new CertificateException($"{where}it holds a key for SSH; use the certificate's TLS key");
            case "PKCS7":
                throw new CertificateException(where + Pkcs7);
        }
    }

    private void AddDer(byte[] bytes)
    {
        var type = ContentTypeOf(bytes);
        if (type == X509ContentType.Pkcs12)
            AddPfx(bytes);
        else if (type == X509ContentType.Pkcs7)
            throw new CertificateException(Pkcs7);
        else if (type == X509ContentType.Cert)
            AddCertificate(bytes, "");
        else if (KeyStructure.IsEncrypted(bytes))
            _keys.Add(Decrypt(bytes, ""));
        else
            _keys.Add(ImportKey(bytes) ?? throw new CertificateException(ExplainDer(bytes)));
    }

    private static string ExplainDer(byte[] bytes) =>
        bytes is [_, > 0x80, ..] && !KeyStructure.IsComplete(bytes) ? "it begins like a PFX or DER file, but it is cut off or was changed by a text conversion"
        : !KeyStructure.IsKey(bytes) ? $"{UnknownFormat}, nor a single certificate or private key"
        : Import(RSA.Create(), key => key.ImportSubjectPublicKeyInfo(bytes, out _)) is not null
            || Import(ECDsa.Create(), key => key.ImportSubjectPublicKeyInfo(bytes, out _)) is not null ? "it holds only a public key"
        : $"the key {KeyStructure.Explain(bytes)}";

    private static X509ContentType ContentTypeOf(byte[] bytes)
    {
        try
        {
            return X509Certificate2.GetCertContentType(bytes);
        }
        catch (CryptographicException)
        {
            return X509ContentType.Unknown;
        }
    }

    private void AddPfx(byte[] bytes)
    {
        try
        {
            Certificates.AddRange(X509CertificateLoader.LoadPkcs12Collection(bytes, _password));
        }
        catch (CryptographicException failure) when (failure.HResult == InvalidPassword)
        {
            // The checksum of a PFX file depends on the password, so damage looks the same as a wrong password.
            throw _readsKeys
                ? WrongPassword("", "the PFX file is damaged")
                : new CertificateException("it is a PFX file with a password; export its certificates to a PEM file");
        }
        catch (CryptographicException failure)
        {
            throw new CertificateException($"the PFX file cannot be read: {failure.Message.TrimEnd('.')}");
        }

        _keys.AddRange(Certificates.Select(each => (AsymmetricAlgorithm?)each.GetRSAPrivateKey() ?? each.GetECDsaPrivateKey()).OfType<AsymmetricAlgorithm>());
    }

    private void AddCertificate(byte[] der, string where) => Certificates.Add(
        TryLoadCertificate(der, out var problem) ?? throw new CertificateException($"{where}the certificate {problem}"));

    /// <summary>Loads one certificate.</summary>
    /// <param name="der">The certificate.</param>
    /// <param name="problem">If it cannot be loaded, the rest of a sentence that begins with "the certificate".</param>
    public static X509Certificate2? TryLoadCertificate(byte[] der, out string? problem)
    {
        try
        {
            problem = null;
            return X509CertificateLoader.LoadCertificate(der);
        }
        catch (Exception failure) when (failure is CryptographicException or AsnContentException)
        {
            problem = KeyStructure.IsComplete(der) ? "is damaged: its content is not a valid certificate" : "is damaged: a part of it is missing or repeated";
            return null;
        }
    }

    private AsymmetricAlgorithm Decrypt(byte[] der, string where)
    {
        var key = _password is not { } password
            ? null
            : Import(RSA.Create(), rsa => rsa.ImportEncryptedPkcs8PrivateKey(password, der, out _))
                ?? Import(ECDsa.Create(), ec => ec.ImportEncryptedPkcs8PrivateKey(password, der, out _));
        return key ?? throw (KeyStructure.IsComplete(der) && KeyStructure.IsEncrypted(der)
            ? WrongPassword(where, "the key is neither RSA nor EC with PBKDF2 encryption")
            : new CertificateException($"{where}the encrypted private key is damaged: a part of it is missing, repeated or changed"));
    }

    private CertificateException WrongPassword(string where, string otherCause) => new(
        _password is null
            ? $"{where}its private key is encrypted; set the file that contains its password"
            : $"{where}the password does not open it, or {otherCause}",
        TlsSetting.PasswordFile);

    private static AsymmetricAlgorithm? ImportKey(byte[] der) =>
        Import(RSA.Create(), rsa => rsa.ImportPkcs8PrivateKey(der, out _))
        ?? Import(ECDsa.Create(), ec => ec.ImportPkcs8PrivateKey(der, out _))
        ?? Import(RSA.Create(), rsa => rsa.ImportRSAPrivateKey(der, out _))
        ?? Import(ECDsa.Create(), ec => ec.ImportECPrivateKey(der, out _));

    /// <summary>Fills a new key. Returns <see langword="null"/> if the data is not a valid key of that type.</summary>
    public static AsymmetricAlgorithm? Import<T>(T key, Action<T> import)
        where T : AsymmetricAlgorithm
    {
        try
        {
            import(key);
            return key;
        }
        catch (Exception failure) when (failure is CryptographicException or PlatformNotSupportedException)
        {
            key.Dispose();
            return null;
        }
    }
}
