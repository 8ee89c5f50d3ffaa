using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;

namespace ClusterActors.Testing;

/// <summary>Stores a worker's log lines and the first exception of its handler. Thread-safe.</summary>
internal sealed class WorkerLog
{
    private const int MaxLines = 10_000;

    private readonly TaskCompletionSource<Exception> _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ImmutableQueue<string> _lines = [];
    private int _count;

    /// <summary>The newest lines.</summary>
    public IReadOnlyList<string> Lines => [.. Volatile.Read(ref _lines)];

    /// <summary>Completes with the first exception that is logged.</summary>
    public Task<Exception> Failure => _failure.Task;

    /// <summary>Subscribes to the log. A system actor outlives the worker's actors, so it sees their last lines.</summary>
    public void Subscribe(ActorSystem system) =>
        system.EventStream.Subscribe(((ExtendedActorSystem)system).SystemActorOf(LogCollector.Props(this), "test-log"), typeof(LogEvent));

    /// <summary>Stores a line. Only the subscribing actor calls this.</summary>
    public void Add(LogEvent line)
    {
        var lines = _lines.Enqueue(line.ToString());
        Volatile.Write(ref _lines, ++_count > MaxLines ? lines.Dequeue() : lines);
        if (line is { Cause: { } cause } && line.LogLevel() == LogLevel.ErrorLevel)
            _failure.TrySetResult(cause);
    }
}

/// <summary>Receives an actor system's log events.</summary>
internal sealed class LogCollector(WorkerLog log) : UntypedActor
{
    public static Props Props(WorkerLog log) => Akka.Actor.Props.Create(() => new LogCollector(log));

    protected override void OnReceive(object message)
    {
        if (message is LogEvent line)
            log.Add(line);
    }
}
