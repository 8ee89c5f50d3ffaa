using System.ComponentModel;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Akka.Dispatch;
using ClusterActors.Core.Hosting;
using ClusterActors.Transport.Loops;
using ClusterActors.Transport.Polling;

namespace ClusterActors.Membership.Remote;

/// <summary>
/// The event loop of a <see cref="FleetTransport"/>. With the asynchronous sockets of .NET, each heartbeat would wake the thread pool.
/// Awaiting the loop continues in its next round.
/// </summary>
internal sealed class RemoteLoop : INotifyCompletion, IDisposable
{
    private readonly IoLoop _loop;

    // Only the loop's thread uses these.
    private readonly HashSet<LoopStream> _open = [];
    private bool _isStopped;

    /// <summary>Starts the thread.</summary>
    public RemoteLoop(PollEngine engine)
    {
        _loop = new IoLoop(0, engine.Create(), TimeProvider.System, static _ => { }, "io-remote");
        _loop.Start();
    }

    /// <summary>Whether this is called on the loop's thread.</summary>
    public bool IsCurrent => _loop.IsCurrent;

    public bool IsCompleted => false;

    public RemoteLoop GetAwaiter() => this;

    public void GetResult()
    {
    }

    public void OnCompleted(Action continuation) => Post(continuation);

    /// <summary>Runs work in the next round, or on the caller's thread after the loop has ended. It must not throw. Thread-safe.</summary>
    public void Post(Action work) => _loop.Post(new ActionRunnable(() =>
    {
        using var turn = InlineTurn.Begin();
        work();
    }));

    /// <summary>Watches the socket of a stream. Call it on the loop.</summary>
    /// <returns>Null if the loop has stopped, or the system lets it watch no further socket.</returns>
    public IChannel? TryWatch(Socket socket, LoopStream stream)
    {
        if (_isStopped)
            return null;
        try
        {
            var channel = _loop.Poller.Register(socket, stream);
            _open.Add(stream);
            return channel;
        }
        catch (Exception failure) when (failure is Win32Exception or ObjectDisposedException)
        {
            return null;
        }
    }

    /// <summary>Notes that a watched stream has closed. Call it on the loop.</summary>
    public void Forget(LoopStream stream) => _open.Remove(stream);

    /// <summary>Closes all streams and ends the thread. Thread-safe.</summary>
    public void Dispose() => Post(() =>
    {
        _isStopped = true;
        foreach (var stream in _open.ToList())
            stream.CloseNow();
        _loop.Stop();
    });
}
