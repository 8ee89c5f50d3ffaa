using ClusterActors.RoomHubs;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Exempts the methods that <see cref="RoomHub"/> declares from the fallback policy. <see cref="HubPolicies"/> applies it to connections.</summary>
/// <remarks>
/// ASP.NET Core 11.0 checks that policy for each hub method with any attribute, even if the endpoint allows anonymous users or has another policy.
/// Those methods have no policy of their own, so SignalR checks nothing else for them.
/// </remarks>
internal sealed class FallbackExemption : IAuthorizationHandler
{
    /// <summary>Returns the invocation if this is SignalR's own check of such a method.</summary>
    /// <remarks>SignalR gives a hub its context after that. A later check is one of the application's filters, and must hold.</remarks>
    public static HubInvocationContext? InvocationOf(AuthorizationHandlerContext context) =>
        context.Resource is HubInvocationContext { Hub.Context: null } call && call.HubMethod.DeclaringType == typeof(RoomHub) ? call : null;

    public Task HandleAsync(AuthorizationHandlerContext context)
    {
        if (InvocationOf(context) is not null)
        {
            foreach (var requirement in context.Requirements)
                context.Succeed(requirement);
        }

        return Task.CompletedTask;
    }
}
