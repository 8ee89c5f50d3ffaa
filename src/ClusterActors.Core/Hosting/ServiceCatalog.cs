using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Core.Hosting;

/// <summary>The registrations of a container, which the container itself does not reveal.</summary>
/// <param name="Services">The collection that the container is built from.</param>
internal sealed record ServiceCatalog(IServiceCollection Services)
{
    private readonly ConcurrentDictionary<(Type Requested, object? Key), ServiceRegistration[]> _found = new();

    /// <summary>Returns the element type of a request for all services of a type; otherwise null.</summary>
    public static Type? ElementOf(Type type) =>
        type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IEnumerable<>) ? type.GenericTypeArguments[0] : null;

    /// <summary>Returns the registrations with which the container serves a request.</summary>
    public ServiceRegistration[] Find(Type requested, object? key) => _found.GetOrAdd((requested, key), static (each, self) => self.Search(each), this);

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

    private ServiceRegistration[] Search((Type Requested, object? Key) request)
    {
        var service = ElementOf(request.Requested) ?? request.Requested;

        // A list that is registered as a whole hides the registrations of its items.
        if (service != request.Requested && Services.Any(descriptor => descriptor.ServiceType == request.Requested))
            return [];
        var open = service.IsGenericType ? service.GetGenericTypeDefinition() : null;
        var matches = Services
            .Where(descriptor => (descriptor.ServiceType == service || descriptor.ServiceType == open) && Equals(descriptor.ServiceKey, request.Key));

        // A single service comes from the last registration, and a closed type wins over an open one. A list keeps the order of registration.
        if (service == request.Requested)
            matches = matches.OrderBy(descriptor => descriptor.ServiceType == service).TakeLast(1);
        return
        [
            .. matches.Select(descriptor => new ServiceRegistration(
                descriptor.Lifetime, Close(descriptor.IsKeyedService ? descriptor.KeyedImplementationType : descriptor.ImplementationType, service))
            {
                Factory = descriptor.IsKeyedService
                    ? descriptor.KeyedImplementationFactory is { } keyed ? provider => keyed(provider, request.Key) : null
                    : descriptor.ImplementationFactory,
            }),
        ];
    }
}

/// <summary>One way in which the container provides a service.</summary>
/// <param name="Lifetime">Its lifetime.</param>
/// <param name="Implementation">The class whose constructor the container calls, if that is known.</param>
internal sealed record ServiceRegistration(ServiceLifetime Lifetime, Type? Implementation)
{
    public Func<IServiceProvider, object>? Factory { get; init; }
}
