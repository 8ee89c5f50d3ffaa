using System.Reflection;
using ClusterActors.Protocol;
using ClusterActors.Rooms.Api;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Classes;

/// <summary>A table of a room class.</summary>
/// <param name="Name">The stored name.</param>
/// <param name="Field">The field of the type <see cref="RoomTable{TRow}"/>.</param>
/// <param name="Row">The type of its rows.</param>
internal sealed record TableField(string Name, FieldInfo Field, Type Row)
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    private const string Example = "[RoomTable(\"issues\")] private readonly RoomTable<Issue> _issues = new();";

    /// <summary>Finds the tables of a class and its base classes, ordered by name.</summary>
    /// <exception cref="ArgumentException">A table is not declared correctly.</exception>
    public static TableField[] AllOf(Type room)
    {
        List<TableField> tables = [];
        for (var type = room; type is not null; type = type.BaseType)
        {
            foreach (var field in type.GetFields(Declared))
            {
                var attribute = field.GetCustomAttribute<RoomTableAttribute>();
                var isTable = field.FieldType.IsAssignableTo(typeof(IRoomTable));
                if (attribute is null && !isTable)
                    continue;
                var where = $"The field {field.Name} of the room {room.FullName}";
                if (attribute is null || !isTable || field.IsStatic || !field.IsInitOnly)
                    throw new ArgumentException($"{where} is not a readonly instance field with both the attribute and the type of a table. Write: {Example}");
                if (attribute.Name is not { } name || !RoomNames.IsName(name))
                {
                    throw new ArgumentException(
                        $"{where} has the table name {Wording.Quote(attribute.Name ?? "")}, which must have "
                        + $"1-{RoomNames.MaxNameLength} ASCII letters, digits, dots, hyphens or underscores.");
                }

                if (tables.Find(table => table.Name == name) is { } other)
                    throw new ArgumentException($"{where} has the table name \"{name}\", and so has {other.Field.Name}. Give each table its own name.");
                tables.Add(new(name, field, field.FieldType.GenericTypeArguments[0]));
            }
        }

        return [.. tables.OrderBy(table => table.Name, StringComparer.Ordinal)];
    }

    /// <summary>Connects the table of a new object with its room.</summary>
    /// <exception cref="InvalidOperationException">The field does not hold a table of its own.</exception>
    public void Bind(Room room, int index)
    {
        if (Field.GetValue(room) is not IRoomTable table || !table.TryBind(room, index))
            throw new InvalidOperationException($"The field {Field.Name} of the room {room.GetType().FullName} needs a new table of its own. Write: {Example}");
    }
}
