using System.Runtime.CompilerServices;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Frames;

namespace ClusterActors.Client;

/// <summary>
/// Stays connected to a fleet. When its worker leaves, crashes or hangs, it connects to another one. It reports events and
/// never resends, because only the application knows which messages are safe to repeat.
/// </summary>
/// <remarks>
/// <code>
/// await foreach (var change in new FleetClient(managers).Open().ListenAsync())
/// </code>
/// </remarks>
public sealed class FleetSession
{
    // A connection that lasted this long resets the count of failures.
    private static readonly TimeSpan StableAfter = TimeSpan.FromSeconds(5);

    private readonly Func<CallerContext, CancellationToken, Task<WorkerConnection>> _connect;
    private readonly TimeProvider _time;
    private WorkerConnection? _connection;
    private TimeSpan _spread;

    internal FleetSession(Func<CallerContext, CancellationToken, Task<WorkerConnection>> connect, TimeProvider time)
    {
        _connect = connect;
        _time = time;
    }

    /// <summary>Whether the session was connected when last observed.</summary>
    public bool IsConnected => Volatile.Read(ref _connection) is not null;

    /// <summary>
    /// Connects and yields events until you stop enumerating, which closes the connection. The session does not receive or
    /// reconnect while you handle an event.
    /// </summary>
    /// <param name="cancellation">Ends the enumeration with an <see cref="OperationCanceledException"/>.</param>
    /// <exception cref="InvalidOperationException">The session already has a listener.</exception>
    public async IAsyncEnumerable<SessionEvent> ListenAsync([EnumeratorCancellation] CancellationToken cancellation = default)
    {
        if (_connection is not null)
            throw new InvalidOperationException("This session already has a listener.");
        var (failures, since, caller) = (0, _time.GetTimestamp(), CallerContext.Capture());
        try
        {
            while (true)
            {
                var connection = _connection;
                var wasConnected = connection is not null;
                var happened = await (wasConnected ? ReceiveAsync(cancellation) : ConnectAsync(caller, cancellation)).ConfigureAwait(false);
                if (happened is SessionEvent.Connected)
                    since = _time.GetTimestamp();
                if (happened is not SessionEvent.Lost lost)
                {
                    yield return happened;
                    continue;
                }

                var within = connection?.ReconnectWithin;
                failures = within is not null || (wasConnected && _time.GetElapsedTime(since) >= StableAfter) ? 0 : failures + 1;
                var pause = (within * Random.Shared.NextDouble()) ?? ReconnectPause.Of(failures, _spread, Random.Shared.NextDouble());
                yield return lost with { Pause = pause };
                caller = CallerContext.Capture();
                await Task.Delay(pause, _time, cancellation).ConfigureAwait(false);
            }
        }
        finally
        {
            await CloseAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Sends a text message to the worker. Calls must not overlap.</summary>
    /// <returns>False if there is no connection. True does not guarantee delivery.</returns>
    public Task<bool> SendAsync(string text, CancellationToken cancellation = default) =>
        SendAsync(connection => connection.SendAsync(text, cancellation));

    /// <summary>Sends a binary message to the worker. Calls must not overlap.</summary>
    /// <returns>False if there is no connection. True does not guarantee delivery.</returns>
    public Task<bool> SendAsync(ReadOnlyMemory<byte> payload, CancellationToken cancellation = default) =>
        SendAsync(connection => connection.SendAsync(payload, cancellation));

    private async Task<bool> SendAsync(Func<WorkerConnection, Task> send)
    {
        if (Volatile.Read(ref _connection) is not { } connection)
            return false;
        try
        {
            await send(connection).ConfigureAwait(false);
            return true;
        }
        catch (ConnectionLostException)
        {
            // The listener receives the reason.
            return false;
        }
    }

    private async Task<SessionEvent> ConnectAsync(CallerContext caller, CancellationToken cancellation)
    {
        try
        {
            var connection = await _connect(caller, cancellation).ConfigureAwait(false);
            Volatile.Write(ref _connection, connection);
            return new SessionEvent.Connected(connection.Allocation);
        }
        catch (FleetException failure)
        {
            return new SessionEvent.Lost(failure, default);
        }
    }

    private async Task<SessionEvent> ReceiveAsync(CancellationToken cancellation)
    {
        try
        {
            return new SessionEvent.Received(await _connection!.ReceiveAsync(cancellation).ConfigureAwait(false));
        }
        catch (ConnectionLostException lost)
        {
            _spread = _connection!.ReturnSpread;
            await CloseAsync().ConfigureAwait(false);
            return new SessionEvent.Lost(lost, default);
        }
    }

    private async Task CloseAsync()
    {
        if (Interlocked.Exchange(ref _connection, null) is { } connection)
            await connection.DisposeAsync().ConfigureAwait(false);
    }
}

/// <summary>An event of a <see cref="FleetSession"/>.</summary>
public abstract record SessionEvent
{
    private SessionEvent()
    {
    }

    /// <summary>The session has connected to a worker. Identify the client and resend messages now, if needed.</summary>
    /// <param name="Allocation">The worker.</param>
    public sealed record Connected(WorkerAllocation Allocation) : SessionEvent;

    /// <summary>The worker has sent a message.</summary>
    /// <param name="Message">The message.</param>
    public sealed record Received(WorkerMessage Message) : SessionEvent;

    /// <summary>The connection was lost or could not be opened. Messages in flight may or may not have arrived.</summary>
    /// <param name="Reason">The failure. Its message is suitable for display.</param>
    /// <param name="Pause">The delay before the session reconnects.</param>
    public sealed record Lost(FleetException Reason, TimeSpan Pause) : SessionEvent;
}

/// <summary>
/// Detects a dead worker whose connection stays open (PROTOCOL.md section 7.1). It pings a silent worker and then probes it with
/// a second connection. A worker that is busy with this client's message may miss the ping, but still accepts connections.
/// The probe says nothing about the first connection, which a proxy may have lost. Only missing heartbeats reveal that.
/// </summary>
internal sealed class SilenceWatch : IAsyncDisposable
{
    // Count checks instead of time, so that a machine's sleep counts as only one.
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);
    private const int ChecksBeforePing = 4;
    private const int ChecksBeforeProbe = 5;

    // A handler that blocks its event loop stops the heartbeats too, so wait for longer than the worker's default idle timeout.
    private const int ChecksBeforeLoss = 30;

    private readonly FramedConnection _connection;
    private readonly Func<CancellationToken, Task<bool>> _probe;
    private readonly CancellationTokenSource _end = new();
    private readonly ITimer _timer;
    private bool _isDisposed;

    /// <summary>
    /// Starts watching. <paramref name="isAlive"/> opens a second connection and returns whether the peer replied at all.
    /// </summary>
    public SilenceWatch(FramedConnection connection, Func<CancellationToken, Task<bool>> isAlive, TimeProvider time)
    {
        (_connection, _probe) = (connection, isAlive);
        _timer = time.CreateTimer(_ => _ = CheckAsync(), null, CheckInterval, CheckInterval);
    }

    public async ValueTask DisposeAsync()
    {
        if (_isDisposed)
            return;
        _isDisposed = true;
        await _timer.DisposeAsync().ConfigureAwait(false);
        await _end.CancelAsync().ConfigureAwait(false);
        _end.Dispose();
    }

    private async Task CheckAsync()
    {
        var silent = _connection.CheckSilence();
        try
        {
            if (silent >= ChecksBeforeLoss && _connection.HasHeartbeats)
            {
                _connection.GiveUp($"has sent no heartbeat for {ChecksBeforeLoss * CheckInterval.Seconds} s, so the connection is lost");
                return;
            }

            // CshBBrain servers cannot handle a ping (section 5).
            if (silent % ChecksBeforeProbe == ChecksBeforePing && !_connection.IsCshBBrain)
                await _connection.SendAsync(Opcode.Ping, [], _end.Token).ConfigureAwait(false);
            if (silent == 0 || silent % ChecksBeforeProbe != 0)
                return;
            if (!await _probe(_end.Token).ConfigureAwait(false) && _connection.SilentChecks >= silent)
                _connection.GiveUp("has stopped responding and accepts no new connection");
        }
        catch (Exception failure) when (failure is LinkException or OperationCanceledException or ObjectDisposedException)
        {
            // The connection has ended, and reports that to its user.
        }
    }
}

/// <summary>
/// Computes the reconnect delay: a random part of a window that doubles after each failure. The window is at least the spread
/// that the lost worker requested, so that its clients do not all return together (PROTOCOL.md section 7.1).
/// </summary>
internal static class ReconnectPause
{
    private static readonly TimeSpan First = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxWindow = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Returns the delay for the failures since the last stable connection. <paramref name="random"/> is in [0, 1).
    /// </summary>
    public static TimeSpan Of(int failures, TimeSpan spread, double random)
    {
        var window = Backoff.Pause(First, MaxWindow, failures);
        return (spread > window ? spread : window) * random;
    }
}
