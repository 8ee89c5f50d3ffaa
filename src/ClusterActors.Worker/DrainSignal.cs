using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Worker;

/// <summary>The source of <see cref="IBusinessHost.Draining"/>. Thread-safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A cancellation source without a timer holds nothing.")]
internal sealed class DrainSignal
{
    private readonly ILoggingAdapter _log;
    private readonly CoordinatedShutdown _shutdown;
    private CancellationTokenSource _source = new();

    private DrainSignal(ActorSystem system)
    {
        _log = Logging.GetLogger(system, "worker");
        _shutdown = CoordinatedShutdown.Get(system);
        system.OnStop(StopStage.Leave, "signal-drain", () =>
        {
            Set(isDraining: true);
            return Task.CompletedTask;
        });
    }

    /// <summary>The token of the current or next drain.</summary>
    public CancellationToken Token => Volatile.Read(ref _source).Token;

    /// <summary>Returns the signal of a node.</summary>
    public static DrainSignal Of(ActorSystem system) => NodeParts.GetOrAdd(system, static system => new DrainSignal(system));

    /// <summary>Cancels the token, or replaces a cancelled one. A node that is shutting down stays draining.</summary>
    public void Set(bool isDraining)
    {
        if (!isDraining && Token.IsCancellationRequested)
            Interlocked.Exchange(ref _source, new CancellationTokenSource());
        if (isDraining || _shutdown.ShutdownReason is not null)
            _ = CancelAsync(Volatile.Read(ref _source));
    }

    private async Task CancelAsync(CancellationTokenSource source)
    {
        try
        {
            await source.CancelAsync().ConfigureAwait(false);
        }
        catch (AggregateException failure)
        {
            _log.Error(failure, "A callback of IBusinessHost.Draining failed");
        }
    }
}
