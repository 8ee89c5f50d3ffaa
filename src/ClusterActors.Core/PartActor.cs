using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Logs;

namespace ClusterActors.Core;

/// <summary>An actor that has timers, and logs at the level of its part (<see cref="LogLevels"/>).</summary>
internal abstract class PartActor : UntypedActor, IWithTimers
{
    /// <summary>Set by Akka before the actor starts.</summary>
    public ITimerScheduler Timers { get; set; } = null!;

    protected ILoggingAdapter Log { get; } = Context.GetPartLogger();

    /// <inheritdoc/>
    protected override SupervisorStrategy SupervisorStrategy() => new DutyStrategy(Akka.Actor.SupervisorStrategy.DefaultDecider);
}
