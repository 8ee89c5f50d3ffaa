using ClusterActors.RoomHubs;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Keeps the exceptions of authorization handlers out of SignalR's check of the methods that <see cref="RoomHub"/> declares.</summary>
/// <remarks>SignalR would neither reply nor log, so the page would wait. <see cref="FilteredMethods"/> fails the invocation instead.</remarks>
internal sealed class GuardedHandlers(IEnumerable<IAuthorizationHandler> handlers) : IAuthorizationHandlerProvider
{
    private sealed class Guard(IAuthorizationHandler handler, RoomHub hub) : IAuthorizationHandler
    {
        public async Task HandleAsync(AuthorizationHandlerContext context)
        {
            try
            {
                await handler.HandleAsync(context).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                hub.AuthorizationFailure ??= failure;
            }
        }
    }

    /// <summary>Replaces ASP.NET Core's provider, and leaves one of the application.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var registered = services.LastOrDefault(service => service.ServiceType == typeof(IAuthorizationHandlerProvider) && !service.IsKeyedService);
        if (registered?.ImplementationType == typeof(DefaultAuthorizationHandlerProvider))
            services[services.IndexOf(registered)] = ServiceDescriptor.Transient<IAuthorizationHandlerProvider, GuardedHandlers>();
    }

    // The hello reaches no room. If a handler refused it, the page's calls would wait instead of being refused.
    public Task<IEnumerable<IAuthorizationHandler>> GetHandlersAsync(AuthorizationHandlerContext context) => Task.FromResult(
        FallbackExemption.InvocationOf(context) is not { } call ? handlers
        : call.HubMethodName == nameof(RoomHub.GreetClientOfRooms) ? [new FallbackExemption()]
        : handlers.Select(IAuthorizationHandler (handler) => new Guard(handler, (RoomHub)call.Hub)));
}
