using Akka.Actor;
using Akka.Actor.Setup;
using ClusterActors.Actors.Configuration;

namespace ClusterActors.Actors.Hosting;

/// <summary>An actor system extension that describes the node to other components in the same system.</summary>
internal sealed class RunningNode(ActorSystem system, NodeSettings settings, Startup startup, TimeProvider time) : IExtension
{
    private sealed class Id(NodeSettings settings, Startup startup, TimeProvider time) : ExtensionIdProvider<RunningNode>
    {
        public override RunningNode CreateExtension(ExtendedActorSystem system) => new(system, settings, startup, time);
    }

    public ActorSystem System { get; } = system;

    /// <summary>The settings at startup.</summary>
    public NodeSettings Settings { get; } = settings;

    /// <summary>The settings in use, which a reload changes.</summary>
    public LiveSettings Live => NodeParts.Of(System).Live;

    /// <summary>Signals when the node's ports are open.</summary>
    public Startup Startup { get; } = startup;

    public TimeProvider Time { get; } = time;

    /// <summary>The node in an actor system; <see langword="null"/> where there is none.</summary>
    public static RunningNode? In(ActorSystem system) => system.TryGetExtension<RunningNode>(out var node) ? node : null;

    public static void Register(ActorSystem system, NodeSettings settings, Startup startup, TimeProvider time)
    {
        var node = (RunningNode)system.RegisterExtension(new Id(settings, startup, time));
        if (system.Settings.Setup.Get<NodeStartingSetup>() is { HasValue: true } setup)
            setup.Value.Notify(node);
    }
}

/// <summary>Runs an action when a node begins to start, before its handler's hosted services and its stores do.</summary>
internal sealed class NodeStartingSetup(Action<RunningNode> action) : Setup
{
    public void Notify(RunningNode node) => action(node);
}
