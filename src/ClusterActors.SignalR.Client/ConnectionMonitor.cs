using System.Net;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Client;

/// <summary>Knows why a connection is down and how its streams are doing, and combines that into one status. Thread-safe.</summary>
internal sealed class ConnectionMonitor
{
    // A HubConnection has no event for StartAsync, so its state is checked at this interval while it is not connected.
    private static readonly TimeSpan StateInterval = TimeSpan.FromMilliseconds(100);

    // A server sends a ping after 15 to 16 seconds of silence. SignalR's default waits for two of them.
    private static readonly TimeSpan ServerTimeout = TimeSpan.FromSeconds(20);

    private static readonly ConditionalWeakTable<HubConnection, Lazy<ConnectionMonitor>> Monitors = [];

    // SignalR shows a failed reconnect only to the retry policy, and does not name the connection. The policy's first call puts
    // a box here. It flows to the Reconnecting event, which fills it, and to the later calls.
    private static readonly AsyncLocal<StrongBox<ConnectionMonitor?>?> Reconnecting = new();

    private readonly HubConnection _connection;
    private readonly Lock _gate = new();
    private readonly Dictionary<LiveStream, LiveStatus> _streams = [];
    private LiveStatus _outage = LiveStatus.Opening;
    private TaskCompletionSource? _changed;

    private ConnectionMonitor(HubConnection connection)
    {
        _connection = connection;
        if (connection.ServerTimeout == HubConnection.DefaultServerTimeout)
            connection.ServerTimeout = ServerTimeout;
        connection.Reconnecting += failure =>
        {
            Reconnecting.Value?.Value = this;
            return SetOutageIn(HubConnectionState.Reconnecting, new(LiveState.Reconnecting, failure));
        };
        connection.Reconnected += _ => SetOutageIn(HubConnectionState.Connected, LiveStatus.Opening);
        connection.Closed += failure =>
            SetOutageIn(HubConnectionState.Disconnected, new(LiveState.Refused, failure ?? new OperationCanceledException("The connection is closed.")));
    }

    public static ConnectionMonitor Of(HubConnection connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        return Monitors.GetValue(connection, key => new(() => new ConnectionMonitor(key))).Value;
    }

    public static bool IsDenial(Exception? failure) => failure is HttpRequestException { StatusCode: HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden };

    /// <summary>Passes a call of the retry policy to the monitor of its connection.</summary>
    public static void RecordRetry(RetryContext retry)
    {
        if (retry.PreviousRetryCount == 0)
            Reconnecting.Value = new();
        else
            Reconnecting.Value?.Value?.RecordFailure(retry.RetryReason);
    }

    /// <summary>Records why an attempt to connect has failed. The first denial stays the status until an attempt succeeds.</summary>
    public void RecordFailure(Exception? failure)
    {
        lock (_gate)
        {
            if (!IsDenial(_outage.Error))
                SetOutage(new(IsDenial(failure) ? LiveState.Refused : LiveState.Reconnecting, failure));
        }
    }

    /// <summary>Forgets why the connection was down, because it is being started again.</summary>
    public void Reset()
    {
        lock (_gate)
            SetOutage(LiveStatus.Opening);
    }

    public void Set(LiveStream stream, LiveStatus status)
    {
        lock (_gate)
        {
            _streams[stream] = status;
            Notify();
        }
    }

    public void Remove(LiveStream stream)
    {
        lock (_gate)
        {
            _streams.Remove(stream);
            Notify();
        }
    }

    /// <summary>Returns the reason for which the connection is down, or null if it is connected.</summary>
    public LiveStatus? GetOutage()
    {
        lock (_gate)
        {
            if (_connection.State != HubConnectionState.Connected)
                return _outage;
            _outage = LiveStatus.Opening;
            return null;
        }
    }

    /// <summary>Waits before the next look at a connection that is down.</summary>
    /// <exception cref="ObjectDisposedException">The connection is disposed.</exception>
    public Task PauseAsync(CancellationToken cancel)
    {
        ThrowIfDisposed();
        return Task.Delay(StateInterval, cancel);
    }

    // HubConnection has no property for this. Remove checks it, and has no other effect for a name without a handler.
    public void ThrowIfDisposed() => _connection.Remove(nameof(ConnectionMonitor));

    public async IAsyncEnumerable<LiveStatus> WatchAsync([EnumeratorCancellation] CancellationToken cancel = default)
    {
        LiveStatus? shown = null;
        while (true)
        {
            Task changed;
            LiveStatus? outage;
            LiveStatus status;
            lock (_gate)
            {
                changed = (_changed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
                outage = GetOutage();
                status = outage ?? _streams.Values.MaxBy(SeverityOf) ?? LiveStatus.Live;
            }

            if (status.State != shown?.State || status.Error?.Message != shown.Error?.Message)
                yield return shown = status;
            await (outage is null ? changed.WaitAsync(cancel) : PauseAsync(cancel)).ConfigureAwait(false);
        }
    }

    private static int SeverityOf(LiveStatus status) => status switch
    {
        { State: LiveState.Live } => 0,
        { State: LiveState.Reconnecting, Error: null } => 1,
        { State: LiveState.Reconnecting } => 2,
        _ => 3,
    };

    // Events run on the thread pool, so the connection may have left their state.
    private Task SetOutageIn(HubConnectionState state, LiveStatus outage)
    {
        lock (_gate)
            SetOutage(_connection.State == state ? outage : _outage);
        return Task.CompletedTask;
    }

    private void SetOutage(LiveStatus outage)
    {
        _outage = outage;
        Notify();
    }

    private void Notify()
    {
        _changed?.SetResult();
        _changed = null;
    }
}
