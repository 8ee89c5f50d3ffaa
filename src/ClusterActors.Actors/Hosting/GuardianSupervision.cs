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
        private static readonly string[] NodeAssemblies = ["ClusterActors.Actors", "ClusterActors.Transport", "ClusterActors.Web"];

        private readonly IDecider _ofNode = new DutySupervision().Create().Decider;

        protected override Directive Handle(IActorRef child, Exception exception) =>
            child is ActorRefWithCell actor && NodeAssemblies.Contains(actor.Underlying.Props.Type.Assembly.GetName().Name)
                ? _ofNode.Decide(exception)
                : base.Handle(child, exception);
    }

    /// <inheritdoc/>
    public override SupervisorStrategy Create() => new Strategy();
}
