using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ClusterActors.Core.Certificates;
using ClusterActors.Core.Configuration;

namespace ClusterActors.Gateway.Tests.Certificates;

/// <summary>Files of certificates and keys as people have them: the same result, or a message that names the cause.</summary>
public sealed class PortCertificateSpecs : IDisposable
{
    private const string Password = "open sesame";

    private static readonly PbeParameters Encryption = new(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1000);

    private readonly TestAuthority _root = new("root");
    private readonly TestAuthority _between;
    private readonly X509Certificate2 _own;

    public PortCertificateSpecs()
    {
        _between = new TestAuthority("between", _root);
        _own = _between.Issue("chat.example.com");
    }

    private string Own => _own.ExportCertificatePem() + "\n";

    private string Key => TestAuthority.KeyOf(_own);

    public void Dispose()
    {
        _own.Dispose();
        _between.Dispose();
        _root.Dispose();
    }

    public static TheoryData<string, Func<string, byte[]>> Savings => new()
    {
        { "as it is", Encoding.UTF8.GetBytes },
        { "lines end with CR and LF", text => Encoding.UTF8.GetBytes(text.Replace("\n", "\r\n", StringComparison.Ordinal)) },
        { "lines end with CR", text => Encoding.UTF8.GetBytes(text.Replace('\n', '\r')) },
        { "byte-order mark", text => [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(text)] },
        { "UTF-16", text => [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(text)] },
        { "blanks behind the lines", text => Encoding.UTF8.GetBytes(text.Replace("\n", "  \n", StringComparison.Ordinal)) },
        { "indented, as in a YAML file", text => Encoding.UTF8.GetBytes("  " + text.Replace("\n", "\n  ", StringComparison.Ordinal)) },
        { "no line end at the end", text => Encoding.UTF8.GetBytes(text.TrimEnd()) },
        { "a comment that begins like DER", text => Encoding.UTF8.GetBytes("0 s:CN = x\n" + text) },
        { "joined without line ends between the blocks", text => Encoding.UTF8.GetBytes(text.Replace("-----\n-----", "----------", StringComparison.Ordinal)) },
        { "remarks of OpenSSL in between", text => Encoding.UTF8.GetBytes("Bag Attributes\n    friendlyName: x\nsubject=CN = x\n" + text) },
    };

    [Theory]
    [MemberData(nameof(Savings))]
    public void A_PEM_file_loads_regardless_of_encoding_line_endings_and_surrounding_text(string how, Func<string, byte[]> save)
    {
        var loaded = Load(save(Own + _between.Chain), save(Key));

        Assert.True(loaded.Certificate.HasPrivateKey, how);
        Assert.Equal(["CN=chat.example.com", "CN=between"], Sent(loaded));
    }

    [Fact]
    public void The_order_of_certificates_does_not_matter()
    {
        Assert.Equal(["CN=chat.example.com", "CN=between"], Sent(Load(Bytes(_between.Chain + Own), Bytes(Key))));
        Assert.Equal(["CN=chat.example.com", "CN=between"], Sent(Load(Bytes(Key + _root.Chain + Own + _between.Certificate.ExportCertificatePem()), key: null)));
    }

    public static TheoryData<string, Func<AsymmetricAlgorithm>, Func<AsymmetricAlgorithm, string>> Keys => new()
    {
        { "RSA in PKCS #8", () => RSA.Create(2048), key => key.ExportPkcs8PrivateKeyPem() },
        { "RSA in PKCS #1", () => RSA.Create(2048), key => ((RSA)key).ExportRSAPrivateKeyPem() },
        { "P-256 as OpenSSL writes it", () => ECDsa.Create(ECCurve.NamedCurves.nistP256), key => ((ECDsa)key).ExportECPrivateKeyPem() },
        { "P-256 with its parameters ahead", () => ECDsa.Create(ECCurve.NamedCurves.nistP256), key => "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n" + ((ECDsa)key).ExportECPrivateKeyPem() },
        { "P-384", () => ECDsa.Create(ECCurve.NamedCurves.nistP384), key => key.ExportPkcs8PrivateKeyPem() },
        { "encrypted RSA", () => RSA.Create(2048), key => key.ExportEncryptedPkcs8PrivateKeyPem(Password, Encryption) },
        { "encrypted P-256", () => ECDsa.Create(ECCurve.NamedCurves.nistP256), key => key.ExportEncryptedPkcs8PrivateKeyPem(Password, Encryption) },
    };

    [Theory]
    [MemberData(nameof(Keys))]
    public void Every_common_kind_of_key_is_read(string kind, Func<AsymmetricAlgorithm> create, Func<AsymmetricAlgorithm, string> export)
    {
        using var certificate = _root.Issue("kind", create());
        using var key = (AsymmetricAlgorithm?)certificate.GetRSAPrivateKey() ?? certificate.GetECDsaPrivateKey()!;

        Assert.True(Load(Bytes(certificate.ExportCertificatePem()), Bytes(export(key)), Password + "\r\n").Certificate.HasPrivateKey, kind);
    }

    [Fact]
    public void A_PFX_file_supplies_the_certificate_its_chain_and_its_key()
    {
        X509Certificate2Collection all = [_between.Certificate, _own];

        Assert.Equal(["CN=chat.example.com", "CN=between"], Sent(Load(all.Export(X509ContentType.Pkcs12, Password)!, key: null, Password)));
        Assert.Equal(["CN=chat.example.com", "CN=between"], Sent(Load(all.Export(X509ContentType.Pkcs12)!, key: null)));
    }

    [Fact]
    public void A_single_certificate_and_its_key_load_from_DER() => Assert.True(Load(_own.RawData, _own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKey()).Certificate.HasPrivateKey);

    [Fact]
    public void An_unusable_file_causes_an_error_that_names_the_setting_and_the_cause()
    {
        using var other = _root.Issue("other");
        var locked = Bytes(_own.GetECDsaPrivateKey()!.ExportEncryptedPkcs8PrivateKeyPem(Password, Encryption));
        var old = Bytes("-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\nAAAA\n-----END RSA PRIVATE KEY-----\n");

        Assert.Equal("key: the private key belongs to another certificate than chat.example.com", Mistake(Bytes(Own), Bytes(TestAuthority.KeyOf(other))));
        Assert.Equal("key: the certificate file holds no private key; set the file that contains the key", Mistake(Bytes(Own)));
        Assert.Equal("key: it holds no private key; line 1 begins a block of type CERTIFICATE", Mistake(Bytes(Own), Bytes(Own)));
        Assert.Equal("certificate: it holds no certificate; line 1 begins a block of type PRIVATE KEY", Mistake(Bytes(Key), Bytes(Own)));
        Assert.Equal("certificate: it is empty", Mistake([]));
        Assert.Equal("certificate: line 2: the CERTIFICATE has no line -----END CERTIFICATE-----; the file may be cut off", Mistake(Bytes("\n" + Own[..100])));
        Assert.StartsWith("certificate: it is neither a PEM file", Mistake(Bytes("hello")), StringComparison.Ordinal);
        Assert.StartsWith("certificate: line 1: it holds a request", Mistake(Bytes(new CertificateRequest("CN=x", _own.GetECDsaPrivateKey()!, HashAlgorithmName.SHA256).CreateSigningRequestPem())), StringComparison.Ordinal);
        Assert.StartsWith("certificate: it is a PKCS #7 file", Mistake(new X509Certificate2Collection(_own).Export(X509ContentType.Pkcs7)!), StringComparison.Ordinal);
        Assert.Equal("passwordFile: line 1: its private key is encrypted; set the file that contains its password", Mistake(Bytes(Own), locked));
        Assert.StartsWith("passwordFile: line 1: the password does not open it", Mistake(Bytes(Own), locked, "wrong"), StringComparison.Ordinal);
        Assert.Equal("passwordFile: the password does not open it, or the PFX file is damaged", Mistake(_own.Export(X509ContentType.Pkcs12, Password), password: "wrong"));
        Assert.Equal("passwordFile: its private key is encrypted; set the file that contains its password", Mistake(_own.Export(X509ContentType.Pkcs12, Password)));
        Assert.StartsWith("key: line 1: the key is encrypted in a form that is no longer in use; 'openssl pkcs8 -topk8", Mistake(Bytes(Own), old), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-----BEGIN PRIVATE", "----BEGIN PRIVATE", "line 6: END PRIVATE KEY has no line -----BEGIN PRIVATE KEY----- before it")]
    [InlineData("KEY-----\nM", "KEY----\nM", "line 2: the BEGIN line does not end with five hyphens")]
    [InlineData("END PRIVATE", "END EC PRIVATE", "line 6: END EC PRIVATE KEY does not match BEGIN PRIVATE KEY in line 2")]
    [InlineData("\nMIG", "\nM*G", "line 3: the PRIVATE KEY contains '*', which is not a base64 character")]
    [InlineData("\nMIG", "\n\u00a0MIG", "line 3: the PRIVATE KEY contains U+00A0, which is not a base64 character")]
    [InlineData("\nMIG", "\nMG", "line 2: the PRIVATE KEY is damaged: characters are missing or were added before line 6")]
    [InlineData("\nMIG", "\\nMIG", "line 2: line breaks are written as \\n, as in JSON; replace them with real line breaks")]
    public void Damage_to_a_PEM_block_is_named_with_its_line(string text, string replacement, string cause) =>
        Assert.Equal($"key: {cause}", Mistake(Bytes(Own), Bytes("# key\n" + Key.Replace(text, replacement, StringComparison.Ordinal))));

    [Fact]
    public void Damage_is_not_mistaken_for_an_unknown_kind_or_a_wrong_password()
    {
        var locked = _own.GetECDsaPrivateKey()!.ExportEncryptedPkcs8PrivateKeyPem(Password, Encryption);
        var pfx = _own.Export(X509ContentType.Pkcs12, Password);

        Assert.Equal("key: line 1: the private key is damaged: a part of it is missing or repeated", Mistake(Bytes(Own), WithoutThirdLine(Key)));
        Assert.Equal("certificate: line 1: the certificate is damaged: a part of it is missing or repeated", Mistake(WithoutThirdLine(Own), Bytes(Key)));
        Assert.StartsWith("key: line 1: the encrypted private key is damaged", Mistake(Bytes(Own), WithoutThirdLine(locked), Password), StringComparison.Ordinal);
        Assert.StartsWith("certificate: it begins like a PFX or DER file, but it is cut off", Mistake(pfx[..^20], password: Password), StringComparison.Ordinal);

        static byte[] WithoutThirdLine(string pem) => Bytes(string.Join('\n', pem.Split('\n').Where((_, index) => index != 2)));
    }

    [Fact]
    public void A_file_with_the_wrong_type_of_content_causes_an_error_that_names_the_type()
    {
        var key = _own.GetECDsaPrivateKey()!;
        var edwards = PemEncoding.WriteString("PRIVATE KEY", [.. Convert.FromHexString("302e020100300506032b657004220420"), .. new byte[32]]);

        Assert.StartsWith("key: line 1: the private key is of type Ed25519, which is not supported", Mistake(Bytes(Own), Bytes(edwards)), StringComparison.Ordinal);
        Assert.Equal("certificate: it holds no certificate; line 1 begins a block of type PUBLIC KEY", Mistake(Bytes(key.ExportSubjectPublicKeyInfoPem()), Bytes(Key)));
        Assert.Equal("key: it holds only a public key", Mistake(Bytes(Own), key.ExportSubjectPublicKeyInfo()));
        Assert.StartsWith("passwordFile: its private key is encrypted", Mistake(Bytes(Own), key.ExportEncryptedPkcs8PrivateKey(Password, Encryption)), StringComparison.Ordinal);
        Assert.StartsWith("certificate: line 1: it is a PEM file in base64", Mistake(Bytes(Convert.ToBase64String(Bytes(Own)))), StringComparison.Ordinal);
        Assert.StartsWith("certificate: line 1: it holds base64 without", Mistake(Bytes(Convert.ToBase64String(_own.RawData))), StringComparison.Ordinal);
        Assert.StartsWith("certificate: line 1: it is UTF-16 without", Mistake(Encoding.Unicode.GetBytes(Own)), StringComparison.Ordinal);
    }

    [Fact]
    public void No_changed_byte_causes_an_error_without_a_setting()
    {
        var (certificate, key) = (_own.RawData, _own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKey());

        var failures = Enumerable.Range(0, certificate.Length / 3).Select(index => Record.Exception(() => Load(Changed(certificate, index * 3), key)))
            .Concat(Enumerable.Range(0, key.Length / 3).Select(index => Record.Exception(() => Load(certificate, Changed(key, index * 3)))))
            .OfType<Exception>()
            .ToList();

        Assert.NotEmpty(failures);
        Assert.All(failures, failure => Assert.IsType<CertificateException>(failure));

        static byte[] Changed(byte[] bytes, int index) => [.. bytes[..index], (byte)~bytes[index], .. bytes[(index + 1)..]];
    }

    [Fact]
    public void A_PFX_file_may_supply_only_the_key() =>
        Assert.True(Load(Bytes(Own), _own.Export(X509ContentType.Pkcs12, Password), Password).Certificate.HasPrivateKey);

    [Fact]
    public void A_block_without_its_BEGIN_line_is_skipped_with_a_warning() => Assert.Contains(
        Load(Bytes(_root.Chain[1..] + Own), Bytes(Key)).Warnings,
        warning => warning.StartsWith("A part of c is not used: line ", StringComparison.Ordinal));

    [Fact]
    public void A_directory_and_a_dangling_link_are_named_as_such()
    {
        using var files = new TemporaryFiles();
        var link = File.CreateSymbolicLink(Path.Combine(files.Root, "link"), "gone.pem").FullName;

        Assert.Equal("it is a directory, not a file", Assert.Throws<CertificateException>(() => KeyFiles.Read(files.Root)).Message);
        Assert.Equal("it is a link to gone.pem, which does not exist", Assert.Throws<CertificateException>(() => KeyFiles.Read(link)).Message);
    }

    [Fact]
    public void A_missing_intermediate_or_a_client_only_certificate_causes_a_warning()
    {
        var warning = Assert.Single(Load(Bytes(Own), Bytes(Key)).Warnings);
        Assert.StartsWith("The certificate chat.example.com comes without that of CN=between", warning, StringComparison.Ordinal);
        Assert.Empty(Load(Bytes(Own + _between.Chain), Bytes(Key)).Warnings);

        using var client = _root.Issue("chat.example.com", isClient: true);
        Assert.Contains("was not issued for servers", Assert.Single(Load(Bytes(client.ExportCertificatePem() + "\n" + _root.Chain), Bytes(TestAuthority.KeyOf(client))).Warnings), StringComparison.Ordinal);
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static PortCertificate Load(byte[] certificate, byte[]? key, string? password = null) => PortCertificate.Create(
        new PortTlsSettings { Certificate = "c", Key = "", PasswordFile = "", ClientCertificates = ClientCertificateDemand.Off, ClientAuthorities = "" },
        new CertificateBytes(certificate, key, password is null ? null : Bytes(password), Authorities: null));

    private static string Mistake(byte[] certificate, byte[]? key = null, string? password = null)
    {
        var failure = Assert.Throws<CertificateException>(() => Load(certificate, key, password));
        return $"{failure.Setting}: {failure.Message}";
    }

    private static string[] Sent(PortCertificate loaded) =>
        [loaded.Certificate.Subject, .. loaded.Role.Certificate.IntermediateCertificates.Select(certificate => certificate.Subject)];
}
