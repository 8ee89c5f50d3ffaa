using ClusterActors.SignalR.Delivery;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Connections;

/// <summary>A mapped hub with everything that its connections need. Creating it validates the hub class.</summary>
internal sealed class HubRoute(HubEndpoint mapped, IServiceProvider services)
{
    /// <summary>Sends to the hub's clients.</summary>
    public FleetHub Hub { get; } = services.GetRequiredKeyedService<FleetHub>(mapped.HubType);

    /// <summary>SignalR's own loop, which reads the handshake and dispatches the messages of one connection.</summary>
    public ConnectionHandler Handler { get; } =
        (ConnectionHandler)services.GetRequiredService(typeof(HubConnectionHandler<>).MakeGenericType(mapped.HubType));

    /// <summary>The endpoint that authentication and authorization handlers see.</summary>
    public Endpoint Endpoint { get; } = new(requestDelegate: null, new EndpointMetadataCollection(mapped.Metadata), mapped.Path);

    public bool ClosesOnExpiration => mapped.ClosesOnExpiration;

    public bool AllowsAnonymous => Endpoint.Metadata.GetMetadata<IAllowAnonymous>() is not null;

    /// <summary>Combines the hub's policies as endpoint routing does. SignalR itself checks those of hub methods only.</summary>
    /// <returns>The fallback policy if the hub has none, and null if there is no fallback policy either.</returns>
    public async Task<AuthorizationPolicy?> GetPolicyAsync(IAuthorizationPolicyProvider provider)
    {
        var metadata = Endpoint.Metadata;
        var policy = await AuthorizationPolicy
            .CombineAsync(provider, metadata.GetOrderedMetadata<IAuthorizeData>(), metadata.GetOrderedMetadata<AuthorizationPolicy>())
            .ConfigureAwait(false);
        IAuthorizationRequirement[] requirements = [.. metadata.GetOrderedMetadata<IAuthorizationRequirementData>().SelectMany(data => data.GetRequirements())];
        if (requirements.Length == 0)
            return policy;
        return (policy is null ? new AuthorizationPolicyBuilder() : new AuthorizationPolicyBuilder(policy)).AddRequirements(requirements).Build();
    }
}
