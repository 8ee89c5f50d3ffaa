using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Core.Hosting;
using ClusterActors.Transport;

namespace ClusterActors.Actors.Hosting;

/// <summary>
/// Watches the <see cref="VitalActors"/>, and ends the node when one of them has stopped. Other actors hold references to them, so
/// only a new node can replace one. It runs below <c>/system</c>, where an application's wildcard does not reach it.
/// </summary>
internal sealed class VitalWatchActor : UntypedActor
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Startup _startup;

    public VitalWatchActor(Startup startup) => _startup = startup;

    public static Props Props(Startup startup) => Akka.Actor.Props.Create(() => new VitalWatchActor(startup));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case VitalMark { IsVital: true } marked:
                Context.Watch(marked.Actor);
                break;
            case VitalMark marked:
                Context.Unwatch(marked.Actor);
                break;

            // An actor also stops with its parent or its actor system. A parent that is stopping does not identify itself.
            case Terminated { ActorRef: IInternalActorRef stopped }:
                stopped.Parent.Tell(new Identify(stopped.Path.ToStringWithoutAddress()));
                break;
            case ActorIdentity { Subject: not null, MessageId: string path }:
                EndNode(new ActorLostReason(path));
                break;
        }
    }

    private void EndNode(ActorLostReason reason)
    {
        var shutdown = CoordinatedShutdown.Get(Context.System);
        if (shutdown.ShutdownReason is not null)
            return;
        _log.Error("The node is stopping: {Reason}", reason.Why);
        _startup.Failed(reason.Why);

        // An application ends with its node, and its service manager must see a failure. The program has its own exit codes.
        Environment.ExitCode = reason.ExitCode;
        _ = shutdown.Run(reason);
    }
}

/// <summary>Starts the <see cref="VitalWatchActor"/> before all other actors, and marks the node's top-level actors once they exist.</summary>
internal sealed class VitalWatchFeature : INodeFeature
{
    private IActorRef _watch = ActorRefs.Nobody;

    /// <summary>Ends the watch, so that a test can take a node apart.</summary>
    public static async Task EndAsync(ActorSystem system)
    {
        if (NodeParts.Find<VitalWatchFeature>(system) is not { _watch: var watch })
            return;
        var ended = watch.WatchAsync();
        watch.Tell(PoisonPill.Instance, ActorRefs.NoSender);
        await Task.WhenAny(ended, system.WhenTerminated).ConfigureAwait(false);
    }

    public void Start(StartStage stage, NodeContext node)
    {
        var system = (ExtendedActorSystem)node.System;
        if (stage == StartStage.Create)
        {
            _watch = system.SystemActorOf(VitalWatchActor.Props(node.Startup), "vital-actors");
            system.EventStream.Subscribe(_watch, typeof(VitalMark));
            node.Add<MarkTopLevelVital>(MarkTopLevel);
            node.Add(this);
        }
        else if (stage == StartStage.Listen)
        {
            MarkTopLevel(system);
        }

        void MarkTopLevel(ActorSystem owner)
        {
            foreach (var actor in ((ActorRefWithCell)((ExtendedActorSystem)owner).Guardian).Children.Where(GuardianSupervision.IsOfNode))
                system.MarkVital(actor);
        }
    }
}
