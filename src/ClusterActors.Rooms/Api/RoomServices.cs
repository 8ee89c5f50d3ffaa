using ClusterActors.Actors.Rooms;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ClusterActors.Rooms;

/// <summary>Registers rooms with a container.</summary>
public static class RoomServices
{
    /// <summary>Registers a room type, and <see cref="IRooms"/>. Register the same types on every worker of the fleet.</summary>
    /// <typeparam name="TRoom">The room's class. Each object gets a scope of its own for its constructor's services.</typeparam>
    /// <param name="services">The services of the host, or those passed to the <c>ConfigureServices</c> of a loaded assembly.</param>
    /// <exception cref="ArgumentException">The class is not a valid room, or another class has the same name.</exception>
    public static IServiceCollection AddRoom<TRoom>(this IServiceCollection services)
        where TRoom : Room
    {
        ArgumentNullException.ThrowIfNull(services);
        var room = RoomClass.Of(typeof(TRoom));
        var namesake = services
            .Where(service => service.ServiceType == typeof(RoomClass))
            .Select(service => (RoomClass)service.ImplementationInstance!)
            .FirstOrDefault(other => other.Name == room.Name);
        if (namesake is null)
            services.AddSingleton(room);
        else if (namesake.Type != room.Type)
            throw new ArgumentException($"{namesake.Type.FullName} and {room.Type.FullName} are both named [Room(\"{room.Name}\")]. Rename one of them.");
        services.AddOptions();
        services.TryAddSingleton<RoomRuntime>();
        services.TryAddSingleton<IRooms>(provider => provider.GetRequiredService<RoomRuntime>());
        return services;
    }
}
