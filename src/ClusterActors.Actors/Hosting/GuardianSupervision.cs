using Akka.Actor;
using ClusterActors.Core;
using ClusterActors.Transport;

namespace ClusterActors.Actors.Hosting;

/// <summary>
/// Supervises the top-level actors of a system that has a node. The node's actors get <see cref="DutySupervision"/>, and the
/// application's actors keep Akka's default.
/// </summary>
internal sealed class GuardianSupervision : SupervisorStrategyConfigurator
{
    private sealed class Strategy() : LoggedStrategy(DefaultDecider)
    {
        private readonly IDecider _ofNode = new DutySupervision().Create().Decider;

        protected override Type LogClass => typeof(Strategy);

        protected override bool Describes(IActorRef child) => IsOfNode(child);

        protected override Directive Handle(IActorRef child, Exception exception)
        {
            if (!IsOfNode(child))
                return base.Handle(child, exception);

            // An actor that cannot start may be gone before the node's start has ended.
            var directive = _ofNode.Decide(exception);
            if (directive == Directive.Stop)
                ((ActorRefWithCell)child).Underlying.System.MarkVital(child);
            return directive;
        }
    }

    // This assembly references the transport and every duty.
    private static readonly string?[] NodeAssemblies =
    [
        "ClusterActors.Actors",
        "ClusterActors.PostgreSql",
        "ClusterActors.Web",
        .. typeof(Strategy).Assembly.GetReferencedAssemblies()
            .Select(other => other.Name)
            .Where(name => name?.StartsWith("ClusterActors.", StringComparison.Ordinal) == true),
    ];

    /// <summary>Whether a running actor is the node's, and not the application's.</summary>
    public static bool IsOfNode(IActorRef actor) =>
        actor is ActorRefWithCell local && NodeAssemblies.Contains(local.Underlying.Props.Type?.Assembly.GetName().Name);

    /// <inheritdoc/>
    public override SupervisorStrategy Create() => new Strategy();
}
