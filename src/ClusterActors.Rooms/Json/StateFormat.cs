using System.Text.Json;
using System.Text.Json.Nodes;
using ClusterActors.Actors.Rooms.Storage;

namespace ClusterActors.Actors.Rooms.Json;

/// <summary>A stored state in the form of the running code.</summary>
/// <param name="Value">The state.</param>
/// <param name="Json">Its JSON after the migrations.</param>
/// <param name="Unknown">The path of a member of that JSON which the running code does not have; <see langword="null"/> if there is none.</param>
internal sealed record LoadedState(object Value, byte[] Json, string? Unknown);

/// <summary>Reads and writes the states of one room type, whichever release has stored them. Thread-safe.</summary>
internal sealed class StateFormat(RoomClass room, RoomJson json)
{
    /// <summary>The version of a state whose room has no migrations.</summary>
    public const int FirstVersion = 1;

    private readonly JsonCarrier _carrier = new(json, room.State, "state", checksEveryValue: true);

    public int Version => room.StateVersion;

    /// <summary>Migrates and deserializes the state of a record; <see langword="null"/> if it has none. It can throw anything.</summary>
    public LoadedState? Read(RoomRecord record)
    {
        if (record.State is not { } stored)
            return null;
        var bytes = Migrate(stored, record.StateVersion ?? FirstVersion);
        try
        {
            return new LoadedState(NotNull(_carrier.Read(bytes, out var unknown)), bytes, unknown?.FirstOrDefault().Path);
        }
        catch (Exception) when (record.StateVersion is null)
        {
            // Version 0.7 wrote get-only properties and never read them, so their types need not be readable.
            var value = NotNull(JsonSerializer.Deserialize(bytes, room.State, json.Configured));
            return new LoadedState(value, bytes, UnknownMembers.Find(RoomJson.Parse(bytes), _carrier.Contract).FirstOrDefault().Path);
        }
    }

    /// <summary>Serializes a state.</summary>
    /// <param name="state">The state.</param>
    /// <param name="previous">The JSON of the state before, if it has unknown members to keep.</param>
    /// <exception cref="RefusedException">The state would not come back unchanged.</exception>
    public byte[] Write(object state, byte[]? previous)
    {
        var bytes = _carrier.Write(state);
        if (previous is null)
            return bytes;
        var next = RoomJson.Parse(bytes);
        UnknownMembers.CarryOver(RoomJson.Parse(previous), next, _carrier.Contract);
        return JsonSerializer.SerializeToUtf8Bytes(next, json.Options);
    }

    private static T NotNull<T>(T? state) => state ?? throw new JsonException("The state is null.");

    private byte[] Migrate(byte[] stored, int version)
    {
        if (version > Version)
            throw new JsonException($"The state has version {version}, and {room.Type.Name} reads up to version {Version}. Deploy the release that saved it, or a later one.");
        if (version == Version)
            return stored;
        JsonNode state = NotNull(RoomJson.Parse(stored));
        for (; version < Version; version++)
            state = NotNull(room.Migrate!(state, version));
        return JsonSerializer.SerializeToUtf8Bytes(state, json.Options);
    }
}
