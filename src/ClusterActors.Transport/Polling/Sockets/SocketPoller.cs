using System.Collections.Concurrent;
using System.Net.Sockets;

namespace ClusterActors.Transport.Polling.Sockets;

/// <summary>
/// The portable poller. Asynchronous .NET socket operations complete on pool threads, which only record the result and queue
/// the channel for the loop. At most one completion is pending per channel and direction.
/// </summary>
internal sealed class SocketPoller : IPoller
{
    private readonly ConcurrentQueue<SocketChannel> _completed = new();
    private readonly AutoResetEvent _signal = new(false);

    public IChannel Register(Socket socket, IChannelHandler handler)
    {
        socket.Blocking = false;
        var channel = new SocketChannel(this, socket, handler);
        channel.AwaitReadable();
        return channel;
    }

    public void Detach(IChannel channel) => ((SocketChannel)channel).Poller = null;

    public void Attach(IChannel channel)
    {
        var detached = (SocketChannel)channel;
        if (detached.Poller is not null)
            return;

        // Later completions see this poller. Queue the channel once to pick up earlier ones.
        detached.Poller = this;
        Interlocked.MemoryBarrier();
        Complete(detached);
    }

    public void Wait(int milliseconds)
    {
        if (_completed.IsEmpty)
            _signal.WaitOne(milliseconds);
    }

    public bool Dispatch()
    {
        // Process only what is queued now, so that a busy channel cannot starve the loop's other work.
        for (var left = _completed.Count; left > 0 && _completed.TryDequeue(out var channel); left--)
        {
            // A channel that has been detached is handled by its new poller.
            if (channel.Poller == this)
                channel.Apply();
        }

        return false;
    }

    public void Wake()
    {
        try
        {
            _signal.Set();
        }
        catch (ObjectDisposedException)
        {
            // The loop exited while an operation on a closed socket was still in flight.
        }
    }

    public void Dispose() => _signal.Dispose();

    internal void Complete(SocketChannel channel)
    {
        _completed.Enqueue(channel);
        Wake();
    }
}
