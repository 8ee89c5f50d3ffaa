using Akka.Actor;
using Akka.Hosting;
using ClusterActors.Membership.FleetActors;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace ClusterActors;

/// <summary>
/// Reaches one of your own Akka.NET actors on the fleet's cluster. Inject it into a handler, a room or any other service. It stays
/// valid when the node rejoins the cluster with a new actor system. Thread-safe.
/// </summary>
/// <typeparam name="TKey">The key with which the actor is registered, as in <c>WithShardRegion&lt;TKey&gt;</c>.</typeparam>
public interface IFleetActor<TKey>
{
    /// <summary>Returns the actor's current reference, once this node is a member of the cluster. Use it, but do not store it.</summary>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="TimeoutException">The node has not become a member within 30 seconds.</exception>
    /// <exception cref="InvalidOperationException">No actor is registered with that key.</exception>
    ValueTask<IActorRef> GetAsync(CancellationToken cancellation = default);

    /// <summary>Sends a message and waits for the reply. As always in Akka.NET, the message is delivered at most once.</summary>
    /// <param name="message">The message.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="TimeoutException">The node has not become a member within 30 seconds. The message was not sent.</exception>
    /// <exception cref="AskTimeoutException">No reply arrived within <c>akka.actor.ask-timeout</c>, by default 10 seconds.</exception>
    /// <exception cref="InvalidOperationException">No actor is registered with that key.</exception>
    Task<TReply> AskAsync<TReply>(object message, CancellationToken cancellation = default);
}

/// <summary>Adds your own Akka.NET actors to the fleet's cluster.</summary>
public static class FleetActorRegistration
{
    /// <summary>
    /// Runs sharded actors and singletons on the workers of the fleet, and registers <see cref="IFleetActor{TKey}"/>. The node
    /// provides the address, the seed nodes, the roles and the downing. Call this in the same way on every worker.
    /// </summary>
    /// <remarks>
    /// The node needs <c>clustersSwitch = 1</c> and <c>akkaMember = on</c>. Only workers that call this accept your messages. Your HOCON
    /// overrides the node's defaults, but you must prepend a value that is Akka.NET's own default. Health checks become those of the
    /// application if it calls <c>AddHealthChecks</c>, with the prefix <c>fleet-actors.</c> if a name is taken. The program
    /// <c>clusteractors</c> does not run them.
    /// </remarks>
    /// <example><c>services.AddFleetActors(akka => akka.WithSingleton&lt;Clock&gt;("clock", Props.Create&lt;Clock&gt;()))</c></example>
    /// <param name="services">The services of the host or of the handler's assembly.</param>
    /// <param name="configure">
    /// Adds the actors with Akka.Hosting. It runs again each time the node rejoins the cluster, and once more to list its health checks.
    /// </param>
    public static IServiceCollection AddFleetActors(this IServiceCollection services, Action<AkkaConfigurationBuilder> configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configure);
        services.TryAddSingleton<FleetActorHost>();
        services.TryAddSingleton(typeof(IFleetActor<>), typeof(FleetActor<>));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<HealthCheckServiceOptions>, FleetActorChecks>());
        return services.AddSingleton(new FleetActorHost.Registration(configure));
    }
}
