using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Turns;

/// <summary>The user's object of a room, with the scope of its services. The turn that starts it creates both. Thread-safe.</summary>
/// <param name="context">The worker's rooms.</param>
/// <param name="type">The room type.</param>
/// <param name="id">The room's id.</param>
internal sealed class RoomObject(RoomContext context, RoomType type, string id)
{
    private Room? _room;
    private RoomScope? _scope;

    /// <summary>The object, from its creation until its end.</summary>
    public Room? Room => Volatile.Read(ref _room);

    /// <summary>Whether <see cref="EndAsync"/> would run any of the user's code.</summary>
    public bool NeedsEnd => Room is IDisposable or IAsyncDisposable || Volatile.Read(ref _scope) is not null;

    /// <inheritdoc cref="RoomScope.Scoped"/>
    public Type? ScopedService => Volatile.Read(ref _scope)?.Scoped;

    /// <summary>The calls to rooms of its last turn that has made any.</summary>
    public NestedCalls? LastCalls { get; set; }

    /// <summary>Its state after its last turn; <see langword="null"/> if that is not known, or cannot change in place.</summary>
    public StateSnapshot? Snapshot { get; set; }

    /// <summary>Its watched queries; <see langword="null"/> until there is one.</summary>
    public QueryRuns? Queries { get; set; }

    public SharedCollections Shared => field ??= new();

    public Room Create()
    {
        var scope = type.NeedsServices ? new RoomScope(context.Services) : null;
        Volatile.Write(ref _scope, scope);
        var room = type.Create(scope ?? context.Services);
        Volatile.Write(ref _room, room);
        return room;
    }

    /// <summary>Disposes of what has been created since the last call. That runs on the pool, because it may block. It never throws.</summary>
    public async Task EndAsync()
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            await using (Interlocked.Exchange(ref _scope, null))
                await RoomScope.EndAsync(Interlocked.Exchange(ref _room, null)).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            context.Monitor.Failed(type, id, "dispose", failure);
        }
    }
}
