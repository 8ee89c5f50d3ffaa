using System.Text.Json;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Json;

namespace ClusterActors.Rooms.Records;

/// <summary>Reads and writes the states of one room type, whichever release has stored them. Thread-safe.</summary>
internal sealed class StateFormat : StoredFormat
{
    private readonly RoomClass _room;
    private readonly string? _naming;

    public StateFormat(RoomClass room, RoomJson json)
        : base(room, room.State, json, "state")
    {
        _room = room;
        _naming = JsonDialects.SampleOf(json.Configured.PropertyNamingPolicy);
        if (!DeepImmutable.Is(room.State, Contract.Options))
            Changes = new(Contract, mayVary: ValueHash.IsNeededFor(json.Options.GetTypeInfo(room.State)));
    }

    /// <summary>Finds changes in place; <see langword="null"/> if the type of the state allows none.</summary>
    public ChangeCheck? Changes { get; }

    /// <summary>Migrates and deserializes the state of a record; <see langword="null"/> if it has none. It can throw anything.</summary>
    public LoadedState? Read(RoomRecord record)
    {
        if (record.State is not { } stored)
            return null;
        var bytes = Migrate(stored, record.StateVersion ?? RoomClass.FirstStateVersion, _room.Migrate);
        var state = Loaded(Deserialize(bytes, isOfVersion07: record.StateVersion is null), bytes);
        if (state.Unknown is { } unknown && record.Naming is { } naming && naming != _naming && record.StateVersion == Version)
        {
            throw new JsonException(
                $"The state was saved with a naming policy that writes HighScore as {naming}, so its member {unknown} is unknown. "
                + "Put that policy back into RoomOptions.Json, or rename the members with IMigrateState.");
        }

        return state;
    }

    /// <summary>Returns the <see cref="RoomRecord.Naming"/> of a state that is written with a layout.</summary>
    public string? NamingOf(StateLayout? layout) => layout is null ? _naming : JsonDialects.SampleOf(layout.Dialect.Configured.PropertyNamingPolicy);

    private ReadValue Deserialize(byte[] bytes, bool isOfVersion07)
    {
        try
        {
            return Json.Dialects.Read(bytes, _room.State);
        }
        catch (Exception) when (isOfVersion07)
        {
            // Version 0.7 wrote get-only properties and never read them, so their types need not be readable.
            return new(JsonSerializer.Deserialize(bytes, _room.State, Json.Configured), Json, UnknownMembers.Find(RoomJson.Parse(bytes), Contract));
        }
    }
}
