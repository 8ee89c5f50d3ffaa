using System.Collections.Concurrent;
using ClusterActors.Core.Telemetry;
using ClusterActors.Worker.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Connections;

/// <summary>The hub connections of this worker. It drives their heartbeats, and moves them when the worker drains. Thread-safe.</summary>
internal sealed class HubSessions(BusinessHost host, HubMap map, ILogger<HubHandler> log) : IDisposable
{
    // Together 1,000 clients per second, which managers and workers accept without delaying other clients.
    private const int MovesPerStep = 100;

    private static readonly TimeSpan MoveInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(1);

    private readonly GuardedLogger _log = new(log);
    private readonly ConcurrentDictionary<string, IHubSession> _sessions = new(StringComparer.Ordinal);
    private readonly PeriodicTimer _heartbeat = new(HeartbeatInterval);

    public string Node => host.Node;

    public ILogger Log => _log;

    /// <summary>Whether the worker is draining and tells its clients to reconnect elsewhere.</summary>
    public bool IsMovingClients => map.MoveClientsOnDrain && host.Draining.IsCancellationRequested;

    public void Start()
    {
        if (map.Endpoints.Count > 0)
            _ = BeatAsync();
        if (map.MoveClientsOnDrain)
            _ = MoveOnDrainAsync();
    }

    public IHubSession? Find(string connectionId) => _sessions.GetValueOrDefault(connectionId);

    public bool TryAdd(IHubSession session) => _sessions.TryAdd(session.ConnectionId, session);

    public void Remove(IHubSession session) => _sessions.TryRemove(KeyValuePair.Create(session.ConnectionId, session));

    /// <summary>Ends a request or a connection, and disposes of what the application has registered with it.</summary>
    public Task CompleteAsync(HttpContext http) => HubRequest.Of(http).CompleteAsync(
        failure => _log.LogError(failure, "A callback of HttpResponse.OnCompleted has failed for a request to {Path}", http.Request.Path));

    public void Dispose() => _heartbeat.Dispose();

    private async Task BeatAsync()
    {
        while (await _heartbeat.WaitForNextTickAsync().ConfigureAwait(false))
        {
            foreach (var (id, each) in _sessions)
            {
                if (each is not HubSession session)
                    continue;
                try
                {
                    session.Tick();
                }
                catch (Exception failure)
                {
                    _log.LogError(failure, "A heartbeat callback of the connection {Connection} has failed, so the connection is closed", id);
                    session.Abort();
                }
            }
        }
    }

    // A worker that shuts down closes its clients itself, and they reconnect then too.
    private async Task MoveOnDrainAsync()
    {
        while (!host.Stopping.IsCancellationRequested)
        {
            await Task.Delay(Timeout.Infinite, host.Draining).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // The managers learn of the drain a moment after this worker, and would send the first clients back.
            await Task.Delay(MoveInterval).ConfigureAwait(false);
            var moved = 0;
            foreach (var (_, session) in _sessions)
            {
                // A paced drain closes the clients at the operator's rate.
                if (!IsMovingClients || host.Stopping.IsCancellationRequested || host.Moves is { IsPaced: true })
                    break;
                if (session.Connection is null || session.IsCloseRequested)
                    continue;
                session.RequestClose();
                if (++moved % MovesPerStep == 0)
                    await Task.Delay(MoveInterval).ConfigureAwait(false);
            }

            if (moved > 0)
                _log.LogInformation("The worker is draining and has told {Count} hub connections to reconnect", moved);
        }
    }
}
