using Akka.Actor;

namespace ClusterActors.Actors.Hosting;

/// <summary>
/// Supervises the top-level actors of a system that has a node. The node's actors get <see cref="DutySupervision"/>, and the
/// application's actors keep Akka's default.
/// </summary>
internal sealed class GuardianSupervision : SupervisorStrategyConfigurator
{
    private sealed class Strategy() : OneForOneStrategy(DefaultDecider)
    {
        // This assembly references the transport and every duty.
        private static readonly string?[] NodeAssemblies =
        [
            "ClusterActors.Actors",
            "ClusterActors.Web",
            .. typeof(Strategy).Assembly.GetReferencedAssemblies()
                .Select(other => other.Name)
                .Where(name => name?.StartsWith("ClusterActors.", StringComparison.Ordinal) == true),
        ];

        private readonly IDecider _ofNode = new DutySupervision().Create().Decider;

        protected override Directive Handle(IActorRef child, Exception exception) =>
            child is ActorRefWithCell actor && NodeAssemblies.Contains(actor.Underlying.Props.Type.Assembly.GetName().Name)
                ? _ofNode.Decide(exception)
                : base.Handle(child, exception);
    }

    /// <inheritdoc/>
    public override SupervisorStrategy Create() => new Strategy();
}
