using ClusterActors.Actors.Rooms;
using ClusterActors.SignalR.Connections;
using ClusterActors.SignalR.Telemetry;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ClusterActors.SignalR;

/// <summary>Adds the filters of this package, outside all those of the application, so that these see what they would see without it.</summary>
internal sealed class HubFilters(IServiceProvider services) : IConfigureOptions<HubOptions>
{
    /// <summary>Options are configured in the order of their registration, and the first filter is the outermost. Call it once.</summary>
    public static void AddTo(IServiceCollection services) => services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<HubOptions>, HubFilters>());

    public void Configure(HubOptions options)
    {
        var hasRooms = services.GetServices<RoomClass>().Any();
        options.AddFilter(new ConnectionCheck(hasRooms));
        options.AddFilter(new ConnectFailures());
        if (hasRooms)
            options.AddFilter(new RoomRefusals());
        options.AddFilter(new HubMeasurement());
    }
}
