using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Records;

/// <summary>What a save must keep of a stored state or row, so that the release that wrote it still finds all its values.</summary>
/// <param name="Dialect">The serializer with the value's names.</param>
/// <param name="Json">The value after the migrations, if it has unknown members.</param>
internal sealed record StateLayout(RoomJson Dialect, byte[]? Json)
{
    /// <summary>The <see cref="ShapeHistory.Retired"/> names. Such a member is kept too, unless that would fail the save.</summary>
    public IReadOnlySet<string>? Retired { get; init; }

    public StateLayout After(byte[] saved) => Json is null ? this : this with { Json = saved };
}

/// <summary>A stored state or row in the form of the running code.</summary>
/// <param name="Value">The state or the row.</param>
/// <param name="Layout">What a save must keep; <see langword="null"/> if nothing.</param>
/// <param name="Unknown">The path of a stored member that the running code does not have; <see langword="null"/> if there is none.</param>
internal sealed record LoadedState(object Value, StateLayout? Layout, string? Unknown)
{
    /// <summary>The unknown members that have a value.</summary>
    public Lack[] Lacks { get; init; } = [];
}

/// <summary>Reads and writes the states of a room type or the rows of a table, whichever release has stored them. Thread-safe.</summary>
internal abstract class StoredFormat
{
    private readonly RoomClass _room;
    private readonly string _role;
    private readonly JsonCarrier _carrier;
    private readonly ConcurrentDictionary<RoomJson, JsonCarrier> _dialects = new(concurrencyLevel: 1, capacity: 1);

    /// <param name="room">The room class.</param>
    /// <param name="type">The declared type of the values.</param>
    /// <param name="json">The worker's serializer.</param>
    /// <param name="role">What the values are, for errors.</param>
    protected StoredFormat(RoomClass room, Type type, RoomJson json, string role)
    {
        _room = room;
        _role = role;
        Json = json.ForStored(type);
        _carrier = new(Json, type, role, checksEveryValue: true);
    }

    public int Version => _room.StateVersion;

    public virtual Shape Shape => Shape.Of(Contract, Version);

    protected RoomJson Json { get; }

    protected JsonTypeInfo Contract => _carrier.Contract;

    /// <summary>Serializes a value.</summary>
    /// <param name="value">The state or the row.</param>
    /// <param name="layout">What to keep of the value before.</param>
    /// <param name="shared">The collections that the state before has shared. The save updates them.</param>
    /// <exception cref="RefusedException">The value would not come back unchanged.</exception>
    public byte[] Write(object value, StateLayout? layout, SharedCollections? shared = null)
    {
        var carrier = layout is null || layout.Dialect == Json ? _carrier : CarrierOf(Json.Dialects.Like(layout.Dialect));
        var bytes = carrier.WriteState(value, shared);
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
            return JsonText.Compact(JsonSerializer.SerializeToUtf8Bytes(next, Json.Options));
        }
    }

    /// <summary>Converts stored JSON to the running version.</summary>
    /// <param name="stored">The JSON.</param>
    /// <param name="version">The version that has written it.</param>
    /// <param name="step">Converts a value to the next version; <see langword="null"/> if all versions are the same.</param>
    protected byte[] Migrate(byte[] stored, int version, Func<JsonNode, int, JsonNode>? step)
    {
        if (version > Version)
            throw new JsonException(
                $"The {_role} has version {version}, and {_room.Type.Name} reads up to version {Version}. Deploy the release that saved it, or a later one.");
        if (version == Version || step is null)
            return stored;
        JsonNode value = NotNull(RoomJson.Parse(Json.Escaped(stored)));
        for (; version < Version; version++)
            value = NotNull(step(value, version));
        return JsonSerializer.SerializeToUtf8Bytes(value, Json.Options);
    }

    /// <summary>Adds what a save must keep to a value that was read from migrated JSON.</summary>
    protected LoadedState Loaded(ReadValue read, byte[] json)
    {
        var unknown = read.Unknown.FirstOrDefault().Path;
        var layout = unknown is null && read.Dialect == Json ? null : new StateLayout(read.Dialect, unknown is null ? null : json);
        return new LoadedState(NotNull(read.Value), layout, unknown) { Lacks = unknown is null ? [] : Shape.LacksIn(read.Unknown) };
    }

    private T NotNull<T>(T? value) => value ?? throw new JsonException($"The {_role} is null.");

    private JsonCarrier CarrierOf(RoomJson dialect) =>
        _dialects.GetOrAdd(dialect, static (other, format) => new JsonCarrier(other, format.Contract.Type, format._role, checksEveryValue: true), this);
}
