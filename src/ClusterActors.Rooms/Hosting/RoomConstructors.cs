using ClusterActors.Core.Hosting;
using ClusterActors.Core.Telemetry;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Turns;

namespace ClusterActors.Rooms.Hosting;

/// <summary>Keeps a room from holding a scoped service, such as a unit of work, across its calls.</summary>
internal static class RoomConstructors
{
    /// <exception cref="InvalidOperationException">A constructor takes a scoped service, directly or through other services.</exception>
    public static void Check(IEnumerable<RoomClass> classes, IServiceProvider services)
    {
        var problems = classes.SelectMany(room => ScopedDependencies.Find(room.Type, services))
            .Where(path => !RoomScope.IsReadOnly(path[^1])).Select(path =>
            $"The constructor of the room {TypeNames.Of(path[0])} takes a scoped service ({string.Join(" -> ", path.Select(TypeNames.Of))}). "
            + "It would keep the changes of a refused call, and the next call would save them. "
            + $"Remove the parameter, and use CallServices.GetRequiredService<{TypeNames.Of(path[1])}>() in each call.");
        if (string.Join(' ', problems) is { Length: > 0 } message)
            throw new InvalidOperationException(message);
    }
}
