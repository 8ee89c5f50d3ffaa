using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Akka.Actor;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Transport.Listening;

/// <summary>
/// A thread that accepts connections on one port and passes each to an event loop. Disposing it leaves accepted connections open.
/// </summary>
internal sealed class AcceptLoop : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private readonly Socket _socket;
    private readonly ListenSettings _settings;
    private readonly LoopGroup _group;
    private readonly IConnectionFactory _factory;
    private readonly IActorRef _owner;
    private readonly SemaphoreSlim _admission;
    private readonly CancellationTokenSource _closing = new();
    private int _disposed;
    private bool _paused;
    private bool _isLowOnDescriptors;

    private AcceptLoop(Socket socket, ListenSettings settings, LoopGroup group, IConnectionFactory factory, IActorRef owner)
    {
        _socket = socket;
        _settings = settings;
        _group = group;
        _factory = factory;
        _owner = owner;
        _admission = new SemaphoreSlim(settings.AdmittedAtOnce, settings.AdmittedAtOnce);
        Endpoint = (IPEndPoint)socket.LocalEndPoint!;
    }

    /// <summary>The listening address and port. If port 0 was requested, this is the port that the system chose.</summary>
    public IPEndPoint Endpoint { get; }

    /// <summary>Opens a listening port and begins to accept.</summary>
    /// <param name="endpoint">Address and port; <see cref="IPAddress.IPv6Any"/> also accepts IPv4.</param>
    /// <param name="settings">How the socket is set up.</param>
    /// <param name="group">The event loops that serve the connections.</param>
    /// <param name="factory">Creates the actor for each connection.</param>
    /// <param name="owner">Receives <see cref="AcceptEvents"/>.</param>
    /// <exception cref="ListenFailureException">The port is in use, privileged, or not an address of this machine.</exception>
    public static AcceptLoop Open(IPEndPoint endpoint, ListenSettings settings, LoopGroup group, IConnectionFactory factory, IActorRef owner)
    {
        Socket? socket = null;
        try
        {
            socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            if (endpoint.Address.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;
            SocketOptions.Apply(socket, settings.KeepAlive);
            socket.Bind(endpoint);
            socket.Listen(settings.Backlog);
        }
        catch (SocketException failure)
        {
            socket?.Dispose();
            throw new ListenFailureException($"cannot listen on {endpoint}: {Explain(failure)}", failure);
        }

        var loop = new AcceptLoop(socket, settings, group, factory, owner);
        new Thread(loop.Run) { Name = $"accept-{loop.Endpoint.Port}", IsBackground = true }.Start();
        return loop;
    }

    /// <summary>Stops listening. The system refuses connections in the backlog; accepted ones stay open.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        _closing.Cancel();
        _socket.Dispose();
    }

    private static string Explain(SocketException failure) => failure.SocketErrorCode switch
    {
        SocketError.AddressAlreadyInUse => "the port is in use by another program; choose another port or end that program",
        SocketError.AccessDenied => "ports below 1024 need privileges; choose a port from 1024 to 65535",
        SocketError.AddressNotAvailable => "this machine has no such address",
        _ => failure.Message,
    };

    private void Run()
    {
        while (!_closing.IsCancellationRequested)
        {
            try
            {
                _admission.Wait(_closing.Token);
                AcceptOne();
            }
            catch (OperationCanceledException)
            {
                break;
            }
            catch (Exception failure) when (failure is SocketException or ObjectDisposedException or InvalidOperationException)
            {
                _admission.Release();
                if (!_closing.IsCancellationRequested)
                    Recover(failure);
            }
        }

        // Not in Dispose, which other threads call while this thread may be about to wait on the token.
        _closing.Dispose();
    }

    private void AcceptOne()
    {
        if (_isLowOnDescriptors && DescriptorReserve.IsNext())
        {
            _admission.Release();
            Wait();
            return;
        }

        var socket = _socket.Accept();
        _isLowOnDescriptors = DescriptorReserve.Includes(socket);
        try
        {
            // On Linux, accepted sockets inherit the listener's options.
            if (!OperatingSystem.IsLinux())
                SocketOptions.Apply(socket, _settings.KeepAlive);
            _group.Adopt(socket, _factory, _admission);
        }
        catch
        {
            socket.Dispose();
            throw;
        }

        if (_isLowOnDescriptors)
            ReportPaused(DescriptorReserve.Reason);
        else
            ReportResumed();
    }

    private void Recover(Exception failure)
    {
        if (failure is SocketException { SocketErrorCode: SocketError.ConnectionReset or SocketError.ConnectionAborted })
            return;
        ReportPaused(failure.Message);
        Wait();
    }

    private void Wait() => _closing.Token.WaitHandle.WaitOne(Pause);

    private void ReportPaused(string reason)
    {
        if (!_paused)
            _owner.Tell(new AcceptEvents.Paused(Endpoint.Port, reason), ActorRefs.NoSender);
        _paused = true;
    }

    private void ReportResumed()
    {
        if (_paused)
            _owner.Tell(new AcceptEvents.Resumed(Endpoint.Port), ActorRefs.NoSender);
        _paused = false;
    }
}

/// <summary>The events that an accept loop reports.</summary>
internal static class AcceptEvents
{
    /// <summary>
    /// Accepting is paused for lack of file descriptors or memory, and is retried periodically. Connections wait in the
    /// backlog.
    /// </summary>
    /// <param name="Port">The port.</param>
    /// <param name="Reason">The exhausted resource, or the system's error message.</param>
    public sealed record Paused(int Port, string Reason) : INoSerializationVerificationNeeded;

    /// <summary>Accepting has resumed.</summary>
    /// <param name="Port">The port.</param>
    public sealed record Resumed(int Port) : INoSerializationVerificationNeeded;
}

/// <summary>
/// File descriptors that incoming connections may not use. The process needs them for logs, stores and its own links, and
/// .NET aborts if it has none left to load an assembly.
/// </summary>
internal static partial class DescriptorReserve
{
    // Each assembly takes two, and the first scrape of the metrics alone loads about thirty.
    private const int Reserve = 128;
    private const int ReserveDivisor = 8;

    // RLIMIT_NOFILE on Linux. On other systems the limit is noticed only when it is hit.
    private const int LimitOfDescriptors = 7;

    [StructLayout(LayoutKind.Sequential)]
    private struct Limit
    {
        public nuint Soft;
        public nuint Hard;
    }

    public static string Reason => $"the process is close to its limit of {Allowed()} file descriptors";

    /// <summary>Whether <paramref name="socket"/> uses a reserved descriptor. The system assigns the lowest free number.</summary>
    public static bool Includes(Socket socket)
    {
        var allowed = Allowed();
        return socket.SafeHandle.DangerousGetHandle() >= allowed - Math.Min(Reserve, allowed / ReserveDivisor);
    }

    /// <summary>Whether the next descriptor would come from the reserve.</summary>
    public static bool IsNext()
    {
        try
        {
            var family = Socket.OSSupportsIPv4 ? AddressFamily.InterNetwork : AddressFamily.InterNetworkV6;
            using var probe = new Socket(family, SocketType.Stream, ProtocolType.Tcp);
            return Includes(probe);
        }
        catch (SocketException failure)
        {
            // A sandbox that forbids the address family says nothing about descriptors.
            return failure.SocketErrorCode is SocketError.TooManyOpenSockets or SocketError.NoBufferSpaceAvailable;
        }
    }

    /// <summary>Raises the soft limit to the hard one. .NET does that at its start, except on musl (Alpine). <see cref="Allowed"/> has the result.</summary>
    public static void RaiseLimit()
    {
        if (OperatingSystem.IsLinux() && GetLimit(LimitOfDescriptors, out var limit) == 0 && limit.Soft < limit.Hard)
            _ = SetLimit(LimitOfDescriptors, limit with { Soft = limit.Hard });
    }

    public static nint Allowed()
    {
        if (!OperatingSystem.IsLinux() || GetLimit(LimitOfDescriptors, out var limit) != 0)
            return nint.MaxValue;
        return (nint)nuint.Min(limit.Soft, (nuint)nint.MaxValue);
    }

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out Limit limit);

    [LibraryImport("libc", EntryPoint = "setrlimit")]
    private static partial int SetLimit(int resource, in Limit limit);
}

/// <summary>Thrown when a listening port cannot be opened.</summary>
/// <param name="message">The endpoint and the reason.</param>
/// <param name="inner">The underlying error.</param>
internal sealed class ListenFailureException(string message, Exception inner) : Exception(message, inner);

/// <summary>How listening sockets and the connections they accept are set up.</summary>
internal sealed record ListenSettings
{
    /// <summary>The length of the listen backlog.</summary>
    public int Backlog { get; init; } = 4096;

    /// <summary>The maximum number of accepted connections that wait for an event loop. At this limit, accepting blocks.</summary>
    public int AdmittedAtOnce { get; init; } = 1024;

    /// <summary>The idle time before TCP keep-alive probes start.</summary>
    public TimeSpan KeepAlive { get; init; } = TimeSpan.FromSeconds(60);
}

/// <summary>Options every connection gets, whichever side opened it.</summary>
internal static class SocketOptions
{
    private const int ProbeSeconds = 10;
    private const int Probes = 3;

    /// <summary>Disables Nagle's algorithm and enables TCP keep-alive.</summary>
    public static void Apply(Socket socket, TimeSpan keepAlive)
    {
        socket.NoDelay = true;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        SetKeepAliveTimes(socket, keepAlive);
    }

    /// <summary>Sets when probes are sent. A system that lacks these options, such as Windows Server 2016, keeps its own times.</summary>
    internal static void SetKeepAliveTimes(Socket socket, TimeSpan keepAlive)
    {
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, Math.Max(1, (int)keepAlive.TotalSeconds));
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, ProbeSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, Probes);
        }
        catch (SocketException failure) when (failure.SocketErrorCode == SocketError.ProtocolOption)
        {
            // Links have heartbeats too. A silent client is found later.
        }
    }
}
