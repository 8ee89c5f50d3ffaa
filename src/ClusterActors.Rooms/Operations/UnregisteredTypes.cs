using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Operations;

/// <summary>Finds the types of stored rooms that this worker has no class for, as after a rename. All viewers share one search. Thread-safe.</summary>
internal sealed class UnregisteredTypes(RoomContext context)
{
    private const int MaxTypes = 50;

    private static readonly TimeSpan FreshFor = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private Task _searching = Task.CompletedTask;
    private long _freshUntil;
    private volatile string[]? _found;

    /// <summary>Returns a recent result, or the last one when <paramref name="limit"/> is cancelled. It never throws.</summary>
    public async Task<string[]?> ReadAsync(CancellationToken limit)
    {
        await RefreshAsync().WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _found;
    }

    /// <summary>Makes the next read search again, so that an operator sees the effect of a deletion.</summary>
    public void Expire()
    {
        lock (_lock)
            _freshUntil = 0;
    }

    private Task RefreshAsync()
    {
        lock (_lock)
        {
            if (_searching.IsCompleted && context.Clock.Uptime >= _freshUntil)
            {
                _freshUntil = context.Clock.Uptime + (long)FreshFor.TotalMilliseconds;
                _searching = Task.Run(SearchAsync);
            }

            return _searching;
        }
    }

    private async Task SearchAsync()
    {
        using var timeout = context.Clock.NewTimeout(FreshFor);
        try
        {
            _found = await context.Node.Store.ListTypesAsync(timeout.Token)
                .Where(type => RoomNames.IsName(type) && context.Types.Find(type) is null)
                .Where(HasRoomsAsync)
                .Take(MaxTypes)
                .ToArrayAsync(timeout.Token)
                .ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            context.MonitorOrNull?.TypeSearchFailed(failure);
        }
    }

    // A deleted room leaves an empty record for a while.
    private async ValueTask<bool> HasRoomsAsync(string type, CancellationToken cancellation) =>
        await context.Node.Store.ListRoomsAsync(type, "", after: null, cancellation)
            .AnyAsync(room => !InspectedRoom.Of(room.Key, room.Value, type: null).IsEmpty, cancellation)
            .ConfigureAwait(false);
}
