using System.Net;

namespace ClusterActors.Client;

/// <summary>
/// Connects an application to a fleet. It requests a worker from a manager, connects to it and claims the lease.
/// </summary>
public sealed class FleetClient
{
    // The timeout for probing a silent worker. It is twice the usual one, so that a busy worker keeps its clients.
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan StoreTimeout = TimeSpan.FromSeconds(30);

    private readonly ManagerClient _managers;
    private readonly ClientSettings _settings;
    private readonly TimeProvider _time;
    private readonly LinkDialer _dialer;
    private readonly LinkDialer _probeDialer;
    private UnreachableWorkers _unreachable = UnreachableWorkers.None;

    /// <summary>Creates a client.</summary>
    /// <param name="managers">The client for the managers. The caller must dispose of it.</param>
    /// <param name="settings">The settings for connections to workers.</param>
    /// <param name="time">The clock for timeouts.</param>
    public FleetClient(ManagerClient managers, ClientSettings? settings = null, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(managers);
        _managers = managers;
        _settings = settings ?? new ClientSettings();
        _time = time ?? TimeProvider.System;
        _dialer = new LinkDialer(_settings, _settings.MaxMessageBytes, _time);

        // A refusal also proves that a worker is alive, so a trial must not depend on the application's token callback.
        _probeDialer = _settings.Token is null ? _dialer : new LinkDialer(_settings with { Token = null }, _settings.MaxMessageBytes, _time);
    }

    /// <summary>Creates a session, which reconnects whenever its connection is lost.</summary>
    /// <param name="key">Clients with the same key get the same worker while it is up. 1-256 characters.</param>
    /// <param name="origin">As in <see cref="ConnectAsync"/>.</param>
    /// <remarks>Do not share the session's <see cref="ManagerClient"/>, which handles one request at a time.</remarks>
    public FleetSession Open(string? key = null, string? origin = null) =>
        new((caller, cancellation) => ConnectForAsync(key, origin, caller, cancellation), _time);

    /// <summary>Creates a client of the fleet store. It connects in the background, and reconnects until you dispose of it.</summary>
    /// <param name="timeout">How long a call may take, including reconnects and a failover. Default: 30 s.</param>
    /// <remarks>The workers must run the handler <c>store</c>.</remarks>
    public FleetStoreClient OpenStore(TimeSpan? timeout = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeout ?? StoreTimeout, TimeSpan.Zero, nameof(timeout));
        var caller = CallerContext.Capture();
        return new FleetStoreClient(cancellation => ConnectForAsync(key: null, origin: null, caller, cancellation), timeout ?? StoreTimeout, _time);
    }

    /// <summary>Requests a worker and connects to it with the lease in the handshake (PROTOCOL.md sections 1 and 4).</summary>
    /// <param name="key">Clients with the same key get the same worker while it is up. 1-256 characters.</param>
    /// <param name="origin">The name of a local store. Connects to its current primary. A <see cref="DataClient"/> on the
    /// connection uses that store.</param>
    /// <param name="cancellation">Cancels the attempt.</param>
    /// <remarks>
    /// Like <see cref="ManagerClient.AllocateAsync"/>, it waits while there is no leader. If the worker is unreachable, the next
    /// call asks the managers to avoid it. The client uses WebSocket for workers that accept nothing else.
    /// </remarks>
    /// <exception cref="ManagerUnreachableException">No manager replied.</exception>
    /// <exception cref="RequestRefusedException">A manager refused.</exception>
    /// <exception cref="WorkerUnreachableException">The allocated worker is unreachable or refused the client.</exception>
    public Task<WorkerConnection> ConnectAsync(string? key = null, string? origin = null, CancellationToken cancellation = default) =>
        ConnectForAsync(key, origin, CallerContext.Capture(), cancellation);

    private async Task<WorkerConnection> ConnectForAsync(string? key, string? origin, CallerContext caller, CancellationToken cancellation)
    {
        var allocation = await _managers.AllocateAnotherAsync(key, origin, _unreachable.At(_time.GetUtcNow()), cancellation).ConfigureAwait(false);
        try
        {
            var connection = await _dialer.DialWorkerAsync(allocation, allocation.Lease, _settings.Timeout, caller, cancellation).ConfigureAwait(false);
            _unreachable = _unreachable.Without(allocation.Node);
            return new WorkerConnection(connection, allocation, new SilenceWatch(connection, end => IsAliveAsync(allocation, end), _time));
        }
        catch (LinkException failure)
        {
            // 401 and 403 are about this client. Another worker would refuse it too.
            if ((HttpStatusCode?)failure.Status is not (HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden))
                _unreachable = _unreachable.Add(allocation.Node, _time.GetUtcNow());
            throw new WorkerUnreachableException(allocation.Dialed, failure.Message) { Status = failure.Status };
        }
    }

    private async Task<bool> IsAliveAsync(WorkerAllocation worker, CancellationToken cancellation)
    {
        try
        {
            var connection = await _probeDialer.DialWorkerAsync(worker, lease: null, ProbeTimeout, caller: default, cancellation).ConfigureAwait(false);
            await connection.DisposeAsync().ConfigureAwait(false);
            return true;
        }
        catch (LinkException failure)
        {
            return failure.IsAnswer;
        }
    }
}
