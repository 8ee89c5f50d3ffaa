using System.Net.Sockets;
using ClusterActors.Transport.Polling.Epoll;
using ClusterActors.Transport.Polling.Sockets;

namespace ClusterActors.Transport.Polling;

/// <summary>
/// Waits for the sockets of one event loop. All members but <see cref="Wake"/> are called on the loop's thread.
/// Implementations differ in how they wait; the tests run every one through the same <c>TransportContract</c>.
/// </summary>
internal interface IPoller : IDisposable
{
    /// <summary>Takes over a connected socket and begins to watch it for reading.</summary>
    IChannel Register(Socket socket, IChannelHandler handler);

    /// <summary>
    /// Stops watching a channel that another poller is going to watch. Its handler is not called until then; the channel can be
    /// used as before, on the thread of either loop.
    /// </summary>
    void Detach(IChannel channel);

    /// <summary>Watches a channel that was detached from another poller, and reports events that occurred in between.</summary>
    void Attach(IChannel channel);

    /// <summary>Waits for the first channel that is ready, for <see cref="Wake"/>, or for the time limit.</summary>
    /// <param name="milliseconds">How long to wait at most; 0 does not wait.</param>
    void Wait(int milliseconds);

    /// <summary>Like <see cref="Wait"/>, with sub-millisecond precision where the system supports it.</summary>
    void WaitFor(TimeSpan atMost) => Wait((int)Math.Ceiling(atMost.TotalMilliseconds));

    /// <summary>Calls the handlers of the next channels that were ready at the end of <see cref="Wait"/>: one batch.</summary>
    /// <returns>Whether there are more. The caller sends what the batch has written, and calls again.</returns>
    bool Dispatch();

    /// <summary>
    /// Interrupts the current or next <see cref="Wait"/>. May be called on any thread, even after the poller is disposed.
    /// </summary>
    void Wake();
}

/// <summary>
/// A connected, non-blocking socket that belongs to one <see cref="IPoller"/>. Every member is called on the thread of the
/// loop that owns the poller.
/// </summary>
internal interface IChannel
{
    /// <summary>The channel that the poller watches: this one, or the one that it wraps.</summary>
    IChannel Watched => this;

    /// <summary>The number of received bytes that the channel buffers until it can process them.</summary>
    int HeldInput => 0;

    /// <summary>Receives available bytes into <paramref name="buffer"/> without blocking.</summary>
    IoResult Receive(Span<byte> buffer);

    /// <summary>
    /// Does the computation for <see cref="Send"/> in advance, without a system call. The next send must start with these
    /// bytes.
    /// </summary>
    void Prepare(ReadOnlySpan<byte> bytes)
    {
    }

    /// <summary>Sends as much of <paramref name="bytes"/> as the socket accepts without blocking.</summary>
    IoResult Send(ReadOnlySpan<byte> bytes);

    /// <summary>
    /// Requests <see cref="IChannelHandler.OnReadable"/> when new bytes arrive. Called after a receive drained the socket.
    /// </summary>
    void AwaitReadable();

    /// <summary>Requests <see cref="IChannelHandler.OnWritable"/>. Called after an incomplete send.</summary>
    /// <param name="pending">The unsent bytes. A completion-based channel copies and sends the first part itself, and
    /// reports how many it sent.</param>
    void AwaitWritable(ReadOnlySpan<byte> pending);

    /// <summary>Shuts down the sending side (FIN). Receiving continues.</summary>
    void ShutdownSend();

    /// <summary>Closes the socket; no handler is called any more.</summary>
    /// <param name="reset">Whether to reset the connection and drop unsent bytes.</param>
    void Close(bool reset);
}

/// <summary>Receives a channel's readiness events, on the loop's thread and only during <see cref="IPoller.Dispatch"/>.</summary>
internal interface IChannelHandler
{
    /// <summary>Whether <see cref="OnReadable"/> would receive immediately, so that the poller may read ahead.</summary>
    bool WantsInput => false;

    /// <summary>Bytes, the end of the stream or an error can be received.</summary>
    /// <param name="ending">The peer has closed or reset the connection. Keep receiving until you see that, even after a
    /// short read.</param>
    void OnReadable(bool ending);

    /// <summary>More can be sent.</summary>
    /// <param name="sent">Bytes of the pending output that the channel has already sent on its own.</param>
    void OnWritable(int sent);
}

/// <summary>Outcome of one non-blocking receive or send.</summary>
/// <param name="Count">The number of bytes transferred. A successful receive of 0 bytes is the end of the stream.</param>
/// <param name="Error"><see cref="SocketError.Success"/>, <see cref="SocketError.WouldBlock"/>, or why the connection is broken.</param>
/// <param name="HasMore">Whether to receive again without waiting for an event, even after a short read. The channel held
/// input back for fairness.</param>
internal readonly record struct IoResult(int Count, SocketError Error, bool HasMore = false)
{
    /// <summary>The operation would block.</summary>
    public static IoResult WouldBlock => new(0, SocketError.WouldBlock);
}

/// <summary>How a node waits for its sockets: setting <c>connection.engine</c>.</summary>
internal enum PollEngine
{
    /// <summary><see cref="Epoll"/> on Linux, <see cref="Sockets"/> elsewhere.</summary>
    Auto,

    /// <summary>Linux epoll, edge-triggered.</summary>
    Epoll,

    /// <summary>The portable asynchronous sockets of .NET.</summary>
    Sockets,
}

/// <summary>Creates pollers.</summary>
internal static class PollEngines
{
    /// <summary>Creates a poller for one loop.</summary>
    /// <exception cref="PlatformNotSupportedException">Epoll was requested on a system other than Linux.</exception>
    public static IPoller Create(this PollEngine engine) => engine switch
    {
        PollEngine.Sockets => new SocketPoller(),
        PollEngine.Epoll when !OperatingSystem.IsLinux() =>
            throw new PlatformNotSupportedException("connection.engine = epoll needs Linux; use auto or sockets"),
        PollEngine.Auto when !OperatingSystem.IsLinux() => new SocketPoller(),
        _ => new EpollPoller(),
    };
}
