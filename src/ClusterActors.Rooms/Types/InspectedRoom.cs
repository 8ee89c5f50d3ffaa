using System.Text.Json;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Types;

/// <summary>A stored room as the running code would load it.</summary>
/// <param name="Id">The room's id.</param>
/// <param name="Record">Its record, which is empty if it cannot be read.</param>
/// <param name="State">The migrated state; <see langword="null"/> if there is none, or the type is not registered.</param>
/// <param name="Problem">Why the record or the state cannot be read.</param>
internal sealed record InspectedRoom(string Id, RoomRecord Record, object? State, string? Problem)
{
    /// <summary>Whether the room was deleted or has never saved anything, and has no one-way calls.</summary>
    public bool IsEmpty => Record.IsEmpty && Problem is null && Record.Relations.Outgoing.All(call => call.IsEnd);

    /// <inheritdoc cref="LoadedState.Lacks"/>
    public Lack[] Lacks { get; private init; } = [];

    public static InspectedRoom Of(string id, StoredRoom stored, RoomType? type)
    {
        var record = RoomRecord.Empty;
        try
        {
            record = RoomRecordJson.Read(stored.Json, out _);
            var state = type?.State!.Read(record);
            return new(id, record, state?.Value, Problem: null) { Lacks = state?.Lacks ?? [] };
        }
        catch (Exception failure)
        {
            return new(id, record, State: null, failure is JsonException ? failure.Message : $"{failure.GetType().Name}: {failure.Message}");
        }
    }
}
