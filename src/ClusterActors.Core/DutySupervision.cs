using Akka.Actor;
using ClusterActors.Core;

namespace ClusterActors.Actors;

/// <summary>
/// Supervises the node's top-level actors (<c>/user/manager</c>, <c>/user/worker</c>, ...). A failed actor resumes with its
/// state, so that one bad message does not empty a registry or close a port. An actor that cannot start is stopped.
/// </summary>
public sealed class DutySupervision : SupervisorStrategyConfigurator
{
    /// <inheritdoc/>
    public override SupervisorStrategy Create() =>
        new DutyStrategy(Decider.From(failure => failure is ActorInitializationException ? Directive.Stop : Directive.Resume));
}
