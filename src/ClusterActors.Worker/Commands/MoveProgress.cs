using Akka.Actor;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Worker.Commands;

/// <summary>The figures about moving clients that a worker reports. Thread-safe.</summary>
internal sealed class MoveProgress
{
    private volatile int _moving;
    private volatile bool _isPaced;
    private volatile Func<int>? _countMovable;

    /// <summary>The number of clients that the current move has yet to close.</summary>
    public int Moving
    {
        get => _moving;
        set => _moving = value;
    }

    /// <summary>Whether the current drain moves the clients itself. A handler must then not send them away faster.</summary>
    public bool IsPaced
    {
        get => _isPaced;
        set => _isPaced = value;
    }

    /// <summary>The number of clients that a rebalance may move; null if this node moves no clients.</summary>
    public int? Movable => _countMovable?.Invoke();

    public static MoveProgress Of(ActorSystem system) => NodeParts.GetOrAdd(system, static _ => new MoveProgress());

    public void CountMovableWith(Func<int> count) => _countMovable = count;
}
