using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using ClusterActors.TestSupport;
using ClusterActors.Transport.Dialing;
using ClusterActors.Transport.Listening;
using ClusterActors.Transport.Polling;
using ClusterActors.Transport.Tests.Harness;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ClusterActors.Transport.Tests.Dialing;

[Collection(nameof(AloneCollection))]
public abstract class DialerSpecs(TestEngine engine) : TransportContract(engine)
{
    public sealed class With_epoll() : DialerSpecs(TestEngine.Epoll);

    public sealed class With_sockets() : DialerSpecs(TestEngine.Sockets);

    private readonly Dialer _dialer = new(new ListenSettings(), TimeProvider.System);

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("localhost")] // may stand for ::1 as well, where nobody listens
    public async Task A_dialed_connection_is_served_by_a_loop(string host)
    {
        var port = ListenEcho();
        Host.Group.Adopt(await DialAsync(host, port.Endpoint.Port), new DelegateFactory(
            connection => Props.Create(() => new RecordingConnection(connection, Journal))));
        var ends = new[] { await Journal.NextAsync<ConnectionNews.Opened>(), await Journal.NextAsync<ConnectionNews.Opened>() };
        var dialed = Assert.Single(ends, end => end.Connection.Remote.Port == port.Endpoint.Port);

        await TestConnection.DoAsync(dialed.Actor, connection => System.Buffers.BuffersExtensions.Write(connection.Output, "there and back"u8));

        Assert.Equal("there and back"u8.ToArray(), (await Journal.NextAsync<ConnectionNews.Arrived>()).Bytes);
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("localhost")] // the second address it tries is the one that answers
    public async Task A_dialed_socket_has_NoDelay_and_keepalive_enabled(string host)
    {
        using var socket = await DialAsync(host, ListenEcho().Endpoint.Port);

        Assert.True(socket.NoDelay);
        Assert.NotEqual(0, (int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive)!);
        Assert.Equal(60, (int)socket.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime)!);
    }

    [Fact]
    public async Task The_runtime_does_not_watch_a_dialed_socket()
    {
        Requires.Linux("/proc");
        using var socket = await DialAsync("127.0.0.1", ListenEcho().Endpoint.Port);

        // Each epoll instance lists the descriptors that it watches (proc_pid_fdinfo(5)).
        var watched = Directory.GetFiles("/proc/self/fdinfo").SelectMany(LinesOf).Where(line => line.StartsWith("tfd:", StringComparison.Ordinal))
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1]).ToArray();

        Assert.DoesNotContain($"{socket.SafeHandle.DangerousGetHandle()}", watched);

        static string[] LinesOf(string path)
        {
            try
            {
                return File.ReadAllLines(path);
            }
            catch (IOException)
            {
                return []; // closed meanwhile
            }
        }
    }

    [Fact]
    public async Task The_dialer_waits_for_a_peer_that_accepts_late()
    {
        using var full = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        full.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        full.Listen(0);
        using var occupant = await TcpPeer.ConnectAsync((IPEndPoint)full.LocalEndPoint!);
        var dialing = DialAsync("127.0.0.1", ((IPEndPoint)full.LocalEndPoint!).Port);
        Assert.False(dialing.IsCompleted);

        using var first = await full.AcceptAsync();

        using var socket = await dialing;
        Assert.Equal(full.LocalEndPoint, socket.RemoteEndPoint);
    }

    [Fact]
    public async Task Dialing_a_closed_port_fails_with_connection_refused()
    {
        var failure = await Assert.ThrowsAsync<SocketException>(() => DialAsync("127.0.0.1", FreePort.Next()));

        Assert.Equal(SocketError.ConnectionRefused, failure.SocketErrorCode);
    }

    [Fact]
    public async Task Dialing_an_unknown_host_fails_with_a_name_resolution_error()
    {
        var failure = await Assert.ThrowsAsync<SocketException>(() => DialAsync("no-such-host.invalid", 1));

        Assert.Contains(failure.SocketErrorCode, new[] { SocketError.HostNotFound, SocketError.TryAgain, SocketError.NoData });
    }

    [Fact]
    public async Task Dialing_an_unresponsive_peer_is_cancelled_at_the_timeout()
    {
        using var full = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        full.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        full.Listen(0);
        var port = ((IPEndPoint)full.LocalEndPoint!).Port;
        using var occupant = await TcpPeer.ConnectAsync((IPEndPoint)full.LocalEndPoint);
        var time = new FakeTimeProvider();

        // The backlog is full and nobody accepts: the system drops what comes in and lets the dialer wait.
        var dialing = new Dialer(new ListenSettings(), time).ConnectAfterLookupAsync("127.0.0.1", port, TimeSpan.FromSeconds(5));
        Assert.False(dialing.IsCompleted);
        time.Advance(TimeSpan.FromSeconds(5));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => dialing);
    }

    private Task<Socket> DialAsync(string host, int port) => _dialer.ConnectAfterLookupAsync(host, port, Eventually.Limit);
}
