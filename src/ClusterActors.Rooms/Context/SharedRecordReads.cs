using System.Collections.Concurrent;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Context;

/// <summary>Reads the records of rooms, which can be large, for users who do not call the room. Thread-safe.</summary>
/// <remarks>Readers share a read only until it begins, so each gets all that was durable when it asked. The busier the lane is, the more share.</remarks>
internal sealed class SharedRecordReads(RoomContext context)
{
    private readonly ConcurrentDictionary<RoomKey, Lazy<Task<RoomRecord>>> _waiting = new();

    /// <summary>Reads once. The record is empty if the store has none.</summary>
    public Task<RoomRecord> ReadAsync(RoomKey room) => _waiting.GetOrAdd(room, key => new(() => ReadOnceAsync(key))).Value;

    private async Task<RoomRecord> ReadOnceAsync(RoomKey room)
    {
        await ReadLane.RunAsync(() => _waiting.TryRemove(room, out _)).ConfigureAwait(false);
        using var timeout = context.Clock.NewTimeout(context.Options.CurrentCallTimeout);
        return await context.Node.Store.ReadAsync(room, timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false) is { } stored
            ? await ReadLane.RunAsync(() => RoomRecordJson.Read(stored.Json, out _)).ConfigureAwait(false)
            : RoomRecord.Empty;
    }
}
