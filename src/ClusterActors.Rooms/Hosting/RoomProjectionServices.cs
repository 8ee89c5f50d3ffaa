using ClusterActors.Rooms.Classes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ClusterActors.Rooms;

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
        {
            throw new ArgumentException(
                $"The projections {namesake.Type} and {projection.Type} are both named {projection.Name}. "
                + NameClash.Remedy(namesake.Type, projection.Type, "Rename one of the classes."));
        }

        services.TryAddScoped<TProjection>();
        return services;
    }
}
