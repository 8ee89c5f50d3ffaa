using System.Collections.Frozen;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Json;

namespace ClusterActors.Rooms.Types;

/// <summary>Everything that is derived from the code of a worker's room classes. It is immutable, so instances in one process can share it.</summary>
internal sealed class RoomCatalog
{
    /// <exception cref="InvalidOperationException">A room's constructor or types cannot be used.</exception>
    public RoomCatalog(RoomOptions options, IReadOnlyCollection<RoomClass> classes)
    {
        options.Json.MakeReadOnly(populateMissingResolver: true);
        Json = new RoomJson(options.Json, classes);
        Published = new PublishedJson(options, Json.Contracts);
        CodeByName = classes.ToFrozenDictionary(room => room.Name, room => new RoomCode(room, Json), StringComparer.Ordinal);
    }

    public RoomJson Json { get; }

    public PublishedJson Published { get; }

    public FrozenDictionary<string, RoomCode> CodeByName { get; }
}
