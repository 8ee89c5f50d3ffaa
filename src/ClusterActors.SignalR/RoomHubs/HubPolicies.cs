using ClusterActors.RoomHubs;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Decides who may connect to a hub of <c>MapRoomHub</c>, and checks that the policies of its offers fit those logins.</summary>
internal static class HubPolicies
{
    /// <summary>Adds the default policy to all that <c>MapHub</c> would demand. Call it when the endpoint has its other metadata.</summary>
    /// <exception cref="InvalidOperationException">The policy of an offer would not hold.</exception>
    public static void Apply(EndpointBuilder endpoint, RoomOffers offers, IServiceProvider services) =>
        ApplyAsync(endpoint.Metadata, offers, services).GetAwaiter().GetResult();

    /// <summary>Checks that each login of an endpoint is one that the policy of an offer accepts.</summary>
    /// <remarks>A policy's schemes take effect only when a request is authenticated, and an open connection has its user already.</remarks>
    /// <exception cref="InvalidOperationException">The endpoint admits another login.</exception>
    public static async ValueTask CheckSchemesAsync(Offer offer, IEnumerable<object> metadata, IServiceProvider services)
    {
        var provider = services.GetRequiredService<IAuthorizationPolicyProvider>();
        if (offer.Policy is null || await provider.GetPolicyAsync(offer.Policy).ConfigureAwait(false) is not { AuthenticationSchemes: [_, ..] demanded })
            return;
        var admitted = await SchemesOfAsync(metadata, provider).ConfigureAwait(false);
        if (admitted.Count == 0 && services.GetService<IAuthenticationSchemeProvider>() is { } schemes
            && await schemes.GetDefaultAuthenticateSchemeAsync().ConfigureAwait(false) is { } scheme)
        {
            admitted = [scheme.Name];
        }

        if (admitted.Count == 0 || admitted.Except(demanded).Any())
        {
            throw new InvalidOperationException(
                $"The policy \"{offer.Policy}\" of the offer {offer.Name} accepts only the authentication schemes [{string.Join(", ", demanded)}], but "
                + $"its hub signs users in with [{string.Join(", ", admitted)}], and an offer cannot authenticate again. Move the offer to a hub with "
                + $".RequireAuthorization(\"{offer.Policy}\"), or give it a policy that demands a role or a claim and names no scheme.");
        }
    }

    private static async Task ApplyAsync(IList<object> metadata, RoomOffers offers, IServiceProvider services)
    {
        var provider = services.GetRequiredService<IAuthorizationPolicyProvider>();

        // Any policy on an endpoint turns the fallback policy off, so it is added here.
        var hasInlinePolicy = metadata.Any(item => item is AuthorizationPolicy);
        if (!hasInlinePolicy && !metadata.Any(item => item is IAuthorizeData) && await provider.GetFallbackPolicyAsync().ConfigureAwait(false) is { } fallback)
            metadata.Add(fallback);

        // Each further scheme admits more users, so those of the default policy count only if the endpoint names none, and never beside an inline policy.
        var login = await provider.GetDefaultPolicyAsync().ConfigureAwait(false);
        var own = login.AuthenticationSchemes.Count == 0 ? [] : await SchemesOfAsync(metadata, provider).ConfigureAwait(false);
        metadata.Add(hasInlinePolicy || own.Count > 0 ? new AuthorizationPolicy(login.Requirements, own) : login);

        // Beside a policy, this attribute demands nothing. It makes routing fail if the application lacks the authorization middleware.
        metadata.Add(new AuthorizeAttribute());

        // An application's own provider can create policies when they are used. Each use checks them again.
        if (provider.GetType() != typeof(DefaultAuthorizationPolicyProvider))
            return;
        foreach (var offer in offers.Rooms.Values.SelectMany(room => room.Offers))
            await CheckSchemesAsync(offer, metadata, services).ConfigureAwait(false);
    }

    private static async Task<IReadOnlyList<string>> SchemesOfAsync(IEnumerable<object> metadata, IAuthorizationPolicyProvider provider) =>
        (await AuthorizationPolicy.CombineAsync(provider, metadata.OfType<IAuthorizeData>(), metadata.OfType<AuthorizationPolicy>()).ConfigureAwait(false))
            ?.AuthenticationSchemes ?? [];
}
