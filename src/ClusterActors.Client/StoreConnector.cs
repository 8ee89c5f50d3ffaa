using System.Buffers;
using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Client;

/// <summary>Keeps a <see cref="FleetStoreClient"/> connected to some worker, and repeats its requests while that is safe.</summary>
internal sealed class StoreConnector : IAsyncDisposable
{
    // Calls are waiting, so the first pauses are shorter than those of a session.
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(5);

    // A connection that lasted this long resets the count of failures.
    private static readonly TimeSpan StableAfter = TimeSpan.FromSeconds(5);

    private readonly Func<CancellationToken, Task<WorkerConnection>> _connect;
    private readonly TimeSpan _timeout;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _disposed = new();
    private readonly Task _running;
    private volatile TaskCompletionSource<StoreLink> _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile StoreLink? _link;
    private volatile FleetException? _lastFailure;

    public StoreConnector(Func<CancellationToken, Task<WorkerConnection>> connect, TimeSpan timeout, TimeProvider time)
    {
        (_connect, _timeout, _time) = (connect, timeout, time);
        _running = RunAsync();
    }

    public WorkerAllocation? Worker => _link is { Pipeline.IsLost: false } link ? link.Worker : null;

    /// <summary>Sends a request until a worker gives a final reply.</summary>
    /// <exception cref="StoreRequestException">There was none in time, or the outcome of a write is unknown.</exception>
    /// <exception cref="ObjectDisposedException">The client was disposed, and the request had no effect.</exception>
    public async Task<DataReply> AskAsync(Action<IBufferWriter<byte>, string> write, bool isWrite, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(_timeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        var (isSent, reason) = (false, (string?)null);

        // After the deadline the caller learns that nothing was done, so nothing may be sent any more.
        void Sending()
        {
            Volatile.Write(ref isSent, true);
            Interlocked.MemoryBarrier();
            if (either.IsCancellationRequested)
                throw new OperationCanceledException();
        }

        try
        {
            for (var attempt = 0; ; attempt++)
            {
                var link = await LinkAsync(either.Token).ConfigureAwait(false);
                try
                {
                    // A send to a frozen worker can block, and is not cancelable.
                    var reply = await link.Pipeline.AskAsync(write, either.Token, Sending).WaitAsync(either.Token).ConfigureAwait(false);
                    if (!(IsTemporary(reply) || (reply.Code == DataCode.Timeout && !isWrite)))
                        return reply;
                    reason = $"The worker at {link.Worker.Dialed} refused: {reply.Msg?.TrimEnd('.')}.";
                }
                catch (ConnectionLostException lost)
                {
                    if (isWrite && isSent)
                        throw new StoreRequestException(DataCode.Timeout, $"{lost.Message} The write may have happened.");
                    reason = lost.Message;
                }

                isSent = false;
                await Task.Delay(Pause(attempt), _time, either.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            var late = string.Create(CultureInfo.InvariantCulture, $"The fleet store did not reply within {_timeout.TotalSeconds:0.##} s.");
            throw isWrite && Volatile.Read(ref isSent)
                ? new StoreRequestException(DataCode.Timeout, $"{late} The write may have happened.")
                : new StoreRequestException(DataCode.Unavailable, $"{late} Nothing was done. {_lastFailure?.Message ?? reason}".TrimEnd());
        }
    }

    /// <summary>Watches a key or a prefix on each connection in turn. Every new start is reported as a reset.</summary>
    public async IAsyncEnumerable<WatchEvent> WatchAsync(WatchTarget target, [EnumeratorCancellation] CancellationToken cancellation)
    {
        for (var attempt = 0; await LinkOrEndAsync(cancellation).ConfigureAwait(false) is { } link; attempt++)
        {
            var watch = new StoreWatch(target);
            try
            {
                if (await TryStartAsync(link, watch, cancellation).ConfigureAwait(false))
                {
                    attempt = 0;
                    yield return watch.Reset;
                    while (await watch.ReadAsync(cancellation).ConfigureAwait(false) is { } change)
                        yield return change;
                }
            }
            finally
            {
                // The caller must not wait for a worker that may be frozen.
                _ = link.RemoveAsync(watch);
            }

            await Task.Delay(Pause(attempt), _time, cancellation).ConfigureAwait(false);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
    }

    private static bool IsTemporary(DataReply reply) => reply.Code is DataCode.Unavailable or DataCode.NotReady;

    private static TimeSpan Pause(int failures) => Backoff.Pause(FirstPause, MaxPause, failures) * Random.Shared.NextDouble();

    private static async Task<bool> TryStartAsync(StoreLink link, StoreWatch watch, CancellationToken cancellation)
    {
        try
        {
            var reply = await link.AddAsync(watch, cancellation).ConfigureAwait(false);
            return reply.IsOk || (IsTemporary(reply) || reply.Code == DataCode.Timeout ? false : throw StoreRequestException.Of(reply));
        }
        catch (ConnectionLostException)
        {
            return false;
        }
    }

    private Task<StoreLink> LinkAsync(CancellationToken cancellation)
    {
        // Read in this order: RunAsync sets the link before it replaces the promise.
        var next = _next;
        return _link is { Pipeline.IsLost: false } link ? Task.FromResult(link) : next.Task.WaitAsync(cancellation);
    }

    private async Task<StoreLink?> LinkOrEndAsync(CancellationToken cancellation)
    {
        try
        {
            return await LinkAsync(cancellation).ConfigureAwait(false);
        }
        catch (ObjectDisposedException)
        {
            return null;
        }
    }

    private async Task RunAsync()
    {
        try
        {
            for (var failures = 0; ; failures++)
            {
                if (await TryConnectAsync().ConfigureAwait(false) is { } link)
                {
                    var since = _time.GetTimestamp();
                    await link.Pipeline.Closed.WaitAsync(_disposed.Token).ConfigureAwait(false);
                    failures = _time.GetElapsedTime(since) >= StableAfter ? 0 : failures;
                }

                await Task.Delay(Pause(failures), _time, _disposed.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (_disposed.IsCancellationRequested)
        {
            _next.SetException(new ObjectDisposedException(nameof(FleetStoreClient)));
            _ = _next.Task.Exception;
            if (_link is { } link)
                await link.Pipeline.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task<StoreLink?> TryConnectAsync()
    {
        try
        {
            var link = _link = new StoreLink(await _connect(_disposed.Token).ConfigureAwait(false));
            _lastFailure = null;
            TakeWaiting().SetResult(link);
            return link;
        }
        catch (WorkerUnreachableException refused) when ((HttpStatusCode?)refused.Status is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden)
        {
            // Waiting does not help a client that is not allowed in.
            FailWaiting(new StoreRequestException(DataCode.Unavailable, refused.Message) { Status = refused.Status });
            _lastFailure = refused;
        }
        catch (FleetException failure)
        {
            _lastFailure = failure;
        }
        catch (Exception failure) when (!_disposed.IsCancellationRequested)
        {
            // The token callback has thrown, or the manager client was disposed.
            FailWaiting(_lastFailure = new StoreRequestException(DataCode.Unavailable, $"Cannot connect to a worker: {failure.Message}"));
        }
        catch (Exception) when (_disposed.IsCancellationRequested)
        {
            // The next pause ends the loop.
        }

        return null;
    }

    private void FailWaiting(FleetException failure)
    {
        var waiting = TakeWaiting();
        waiting.SetException(failure);

        // No call may be waiting.
        _ = waiting.Task.Exception;
    }

    private TaskCompletionSource<StoreLink> TakeWaiting()
    {
        var waiting = _next;
        _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
        return waiting;
    }
}
