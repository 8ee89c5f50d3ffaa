using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Rooms.Operations;

/// <summary>Deletes rooms for an operator. Each room's own actor does it, so that a live object ends too. None of its code runs.</summary>
internal static class RoomDeletion
{
    /// <summary>How long one request may take.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(7);

    private const int PageSize = 100;

    /// <summary>Deletes one room, or the next page of the rooms of a type. It never throws.</summary>
    public static async Task<DeletedRooms> RunAsync(RoomOperations operations, RoomsRequest request)
    {
        using var timeout = operations.Context.Clock.NewTimeout(Timeout);
        var type = request.Type!;
        var count = 0;
        try
        {
            var ids = request.Id is { } id
                ? [id]
                : await operations.Context.Node.Store.ListRoomsAsync(type, "", request.After, timeout.Token)
                    .Take(PageSize)
                    .Select(room => room.Key)
                    .ToListAsync(timeout.Token).ConfigureAwait(false);
            await Task.WhenAll(ids.Select(DeleteAsync)).ConfigureAwait(false);
            return new DeletedRooms(count, request.Id is null && ids.Count == PageSize ? ids[^1] : null);
        }
        catch (Exception failure)
        {
            return new DeletedRooms(
                count, Problem: timeout.IsCancellationRequested ? $"a room or its store did not reply within {Timeout.TotalSeconds} s" : failure.Message);
        }
        finally
        {
            operations.Unregistered.Expire();
            operations.Context.Monitor.Deleted(request, count);
        }

        async Task DeleteAsync(string id)
        {
            // A room that has stored nothing may still be running.
            var room = new RoomKey(type, id);
            var hasStored = await operations.InspectAsync(room, timeout.Token).ConfigureAwait(false) is not null;
            await operations.Context.Caller.DeleteNowAsync(room, timeout.Token).ConfigureAwait(false);
            if (hasStored)
                Interlocked.Increment(ref count);
        }
    }
}
