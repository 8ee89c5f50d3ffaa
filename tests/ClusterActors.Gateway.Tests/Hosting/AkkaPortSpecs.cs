using System.Net;
using System.Net.Sockets;
using ClusterActors.Actors;
using ClusterActors.Core;

namespace ClusterActors.Gateway.Tests.Hosting;

public sealed class AkkaPortSpecs : IDisposable
{
    private readonly TcpListener _other = new(IPAddress.Loopback, 0);

    public AkkaPortSpecs() => _other.Start();

    private int Taken => ((IPEndPoint)_other.LocalEndpoint).Port;

    public void Dispose() => _other.Dispose();

    [Fact]
    public void A_port_in_use_fails_with_a_message_that_names_the_port_and_the_setting()
    {
        var failure = Assert.Throws<StartupException>(() => AkkaPort.Hold(On(Taken)));

        Assert.Equal(
            $"cannot listen on 127.0.0.1:{Taken} (akkaPort): the port is in use by another program; choose another port or end that program", failure.Message);
    }

    [Fact]
    public void A_reserved_port_cannot_be_bound_until_it_is_released()
    {
        using var held = AkkaPort.Hold(On(0));
        Assert.Throws<StartupException>(() => AkkaPort.Hold(On(held.Port)));

        held.Dispose();

        using var mine = new TcpListener(IPAddress.Loopback, held.Port);
        mine.Start();
    }

    [Fact]
    public void An_Akka_failure_is_blamed_on_the_port_only_if_it_contains_a_socket_error()
    {
        var deep = new AggregateException(new InvalidOperationException("x", new AggregateException(new SocketException((int)SocketError.AddressAlreadyInUse))));

        Assert.Contains("cannot listen on 127.0.0.1:9393 (akkaPort): the port is in use", AkkaPort.Explain(deep, On(9393)), StringComparison.Ordinal);
        Assert.Null(AkkaPort.Explain(new AggregateException(new InvalidOperationException("x")), On(9393)));
    }

    private static IPEndPoint On(int port) => new(IPAddress.Loopback, port);
}
