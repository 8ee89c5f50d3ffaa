using System.Collections.Immutable;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Core.Hosting;

/// <summary>
/// Finds the scoped services that a handler or a room would keep for its whole life, directly or through other services. It follows
/// constructors; it cannot see what a factory delegate resolves.
/// </summary>
internal sealed class ScopedDependencies
{
    private readonly IServiceProvider _services;
    private readonly ServiceCatalog? _catalog;
    private readonly HashSet<(Type Service, object? Key)> _visited = [];

    private ScopedDependencies(IServiceProvider services) => (_services, _catalog) = (services, services.GetService<ServiceCatalog>());

    /// <summary>Returns one path for each scoped service: the class itself, the services in between, and the scoped service.</summary>
    public static IReadOnlyList<ImmutableList<Type>> Find(Type owner, IServiceProvider services) =>
        [.. new ScopedDependencies(services).Follow(owner, [owner])];

    private static object? KeyOf(ParameterInfo parameter) => parameter.GetCustomAttribute<FromKeyedServicesAttribute>()?.Key;

    private IEnumerable<ImmutableList<Type>> Follow(Type implementation, ImmutableList<Type> path)
    {
        foreach (var parameter in ConstructorOf(implementation)?.GetParameters() ?? [])
        {
            var (requested, key) = (parameter.ParameterType, KeyOf(parameter));
            if (!_visited.Add((requested, key)))
                continue;
            var next = path.Add(ServiceCatalog.ElementOf(requested) ?? requested);
            var registrations = _catalog?.Find(requested, key) ?? Probe(requested, key);
            if (registrations.Any(registration => registration.Lifetime == ServiceLifetime.Scoped))
            {
                yield return next;
                continue;
            }

            foreach (var found in registrations.Select(registration => registration.Implementation).OfType<Type>().SelectMany(type => Follow(type, next)))
                yield return found;
        }
    }

    /// <summary>Chooses as the container does: the longest constructor whose parameters it can supply.</summary>
    private ConstructorInfo? ConstructorOf(Type type)
    {
        var constructors = type.GetConstructors();
        if (constructors is [var only])
            return only;
        return constructors.FirstOrDefault(constructor => constructor.IsDefined(typeof(ActivatorUtilitiesConstructorAttribute)))
            ?? constructors.Where(constructor => constructor.GetParameters().All(CanSupply)).MaxBy(constructor => constructor.GetParameters().Length);
    }

    private bool CanSupply(ParameterInfo parameter) => parameter.HasDefaultValue || (KeyOf(parameter) is { } key
        ? _services.GetService<IServiceProviderIsKeyedService>()?.IsKeyedService(parameter.ParameterType, key)
        : _services.GetService<IServiceProviderIsService>()?.IsService(parameter.ParameterType)) == true;

    /// <summary>
    /// Finds the lifetime by resolving the service: a scoped one is the same within a scope and differs between scopes. This is
    /// for a node that is added inside <c>AddAkka</c>, where the registrations are out of reach.
    /// </summary>
    private ServiceRegistration[] Probe(Type requested, object? key)
    {
        try
        {
            var (first, second) = (_services.CreateAsyncScope(), _services.CreateAsyncScope());
            try
            {
                var (one, again, other) = (Resolve(first), Resolve(first), Resolve(second));
                return
                [
                    .. one.Select((instance, at) => new ServiceRegistration(
                        ReferenceEquals(instance, again[at]) && !ReferenceEquals(instance, other[at]) ? ServiceLifetime.Scoped : ServiceLifetime.Transient,
                        instance.GetType())),
                ];
            }
            finally
            {
                // Only asynchronous disposal accepts every service, and the result does not depend on it.
                _ = first.DisposeAsync().AsTask();
                _ = second.DisposeAsync().AsTask();
            }
        }
        catch (Exception)
        {
            // Creating the handler fails in the same way and reports the cause.
            return [];
        }

        List<object> Resolve(AsyncServiceScope scope) =>
            (key is null ? scope.ServiceProvider.GetService(requested) : scope.ServiceProvider.GetRequiredKeyedService(requested, key)) switch
            {
                // Each scope has its own provider, but the handler gets the root's.
                null or IServiceProvider => [],
                System.Collections.IEnumerable all when ServiceCatalog.ElementOf(requested) is not null => [.. all.Cast<object>()],
                var instance => [instance],
            };
    }
}
