using ClusterActors.Architecture.Tests.Rules;

namespace ClusterActors.Architecture.Tests;

public class OfflineTlsSpecs
{
    [Fact]
    public void TLS_code_in_the_product_disables_certificate_downloads()
    {
        Assert.Contains(Assemblies.Product, type => type.Uses().Any(used => used.FullName == "System.Net.Security.SslStream"));
        Assert.Empty(OfflineTlsRule.Violations(Assemblies.Product));
    }

    [Fact]
    public void The_rule_reports_TLS_code_that_could_download_certificates()
    {
        var sample = Assemblies.Sample("CallerOfTls");

        Assert.Equal(
            [
                $"{sample.FullName} makes TLS options without a CertificateChainPolicy (in WithoutPolicy)",
                $"{sample.FullName} makes a chain policy without DisableCertificateDownloads (in WithDownloads)",
                $"{sample.FullName} builds a chain of its own (in OwnChain)",
                $"{sample.FullName} begins TLS without options (in WithoutOptions)",
            ],
            OfflineTlsRule.Violations([sample]));
    }
}
