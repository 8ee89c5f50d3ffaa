using System.Net.Sockets;
using ClusterActors.Transport.Polling.Epoll;
using ClusterActors.Transport.Polling.Sockets;

namespace ClusterActors.Transport.Polling;

/// <summary>
/// Waits for the sockets of one reader-writer loop. All members but <see cref="Wake"/> are called on the loop's thread.
/// Implementations differ in how they wait; the tests run every one through the same <c>TransportContract</c>.
/// </summary>
public interface IPoller : IDisposable
{
    /// <summary>Takes over a connected socket and begins to watch it for reading.</summary>
    IChannel Register(Socket socket, IChannelHandler handler);

    /// <summary>
    /// Stops watching a channel that another poller is going to watch. Its handler is not called until then; the channel can be
    /// used as before, on the thread of either loop.
    /// </summary>
    void Detach(IChannel channel);

    /// <summary>Watches a channel that was detached from another poller. What happened to it in between is told.</summary>
    void Attach(IChannel channel);

    /// <summary>Waits for the first channel that is ready, for <see cref="Wake"/>, or for the time limit.</summary>
    /// <param name="milliseconds">How long to wait at most; 0 does not wait.</param>
    void Wait(int milliseconds);

    /// <summary>The same for a time that is shorter than a millisecond, or not a whole number of them, as exactly as the system can.</summary>
    void WaitFor(TimeSpan atMost) => Wait((int)Math.Ceiling(atMost.TotalMilliseconds));

    /// <summary>Calls the handlers of the next channels that were ready at the end of <see cref="Wait"/>: one batch.</summary>
    /// <returns>Whether there are more. The caller sends what the batch has written, and calls again.</returns>
    bool Dispatch();

    /// <summary>Ends the present or the next wait of <see cref="Wait"/> early. May be called on any thread, also after the poller is disposed.</summary>
    void Wake();
}

/// <summary>
/// A connected, non-blocking socket that belongs to one <see cref="IPoller"/>. Every member is called on the thread of the
/// loop that owns the poller.
/// </summary>
public interface IChannel
{
    /// <summary>What the poller knows: this channel, unless it only stands in front of another one.</summary>
    IChannel Watched => this;

    /// <summary>Bytes that have arrived and that the channel itself holds back, because they cannot be used before others have.</summary>
    int HeldInput => 0;

    /// <summary>Moves what has arrived into <paramref name="buffer"/>; never waits.</summary>
    IoResult Receive(Span<byte> buffer);

    /// <summary>Does what <see cref="Send"/> has to compute for these bytes, without a system call. The next send begins with the same bytes.</summary>
    void Prepare(ReadOnlySpan<byte> bytes)
    {
    }

    /// <summary>Moves as much of <paramref name="bytes"/> as the system takes now; never waits.</summary>
    IoResult Send(ReadOnlySpan<byte> bytes);

    /// <summary>
    /// Asks for <see cref="IChannelHandler.OnReadable"/> once bytes have arrived that a receive has not yet seen.
    /// Called after a receive that took everything.
    /// </summary>
    void AwaitReadable();

    /// <summary>
    /// Asks for <see cref="IChannelHandler.OnWritable"/>. Called after a send that could not move everything.
    /// </summary>
    /// <param name="pending">
    /// The bytes that wait. A completion-based channel copies and sends a first part of them itself and reports how many went out.
    /// </param>
    void AwaitWritable(ReadOnlySpan<byte> pending);

    /// <summary>Tells the far end that nothing more will be sent (FIN); receiving goes on.</summary>
    void ShutdownSend();

    /// <summary>Closes the socket; no handler is called any more.</summary>
    /// <param name="reset">Whether the far end is to see a reset and unsent bytes are to be dropped.</param>
    void Close(bool reset);
}

/// <summary>Hears from a poller, on the loop's thread and only during <see cref="IPoller.Dispatch"/>, what its channel can do now.</summary>
public interface IChannelHandler
{
    /// <summary>Whether <see cref="OnReadable"/> would receive at once, so that the poller may do that ahead of the call.</summary>
    bool WantsInput => false;

    /// <summary>Bytes, the end of the stream or an error can be received.</summary>
    /// <param name="ending">The far end has closed or broken the connection: receive until that is seen, even after a short read.</param>
    void OnReadable(bool ending);

    /// <summary>More can be sent.</summary>
    /// <param name="sent">Bytes of the pending output that the channel has already sent on its own.</param>
    void OnWritable(int sent);
}

/// <summary>Outcome of one non-blocking receive or send.</summary>
/// <param name="Count">Bytes moved. A receive that succeeds with 0 is the end of the stream.</param>
/// <param name="Error"><see cref="SocketError.Success"/>, <see cref="SocketError.WouldBlock"/>, or why the connection is broken.</param>
/// <param name="HasMore">Whether to receive again without being told, although the buffer was not filled: the channel itself holds something back, so that others get their turn.</param>
public readonly record struct IoResult(int Count, SocketError Error, bool HasMore = false)
{
    /// <summary>Nothing could be moved now.</summary>
    public static IoResult WouldBlock => new(0, SocketError.WouldBlock);
}

/// <summary>How a node waits for its sockets: setting <c>connection.engine</c>.</summary>
public enum PollEngine
{
    /// <summary><see cref="Epoll"/> on Linux, <see cref="Sockets"/> elsewhere.</summary>
    Auto,

    /// <summary>Linux epoll, edge-triggered.</summary>
    Epoll,

    /// <summary>The portable asynchronous sockets of .NET.</summary>
    Sockets,
}

/// <summary>Creates pollers.</summary>
public static class PollEngines
{
    /// <summary>A poller for one loop.</summary>
    /// <exception cref="PlatformNotSupportedException">Epoll was asked for on a system that is not Linux.</exception>
    public static IPoller Create(this PollEngine engine) => engine switch
    {
        PollEngine.Sockets => new SocketPoller(),
        PollEngine.Epoll when !OperatingSystem.IsLinux() =>
            throw new PlatformNotSupportedException("connection.engine = epoll needs Linux; use auto or sockets"),
        PollEngine.Auto when !OperatingSystem.IsLinux() => new SocketPoller(),
        _ => new EpollPoller(),
    };
}
