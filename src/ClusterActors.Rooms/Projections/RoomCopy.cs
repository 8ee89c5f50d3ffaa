using System.Text.Json;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Projections;

/// <summary>The part of a room's record that a projection needs.</summary>
/// <param name="Id">The room's id.</param>
/// <param name="Version">The <see cref="SavedRoom{TState}.Version"/>.</param>
/// <param name="State">The state as JSON; <see langword="null"/> for a deletion.</param>
/// <param name="StateVersion">The <see cref="RoomRecord.StateVersion"/>.</param>
/// <param name="Naming">The <see cref="RoomRecord.Naming"/>.</param>
internal sealed record RoomCopy(string Id, long Version, byte[]? State, int? StateVersion = null, string? Naming = null)
{
    /// <summary>How many of a room's changes a batch links to.</summary>
    public const int MaxTraces = 16;

    /// <summary>The last traced turns among those whose changes it delivers.</summary>
    public TraceOrigin[] Traces { get; init; } = [];

    /// <summary>Why the record cannot be read.</summary>
    public string? Problem { get; private init; }

    public int Bytes => (State?.Length ?? 0) + (Traces.Length * TraceOrigin.Bytes);

    public static RoomCopy Of(string id, RoomRecord record, TraceOrigin[] traces) =>
        new(id, record.Version, record.State, record.StateVersion, record.Naming) { Traces = traces };

    /// <summary>Returns the copy that also delivers the changes of an earlier one.</summary>
    public RoomCopy After(RoomCopy earlier) => earlier.Traces.Length == 0 ? this : this with { Traces = [.. earlier.Traces.Union(Traces).TakeLast(MaxTraces)] };

    /// <summary>Returns the copy without the changes that an earlier one has delivered.</summary>
    public RoomCopy Without(RoomCopy delivered) => delivered.Traces.Length == 0 ? this : this with { Traces = [.. Traces.Except(delivered.Traces)] };

    /// <summary>Reads a stored record.</summary>
    /// <param name="id">The room's id.</param>
    /// <param name="stored">The record; <see langword="null"/> if it has expired.</param>
    /// <param name="floor">The lowest version to give it. A <see cref="ProjectionPass.Version"/> must have been stored before the record was read.</param>
    /// <returns><see langword="null"/> if nothing shows that the room has ever had a state.</returns>
    public static RoomCopy? Read(string id, StoredRoom? stored, long floor)
    {
        floor = Math.Max(floor, 1);
        if (stored is null)
            return new RoomCopy(id, floor, State: null);
        try
        {
            var record = RoomRecordJson.Read(stored.Json, out var receipts);

            // Of a deletion on a worker without the projection, only the receipts remain.
            var hasChanged = record.State is not null || record.Version != 0 || (record.IsEmpty && (receipts.ForgottenUpTo > 0 || receipts.All.Count > 0));
            return hasChanged ? Of(id, record, record.Trace is { } trace ? [trace] : []) with { Version = Math.Max(record.Version, floor) } : null;
        }
        catch (JsonException failure)
        {
            return new RoomCopy(id, floor, State: null) { Problem = failure.Message };
        }
    }

    /// <summary>Migrates and deserializes the state; <see langword="null"/> for a deletion. It can throw anything.</summary>
    public LoadedState? ReadState(StateFormat format) => Problem is not null
        ? throw new JsonException(Problem)
        : format.Read(RoomRecord.Empty with { State = State, StateVersion = StateVersion, Naming = Naming });
}
