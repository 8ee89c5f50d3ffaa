using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Json;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Applies the policy of an offer to one connection's use of one room.</summary>
internal readonly record struct OfferPolicy(Offer Offer, HubCallerContext Connection, string RoomId)
{
    private const int MaxBatchBytes = 64 << 10;
    private const int EntryBytes = 64;

    /// <exception cref="RoomException">The user does not meet the policy.</exception>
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
    public IAsyncEnumerable<T> Guard<T>(IAsyncEnumerable<T> items, IServiceProvider services) =>
        Offer.Policy is null ? items : ReadAsync(items, services, checkedAt: services.GetRequiredService<TimeProvider>().GetTimestamp());

    // Any other item has the newest state, so it is a batch of its own.
    private static int BytesOf<T>(T item) => item is not HistoryChange<JsonElement> { Value: var value } ? MaxBatchBytes
        : EntryBytes + (value.ValueKind == JsonValueKind.Undefined ? 0 : JsonMarshal.GetRawUtf8Value(value).Length);

    /// <summary>Takes the items that are ready, and only then checks the policy. So no item from after a user's removal passes an earlier check.</summary>
    private async IAsyncEnumerable<T> ReadAsync<T>(
        IAsyncEnumerable<T> items, IServiceProvider services, long checkedAt, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var time = services.GetRequiredService<TimeProvider>();
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var source = items.GetAsyncEnumerator(end.Token);
        Task<bool>? next = null;
        try
        {
            Queue<T> batch = [];
            while (await (next ?? source.MoveNextAsync().AsTask()).ConfigureAwait(false))
            {
                var bytes = 0;
                do
                {
                    batch.Enqueue(source.Current);
                    bytes += BytesOf(source.Current);
                    next = bytes < MaxBatchBytes ? source.MoveNextAsync().AsTask() : null;
                }
                while (next is { IsCompletedSuccessfully: true } && await next.ConfigureAwait(false));

                if (time.GetElapsedTime(checkedAt) >= Offer.CheckInterval)
                {
                    checkedAt = time.GetTimestamp();

                    // The services of the stream's own scope, such as a DbContext, may remember their first answer.
                    var scope = services.CreateAsyncScope();
                    await using (scope.ConfigureAwait(false))
                        await CheckAsync(scope.ServiceProvider).ConfigureAwait(false);
                }

                while (batch.TryDequeue(out var item))
                    yield return item;
            }
        }
        finally
        {
            // An enumerator cannot be disposed of while it looks for an item.
            await end.CancelAsync().ConfigureAwait(false);
            await (next ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await source.DisposeAsync().ConfigureAwait(false);
        }
    }
}
