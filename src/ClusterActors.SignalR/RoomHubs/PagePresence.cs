using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text.Json;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Subscribers;
using ClusterActors.SignalR.Connections;
using ClusterActors.SignalR.Delivery;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Makes one connection present in a room, and tells it who else is.</summary>
internal sealed class PagePresence(HubCallerContext connection)
{
    /// <summary>Gives the present users and then their changes, while the connection's user may read the room. A slow page skips versions.</summary>
    public async IAsyncEnumerable<JsonElement> WatchAsync(
        OfferedRoom offered, IRoomRef room, IServiceProvider services, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var joined = new TaskCompletionSource<PresenceLists.Stay>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var staying = StayAsync(room, WatchRight(offered, room, services, end.Token), services.GetRequiredService<PresenceLists>(), joined, end);
        try
        {
            var stay = await joined.Task.WaitAsync(end.Token).ConfigureAwait(false);
            for (ImmutableHashSet<string>? seen = null; ;)
            {
                end.Token.ThrowIfCancellationRequested();
                if (stay.Look() is not var (users, changed))
                    yield break;
                var item = seen is null ? users?.Everyone() : users!.ChangeFrom(seen);

                // A page that stops reading must not keep the shared items of this version in memory.
                (seen, users) = (users?.Users, null);
                if (item is { } change)
                    yield return change;
                await changed.WaitAsync(end.Token).ConfigureAwait(false);
            }
        }
        finally
        {
            // If the stay has failed, its exception replaces the cancellation that it has caused.
            await end.CancelAsync().ConfigureAwait(false);
            await staying.ConfigureAwait(cancellation.IsCancellationRequested ? ConfigureAwaitOptions.SuppressThrowing : ConfigureAwaitOptions.None);
        }
    }

    /// <summary>Returns a stream that has an item once the user may read the room, and throws if the user may not, or no longer.</summary>
    private IAsyncEnumerable<object> WatchRight(OfferedRoom offered, IRoomRef room, IServiceProvider services, CancellationToken cancellation)
    {
        if (!offered.HasRules)
            return new[] { room }.ToAsyncEnumerable();
        var key = new RoomKey(offered.Name, room.Id);
        return RoomAudience.GroupOf(key) == room.Group
            ? services.GetRequiredService<RoomRuntime>().Features.Feeds.WatchRightAsync(key, connection.UserIdentifier, cancellation)
            : throw new InvalidOperationException($"Cannot check the presence in {key}, because the application's IRoomRef hides the room's Id. Pass it on.");
    }

    /// <summary>Keeps the user in the room's list while it has the right. It does not depend on the page, which may have stopped reading.</summary>
    private async Task StayAsync(
        IRoomRef room, IAsyncEnumerable<object> right, PresenceLists lists, TaskCompletionSource<PresenceLists.Stay> joined, CancellationTokenSource end)
    {
        PresenceLists.Stay? stay = null;
        try
        {
            await foreach (var _ in right.ConfigureAwait(false))
            {
                // The application's own HubLifetimeManager can have kept the connection out of the fleet, and it has no session then.
                if (stay is null)
                    joined.SetResult(stay = lists.Join(HubGroupNames.OfPresence(room.Group), IHubSession.Of(connection.Features), connection.UserIdentifier));
            }

            await Task.Delay(Timeout.InfiniteTimeSpan, end.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The stream has ended.
        }
        finally
        {
            stay?.Dispose();
            await end.CancelAsync().ConfigureAwait(false);
        }
    }
}
