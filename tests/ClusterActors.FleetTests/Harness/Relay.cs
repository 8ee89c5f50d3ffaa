using System.Net;
using System.Net.Sockets;

namespace ClusterActors.FleetTests.Harness;

/// <summary>Stands before a port of loopback and holds bytes back on demand, so that a test decides in which order they arrive.</summary>
internal sealed class Relay : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly int _target;

    /// <param name="target">The port behind it, which is dialed when the first bytes of a connection may pass.</param>
    public Relay(int target)
    {
        _target = target;
        _listener.Start();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>Before the first bytes of each connection.</summary>
    public Gate Calls { get; } = new();

    /// <summary>Before the first bytes of each answer.</summary>
    public Gate Answers { get; } = new();

    public void Dispose()
    {
        _listener.Dispose();
        Calls.Open();
        Answers.Open();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
                _ = PassAsync(await _listener.AcceptTcpClientAsync());
        }
        catch (Exception failure) when (failure is SocketException or InvalidOperationException)
        {
            // Disposed.
        }
    }

    private async Task PassAsync(TcpClient accepted)
    {
        using var caller = accepted;
        using var called = new TcpClient();
        try
        {
            await Calls.PassAsync(caller);
            await called.ConnectAsync(IPAddress.Loopback, _target);
            var inward = caller.GetStream().CopyToAsync(called.GetStream());
            await Answers.PassAsync(called);
            await Task.WhenAny(inward, called.GetStream().CopyToAsync(caller.GetStream()));
        }
        catch (Exception failure) when (failure is SocketException or IOException or InvalidOperationException)
        {
            // One end is gone, and the other one learns it by being closed.
        }
    }

    /// <summary>Open unless it was closed.</summary>
    internal sealed class Gate
    {
        private volatile TaskCompletionSource? _opened;
        private volatile bool _wasReached;

        public void Close()
        {
            _wasReached = false;
            _opened = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        public void Open() => _opened?.TrySetResult();

        /// <summary>Waits until bytes have come since it was closed.</summary>
        public Task ReachedAsync(string expectation) => Eventually.HoldsAsync(() => _wasReached, expectation);

        public async Task PassAsync(TcpClient from)
        {
            if (await from.Client.ReceiveAsync(new byte[1], SocketFlags.Peek) == 0)
                throw new EndOfStreamException();
            _wasReached = true;
            await (_opened?.Task ?? Task.CompletedTask);
        }
    }
}
