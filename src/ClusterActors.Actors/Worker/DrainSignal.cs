using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;

namespace ClusterActors.Actors.Worker;

/// <summary>The source of <see cref="IBusinessHost.Draining"/>. Thread-safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A cancellation source without a timer holds nothing.")]
internal sealed class DrainSignal : IExtension
{
    private sealed class Id : ExtensionIdProvider<DrainSignal>
    {
        public override DrainSignal CreateExtension(ExtendedActorSystem system) => new(system);
    }

    private readonly ILoggingAdapter _log;
    private readonly CoordinatedShutdown _shutdown;
    private CancellationTokenSource _source = new();

    private DrainSignal(ActorSystem system)
    {
        _log = Logging.GetLogger(system, "worker");
        _shutdown = CoordinatedShutdown.Get(system);
        _shutdown.AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "signal-drain", () =>
        {
            Set(isDraining: true);
            return Task.FromResult(Akka.Done.Instance);
        });
    }

    /// <summary>The token of the current or next drain.</summary>
    public CancellationToken Token => Volatile.Read(ref _source).Token;

    /// <summary>Returns the signal of a node.</summary>
    public static DrainSignal Of(ActorSystem system) => new Id().Apply(system);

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
