using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;

namespace ClusterActors.Gateway.Tests.Configuration;

public sealed class TlsSettingsSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();
    private readonly string _certificate;
    private readonly string _key;
    private readonly string _whole;
    private readonly string _authorities;

    public TlsSettingsSpecs()
    {
        using var authority = new TestAuthority();
        using var certificate = authority.Issue();
        using var other = authority.Issue("other");
        _certificate = _files.Write("cert.pem", certificate.ExportCertificatePem());
        _key = _files.Write("key.pem", TestAuthority.KeyOf(certificate));
        _whole = _files.Write("whole.pem", other.ExportCertificatePem() + "\n" + TestAuthority.KeyOf(other));
        _authorities = _files.Write("authorities.pem", authority.Chain);
    }

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("", "Clients are directed to wss://shop.example.com:9090/, but the certificate is for localhost, so they will not trust it. Set publicAddress to a matching name.")]
    [InlineData("publicAddress = localhost", null)]
    [InlineData("publicAddress = \"wss://shop.example.com/worker-1\"", null)] // a proxy has a certificate of its own
    public void A_certificate_that_clients_will_not_trust_is_warned_about(string address, string? warning)
    {
        var settings = Loading.Text($"clusterActors {{ host = shop.example.com, clustersSwitch = 0, tls {{ certificate = \"{_certificate}\", key = \"{_key}\" }}\n{address} }}").Settings;

        Assert.Equal(warning, ConfigurationSummary.Warnings(settings).SingleOrDefault(line => line.Contains("trust", StringComparison.Ordinal)));
    }

    [Fact]
    public void TLS_is_off_by_default() => Assert.Null(Loading.Sets().Tls.Of(9090));

    [Fact]
    public void A_port_inherits_the_common_TLS_settings_but_not_the_key_of_another_certificate()
    {
        var tls = Read($$"""
            certificate = "{{_certificate}}", key = "{{_key}}", clientAuthorities = "{{_authorities}}"
            ports { 1 = off, 2 { clientCertificates = require }, 3 { certificate = "{{_whole}}" }, 4 { } }
            """);

        Assert.Null(tls.Of(1));
        Assert.Equal((_certificate, _key, ClientCertificateDemand.Require), (tls.Of(2)!.Certificate, tls.Of(2)!.Key, tls.Of(2)!.ClientCertificates));
        Assert.Equal((_whole, "", _authorities), (tls.Of(3)!.Certificate, tls.Of(3)!.Key, tls.Of(3)!.ClientAuthorities));
        Assert.Same(tls.Common, tls.Of(4));
        Assert.Same(tls.Common, tls.Of(5));
    }

    [Fact]
    public void TLS_can_be_enabled_for_a_single_port_only() => Assert.NotNull(Read($$"""ports.8443.certificate = "{{_whole}}" """) is { Common: null } tls ? tls.Of(8443) : null);

    [Fact]
    public void An_invalid_TLS_setting_is_reported_once_with_its_key()
    {
        Assert.Contains(
            $"clusterActors.tls.key = \"\": the certificate file holds no private key; set the file that contains the key (with certificate = {_certificate} from ",
            Mistake($$"""certificate = "{{_certificate}}", ports { 1 { }, 2 = off } """),
            StringComparison.Ordinal);
        Assert.Contains($"tls.key = {_key}: the private key belongs to another certificate than other, is damaged, or is neither RSA nor EC; expected a file with the private key", Mistake($$"""certificate = "{{_whole}}", key = "{{_key}}" """), StringComparison.Ordinal);
        Assert.Contains("tls.certificate = /nowhere: Could not find file '/nowhere'", Mistake("certificate = /nowhere"), StringComparison.Ordinal);
        Assert.Contains("tls.key = x: TLS is off because no certificate is set; expected empty, or certificate to be set too", Mistake("key = x"), StringComparison.Ordinal);
        Assert.Contains("tls.clientAuthorities = \"\": client certificates cannot be verified without a certificate authority", Mistake($$"""certificate = "{{_whole}}", clientCertificates = ask"""), StringComparison.Ordinal);
        Assert.Contains("tls.ports.x = off: this is not a port number; expected a port from 1 to 65535", Mistake("ports.x = off"), StringComparison.Ordinal);
        Assert.Contains("tls.ports.1 = maybe: it is neither off nor a section; expected off, or 1 { ... }", Mistake("ports.1 = maybe"), StringComparison.Ordinal);
        Assert.Contains("tls.ports.1.certificat = x: this key is unknown (did you mean clusterActors.tls.certificate?)", Mistake("ports.1.certificat = x"), StringComparison.Ordinal);
        Assert.Contains("tls.clientCertificates = maybe: it is not a valid option", Mistake("clientCertificates = maybe, ports { 1 { } }"), StringComparison.Ordinal);
    }

    [Fact]
    public void Client_certificates_cannot_be_required_on_a_port_without_TLS()
    {
        const string Problem = "clientCertificates = require: TLS is off because no certificate is set";

        Assert.Contains($"tls.{Problem}", Mistake($$"""clientCertificates = require, clientAuthorities = "{{_authorities}}" """), StringComparison.Ordinal);
        Assert.Contains($"tls.ports.1.{Problem}", Mistake("ports.1.clientCertificates = require"), StringComparison.Ordinal);
    }

    [Fact]
    public void Authorities_that_no_port_uses_are_refused_unless_client_certificates_are_turned_off()
    {
        var (own, authorities) = ($"certificate = \"{_whole}\"", $"clientAuthorities = \"{_authorities}\"");

        Assert.Contains($"tls.clientAuthorities = {_authorities}: no client is asked", Mistake($"{own}, {authorities}"), StringComparison.Ordinal);
        Assert.Contains("tls.ports.1.clientAuthorities = ", Mistake($"{own}, ports.1 {{ {authorities} }}"), StringComparison.Ordinal);
        Assert.Equal(ClientCertificateDemand.Off, Read($"{own}, {authorities}, clientCertificates = off").Common!.ClientCertificates);
    }

    [Fact]
    public void The_summary_names_the_certificate_and_the_ports_without_TLS()
    {
        var lines = ConfigurationSummary.Describe(Loading.Text($$"""clusterActors.tls { certificate = "{{_certificate}}", key = "{{_key}}", ports { 9090 = off } }""").Settings);

        Assert.Contains("Client ports use TLS with the certificate of localhost, valid until 2119-12-31 00:00 UTC.", lines);
        Assert.Contains("Port 9090 does not use TLS.", lines);
    }

    private static TlsSettings Read(string hocon) => Loading.Text($"clusterActors.tls {{ {hocon} }}").Settings.Tls;

    private static string Mistake(string hocon) => Assert.Single(Loading.Errors(() => Read(hocon))).Sentence;
}
