using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Hosting;
using ClusterActors.Actors;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Telemetry;
using ClusterActors.Transport.Loops;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Core.Hosting;

/// <summary>A part of a node that starts itself. It finds its dependencies in the context, and adds what others may use.</summary>
internal interface INodeFeature
{
    /// <summary>Called once for each stage, on every kind of node. Stop tasks are added with <see cref="NodeStages.OnStop"/>.</summary>
    void Start(StartStage stage, NodeContext node);
}

/// <summary>The feature that a node needs if <c>postgreSql.connectionString</c> is set.</summary>
internal interface IDatabaseFeature : INodeFeature
{
    /// <summary>Checks the database after <see cref="StartStage.Files"/>, before the node opens a port.</summary>
    /// <exception cref="StartupException">The node must not use the database.</exception>
    Task CheckAsync(NodeContext node) => Task.CompletedTask;
}

/// <summary>Describes the node of an actor system. It is available as soon as the system exists.</summary>
internal sealed class NodeSetup : Setup
{
    public required NodeSettings Settings { get; init; }

    public required Startup Startup { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>The type of the handler; null on a node without a worker.</summary>
    public required Type? Handler { get; init; }

    /// <summary>The user's section <c>akka</c>, for the membership system.</summary>
    public required Config Membership { get; init; }

    /// <summary>Enumerated once, when the actor system exists.</summary>
    public required IEnumerable<INodeFeature> Features { get; init; }
}

/// <summary>A node as its features see it: settings, clock and event loops, and the parts and actors that features have added.</summary>
internal sealed class NodeContext
{
    private readonly INodeFeature[] _features;

    private NodeContext(ActorSystem system, NodeSetup setup)
    {
        (System, Setup, Settings) = (system, setup, setup.Settings);
        Live = new LiveSettings(Settings);
        Loops = new LoopGroup(ToTransport(Settings.Connection, MemoryLimit.Available));
        _features = [.. setup.Features];
        if (Settings.PostgreSql.IsOn && !_features.OfType<IDatabaseFeature>().Any())
        {
            throw new StartupException(
                "postgreSql.connectionString is set, but this application cannot use it. "
                + "Install the package ClusterActors.PostgreSql, and call builder.Services.AddClusterActorsPostgreSql(connectionString).");
        }

        Run(StartStage.Create);
    }

    public ActorSystem System { get; }

    public NodeSetup Setup { get; }

    /// <summary>The settings at startup. Only <see cref="StartStage.Files"/> may change them.</summary>
    public NodeSettings Settings { get; set; }

    /// <summary>The settings in use, which a reload changes.</summary>
    public LiveSettings Live { get; }

    /// <summary>The event loops.</summary>
    public LoopGroup Loops { get; }

    /// <summary>Signals when the node's ports are open.</summary>
    public Startup Startup => Setup.Startup;

    public TimeProvider Time => Setup.Time;

    public NodeMetrics Metrics => NodeMetrics.Of(System);

    /// <summary>The handler, from <see cref="StartStage.Prepare"/> on; null on a node without a worker.</summary>
    public IBusinessHandler? Handler => Find<IBusinessHandler>();

    /// <summary>Creates scopes in the handler's container; null if there is none, as for the built-in handlers.</summary>
    public IServiceScopeFactory? Scopes => Find<IServiceScopeFactory>();

    /// <summary>Returns the node of an actor system, or null if it has none.</summary>
    public static NodeContext? In(ActorSystem system) => system.Settings.Setup.Get<NodeSetup>().HasValue
        ? NodeParts.GetOrAdd(system, static system => new NodeContext(system, system.Settings.Setup.Get<NodeSetup>().Value))
        : null;

    /// <summary>Returns the node of an actor system.</summary>
    /// <exception cref="InvalidOperationException">No node was added to the system.</exception>
    public static NodeContext Of(ActorSystem system) =>
        In(system) ?? throw new InvalidOperationException($"The actor system {system.Name} has no ClusterActors node. Call AddClusterActors inside AddAkka.");

    /// <param name="connection">Section <c>connection</c>.</param>
    /// <param name="memory">The bytes available to the process. In a container, this is .NET's share of the limit.</param>
    public static Transport.Connections.ConnectionSettings ToTransport(ConnectionSettings connection, long memory) => new()
    {
        OutputHighWater = connection.OutputHighWater,
        OutputLimit = connection.OutputLimit,
        TotalOutputLimit = Total(connection.TotalOutputLimit, memory, connection.OutputLimit),
        TotalInputLimit = Total(connection.TotalInputLimit, memory, connection.MaxMessageBytes),
        MessageTimeout = connection.MessageTimeout,
        SlowConsumerTimeout = connection.SlowConsumerTimeout,
        CloseTimeout = connection.CloseTimeout,
    };

    /// <summary>Runs one stage of all features.</summary>
    public void Run(StartStage stage)
    {
        foreach (var feature in _features)
            feature.Start(stage, this);
    }

    /// <inheritdoc cref="IDatabaseFeature.CheckAsync"/>
    public Task CheckDatabaseAsync() => Task.WhenAll(_features.OfType<IDatabaseFeature>().Select(feature => feature.CheckAsync(this)));

    public T Add<T>(T part)
        where T : class => NodeParts.Add(System, part);

    public T? Find<T>()
        where T : class => NodeParts.Find<T>(System);

    /// <exception cref="InvalidOperationException">No feature has added the part yet.</exception>
    public T Get<T>()
        where T : class => Find<T>() ?? throw new InvalidOperationException($"The node has no {typeof(T).Name} yet. Use it in a later start stage.");

    /// <summary>Starts a top-level actor that other features can find by <typeparamref name="TKey"/>.</summary>
    public IActorRef StartActor<TKey>(Props props, string name) => Register<TKey>(System.ActorOf(props, name));

    public IActorRef Register<TKey>(IActorRef actor)
    {
        ActorRegistry.For(System).Register<TKey>(actor);
        return actor;
    }

    public IActorRef? FindActor<TKey>() => ActorRegistry.For(System).TryGet<TKey>(out var actor) ? actor : null;

    public IActorRef GetActor<TKey>() => ActorRegistry.For(System).Get<TKey>();

    /// <summary>Defaults to an eighth of the memory, and to at least twice the limit of one connection.</summary>
    private static int Total(int configured, long memory, int ofOne) =>
        configured > 0 ? configured : (int)Math.Clamp(memory / 8, Math.Min(2L * ofOne, int.MaxValue), int.MaxValue);
}
