using Akka.Actor;
using ClusterActors.Actors.Configuration;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Reloading;

namespace ClusterActors.Core.Configuration;

/// <summary>
/// The settings that a running node uses now. Only <see cref="Reloader"/> replaces them, and any thread may read them.
/// <see cref="ReloadPlan"/> lists the settings that can change.
/// </summary>
/// <param name="initial">The settings at startup.</param>
internal sealed class LiveSettings(NodeSettings initial)
{
    private sealed record Derived<T>(NodeSettings From, T Value);

    private volatile NodeSettings _current = initial;

    /// <summary>Raised with the previous and the new settings, after <see cref="Current"/> has changed.</summary>
    public event Action<NodeSettings, NodeSettings>? Changed;

    public NodeSettings Current => _current;

    /// <summary>The actor that executes a <see cref="ReloadOrder"/>; <see langword="null"/> until the node has started.</summary>
    public IActorRef? Reloader { get; set; }

    /// <summary>Returns a function for a value that is computed from the current settings, once per change.</summary>
    public Func<T> Derive<T>(Func<NodeSettings, T> compute)
    {
        Derived<T>? cached = null;
        return () =>
        {
            var (settings, derived) = (_current, Volatile.Read(ref cached));
            if (derived is null || !ReferenceEquals(derived.From, settings))
                Volatile.Write(ref cached, derived = new Derived<T>(settings, compute(settings)));
            return derived.Value;
        };
    }

    public void Replace(NodeSettings next)
    {
        var before = _current;
        _current = next;
        Changed?.Invoke(before, next);
    }
}

/// <summary>Asks a node to read its configuration again. The reply is a <see cref="Reply"/>.</summary>
/// <param name="Request">The request.</param>
/// <param name="From">The caller's address, for the audit log.</param>
internal sealed record ReloadOrder(ReloadRequest Request, string From) : INoSerializationVerificationNeeded;

/// <summary>Where a configuration came from. It outlives a node that is restarted within its process.</summary>
/// <param name="load">Reads the configuration again.</param>
/// <param name="initial">The configuration that was read first.</param>
internal sealed class ConfigurationSource(Func<LoadedConfiguration> load, LoadedConfiguration initial)
{
    private volatile LoadedConfiguration _inUse = initial;

    /// <summary>The first configuration with all changes that have been applied since.</summary>
    public LoadedConfiguration InUse
    {
        get => _inUse with { Settings = _inUse.Settings with { Source = this } };
        set => _inUse = value;
    }

    /// <summary>Throws a <see cref="ConfigurationException"/> for the errors that only a node can find, because it has loaded its handler.</summary>
    public Action<LoadedConfiguration>? Check { get; set; }

    /// <summary>Loads a configuration, and remembers how to load it again.</summary>
    /// <param name="load">Reads the configuration.</param>
    /// <param name="refresh">Runs before each later load.</param>
    /// <exception cref="ConfigurationException">The configuration is invalid.</exception>
    public static LoadedConfiguration Open(Func<LoadedConfiguration> load, Action? refresh = null)
    {
        return new ConfigurationSource(LoadAgain, load()).InUse;

        LoadedConfiguration LoadAgain()
        {
            refresh?.Invoke();
            return load();
        }
    }

    /// <exception cref="ConfigurationException">The configuration is invalid.</exception>
    public LoadedConfiguration Load()
    {
        var read = load();
        Check?.Invoke(read);
        return read;
    }
}
