using System.Net;

namespace ClusterActors.Client;

/// <summary>Connects client applications to the workers of a fleet: asks a manager for one, then dials it and claims the lease.</summary>
public sealed class FleetClient
{
    // How long a worker that has fallen silent may take to answer another connection. Twice as long as any other: a busy one is not to lose its clients.
    private static readonly TimeSpan TrialTimeout = TimeSpan.FromSeconds(10);

    private readonly ManagerClient _managers;
    private readonly ClientSettings _settings;
    private readonly TimeProvider _time;
    private readonly LinkDialer _dialer;
    private readonly LinkDialer _trialDialer;
    private UnreachableWorkers _unreachable = UnreachableWorkers.None;

    /// <summary>A client that asks through <paramref name="managers"/>, which stays the caller's to dispose of.</summary>
    /// <param name="managers">Whom to ask.</param>
    /// <param name="settings">Limits of the connections to workers.</param>
    /// <param name="time">The clock of all timeouts.</param>
    public FleetClient(ManagerClient managers, ClientSettings? settings = null, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(managers);
        _managers = managers;
        _settings = settings ?? new ClientSettings();
        _time = time ?? TimeProvider.System;
        _dialer = new LinkDialer(_settings, _settings.MaxMessageBytes, _time);

        // A refusal also proves that a worker is alive, so a trial must not depend on the application's token callback.
        _trialDialer = _settings.Token is null ? _dialer : new LinkDialer(_settings with { Token = null }, _settings.MaxMessageBytes, _time);
    }

    /// <summary>Makes a session, which connects again whenever its worker goes away.</summary>
    /// <param name="key">Sticks to the same worker while it is up, 1-256 characters.</param>
    /// <param name="origin">As in <see cref="ConnectAsync"/>.</param>
    /// <remarks>It needs the managers for itself, since a <see cref="ManagerClient"/> asks one thing at a time.</remarks>
    public FleetSession Open(string? key = null, string? origin = null) => new(cancellation => ConnectAsync(key, origin, cancellation), _time);

    /// <summary>Asks for a worker and connects to it with the lease in the handshake (PROTOCOL.md sections 1 and 4).</summary>
    /// <param name="key">Sticks to the same worker while it is up, 1-256 characters.</param>
    /// <param name="origin">
    /// Node id of the worker at which data began: connects to the worker that serves it now. A <see cref="DataClient"/> over this connection is about that data.
    /// </param>
    /// <param name="cancellation">Gives up.</param>
    /// <remarks>
    /// While nobody holds management authority it waits, as <see cref="ManagerClient.AllocateAsync"/> does. A worker that takes no connection is named to the
    /// managers when they are asked again, so that another one is given. Workers that speak WebSocket only are spoken to like that.
    /// </remarks>
    /// <exception cref="ManagerUnreachableException">No manager answered.</exception>
    /// <exception cref="RequestRefusedException">A manager refused.</exception>
    /// <exception cref="WorkerUnreachableException">The allocated worker is unreachable or refused the client.</exception>
    public async Task<WorkerConnection> ConnectAsync(string? key = null, string? origin = null, CancellationToken cancellation = default)
    {
        var allocation = await _managers.AllocateAnotherAsync(key, origin, _unreachable.At(_time.GetUtcNow()), cancellation);
        try
        {
            var connection = await _dialer.DialWorkerAsync(allocation, allocation.Lease, _settings.Timeout, cancellation);
            _unreachable = _unreachable.Without(allocation.Node);
            return new WorkerConnection(connection, allocation, new SilenceWatch(connection, end => LivesAsync(allocation, end), _time));
        }
        catch (LinkException failure)
        {
            // 401 and 403 are about this client. Another worker would refuse it too.
            if ((HttpStatusCode?)failure.Status is not (HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden))
                _unreachable = _unreachable.Add(allocation.Node, _time.GetUtcNow());
            throw new WorkerUnreachableException(allocation.Dialed, failure.Message) { Status = failure.Status };
        }
    }

    private async Task<bool> LivesAsync(WorkerAllocation worker, CancellationToken cancellation)
    {
        try
        {
            await using var connection = await _trialDialer.DialWorkerAsync(worker, lease: null, TrialTimeout, cancellation);
            return true;
        }
        catch (LinkException failure)
        {
            return failure.IsAnswer;
        }
    }
}
