using System.Collections.Immutable;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Core.Hosting;

/// <summary>The registrations of a container, which the container itself does not reveal.</summary>
/// <param name="Services">The collection that the container is built from.</param>
internal sealed record ServiceCatalog(IServiceCollection Services);

/// <summary>
/// Finds the scoped services that a handler or a room would keep for its whole life, directly or through other services. It follows
/// constructors; it cannot see what a factory delegate resolves.
/// </summary>
internal sealed class ScopedDependencies
{
    /// <summary>One way in which the container provides a service.</summary>
    /// <param name="IsScoped">Whether there is one object per scope.</param>
    /// <param name="Implementation">The class whose constructor to follow, if that is known.</param>
    private readonly record struct Registration(bool IsScoped, Type? Implementation);

    private readonly IServiceProvider _services;
    private readonly ServiceCatalog? _catalog;
    private readonly HashSet<(Type Service, object? Key)> _visited = [];

    private ScopedDependencies(IServiceProvider services) => (_services, _catalog) = (services, services.GetService<ServiceCatalog>());

    /// <summary>Returns one path for each scoped service: the class itself, the services in between, and the scoped service.</summary>
    public static IReadOnlyList<ImmutableList<Type>> Find(Type owner, IServiceProvider services) =>
        [.. new ScopedDependencies(services).Follow(owner, [owner])];

    private static object? KeyOf(ParameterInfo parameter) => parameter.GetCustomAttribute<FromKeyedServicesAttribute>()?.Key;

    private static Type? ElementOf(Type type) =>
        type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IEnumerable<>) ? type.GenericTypeArguments[0] : null;

    private static Type? Close(Type? implementation, Type service)
    {
        try
        {
            return implementation is { IsGenericTypeDefinition: true } ? implementation.MakeGenericType(service.GenericTypeArguments) : implementation;
        }
        catch (ArgumentException)
        {
            // The type arguments violate a constraint, so the container skips this registration too.
            return null;
        }
    }

    private IEnumerable<ImmutableList<Type>> Follow(Type implementation, ImmutableList<Type> path)
    {
        foreach (var parameter in ConstructorOf(implementation)?.GetParameters() ?? [])
        {
            var (requested, key) = (parameter.ParameterType, KeyOf(parameter));
            if (!_visited.Add((requested, key)))
                continue;
            var next = path.Add(ElementOf(requested) ?? requested);
            var registrations = _catalog is null ? Probe(requested, key) : FindRegistrations(_catalog, requested, key);
            if (registrations.Exists(registration => registration.IsScoped))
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

    private static List<Registration> FindRegistrations(ServiceCatalog catalog, Type requested, object? key)
    {
        var service = ElementOf(requested) ?? requested;
        var open = service.IsGenericType ? service.GetGenericTypeDefinition() : null;
        var matches = catalog.Services
            .Where(descriptor => (descriptor.ServiceType == service || descriptor.ServiceType == open) && Equals(descriptor.ServiceKey, key))
            .OrderBy(descriptor => descriptor.ServiceType == service);

        // A single service comes from the last registration, and a closed type wins over an open one.
        return
        [
            .. (service == requested ? matches.TakeLast(1) : matches).Select(descriptor => new Registration(
                descriptor.Lifetime == ServiceLifetime.Scoped,
                Close(descriptor.IsKeyedService ? descriptor.KeyedImplementationType : descriptor.ImplementationType, service))),
        ];
    }

    /// <summary>
    /// Finds the lifetime by resolving the service: a scoped one is the same within a scope and differs between scopes. This is
    /// for a node that is added inside <c>AddAkka</c>, where the registrations are out of reach.
    /// </summary>
    private List<Registration> Probe(Type requested, object? key)
    {
        try
        {
            var (first, second) = (_services.CreateAsyncScope(), _services.CreateAsyncScope());
            try
            {
                var (one, again, other) = (Resolve(first), Resolve(first), Resolve(second));
                return
                [
                    .. one.Select((instance, at) =>
                        new Registration(ReferenceEquals(instance, again[at]) && !ReferenceEquals(instance, other[at]), instance.GetType())),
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
                System.Collections.IEnumerable all when ElementOf(requested) is not null => [.. all.Cast<object>()],
                var instance => [instance],
            };
    }
}
