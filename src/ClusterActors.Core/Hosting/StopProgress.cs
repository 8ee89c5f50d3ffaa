using System.Diagnostics;
using Akka.Actor;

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
internal sealed class StopProgress
{
    private readonly Lazy<long> _began = new(Stopwatch.GetTimestamp);
    private volatile StopStep _step = StopStep.Calling;

    public TimeSpan Elapsed => Stopwatch.GetElapsedTime(_began.Value);

    public static StopProgress Of(ActorSystem system) => NodeParts.GetOrAdd(system, static _ => new StopProgress());

    /// <summary>Notes that the stop has begun. Only the first call counts.</summary>
    public void Begin() => _ = _began.Value;

    public void Reach(StopStep step) => _step = step;

    public StopStep Describe(bool hasClients) => _began.IsValueCreated ? _step : hasClients ? StopStep.Serving : StopStep.Idle;
}
