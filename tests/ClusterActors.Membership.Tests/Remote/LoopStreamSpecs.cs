using System.Net;
using System.Net.Sockets;
using ClusterActors.Membership.Remote;
using ClusterActors.Transport.Polling;

namespace ClusterActors.Membership.Tests.Remote;

public class LoopStreamSpecs
{
    public static IEnumerable<object[]> Engines => new TheoryData<PollEngine> { PollEngine.Auto, PollEngine.Sockets };

    [Theory]
    [MemberData(nameof(Engines))]
    internal async Task More_than_the_socket_buffers_hold_arrives_in_order_and_then_ends(PollEngine engine)
    {
        using var loop = new RemoteLoop(engine);
        var (sender, receiver) = Connect(loop);
        var sent = new byte[16 << 20];
        new Random(1).NextBytes(sent);
        using var received = new MemoryStream();

        var receiving = receiver.CopyToAsync(received);
        await sender.WriteAsync(sent).AsTask().WaitAsync(Eventually.Limit);
        sender.ShutdownSend();
        await receiving.WaitAsync(Eventually.Limit);

        Assert.True(sent.AsSpan().SequenceEqual(received.ToArray()));
    }

    [Theory]
    [MemberData(nameof(Engines))]
    internal async Task Stopping_the_loop_fails_pending_and_later_calls(PollEngine engine)
    {
        var loop = new RemoteLoop(engine);
        var (stream, _) = Connect(loop);
        var reading = stream.ReadAsync(new byte[1]).AsTask();
        var writing = stream.WriteAsync(new byte[64 << 20]).AsTask();

        loop.Dispose();

        await Assert.ThrowsAsync<IOException>(() => reading.WaitAsync(Eventually.Limit));
        await Assert.ThrowsAsync<IOException>(() => writing.WaitAsync(Eventually.Limit));
        await Assert.ThrowsAsync<IOException>(() => stream.WriteAsync(new byte[1]).AsTask().WaitAsync(Eventually.Limit));
    }

    private static (LoopStream, LoopStream) Connect(RemoteLoop loop)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var dialer = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        dialer.Connect(listener.LocalEndpoint);
        return (new LoopStream(dialer, loop) { IsAuthenticated = true }, new LoopStream(listener.AcceptSocket(), loop) { IsAuthenticated = true });
    }
}
