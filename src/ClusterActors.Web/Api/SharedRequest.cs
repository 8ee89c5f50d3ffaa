using ClusterActors.Client;

namespace ClusterActors.Web.Api;

/// <summary>The reply to a <see cref="SharedRequest{T}"/>, or its failure.</summary>
/// <param name="View">The reply.</param>
/// <param name="Failure">Why there is none.</param>
/// <param name="At">The timestamp of the reply.</param>
internal sealed record SharedReply<T>(T? View, FleetException? Failure, long At)
    where T : class;

/// <summary>
/// Lets concurrent callers share one request, because without a leader or a worker it occupies a client of the pool for a long time. Thread-safe.
/// </summary>
internal sealed class SharedRequest<T>(TimeProvider time, Func<ManagerPool, CancellationToken, Task<T>> send) : IAsyncDisposable
    where T : class
{
    // Over a slow line every reply takes longer than a caller waits, and the previous one stands in.
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(6);

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _stop = new();
    private Task<SharedReply<T>>? _request;
    private volatile SharedReply<T>? _last;

    /// <summary>Returns the reply to the request in flight, or to a new one.</summary>
    public Task<SharedReply<T>> AskAsync(ManagerPool managers)
    {
        lock (_lock)
            return _request is { IsCompleted: false } ? _request : _request = SendAsync(managers, _stop.Token);
    }

    /// <summary>Waits briefly for a new reply. Returns the newest one, or null if that is too old.</summary>
    public async Task<SharedReply<T>?> RecentAsync(ManagerPool managers, TimeSpan wait, CancellationToken cancellation)
    {
        Task waiting = AskAsync(managers).WaitAsync(wait, time, cancellation);
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _last is { } last && time.GetElapsedTime(last.At) < MaxAge ? last : null;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await (_request ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task<SharedReply<T>> SendAsync(ManagerPool managers, CancellationToken stop)
    {
        // Leave the caller's lock.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            return _last = new(await send(managers, stop).ConfigureAwait(false), null, time.GetTimestamp());
        }
        catch (FleetException failure)
        {
            return _last = new(null, failure, time.GetTimestamp());
        }
    }
}
