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
    [Trait("Category", "Slow")]
    public void A_PFX_file_with_many_rounds_loads()
    {
        var file = _own.ExportPkcs12(new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 600_000), Password);

        Assert.True(Load(file, key: null, Password).Certificate.HasPrivateKey);
    }

    [Theory]
    [InlineData("PKCS7")]
    [InlineData("CERTIFICATE")] // as Windows writes it
    [InlineData(null)]
    public void A_PKCS7_chain_is_named_with_the_command_that_converts_it(string? label)
    {
        var chain = new X509Certificate2Collection { _own, _between.Certificate }.Export(X509ContentType.Pkcs7)!;

        Assert.StartsWith(
            $"certificate: it is a PKCS #7 chain (.p7b); 'openssl pkcs7 -print_certs {(label is null ? "-inform DER " : "")}-in",
            Mistake(label is null ? chain : Bytes(PemEncoding.WriteString(label, chain)), Bytes(Key)),
            StringComparison.Ordinal);
    }

    [Fact]
    public void The_order_of_certificates_does_not_matter()
    {
        Assert.Equal(["CN=chat.example.com", "CN=between"], Sent(Load(Bytes(_between.Chain + Own), Bytes(Key))));
        Assert.Equal(["CN=chat.example.com", "CN=between"], Sent(Load(Bytes(Key + _root.Chain + Own + _between.Certificate.ExportCertificatePem()), key: null)));
    }

    [Fact]
    public void A_renewed_certificate_that_is_appended_to_the_old_one_is_used()
    {
        using var old = _between.Issue("chat.example.com", _own.GetECDsaPrivateKey(), end: _own.NotAfter.AddDays(-30));

        Assert.Equal(_own.Thumbprint, Load(Bytes(old.ExportCertificatePem() + "\n" + Own), Bytes(Key)).Certificate.Thumbprint);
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
    public void A_single_certificate_loads_from_DER() => Assert.True(Load(_own.RawData, Bytes(Key)).Certificate.HasPrivateKey);

    [Fact]
    public void An_unusable_file_causes_an_error_that_names_the_setting_and_the_cause()
    {
        using var other = _root.Issue("other");
        var (key, pfx) = (_own.GetECDsaPrivateKey()!, _own.Export(X509ContentType.Pkcs12, Password));
        var locked = Bytes(key.ExportEncryptedPkcs8PrivateKeyPem(Password, Encryption));
        var old = Bytes("-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\nAAAA\n-----END RSA PRIVATE KEY-----\n");
        var edwards = PemEncoding.WriteString("PRIVATE KEY", [.. Convert.FromHexString("302e020100300506032b657004220420"), .. new byte[32]]);
        const string Unfit = "key: the private key belongs to another certificate than chat.example.com, is damaged, or is neither RSA nor EC";
        const string Unknown = "certificate: it is empty, damaged or of another format";
        (string Expected, string Actual)[] cases =
        [
            (Unfit, Mistake(Bytes(Own), Bytes(TestAuthority.KeyOf(other)))),
            (Unfit, Mistake(Bytes(Own), Bytes(edwards))),
            (Unfit, Mistake(Bytes(Own), WithoutThirdLine(Key))),
            ("key: the certificate file holds no private key; set the file that contains the key", Mistake(Bytes(Own))),
            ("key: it holds no private key in PEM", Mistake(Bytes(Own), Bytes(Own))),
            ("key: it holds no private key in PEM ('openssl pkey -in OLD -out NEW' converts a key in DER", Mistake(Bytes(Own), key.ExportPkcs8PrivateKey())),
            ("key: line 1: the PEM block is damaged", Mistake(Bytes(Own), old)),
            ("certificate: it holds no certificate", Mistake(Bytes(Key), Bytes(Own))),
            ("certificate: a certificate in it is damaged", Mistake(WithoutThirdLine(Own), Bytes(Key))),
            (Unknown, Mistake([])),
            (Unknown, Mistake(Bytes("hello"))),
            (Unknown, Mistake(Encoding.Unicode.GetBytes(Own))),
            (Unknown, Mistake(pfx[..^20], password: Password)),
            ("passwordFile: the private key is encrypted; set the file that contains its password", Mistake(Bytes(Own), locked)),
            ("passwordFile: the private key is encrypted; set the file that contains its password", Mistake(pfx)),
            ("passwordFile: the password is wrong, or the private key belongs to another", Mistake(Bytes(Own), locked, "wrong")),
            ("passwordFile: the password is wrong, or the PFX file is damaged", Mistake(pfx, password: "wrong")),
        ];

        Assert.All(cases, each => Assert.StartsWith(each.Expected, each.Actual, StringComparison.Ordinal));

        static byte[] WithoutThirdLine(string pem) => Bytes(string.Join('\n', pem.Split('\n').Where((_, index) => index != 2)));
    }

    // .NET skips such a block, so clients would get an incomplete chain.
    [Theory]
    [InlineData("-----END CERTIFICATE-----", "")]
    [InlineData("-----BEGIN", "#-----BEGIN")]
    [InlineData("-----BEGIN", "\uFEFF-----BEGIN")]
    [InlineData("-----\nMI", "-----\nM*")]
    [InlineData("-----END CERTIFICATE-----", "-----END CERTIFICATE----------BEGIN CERTIFICATE-----")]
    public void A_damaged_intermediate_is_refused_with_its_line(string text, string replacement)
    {
        var damaged = _between.Certificate.ExportCertificatePem().Replace(text, replacement, StringComparison.Ordinal);

        Assert.StartsWith(
            $"certificate: line {Own.Split('\n').Length}: the PEM block is damaged", Mistake(Bytes(Own + damaged), Bytes(Key)), StringComparison.Ordinal);
    }

    [Fact]
    public void No_changed_byte_causes_an_error_without_a_setting()
    {
        var (certificate, key) = (_own.RawData, _own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKey());

        var failures = Enumerable.Range(0, certificate.Length / 3).Select(index => Record.Exception(() => Load(Changed(certificate, index * 3), Pem(key))))
            .Concat(Enumerable.Range(0, key.Length / 3).Select(index => Record.Exception(() => Load(certificate, Pem(Changed(key, index * 3))))))
            .OfType<Exception>()
            .ToList();

        Assert.NotEmpty(failures);
        Assert.All(failures, failure => Assert.IsType<CertificateException>(failure));

        static byte[] Changed(byte[] bytes, int index) => [.. bytes[..index], (byte)~bytes[index], .. bytes[(index + 1)..]];

        static byte[] Pem(byte[] key) => Bytes(PemEncoding.WriteString("PRIVATE KEY", key));
    }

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
