using Akka.Actor;

namespace ClusterActors.Manager;

/// <summary>A node's manager, started by its role or when leadership is transferred to the node. Thread-safe.</summary>
/// <param name="start">Starts the manager; called at most once.</param>
internal sealed class ManagerOnDemand(Func<IActorRef> start)
{
    private IActorRef? _manager;

    /// <summary>The manager, or null if it has not been started.</summary>
    public IActorRef? Current => Volatile.Read(ref _manager);

    /// <summary>Returns the manager, and starts it if necessary. Do not call this concurrently.</summary>
    public IActorRef Begin()
    {
        if (_manager is null)
            Volatile.Write(ref _manager, start());
        return _manager!;
    }
}
