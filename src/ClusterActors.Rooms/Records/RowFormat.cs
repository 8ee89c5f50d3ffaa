using System.Text.Json.Nodes;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Json;

namespace ClusterActors.Rooms.Records;

/// <summary>Reads and writes the rows of one table, whichever release has stored them. Thread-safe.</summary>
internal sealed class RowFormat : StoredFormat
{
    private readonly Func<JsonNode, int, JsonNode>? _migrate;
    private readonly Func<object, object?>? _id;

    /// <exception cref="InvalidOperationException">A row could be changed in place.</exception>
    public RowFormat(RoomClass room, TableField table, RoomJson json)
        : base(room, table.Row, json, "row")
    {
        Table = table.Name;
        _migrate = room.MigrateRow is { } migrate ? (row, version) => migrate(table.Name, row, version) : null;
        _id = Contract.Properties.FirstOrDefault(property => property.Name.Equals(JsonParts.Id, StringComparison.OrdinalIgnoreCase))?.Get;
        if (DeepImmutable.FindInRow(table.Row, Contract.Options) is { } part)
        {
            throw new InvalidOperationException(
                $"The rows of the table \"{Table}\" in the room {room.Type.FullName} must be immutable, because only Put saves a change. {part.Problem}");
        }
    }

    /// <summary>The stored name of the table.</summary>
    public string Table { get; }

    /// <summary>The shape of a row. A higher version declares no change of it, unless the room migrates its rows.</summary>
    public override Shape Shape => _migrate is null ? Shape.Of(Contract) : base.Shape;

    /// <summary>Returns what tells a row from the others of its type, whatever its key is: its <c>Id</c>, or else all of it.</summary>
    public object IdentityOf(object row) => (Contract.Type, _id?.Invoke(row) ?? row);

    /// <summary>Migrates and deserializes a row. It can throw anything.</summary>
    /// <param name="json">The stored row.</param>
    /// <param name="version">The <see cref="StoredFormat.Version"/> that has written it.</param>
    public LoadedState Read(ReadOnlySpan<byte> json, int version)
    {
        var bytes = Migrate(json.ToArray(), version, _migrate);
        return Loaded(Json.Dialects.ReadWithOwnOptions(bytes, Contract.Type), bytes);
    }
}
