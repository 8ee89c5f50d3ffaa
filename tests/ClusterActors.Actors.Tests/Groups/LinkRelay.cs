using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace ClusterActors.Actors.Tests.Groups;

/// <summary>
/// Stands in front of a worker's cluster port, on a second loopback address that the worker announces as its own. A test
/// uses it to hold back or cut the links that other workers open to that worker.
/// </summary>
internal sealed class LinkRelay : IDisposable
{
    public const string Host = "127.0.0.2";

    private readonly ConcurrentDictionary<TcpClient, bool> _sockets = new();
    private readonly TcpListener _listener;
    private readonly int _port;
    private volatile Task _requestsPass = Task.CompletedTask;
    private volatile TaskCompletionSource? _held;
    private volatile bool _isCut;
    private volatile bool _dropsReplies;

    public LinkRelay(int port)
    {
        _port = port;
        _listener = new TcpListener(IPAddress.Parse(Host), port);
        _listener.Start();
        _ = AcceptAsync();
    }

    /// <summary>How long a request takes to pass.</summary>
    public TimeSpan Latency { get; set; }

    /// <summary>Holds back requests. The links stay open.</summary>
    public void Hold() => _requestsPass = (_held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <summary>Passes requests and discards the replies.</summary>
    public void DropReplies() => _dropsReplies = true;

    /// <summary>Closes all links, and every new one.</summary>
    public void Cut()
    {
        _isCut = true;
        foreach (var socket in _sockets.Keys)
            socket.Dispose();
    }

    /// <summary>Passes everything again.</summary>
    public void Heal()
    {
        (_isCut, _dropsReplies) = (false, false);
        _held?.TrySetResult();
    }

    public void Dispose()
    {
        _listener.Dispose();
        Cut();
        _held?.TrySetResult();
    }

    private static bool IsClosed(Exception failure) => failure is SocketException or IOException or InvalidOperationException;

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
                _ = RelayAsync(await _listener.AcceptTcpClientAsync());
        }
        catch (Exception failure) when (IsClosed(failure))
        {
            // Disposed.
        }
    }

    private async Task RelayAsync(TcpClient accepted)
    {
        using var caller = accepted;
        using var called = new TcpClient { NoDelay = true };
        _sockets[caller] = caller.NoDelay = true;
        try
        {
            if (_isCut)
                return;
            await called.ConnectAsync(IPAddress.Loopback, _port);
            await await Task.WhenAny(CopyAsync(caller, called, isRequests: true), CopyAsync(called, caller, isRequests: false));
        }
        catch (Exception failure) when (IsClosed(failure))
        {
            // One side has closed, and the other is closed with it.
        }
        finally
        {
            _sockets.TryRemove(caller, out _);
        }
    }

    private async Task CopyAsync(TcpClient from, TcpClient to, bool isRequests)
    {
        var (source, target, buffer) = (from.GetStream(), to.GetStream(), new byte[64 * 1024]);
        while (await source.ReadAsync(buffer) is > 0 and var count)
        {
            if (isRequests)
                await Task.WhenAll(_requestsPass, Task.Delay(Latency));
            if (isRequests || !_dropsReplies)
                await target.WriteAsync(buffer.AsMemory(0, count));
        }
    }
}

/// <summary>A test that needs a <see cref="LinkRelay"/>.</summary>
public sealed class RelayFactAttribute : FactAttribute
{
    public RelayFactAttribute()
    {
        if (!OperatingSystem.IsLinux() && !OperatingSystem.IsWindows())
            Skip = $"This system has no loopback address {LinkRelay.Host}.";
    }
}

/// <summary>A theory that needs a <see cref="LinkRelay"/>.</summary>
public sealed class RelayTheoryAttribute : TheoryAttribute
{
    public RelayTheoryAttribute() => Skip = new RelayFactAttribute().Skip;
}
