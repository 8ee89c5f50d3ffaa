using System.Net;
using ClusterActors.Core.Configuration;

namespace ClusterActors.Gateway.Tests;

public class SelfAddressSpecs
{
    private static GatewaySettings At(string host, string address) => new()
    {
        Node = "node-1",
        Host = host,
        ClusterEndpoint = new IPEndPoint(IPAddress.Parse(address), 9292),
    };

    [Theory]
    [InlineData("10.0.0.7", "127.0.0.1", "127.0.0.1:9292")] // open on loopback only, while others are told another address
    [InlineData("10.0.0.7", "0.0.0.0", "127.0.0.1:9292")]
    [InlineData("10.0.0.7", "::", "127.0.0.1:9292")] // both families
    [InlineData("::1", "::1", "[::1]:9292")]
    public void The_own_address_has_a_loopback_form_for_every_bind_address(string host, string address, string loopback) =>
        Assert.Equal(loopback, SelfAddress.Of(At(host, address)).Loopback.ToString());

    [Theory]
    [InlineData("10.0.0.7:9292")] // as others know it
    [InlineData("127.0.0.1:9292")]
    [InlineData("localhost:9292")]
    [InlineData("LocalHost:9292")]
    [InlineData("[::1]:9292")]
    public void The_own_address_is_recognized_by_IP_loopback_or_localhost(string listed)
    {
        Assert.True(HostAndPort.TryParse(listed, out var self));

        Assert.True(SelfAddress.Of(At("10.0.0.7", "::")).Is(self));
    }

    [Fact]
    public void Another_port_on_the_same_machine_is_not_the_own_address() =>
        Assert.False(SelfAddress.Of(At("127.0.0.1", "127.0.0.1")).Is(new HostAndPort("127.0.0.1", 9293)));
}
