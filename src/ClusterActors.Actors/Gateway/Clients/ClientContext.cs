using Akka.Actor;
using ClusterActors.Actors.Gateway.Certificates;
using ClusterActors.Actors.Gateway.Clients.Dispatch;
using ClusterActors.Actors.Telemetry;
using ClusterActors.Actors.Worker;
using ClusterActors.Actors.Worker.Threads;
using ClusterActors.Transport.Connections;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Actors.Gateway.Clients;

/// <summary>What every client connection of a worker's port shares.</summary>
/// <param name="Settings">Limits and times.</param>
/// <param name="Clients">Clients that may be connected at once: <c>worker.maxClientCount</c>.</param>
/// <param name="Handler">Business code.</param>
/// <param name="CreateDispatcher">Creates the dispatcher that calls the handler for one client.</param>
/// <param name="Threads">The worker threads.</param>
/// <param name="Hubs">The clients of every loop.</param>
/// <param name="Worker">The worker: hears of leases.</param>
/// <param name="Failures">Takes what business code throws.</param>
/// <param name="OutputLimit">Bytes that may wait for a client: <c>connection.outputLimit</c>.</param>
/// <param name="OutputHighWater">Bytes of answers after which the rest of a client's messages waits until it has taken them: <c>connection.outputHighWater</c>.</param>
/// <param name="Opening">The opening of the business port that the client came through.</param>
/// <param name="Metrics">Where durations are recorded.</param>
internal sealed record ClientContext(
    GatewaySettings Settings,
    ConnectionLimit Clients,
    IBusinessHandler Handler,
    Func<ClientHandle, ClientDispatcher> CreateDispatcher,
    WorkerThreads Threads,
    Broadcaster Hubs,
    IActorRef Worker,
    BusinessFailures Failures,
    int OutputLimit,
    int OutputHighWater,
    PortOpening Opening,
    NodeMetrics Metrics)
{
    // So many clients of a lost worker ask a manager and connect elsewhere in a second. Each costs the two about half a millisecond of a core, and others are served meanwhile.
    private const int ReturnsPerSecond = 1000;

    /// <summary>How clients of the port are encrypted; <see langword="null"/>: not at all.</summary>
    public PortTls? Tls { get; init; }

    /// <summary>Decides who may connect; null: everybody may.</summary>
    public Gatekeeper? Gatekeeper { get; init; }

    /// <summary>How fast each client may send; null: as fast as it likes.</summary>
    public ReadLimits? Reading { get; init; }

    /// <summary>Adds a client to its user's group. The task completes when the other workers know of the user.</summary>
    public Func<ClientHandle, Task>? AddToUserGroup { get; init; }

    /// <summary>Keeps direct sends in order with sends to groups.</summary>
    public required DeliveryOrder Order { get; init; }

    /// <summary>Counts unfinished calls.</summary>
    public required HandlerWork Work { get; init; }

    /// <summary>Creates the scopes behind <see cref="IClient.Services"/>; null when the node has no service container.</summary>
    public IServiceScopeFactory? Scopes { get; init; }

    /// <summary>The time over which the clients there are now come back when this worker is lost.</summary>
    public TimeSpan ReturnTime => TimeSpan.FromSeconds((double)Clients.Taken / ReturnsPerSecond);
}

/// <summary>Serves the connections of a worker's business ports.</summary>
/// <param name="context">What the connections share.</param>
/// <param name="wantsReserved">Whether they belong on the event loop of the worker's store.</param>
internal sealed class ClientFactory(ClientContext context, bool wantsReserved) : IConnectionFactory
{
    /// <inheritdoc/>
    public bool WantsReserved => wantsReserved;

    /// <inheritdoc/>
    public Props Props(Connection connection) => ClientActor.Props(connection, context);
}
