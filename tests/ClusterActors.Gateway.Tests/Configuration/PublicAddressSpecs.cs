using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;

namespace ClusterActors.Gateway.Tests.Configuration;

public class PublicAddressSpecs
{
    [Theory]
    [InlineData("", "")]
    [InlineData("chat.example.com", "ws://chat.example.com:7070/ wss://chat.example.com:8443/")]
    [InlineData("chat.example.com:443", "ws://chat.example.com:443/ wss://chat.example.com:443/")]
    [InlineData("2001:db8::7", "ws://[2001:db8::7]:7070/ wss://[2001:db8::7]:8443/")]
    [InlineData("[2001:db8::7]:443", "ws://[2001:db8::7]:443/ wss://[2001:db8::7]:443/")]
    [InlineData("wss://chat.example.com", "wss://chat.example.com/ wss://chat.example.com/")]
    [InlineData("https://chat.example.com/worker-1", "wss://chat.example.com/worker-1 wss://chat.example.com/worker-1")]
    [InlineData("WSS://chat.example.com/{port}", "wss://chat.example.com/7070 wss://chat.example.com/8443")]
    [InlineData("http://10.0.0.7:{port}/", "ws://10.0.0.7:7070/ ws://10.0.0.7:8443/")]
    public void The_public_address_determines_the_advertised_URL_of_each_port(string written, string told)
    {
        Assert.True(PublicAddress.TryParse(written, out var address));

        Assert.Equal(
            written.Length == 0 ? "ws://10.0.0.1:7070/ wss://10.0.0.1:8443/" : told,
            string.Join(' ', address!.UrlsOf([7070, 8443], "10.0.0.1", port => port == 8443)));
    }

    [Fact]
    public void No_URL_is_advertised_without_a_public_address_or_TLS()
    {
        Assert.True(PublicAddress.TryParse("", out var address));

        Assert.Empty(address!.UrlsOf([7070], "10.0.0.1", _ => false));
    }

    [Theory]
    [InlineData("chat example")]
    [InlineData("ftp://chat.example.com/")]
    [InlineData("wss://")]
    [InlineData("wss://user:word@chat.example.com/")]
    [InlineData("wss://chat.example.com/#room")]
    [InlineData("wss://a.example.com,wss://b.example.com")]
    [InlineData("chat.example.com/worker-1")]
    [InlineData("chat.example.com:70000")]
    public void An_invalid_public_address_is_refused(string written)
    {
        Assert.False(PublicAddress.TryParse(written, out _));

        var error = Assert.Single(Loading.Errors(() => Loading.Text($"clusterActors.publicAddress = \"{written}\"")));
        Assert.Equal(PublicAddress.Form, error.Allowed);
    }
}
