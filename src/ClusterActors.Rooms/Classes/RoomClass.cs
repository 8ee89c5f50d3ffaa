using System.Reflection;
using System.Text.Json.Nodes;
using ClusterActors.Protocol;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Classes;

/// <summary>What reflection finds in a registered room class. Only the types listed here are ever deserialized.</summary>
/// <param name="Name">The stored name.</param>
/// <param name="Type">The class.</param>
/// <param name="State">The type of its state.</param>
/// <param name="Calls">Its handlers, by the name of their call.</param>
internal sealed record RoomClass(string Name, Type Type, Type State, IReadOnlyDictionary<string, RoomHandler> Calls)
{
    public const int FirstStateVersion = 1;

    /// <inheritdoc cref="IMigrateState.StateVersion"/>
    public int StateVersion { get; private init; } = FirstStateVersion;

    /// <inheritdoc cref="IMigrateState.Migrate"/>
    public Func<JsonNode, int, JsonNode>? Migrate { get; private init; }

    /// <summary>Its <see cref="IMigrateState.MigrateRow"/>; <see langword="null"/> if it has only the default, which changes nothing.</summary>
    public Func<string, JsonNode, int, JsonNode>? MigrateRow { get; private init; }

    /// <summary>The type in its <see cref="IRoomView{TView}"/>; <see langword="null"/> if it has none.</summary>
    public Type? View { get; private init; }

    /// <summary>Its tables, ordered by name.</summary>
    public IReadOnlyList<TableField> Tables { get; private init; } = [];

    /// <exception cref="ArgumentException">The class is not a valid room.</exception>
    public static RoomClass Of(Type type)
    {
        if (type.IsAbstract)
            throw new ArgumentException($"The room {type.FullName} is abstract. Register a class that can be created.");
        var name = type.GetCustomAttribute<RoomAttribute>()?.Name
            ?? throw new ArgumentException($"The room {type.FullName} has no name. Add an attribute such as [Room(\"auction\")].");
        if (!RoomNames.IsName(name))
        {
            throw new ArgumentException(
                $"The name {Wording.Quote(name)} of the room {type.FullName} must have "
                + $"1-{RoomNames.MaxNameLength} ASCII letters, digits, dots, hyphens or underscores.");
        }

        var room = type;
        while (room.BaseType != typeof(Room))
            room = room.BaseType!;
        var found = new RoomClass(name, type, room.GenericTypeArguments[0], CallsOf(type)) { View = ViewOf(type), Tables = TableField.AllOf(type) };
        AuthorizeAttributes.Forbid(type, found.Calls.Values.Select(handler => handler.Call));
        return type.IsAssignableTo(typeof(IMigrateState))
            ? typeof(RoomClass).GetMethod(nameof(WithMigrations))!.MakeGenericMethod(type).CreateDelegate<Func<RoomClass>>(found)()
            : found;
    }

    /// <exception cref="ArgumentException">The version is invalid.</exception>
    public RoomClass WithMigrations<TRoom>()
        where TRoom : IMigrateState => TRoom.StateVersion >= FirstStateVersion
        ? this with { StateVersion = TRoom.StateVersion, Migrate = TRoom.Migrate, MigrateRow = HasOwnMigrateRow(Type) ? TRoom.MigrateRow : null }
        : throw new ArgumentException($"The room {Type.FullName} has StateVersion {TRoom.StateVersion}. Versions begin with {FirstStateVersion}.");

    private static bool HasOwnMigrateRow(Type room)
    {
        var map = room.GetInterfaceMap(typeof(IMigrateState));
        var index = Array.FindIndex(map.InterfaceMethods, method => method.Name == nameof(IMigrateState.MigrateRow));
        return map.TargetMethods[index]?.DeclaringType is { } owner && owner != typeof(IMigrateState);
    }

    private static Type? ViewOf(Type room) =>
        room.GetInterfaces().Where(each => each.IsGenericType && each.GetGenericTypeDefinition() == typeof(IRoomView<>)).ToList() switch
        {
            [] => null,
            [var view] => view.GenericTypeArguments[0],
            _ => throw new ArgumentException($"The room {room.FullName} has several views. Keep one, and choose its content by the viewer."),
        };

    private static Dictionary<string, RoomHandler> CallsOf(Type room)
    {
        var calls = new Dictionary<string, RoomHandler>(StringComparer.Ordinal);
        foreach (var handler in RoomHandler.AllOf(room))
        {
            var call = handler.Call;
            var name = call.GetCustomAttribute<RoomCallAttribute>()?.Name ?? call.Name;
            if (name.Length is 0 or > RoomNames.MaxNameLength)
                throw new ArgumentException(
                    $"The name {Wording.Quote(name)} of the call {call.FullName} must have 1-{RoomNames.MaxNameLength} characters. Set it with [RoomCall].");
            if (calls.GetValueOrDefault(name)?.Call == call)
                throw new ArgumentException($"The room {room.FullName} has two methods that handle {call.Name}. Remove or rename one of them.");
            if (!calls.TryAdd(name, handler))
            {
                throw new ArgumentException(
                    $"The calls {calls[name].Call} and {call} of the room {room.FullName} are both named \"{name}\". "
                    + NameClash.Remedy(calls[name].Call, call, "Rename one with [RoomCall]."));
            }
        }

        return calls;
    }
}
