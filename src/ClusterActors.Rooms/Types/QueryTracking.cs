using ClusterActors.Rooms.Api;
using ClusterActors.Rooms.Json;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ClusterActors.Rooms.Types;

/// <summary>Decides whether the state and the tables are all that can change the result of a room's query.</summary>
internal static class QueryTracking
{
    /// <summary>Returns the name of a field whose changes cannot be seen; <see langword="null"/> if the class has none.</summary>
    public static string? UntrackedFieldOf(Type room) => DeepImmutable.FieldsOf(room)
        .Where(field => field.DeclaringType!.Assembly != typeof(Room).Assembly && !IsHarmless(field.FieldType))
        .FirstOrDefault(field => !field.IsInitOnly || !DeepImmutable.Is(field.FieldType))?.Name;

    // A synchronous query learns nothing from these services that can change.
    private static bool IsHarmless(Type type) => type.IsAssignableTo(typeof(IRoomTable))
        || type.IsAssignableTo(typeof(ILogger))
        || type == typeof(IRooms)
        || (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IOptions<>));
}
