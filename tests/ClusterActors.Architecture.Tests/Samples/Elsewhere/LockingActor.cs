using Akka.Actor;

namespace ClusterActors.Architecture.Tests.Samples.Elsewhere;

/// <summary>Does what only other classes may do. Never run.</summary>
internal sealed class LockingActor : UntypedActor
{
    private readonly object _monitor = new();
    private readonly Lock _lock = new();

    private int _count;

    public static Props Props() => Akka.Actor.Props.Create(() => new LockingActor());

    public void LockOnObject()
    {
        lock (_monitor)
            _count++;
    }

    public void LockOnLock()
    {
        lock (_lock)
            _count++;
    }

    public static Task Run() => Task.Run(() => { });

    public static async Task RunWhenAsync() => await Task.Run(() => { });

    protected override void OnReceive(object message) => Unhandled(message);
}
