using System.Diagnostics.Metrics;
using Akka.Event;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Telemetry;

namespace ClusterActors.Worker.Clients.Dispatch;

/// <summary>
/// Counts the clients whose last call has not completed, so that a stopping worker can wait for them, and the messages that
/// never reached the handler. Thread-safe.
/// </summary>
internal sealed class HandlerWork(ILoggingAdapter log, LogThrottle throttle, Meter meter)
{
    private readonly GuardedCounter _skipped = new(meter.CreateCounter<long>(
        "clusteractors.handler.skipped_messages", "{message}", "Received messages that were not handled because their connection had ended."));

    private int _unfinished;
    private Action? _whenFinished;

    /// <summary>The number of clients that are connected or whose last call is still running.</summary>
    public int Unfinished => Volatile.Read(ref _unfinished);

    /// <summary>Counts one more piece of work.</summary>
    public void Begin() => Interlocked.Increment(ref _unfinished);

    /// <summary>Ends what <see cref="Begin"/> counted.</summary>
    public void End()
    {
        if (Interlocked.Decrement(ref _unfinished) == 0)
            Interlocked.Exchange(ref _whenFinished, null)?.Invoke();
    }

    /// <summary>Calls back once, on any thread, as soon as nothing is unfinished.</summary>
    public void WhenFinished(Action callback)
    {
        Begin();
        Volatile.Write(ref _whenFinished, callback);
        End();
    }

    /// <summary>Reports messages of a client that will not be handled.</summary>
    public void CountSkipped(long client, int messages)
    {
        if (messages == 0)
            return;
        _skipped.Add(messages);
        throttle.Log(
            log,
            LogLevel.InfoLevel,
            nameof(CountSkipped),
            "{Count} messages of client {Client} were not handled because its connection ended first",
            messages,
            client);
    }
}
