using System.Threading.Channels;
using ClusterActors.Actors.Hosting;
using ClusterActors.Core.Telemetry;
using ClusterActors.Worker.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Delivery;

/// <summary>
/// Lets the application's services use hubs before the worker has started and after it has stopped, as they can on Kestrel.
/// Thread-safe.
/// </summary>
/// <remarks>
/// An early send is queued, and does not wait. A hosted service may await it during its own start, and the hubs are mapped after that. A
/// job maps no hubs, so its send starts the node and waits for it.
/// </remarks>
internal sealed class WorkerLifetime(BusinessHost host, ILogger<HubHandler> log, HostedNode? node = null) : IDisposable
{
    /// <summary>The number of operations that are queued. Further ones wait for the start.</summary>
    public const int MaxQueued = 1000;

    private readonly GuardedLogger _log = new(log);
    private readonly Channel<Func<Task>> _queuedBeforeStart = Channel.CreateBounded<Func<Task>>(MaxQueued);
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isStarting;
    private int _hasLoggedWait;
    private int _hasLoggedStop;

    /// <summary>Whether the worker has started, and the queued operations are done.</summary>
    public bool HasStarted => _started.Task.IsCompletedSuccessfully;

    /// <inheritdoc cref="HostedNode.IsJob"/>
    public bool IsJob => node is { IsJob: true };

    /// <summary>Runs the queued operations in order, and then releases the callers that wait.</summary>
    public async Task StartAsync()
    {
        _isStarting = true;
        _queuedBeforeStart.Writer.TryComplete();
        while (_queuedBeforeStart.Reader.TryRead(out var operation))
        {
            try
            {
                await operation().ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                _log.LogError(failure, "A hub operation from before the start of the node has failed");
            }
        }

        _started.TrySetResult();
    }

    /// <summary>Runs an operation after the start. The task waits for that only if the queue is full.</summary>
    public async Task RunAfterStartAsync(Func<Task> operation, CancellationToken cancellation)
    {
        RequireWorker();
        cancellation.ThrowIfCancellationRequested();
        if (node is { IsInTool: true } || (!IsJob && _queuedBeforeStart.Writer.TryWrite(operation)))
            return;

        // A single instance has no clients before it runs.
        if (node is { IsRunByHost: false, IsJob: false, Settings.ClustersSwitch: false })
            return;
        await WhenStartedAsync(cancellation).ConfigureAwait(false);
        await operation().ConfigureAwait(false);
    }

    /// <summary>Waits for the start.</summary>
    /// <exception cref="InvalidOperationException">The node has no worker, or the application has not been started in time.</exception>
    /// <exception cref="OperationCanceledException">The application has ended before the node started.</exception>
    public Task WhenStartedAsync(CancellationToken cancellation)
    {
        RequireWorker();
        if (node is { IsJob: true } or { IsInTool: true })
            return node.StartOnUseAsync().WaitAsync(cancellation);
        if (!_isStarting && Interlocked.Exchange(ref _hasLoggedWait, 1) == 0)
        {
            _log.LogWarning(
                "A call of a hub's context waits for the node to start. If a hosted service awaits it in StartAsync, register that service after "
                + "AddClusterActorsHubs. With app.MapHub, make the call in StartedAsync or ExecuteAsync");
        }

        return node is { IsRunByHost: false } ? WaitForHostAsync(node, cancellation) : _started.Task.WaitAsync(cancellation);
    }

    /// <summary>Waits until the queued operations are done, if they have begun.</summary>
    public Task WhenQueueIsEmptyAsync(CancellationToken cancellation) => _isStarting ? _started.Task.WaitAsync(cancellation) : Task.CompletedTask;

    /// <summary>A job that does not run its host may exit after any send, so each one waits for the other instances.</summary>
    public Task AfterSendAsync() => node is { IsJob: true, IsRunByHost: false } ? node.ConfirmSentAsync() : Task.CompletedTask;

    /// <summary>Notes a send that the stopped worker has refused and counted.</summary>
    public void ReportLateSend(string hub)
    {
        if (Interlocked.Exchange(ref _hasLoggedStop, 1) == 0)
            _log.LogWarning("A message for the hub {Hub} was not sent, because the node has stopped. Further ones are not logged", hub);
    }

    public void Dispose()
    {
        _queuedBeforeStart.Writer.TryComplete();
        if (_started.TrySetCanceled() && _queuedBeforeStart.Reader.Count is > 0 and var count)
            _log.LogWarning("Dropped {Count} hub operations, because the node has not started", count);
    }

    // The caller may be the code that would start the host next.
    private async Task WaitForHostAsync(HostedNode hosted, CancellationToken cancellation)
    {
        await _started.Task.WaitAsync(hosted.Settings.FleetStore.Timeout, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!hosted.IsRunByHost && !_started.Task.IsCompleted && !cancellation.IsCancellationRequested)
        {
            throw new InvalidOperationException(
                $"The hubs are mapped when the application starts. Before that, you can queue {MaxQueued} sends, but cannot use IHubPresence, "
                + "IHubUsers or InvokeAsync. Make this call after app.StartAsync(), or in a BackgroundService.");
        }

        await _started.Task.WaitAsync(cancellation).ConfigureAwait(false);
    }

    private void RequireWorker()
    {
        if (!host.RunsWorker)
            throw new InvalidOperationException("This node has no worker, so it cannot use hubs. Set clustersRole to 1 or 3, or use the push API.");
    }
}
