using System.Diagnostics.CodeAnalysis;

namespace ClusterActors.Rooms;

/// <summary>A room's state after a save, or its deletion.</summary>
/// <remarks>The version is based on the time, and can rise without a change, as in a rebuild. It keeps rising if a clock is set back.</remarks>
/// <typeparam name="TState">The type of the state.</typeparam>
/// <param name="Id">The room's id.</param>
/// <param name="Version">Rises with each change of the room, also across deletions and restores. It is positive, below 2^53, and has gaps.</param>
/// <param name="IsDeleted">Whether the room has been deleted. A room that has never saved a state can also arrive as deleted.</param>
/// <param name="State">A copy of the state, after its migrations. It is the default if the room has been deleted.</param>
public sealed record SavedRoom<TState>(
    string Id, long Version, [property: MemberNotNullWhen(false, nameof(SavedRoom<>.State))] bool IsDeleted, TState? State);

/// <summary>Copies the states of one room type to a database or a search index.</summary>
/// <remarks>
/// Each call gets its own scope and its own object. Calls run concurrently, on every worker. Projections do not wait for each other.
/// A delivery has no history, and runs none of the room's code except its migrations. A renamed class receives all rooms again.
/// </remarks>
/// <typeparam name="TState">The type of the rooms' state.</typeparam>
public interface IRoomProjection<TState>
{
    /// <summary>Writes the newest states of some rooms. If it throws, the rooms are delivered again, in smaller batches.</summary>
    /// <remarks>A state can arrive twice, or after a newer one. Write a row only if <see cref="SavedRoom{TState}.Version"/> is higher than the row's.</remarks>
    /// <param name="rooms">One to 256 different rooms, ordered by id.</param>
    /// <param name="cancel">Is cancelled after <see cref="RoomOptions.CallTimeout"/>, and when the worker stops.</param>
    Task ApplyAsync(IReadOnlyList<SavedRoom<TState>> rooms, CancellationToken cancel);

    /// <summary>Removes the rows of rooms that have vanished in a restore, or during a rollback. By default it does nothing.</summary>
    /// <remarks>
    /// It is called when all existing rooms have been delivered after a rebuild, an import or a release without the projection, unless
    /// the fleet has no rooms. If it throws, it is called again.
    /// </remarks>
    /// <param name="version">Every room that exists has been delivered with this version or a higher one.</param>
    /// <param name="cancel">Is cancelled after <see cref="RoomOptions.CallTimeout"/>, and when the worker stops.</param>
    Task RemoveMissingAsync(long version, CancellationToken cancel) => Task.CompletedTask;
}
