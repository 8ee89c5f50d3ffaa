using Akka.Actor;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Certificates;
using ClusterActors.Core.Telemetry;
using ClusterActors.Gateway;
using ClusterActors.Transport.Connections;
using ClusterActors.Worker.Clients.Dispatch;
using ClusterActors.Worker.Threads;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Worker.Clients;

/// <summary>What every client connection of a worker's port shares.</summary>
/// <param name="Settings">Limits and timeouts.</param>
/// <param name="Clients">Limits the connected clients: <c>worker.maxClientCount</c>.</param>
/// <param name="Handler">The handler.</param>
/// <param name="CreateDispatcher">Creates the dispatcher that calls the handler for one client.</param>
/// <param name="Threads">The worker threads.</param>
/// <param name="Broadcaster">The clients of all lanes.</param>
/// <param name="Worker">Is notified of claimed leases.</param>
/// <param name="Failures">Reports exceptions of the handler.</param>
/// <param name="OutputLimit">The limit on a client's pending output: <c>connection.outputLimit</c>.</param>
/// <param name="OutputHighWater">The pending output at which a client's messages wait: <c>connection.outputHighWater</c>.</param>
/// <param name="Opening">The opening of the client port that accepted the client.</param>
/// <param name="Metrics">Where durations are recorded.</param>
internal sealed record ClientContext(
    GatewaySettings Settings,
    ConnectionLimit Clients,
    IBusinessHandler Handler,
    Func<ClientHandle, ClientDispatcher> CreateDispatcher,
    WorkerThreads Threads,
    Broadcaster Broadcaster,
    IActorRef Worker,
    HandlerFailures Failures,
    int OutputLimit,
    int OutputHighWater,
    PortOpening Opening,
    NodeMetrics Metrics)
{
    // The rate at which the clients of a lost worker reconnect. Each costs the manager and the new worker about 0.5 ms
    // of CPU, and other clients are served meanwhile.
    private const int ReturnsPerSecond = 1000;

    /// <summary>The TLS configuration of the port; null if it does not use TLS.</summary>
    public PortTls? Tls { get; init; }

    /// <summary>Decides which clients may connect; null admits all.</summary>
    public Gatekeeper? Gatekeeper => Gatekeepers?.Current;

    /// <summary>Provides <see cref="Gatekeeper"/>, which a reload can replace.</summary>
    public GatekeeperSource? Gatekeepers { get; init; }

    /// <summary>Returns the current rate limits of each client; null for none.</summary>
    public Func<ReadLimits?> Reading { get; init; } = () => null;

    /// <summary>Adds a client to its user's group. The task completes when the other workers know of the user.</summary>
    public Func<ClientHandle, Task>? AddToUserGroup { get; init; }

    /// <summary>Finds clients by their connection id.</summary>
    public ConnectionTable Connections { get; init; } = new("worker");

    /// <summary>Keeps direct sends in order with sends to groups.</summary>
    public required DeliveryOrder Order { get; init; }

    /// <summary>Counts unfinished calls.</summary>
    public required HandlerWork Work { get; init; }

    /// <summary>How long the calls of a client that has closed may wait for a failover: <c>fleetStore.timeout</c>.</summary>
    public TimeSpan FailoverTime { get; init; }

    /// <summary>Creates the scopes behind <see cref="IClient.Services"/>; null when the node has no service container.</summary>
    public IServiceScopeFactory? Scopes { get; init; }

    /// <summary>The period over which the current clients should spread their reconnects if this worker is lost.</summary>
    public TimeSpan ReturnTime => TimeSpan.FromSeconds((double)Clients.Taken / ReturnsPerSecond);

    /// <summary>Creates the throttle of a client's actor; null if there are no rate limits.</summary>
    public ReadThrottle? ThrottleOf(IActorRef client) => Reading() is { } limits ? new ReadThrottle(limits, client) : null;
}

/// <summary>Serves the connections of a worker's client ports.</summary>
/// <param name="context">What the connections share.</param>
/// <param name="wantsReserved">Whether they belong on the event loop of the worker's store.</param>
internal sealed class ClientFactory(ClientContext context, bool wantsReserved) : IConnectionFactory
{
    /// <inheritdoc/>
    public bool WantsReserved => wantsReserved;

    /// <inheritdoc/>
    public Props Props(Connection connection) => ClientActor.Props(connection, context);
}
