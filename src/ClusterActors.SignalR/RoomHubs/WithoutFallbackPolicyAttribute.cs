using Microsoft.AspNetCore.Authorization;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Exempts a hub method from the fallback policy. <see cref="HubPolicies"/> has applied it to the connection if it is meant to hold.</summary>
/// <remarks>
/// ASP.NET Core 11.0 checks that policy for each hub method with any attribute, even if the endpoint allows anonymous users or has another policy.
/// It adds this requirement to that check only. <b>Never use it beside <see cref="AuthorizeAttribute"/>,</b> whose requirements it would meet too.
/// </remarks>
[AttributeUsage(AttributeTargets.Method, Inherited = false)]
internal sealed class WithoutFallbackPolicyAttribute : Attribute, IAuthorizationRequirementData, IAuthorizationRequirement, IAuthorizationHandler
{
    public IEnumerable<IAuthorizationRequirement> GetRequirements() => [this];

    public Task HandleAsync(AuthorizationHandlerContext context)
    {
        foreach (var requirement in context.Requirements)
            context.Succeed(requirement);
        return Task.CompletedTask;
    }
}
