using System.Runtime.CompilerServices;
using System.Text.Json;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Subscribers;
using ClusterActors.SignalR.Connections;
using ClusterActors.SignalR.Delivery;
using ClusterActors.Worker.Groups;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Makes one connection present in rooms, and tells it who else is. Thread-safe.</summary>
/// <remarks>Each room has a group of the fleet for that, which is watched as in <see cref="IHubPresence{THub}.WatchAsync"/>.</remarks>
internal sealed class PagePresence(HubCallerContext connection)
{
    // A page can have several streams for a room, as when one replaces another.
    private readonly Dictionary<string, int> _streamsByGroup = new(StringComparer.Ordinal);

    // The application's own HubLifetimeManager can have kept the connection out of the fleet.
    private IHubSession Session => IHubSession.Of(connection.Features);

    /// <summary>Gives the present users and then each change, while the connection's user may read the room.</summary>
    public async IAsyncEnumerable<JsonElement> WatchAsync(
        OfferedRoom offered, IRoomRef room, IServiceProvider services, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var group = HubGroupNames.OfPresence(room.Group);
        var joined = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var stay = StayAsync(group, WatchRight(offered, room, services, end.Token), joined, end);
        try
        {
            await joined.Task.WaitAsync(end.Token).ConfigureAwait(false);
            var users = new PresentUsers(connection.UserIdentifier);
            var changes = Session.Hub.Groups.WatchAsync(group, end.Token).GetAsyncEnumerator(end.Token);
            await using (changes.ConfigureAwait(false))
            {
                while (await MoveNextAsync(changes).ConfigureAwait(false))
                {
                    end.Token.ThrowIfCancellationRequested();
                    if (users.Apply(changes.Current) is { } item)
                        yield return item;
                }
            }
        }
        finally
        {
            // If the stay has failed, its exception replaces the cancellation that it has caused.
            await end.CancelAsync().ConfigureAwait(false);
            await stay.ConfigureAwait(cancellation.IsCancellationRequested ? ConfigureAwaitOptions.SuppressThrowing : ConfigureAwaitOptions.None);
        }
    }

    private static async ValueTask<bool> MoveNextAsync(IAsyncEnumerator<MemberChange> changes)
    {
        try
        {
            return await changes.MoveNextAsync().ConfigureAwait(false);
        }
        catch (InvalidOperationException limit) when (limit is not ObjectDisposedException)
        {
            throw TooMany(limit);
        }
    }

    private static RoomException TooMany(InvalidOperationException limit) => RoomHub.Refusal($"The presence is over a limit. {limit.Message}", "too-many");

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

    /// <summary>Keeps the connection in a group while it has the right. It does not depend on the page, which may have stopped reading.</summary>
    private async Task StayAsync(string group, IAsyncEnumerable<object> right, TaskCompletionSource joined, CancellationTokenSource end)
    {
        try
        {
            await foreach (var _ in right.ConfigureAwait(false))
            {
                if (joined.Task.IsCompleted)
                    continue;
                Join(group);
                joined.SetResult();
            }

            await Task.Delay(Timeout.InfiniteTimeSpan, end.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The stream has ended.
        }
        finally
        {
            if (joined.Task.IsCompleted)
                Leave(group);
            await end.CancelAsync().ConfigureAwait(false);
        }
    }

    private void Join(string group)
    {
        lock (_streamsByGroup)
        {
            var streams = _streamsByGroup.GetValueOrDefault(group);
            try
            {
                if (streams == 0 && connection.UserIdentifier is not null)
                    Session.Hub.Groups.Add(Session.Client, group);
            }
            catch (InvalidOperationException limit)
            {
                throw TooMany(limit);
            }

            _streamsByGroup[group] = streams + 1;
        }
    }

    private void Leave(string group)
    {
        lock (_streamsByGroup)
        {
            if (--_streamsByGroup[group] == 0 && _streamsByGroup.Remove(group))
                Session.Hub.Groups.Remove(Session.Client, group);
        }
    }
}
