using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Reflection;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Records;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Types;

/// <summary>Everything that is derived from the code of a room class. It is immutable, and a <see cref="Hosting.HotReload"/> replaces it as a whole.</summary>
internal sealed class RoomCode
{
    /// <summary>Stands for a class that this worker does not have.</summary>
    public static readonly RoomCode None = new();

    public RoomCode(RoomClass room, RoomJson json)
    {
        NeedsServices = room.Type.GetConstructors().Any(constructor => constructor.GetParameters().Length > 0);
        HasRules = room.Type.IsAssignableTo(typeof(IRoomAccess));
        KnowsSubscribers = HasRules || Room.KnowsSubscribers(room.Type);
        IsStartedBySubscribers = Room.HasTimers(room.Type);
        MethodsByName = room.Calls.ToFrozenDictionary(call => call.Key, call => RoomMethod.Create(call.Key, call.Value, json), StringComparer.Ordinal);
        MethodsByCall = MethodsByName.Values.ToFrozenDictionary(method => method.Call.Contract.Type);
        Factory = ActivatorUtilities.CreateFactory(room.Type, []);
        State = new StateFormat(room, json);
        Tables = room.Tables;
        Rows = [.. room.Tables.Select(table => new RowFormat(room, table, json))];
        UntrackedField = QueryTracking.UntrackedFieldOf(room.Type);
        View = room.View is null ? null : new ViewMethod(room.Type, room.View);
        WatchOnlyIfExists = room.Type.GetCustomAttribute<RoomAttribute>() is { WatchOnlyIfExists: true };
    }

    private RoomCode()
    {
    }

    public ObjectFactory? Factory { get; }

    public StateFormat? State { get; }

    public ViewMethod? View { get; }

    public IReadOnlyList<TableField> Tables { get; } = [];

    /// <summary>The format of each of the <see cref="Tables"/>.</summary>
    public ImmutableArray<RowFormat> Rows { get; } = [];

    /// <summary>A field that can change, so that watched queries run after each turn; <see langword="null"/> if there is none.</summary>
    public string? UntrackedField { get; }

    /// <summary>Walks the variables that the predicates of watched queries capture.</summary>
    public FieldWalks Closures => field ??= new(followsDelegates: true);

    public bool WatchOnlyIfExists { get; }

    public bool NeedsServices { get; }

    public bool HasRules { get; }

    public bool KnowsSubscribers { get; }

    public bool IsStartedBySubscribers { get; }

    public FrozenDictionary<string, RoomMethod> MethodsByName { get; } = FrozenDictionary<string, RoomMethod>.Empty;

    public FrozenDictionary<Type, RoomMethod> MethodsByCall { get; } = FrozenDictionary<Type, RoomMethod>.Empty;
}
