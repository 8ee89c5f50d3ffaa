using System.Reflection;
using ClusterActors.Rooms.Json;

namespace ClusterActors.Rooms.Types;

/// <summary>Runs the <see cref="IRoomView{TView}.View"/> of a room type.</summary>
/// <param name="type">The type of the view.</param>
internal sealed class ViewMethod(Type type)
{
    private readonly Func<Room, string?, PublishedJson, byte[]> _write = typeof(ViewMethod)
        .GetMethod(nameof(WriteAs), BindingFlags.NonPublic | BindingFlags.Static)!
        .MakeGenericMethod(type)
        .CreateDelegate<Func<Room, string?, PublishedJson, byte[]>>();

    public Type Type => type;

    /// <summary>Returns a viewer's view as JSON. It throws what the room's code throws.</summary>
    public byte[] Write(Room room, string? viewer, PublishedJson json) => _write(room, viewer, json);

    private static byte[] WriteAs<TView>(Room room, string? viewer, PublishedJson json) => json.WriteView(((IRoomView<TView>)room).View(viewer));
}
