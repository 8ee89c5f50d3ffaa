using System.Diagnostics.CodeAnalysis;
using ClusterActors.Rooms.Projections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ClusterActors.Rooms;

/// <summary>A room's state after a save, or its deletion.</summary>
/// <typeparam name="TState">The type of the state.</typeparam>
/// <param name="Id">The room's id.</param>
/// <param name="Version">Rises with each change of the room, also across deletions and restores. It is positive, below 2^53, and has gaps.</param>
/// <param name="IsDeleted">Whether the room has been deleted.</param>
/// <param name="State">A copy of the state, after its migrations. It is the default if the room has been deleted.</param>
public sealed record SavedRoom<TState>(
    string Id, long Version, [property: MemberNotNullWhen(false, nameof(SavedRoom<>.State))] bool IsDeleted, TState? State);

/// <summary>Copies the states of one room type to a database or a search index.</summary>
/// <remarks>Each call gets its own scope and its own object. Calls run concurrently, on every worker.</remarks>
/// <typeparam name="TState">The type of the rooms' state.</typeparam>
public interface IRoomProjection<TState>
{
    /// <summary>Writes the newest states of some rooms. If it throws, the rooms are delivered again, in smaller batches.</summary>
    /// <remarks>A state can arrive twice, or after a newer one. Write a row only if <see cref="SavedRoom{TState}.Version"/> is higher than the row's.</remarks>
    /// <param name="rooms">One to 256 different rooms, ordered by id.</param>
    /// <param name="cancel">Is cancelled after <see cref="RoomOptions.CallTimeout"/>, and when the worker stops.</param>
    Task ApplyAsync(IReadOnlyList<SavedRoom<TState>> rooms, CancellationToken cancel);

    /// <summary>Removes the rows of rooms that have vanished without a deletion, as in a restore. By default it does nothing.</summary>
    /// <remarks>
    /// It is called when all existing rooms have been delivered after a rebuild, an import or a release without the projection. It is not called
    /// when a fleet first runs the projection, or has no rooms. If it throws, it is called again.
    /// </remarks>
    /// <param name="version">Every room that exists has been delivered with this version or a higher one.</param>
    /// <param name="cancel">Is cancelled after <see cref="RoomOptions.CallTimeout"/>, and when the worker stops.</param>
    Task RemoveMissingAsync(long version, CancellationToken cancel) => Task.CompletedTask;
}

/// <summary>Registers projections with a container.</summary>
public static class RoomProjectionServices
{
    /// <summary>Registers a room type with a projection, which receives the existing rooms and every later change. Register it on every worker.</summary>
    /// <typeparam name="TRoom">The room's class. It can have several projections.</typeparam>
    /// <typeparam name="TProjection">A class that implements <see cref="IRoomProjection{TState}"/>. Its constructor can take any service.</typeparam>
    /// <param name="services">The services to which you add the rooms.</param>
    /// <exception cref="ArgumentException">The class is not a projection of that room's state, or another projection of the room has its name.</exception>
    public static IServiceCollection AddRoomProjection<TRoom, TProjection>(this IServiceCollection services)
        where TRoom : Room
        where TProjection : class
    {
        ArgumentNullException.ThrowIfNull(services);
        var projection = ProjectionClass.Of(typeof(TRoom), typeof(TProjection));
        var namesake = services.AddRoom<TRoom>()
            .Where(service => service.ServiceType == typeof(ProjectionClass))
            .Select(service => (ProjectionClass)service.ImplementationInstance!)
            .FirstOrDefault(other => other.Name == projection.Name);
        if (namesake is null)
            services.AddSingleton(projection);
        else if (namesake.Type != projection.Type)
            throw new ArgumentException($"The projections {namesake.Type} and {projection.Type} are both named {projection.Name}. Rename one of the classes.");
        services.TryAddScoped<TProjection>();
        return services;
    }
}
