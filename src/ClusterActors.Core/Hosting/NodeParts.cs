using System.Collections.Concurrent;
using Akka.Actor;

namespace ClusterActors.Core.Hosting;

/// <summary>The objects that exist once per actor system, by type. This is the node's only Akka extension. Thread-safe.</summary>
internal sealed class NodeParts : IExtension
{
    private sealed class Id : ExtensionIdProvider<NodeParts>
    {
        public static Id Instance { get; } = new();

        public override NodeParts CreateExtension(ExtendedActorSystem system) => new();
    }

    private readonly ConcurrentDictionary<Type, Lazy<object>> _parts = new();

    /// <summary>Returns a part, and creates it on first use. A disposable part is disposed when the system terminates.</summary>
    public static T GetOrAdd<T>(ActorSystem system, Func<ActorSystem, T> create)
        where T : class => Find<T>(system) ?? (T)Id.Instance.Apply(system)._parts.GetOrAdd(typeof(T), Defer(system, create)).Value;

    /// <summary>Returns a part, or null if none was added.</summary>
    public static T? Find<T>(ActorSystem system)
        where T : class => system.TryGetExtension<NodeParts>(out var parts) && parts._parts.TryGetValue(typeof(T), out var part) ? (T)part.Value : null;

    /// <summary>Adds a part that its caller owns.</summary>
    /// <exception cref="InvalidOperationException">There is a part of that type already.</exception>
    public static T Add<T>(ActorSystem system, T part)
        where T : class => Id.Instance.Apply(system)._parts.TryAdd(typeof(T), new Lazy<object>(part))
            ? part
            : throw new InvalidOperationException($"The actor system {system.Name} has a {typeof(T).Name} already.");

    private static Lazy<object> Defer(ActorSystem system, Func<ActorSystem, object> create) => new(() =>
    {
        var part = create(system);
        if (part is IDisposable disposable)
            system.RegisterOnTermination(disposable.Dispose);
        return part;
    });
}
