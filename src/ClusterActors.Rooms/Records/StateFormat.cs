using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Records;

/// <summary>What a save must keep of a stored state, so that the release that wrote it still finds all its values.</summary>
/// <param name="Dialect">The serializer with the state's names.</param>
/// <param name="Json">The state after the migrations, if it has unknown members.</param>
internal sealed record StateLayout(RoomJson Dialect, byte[]? Json)
{
    /// <summary>The <see cref="ShapeHistory.Retired"/> names. Such a member is kept too, unless that would fail the save.</summary>
    public IReadOnlySet<string>? Retired { get; init; }

    public StateLayout After(byte[] saved) => Json is null ? this : this with { Json = saved };
}

/// <summary>A stored state in the form of the running code.</summary>
/// <param name="Value">The state.</param>
/// <param name="Layout">What a save must keep; <see langword="null"/> if nothing.</param>
/// <param name="Unknown">The path of a stored member that the running code does not have; <see langword="null"/> if there is none.</param>
internal sealed record LoadedState(object Value, StateLayout? Layout, string? Unknown)
{
    /// <summary>The unknown members that have a value.</summary>
    public Lack[] Lacks { get; init; } = [];
}

/// <summary>Reads and writes the states of one room type, whichever release has stored them. Thread-safe.</summary>
internal sealed class StateFormat
{
    private readonly RoomClass _room;
    private readonly RoomJson _json;
    private readonly JsonCarrier _carrier;
    private readonly ConcurrentDictionary<RoomJson, JsonCarrier> _dialects = new(concurrencyLevel: 1, capacity: 1);
    private readonly string? _naming;

    public StateFormat(RoomClass room, RoomJson json)
    {
        _room = room;
        _json = json.ForStored(room.State);
        _carrier = new(_json, room.State, "state", checksEveryValue: true);
        _naming = JsonDialects.SampleOf(json.Configured.PropertyNamingPolicy);
        if (!DeepImmutable.Is(room.State, _carrier.Contract.Options))
            Changes = new(_carrier.Contract, mayVary: ValueHash.IsNeededFor(json.Options.GetTypeInfo(room.State)));
    }

    public int Version => _room.StateVersion;

    public Shape Shape => Shape.Of(_carrier.Contract, Version);

    /// <summary>Finds changes in place; <see langword="null"/> if the type of the state allows none.</summary>
    public ChangeCheck? Changes { get; }

    /// <summary>Migrates and deserializes the state of a record; <see langword="null"/> if it has none. It can throw anything.</summary>
    public LoadedState? Read(RoomRecord record)
    {
        if (record.State is not { } stored)
            return null;
        var bytes = Migrate(stored, record.StateVersion ?? RoomClass.FirstStateVersion);
        var (value, dialect, members) = Deserialize(bytes, isOfVersion07: record.StateVersion is null);
        var unknown = members.FirstOrDefault().Path;
        if (unknown is not null && record.Naming is { } naming && naming != _naming && record.StateVersion == Version)
        {
            throw new JsonException(
                $"The state was saved with a naming policy that writes HighScore as {naming}, so its member {unknown} is unknown. "
                + "Put that policy back into RoomOptions.Json, or rename the members with IMigrateState.");
        }

        var layout = unknown is null && dialect == _json ? null : new StateLayout(dialect, unknown is null ? null : bytes);
        return new LoadedState(NotNull(value), layout, unknown) { Lacks = unknown is null ? [] : Shape.LacksIn(members) };
    }

    /// <summary>Returns the <see cref="RoomRecord.Naming"/> of a state that is written with a layout.</summary>
    public string? NamingOf(StateLayout? layout) => layout is null ? _naming : JsonDialects.SampleOf(layout.Dialect.Configured.PropertyNamingPolicy);

    /// <summary>Serializes a state.</summary>
    /// <param name="state">The state.</param>
    /// <param name="layout">What to keep of the state before.</param>
    /// <param name="shared">The collections that the state before has shared. The save updates them.</param>
    /// <exception cref="RefusedException">The state would not come back unchanged.</exception>
    public byte[] Write(object state, StateLayout? layout, SharedCollections? shared = null)
    {
        var carrier = layout is null || layout.Dialect == _json ? _carrier : CarrierOf(_json.Dialects.Like(layout.Dialect));
        var bytes = carrier.WriteState(state, shared);
        if (layout?.Json is not { } previous)
            return bytes;
        var stored = RoomJson.Parse(previous);
        try
        {
            return WithUnknownMembers();
        }
        catch (RefusedException) when (layout.Retired is { Count: > 0 } retired)
        {
            foreach (var (owner, contract) in JsonParts.ObjectsIn(stored, carrier.Contract).ToList())
            {
                foreach (var part in JsonParts.Of(owner, contract).Where(part => part.Contract is null && retired.Contains(Shape.Loose(part.Name))).ToList())
                    owner.Remove(part.Name);
            }

            return WithUnknownMembers();
        }

        byte[] WithUnknownMembers()
        {
            var next = RoomJson.Parse(bytes);
            UnknownMembers.CarryOver(stored, next, carrier.Contract);
            return JsonText.Compact(JsonSerializer.SerializeToUtf8Bytes(next, _json.Options));
        }
    }

    private static T NotNull<T>(T? state) => state ?? throw new JsonException("The state is null.");

    private JsonCarrier CarrierOf(RoomJson dialect) =>
        _dialects.GetOrAdd(dialect, static (other, type) => new JsonCarrier(other, type, "state", checksEveryValue: true), _room.State);

    private ReadValue Deserialize(byte[] bytes, bool isOfVersion07)
    {
        try
        {
            return _json.Dialects.Read(bytes, _room.State);
        }
        catch (Exception) when (isOfVersion07)
        {
            // Version 0.7 wrote get-only properties and never read them, so their types need not be readable.
            return new(JsonSerializer.Deserialize(bytes, _room.State, _json.Configured), _json, UnknownMembers.Find(RoomJson.Parse(bytes), _carrier.Contract));
        }
    }

    private byte[] Migrate(byte[] stored, int version)
    {
        if (version > Version)
            throw new JsonException(
                $"The state has version {version}, and {_room.Type.Name} reads up to version {Version}. Deploy the release that saved it, or a later one.");
        if (version == Version)
            return stored;
        JsonNode state = NotNull(RoomJson.Parse(_json.Escaped(stored)));
        for (; version < Version; version++)
            state = NotNull(_room.Migrate!(state, version));
        return JsonSerializer.SerializeToUtf8Bytes(state, _json.Options);
    }
}
