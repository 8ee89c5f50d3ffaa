using System.Runtime.CompilerServices;
using ClusterActors.RoomHubs;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Applies the policy of an offer to one connection's use of one room.</summary>
internal readonly record struct OfferPolicy(Offer Offer, HubCallerContext Connection, string RoomId)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    /// <exception cref="Rooms.RoomException">The user does not meet the policy.</exception>
    public async ValueTask CheckAsync(IServiceProvider services)
    {
        if (Offer.Policy is not { } policy)
            return;
        await HubPolicies.CheckSchemesAsync(Offer, Connection.Features.GetRequiredFeature<Endpoint>().Metadata, services).ConfigureAwait(false);
        var caller = new PageCaller(Connection.UserIdentifier, Connection.User!, RoomId);
        if (!(await services.GetRequiredService<IAuthorizationService>().AuthorizeAsync(caller.Principal, caller, policy).ConfigureAwait(false)).Succeeded)
            throw RoomHub.Refusal("You are not allowed to do this.", "forbidden");
    }

    /// <summary>Returns a stream that ends with a refusal once the user no longer meets the policy. The policy has just been checked.</summary>
    public IAsyncEnumerable<T> Guard<T>(IAsyncEnumerable<T> items, IServiceProvider services) => Offer.Policy is null ? items : ReadAsync(items, services);

    private async IAsyncEnumerable<T> ReadAsync<T>(
        IAsyncEnumerable<T> items, IServiceProvider services, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var time = services.GetRequiredService<TimeProvider>();
        var checkedAt = time.GetTimestamp();
        await foreach (var item in items.WithCancellation(cancellation).ConfigureAwait(false))
        {
            if (time.GetElapsedTime(checkedAt) >= CheckInterval)
            {
                checkedAt = time.GetTimestamp();

                // The services of the stream's own scope, such as a DbContext, may remember their first answer.
                var scope = services.CreateAsyncScope();
                await using (scope.ConfigureAwait(false))
                    await CheckAsync(scope.ServiceProvider).ConfigureAwait(false);
            }

            yield return item;
        }
    }
}
