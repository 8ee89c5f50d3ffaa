using Akka.Actor;
using ClusterActors.Transport;

namespace ClusterActors.Core;

/// <summary>The <see cref="LoggedStrategy"/> for the duties, which use no types of the transport.</summary>
internal sealed class DutyStrategy(IDecider decider) : LoggedStrategy(decider)
{
    /// <summary>Creates a strategy that treats every failure alike.</summary>
    public DutyStrategy(Directive directive)
        : this(Akka.Actor.Decider.From(directive))
    {
    }
}
