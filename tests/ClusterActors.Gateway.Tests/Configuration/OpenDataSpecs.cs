using ClusterActors.Actors.Configuration;
using ClusterActors.TestHarness;

namespace ClusterActors.Gateway.Tests.Configuration;

/// <summary>The warning of <c>check-config</c> that a built-in handler serves data to the network.</summary>
public class OpenDataSpecs
{
    [Theory]
    [InlineData("every address of this machine", "host=10.0.0.2")]
    [InlineData("every address of this machine", "bind=any", "worker.handler=store")]
    [InlineData("every address of this machine", "bind=any", "clustersSwitch=0")]
    [InlineData("every address of this machine", "bind=any", "port=[]")] // a command can open one
    [InlineData("10.0.0.2 only", "host=10.0.0.2", "bind=host")]
    public void The_warning_names_the_addresses_and_the_remedies(string where, params string[] sets) =>
        Assert.Matches($"^Warning: .* listen on {where}.*tokens.keys.*tls.clientCertificates.*worker.handler.*bind", WarningOf(sets));

    [Theory]
    [InlineData("bind=auto")]
    [InlineData("host=10.0.0.2", "bind=loopback")]
    [InlineData("bind=any", "clustersRole=2")]
    [InlineData("bind=any", "worker.handler=echo")]
    [InlineData("bind=any", "worker.handler=\"Shop.Orders, Shop\"")]
    [InlineData("bind=any", "tokens.keys=\"https://localhost/keys\"", "tokens.issuer=login", "tokens.audience=shop")]
    public void A_node_that_serves_no_data_to_strangers_gets_no_warning(params string[] sets) => Assert.Null(WarningOf(sets));

    [Theory]
    [InlineData("require", "require", false)]
    [InlineData("require", "ask", true)]
    [InlineData("off", "require", true)]
    public void Client_certificates_count_only_if_every_port_requires_them(string common, string second, bool isOpen)
    {
        using var files = new TemporaryFiles();
        using var authority = new TestAuthority();
        using var certificate = authority.Issue();
        var whole = files.Write("whole.pem", certificate.ExportCertificatePem() + "\n" + TestAuthority.KeyOf(certificate));

        var warning = WarningOf(
            "bind=any", "port=[9090,9091]", $"tls.certificate={whole}", $"tls.clientAuthorities={files.Write("authorities.pem", authority.Chain)}",
            $"tls.clientCertificates={common}", $"tls.ports.9091.clientCertificates={second}");

        Assert.Equal(isOpen, warning is not null);
    }

    private static string? WarningOf(params string[] sets) =>
        ConfigurationSummary.Describe(Loading.Sets(sets)).SingleOrDefault(line => line.Contains("can read, change and delete", StringComparison.Ordinal));
}
