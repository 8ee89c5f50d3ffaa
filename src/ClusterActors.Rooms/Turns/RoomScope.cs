using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ClusterActors.Core.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ClusterActors.Rooms.Turns;

/// <summary>The services of a room's object. It notices a scoped one that the start cannot see, behind a factory or a provider. Thread-safe.</summary>
/// <remarks>The container would give its own provider to a transient service, so this class creates those services, and disposes of them.</remarks>
internal sealed class RoomScope(IServiceProvider root) : IKeyedServiceProvider, IAsyncDisposable
{
    private readonly AsyncServiceScope _scope = root.CreateAsyncScope();
    private readonly ServiceCatalog _catalog = root.GetRequiredService<ServiceCatalog>();
    private readonly ConcurrentStack<object> _created = new();

    /// <summary>A scoped service that the object has got, and that may keep the changes of a failed turn.</summary>
    public Type? Scoped { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    // Another container, such as Autofac, can replace or decorate the services of the catalog.
    private bool IsStandard => _scope.ServiceProvider.GetType().Assembly == typeof(ServiceProvider).Assembly;

    /// <summary>Whether a scoped service holds no changes.</summary>
    public static bool IsReadOnly(Type service) => service.IsGenericType && service.GetGenericTypeDefinition() == typeof(IOptionsSnapshot<>);

    /// <summary>Disposes of an object in the way that it offers, if any.</summary>
    public static async ValueTask EndAsync(object? service)
    {
        if (service is IAsyncDisposable later)
            await later.DisposeAsync().ConfigureAwait(false);
        else
            (service as IDisposable)?.Dispose();
    }

    public object? GetService(Type serviceType) => serviceType == typeof(IServiceProvider) && IsStandard
        ? this
        : Create(serviceType, key: null) ?? _scope.ServiceProvider.GetService(serviceType);

    public object? GetKeyedService(Type serviceType, object? serviceKey) =>
        Create(serviceType, serviceKey) ?? _scope.ServiceProvider.GetKeyedService(serviceType, serviceKey);

    public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
        Create(serviceType, serviceKey) ?? _scope.ServiceProvider.GetRequiredKeyedService(serviceType, serviceKey);

    public async ValueTask DisposeAsync()
    {
        await using (_scope.ConfigureAwait(false))
        {
            while (_created.TryPop(out var service))
                await EndAsync(service).ConfigureAwait(false);
        }
    }

    /// <summary>Creates a transient service. Returns <see langword="null"/> for one that the container provides.</summary>
    private object? Create(Type requested, object? key)
    {
        var registrations = _catalog.Find(requested, key);
        if (!IsReadOnly(requested) && Array.Exists(registrations, each => each.Lifetime == ServiceLifetime.Scoped))
            Scoped = requested;
        if (!IsStandard || !Array.TrueForAll(registrations, each => CanCreate(each, key)))
            return null;
        if (ServiceCatalog.ElementOf(requested) is not { } element)
            return registrations is [var only] ? Create(only) : null;
        var all = Array.CreateInstance(element, registrations.Length);
        for (var index = 0; index < all.Length; index++)
            all.SetValue(Create(registrations[index]), index);
        return all.Length > 0 ? all : null;
    }

    // Only the container can pass a key to a constructor.
    private static bool CanCreate(ServiceRegistration service, object? key) =>
        service.Lifetime == ServiceLifetime.Transient && (service.Factory is not null || (service.Implementation is not null && key is null));

    private object Create(ServiceRegistration registration)
    {
        // Services that depend on each other must not end the process.
        RuntimeHelpers.EnsureSufficientExecutionStack();
        var service = registration.Factory is { } factory ? factory(this) : ActivatorUtilities.CreateInstance(this, registration.Implementation!);
        if (service is IDisposable or IAsyncDisposable)
            _created.Push(service);
        return service;
    }
}
