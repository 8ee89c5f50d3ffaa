using System.Diagnostics;
using Akka.Actor;
using Akka.Event;

namespace ClusterActors.Core.Hosting;

/// <summary>How far a worker's stop is, in order. The numbers are on the wire (PROTOCOL.md section 4.25).</summary>
internal enum StopStep
{
    /// <summary>It is not stopping, and has no clients.</summary>
    Idle = 0,

    /// <summary>It is not stopping, and has clients.</summary>
    Serving = 1,

    /// <summary>It is stopping, and its code may still use the stores, the rooms and the leader.</summary>
    Calling = 2,

    /// <summary>Its last calls have ended. Its rooms and actors are stopping, and may still use the stores.</summary>
    Flushing = 3,

    /// <summary>It needs no other node any more.</summary>
    Flushed = 4,
}

/// <summary>When this node's stop began, and how far it is. Thread-safe.</summary>
internal sealed class StopProgress(ActorSystem system)
{
    private readonly Lazy<long> _began = new(Stopwatch.GetTimestamp);
    private volatile StopStep _step = StopStep.Calling;
    private string? _loss;

    public TimeSpan Elapsed => Stopwatch.GetElapsedTime(_began.Value);

    /// <summary>The first reason why the stop may have lost work of the application; null if there is none.</summary>
    public string? Loss => Volatile.Read(ref _loss);

    /// <summary>Whether the node has stopped waiting for the application's writes.</summary>
    public bool HasFlushed => _step == StopStep.Flushed;

    /// <summary>Whether a loss sets the exit code of the process. The program has its own exit codes, and a test outlives its nodes.</summary>
    public bool SetsExitCode { get; set; }

    public static StopProgress Of(ActorSystem system) => NodeParts.GetOrAdd(system, static system => new StopProgress(system));

    /// <summary>Notes that the stop has begun. Only the first call counts.</summary>
    public void Begin() => _ = _began.Value;

    public void Reach(StopStep step) => _step = step;

    /// <summary>Makes the stop a failure. Before the stop has begun, it does nothing.</summary>
    public void NoteLoss(string reason)
    {
        if (!_began.IsValueCreated || Interlocked.CompareExchange(ref _loss, reason, null) is not null)
            return;
        Logging.GetLogger(system, typeof(StopProgress)).Warning("This stop will end with exit code 1, because {Reason}", reason);
        if (SetsExitCode && Environment.ExitCode == 0)
            Environment.ExitCode = 1;
    }

    public StopStep Describe(bool hasClients) => _began.IsValueCreated ? _step : hasClients ? StopStep.Serving : StopStep.Idle;
}
