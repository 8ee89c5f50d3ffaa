using ClusterActors.ActorTestKit;
using ClusterActors.Core.Certificates;
using ClusterActors.Membership.Remote;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Membership.Tests.Remote;

public class FleetKeySpecs
{
    // Written down, so that servers of two versions of this program go on knowing each other.
    [Fact]
    public void The_same_secret_gives_the_same_key_in_every_process() => Assert.Equal("6DC778E3", PublicKeyOf(Secrets.Own));

    [Fact]
    public void Another_secret_gives_another_key() => Assert.NotEqual(PublicKeyOf(Secrets.Own), PublicKeyOf(Secrets.Other));

    [Fact]
    public void The_certificate_of_a_fleet_key_is_valid_from_2000_to_9999()
    {
        using var key = FleetKey.Derive(Secrets.Own);
        using var certificate = OwnCertificate.Certify(key);

        Assert.Equal((2000, 9999), (certificate.NotBefore.ToUniversalTime().Year, certificate.NotAfter.ToUniversalTime().Year));
        Assert.True(certificate.HasPrivateKey);
    }

    private static string PublicKeyOf(SharedSecret secret)
    {
        using var key = FleetKey.Derive(secret);
        return Convert.ToHexString(key.ExportParameters(includePrivateParameters: false).Q.X!)[..8];
    }
}
