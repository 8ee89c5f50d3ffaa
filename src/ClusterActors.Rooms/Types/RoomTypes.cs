using System.Collections.Frozen;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Json;

namespace ClusterActors.Rooms.Types;

/// <summary>The room types of one worker, with the JSON contracts of their code. Thread-safe.</summary>
internal sealed class RoomTypes
{
    private readonly RoomOptions _options;
    private readonly FrozenDictionary<string, RoomType> _byName;
    private readonly FrozenDictionary<Type, RoomType> _byClass;
    private volatile RoomCatalog _catalog;

    public RoomTypes(RoomOptions options, IEnumerable<RoomClass> classes, RoomCatalog catalog)
    {
        _options = options;
        _catalog = catalog;
        _byName = classes.ToFrozenDictionary(room => room.Name, room => new RoomType(room, catalog.CodeByName[room.Name]), StringComparer.Ordinal);
        _byClass = _byName.Values.ToFrozenDictionary(type => type.Class);
    }

    public RoomJson Json => _catalog.Json;

    public PublishedJson Published => _catalog.Published;

    public IEnumerable<RoomType> All => _byName.Values;

    /// <summary>The rooms in this worker's memory.</summary>
    public IEnumerable<RoomKey> LiveRooms => All.SelectMany(type => type.Live.Select(room => new RoomKey(type.Name, room.Key)));

    public RoomType? Find(string name) => _byName.GetValueOrDefault(name);

    /// <exception cref="RoomException">The class is not registered.</exception>
    public RoomType Of(Type room) => _byClass.GetValueOrDefault(room) ?? throw new RoomException(
        RoomError.Unknown, $"The room {room.FullName} is not registered. Call services.AddRoom<{room.Name}>() in this application.");

    public LiveRoom? FindLive(RoomKey room) => _byName.TryGetValue(room.Type, out var type) && type.Live.TryGetValue(room.Id, out var live) ? live : null;

    public bool IsLive(RoomKey room) => FindLive(room) is not null;

    /// <summary>Inspects the classes again, and replaces every JSON contract. If that throws, nothing has changed.</summary>
    /// <param name="useJson">Replaces the contracts that are kept elsewhere. It can throw too.</param>
    public void Reload(Action<RoomJson> useJson)
    {
        var classes = All.ToDictionary(type => type, type => RoomClass.Of(type.Class));
        if (classes.FirstOrDefault(room => room.Value.Name != room.Key.Name).Key is { } renamed)
            throw new ArgumentException($"The room {renamed.Class.Name} has a new name, which needs a restart.");

        // A running room knows its tables by their positions.
        if (classes.FirstOrDefault(room => !TablesOf(room.Value.Tables).SequenceEqual(TablesOf(room.Key.Code.Tables))).Key is { } changed)
            throw new ArgumentException($"The room {changed.Class.Name} has other tables, which needs a restart.");
        var catalog = new RoomCatalog(_options, classes.Values);
        useJson(catalog.Json);
        _catalog = catalog;
        foreach (var type in All)
            type.Code = catalog.CodeByName[type.Name];

        static IEnumerable<(string, Type)> TablesOf(IEnumerable<TableField> tables) => tables.Select(table => (table.Name, table.Row));
    }
}
