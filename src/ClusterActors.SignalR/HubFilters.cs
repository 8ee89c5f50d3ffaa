using ClusterActors.RoomHubs;
using ClusterActors.Rooms.Classes;
using ClusterActors.SignalR.Connections;
using ClusterActors.SignalR.RoomHubs;
using ClusterActors.SignalR.Telemetry;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ClusterActors.SignalR;

/// <summary>Adds the filters of this package. Those that change an outcome are outside the application's, which therefore see no difference.</summary>
internal sealed class HubFilters(IServiceProvider services) : IConfigureOptions<HubOptions>
{
    /// <summary>Adds the innermost filter. It is generic, because each hub can have its own type of options with further filters.</summary>
    private sealed class Innermost<TOptions>(IServiceProvider services) : IPostConfigureOptions<TOptions>
        where TOptions : class
    {
        public void PostConfigure(string? name, TOptions options)
        {
            if (options is HubOptions hubs && services.GetServices<RoomClass>().Any())
                hubs.AddFilter(new RewordedFailure.Witness());
        }
    }

    /// <summary>Options are configured in the order of their registration, and the first filter is the outermost. Call it once.</summary>
    public static void AddTo(IServiceCollection services)
    {
        services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<HubOptions>, HubFilters>());
        services.AddScoped<RewordedFailure>().AddSingleton(typeof(IPostConfigureOptions<>), typeof(Innermost<>));
        OwnInvocations.AddTo(services);
        GuardedHandlers.AddTo(services);
    }

    public void Configure(HubOptions options)
    {
        var hasRooms = services.GetServices<RoomClass>().Any();
        options.AddFilter(new ConnectionCheck(hasRooms));
        options.AddFilter(new ConnectFailures());
        if (hasRooms)
        {
            options.AddFilter(new RoomHub.Version017());
            options.AddFilter(new PageOutcomes());
            options.AddFilter(new RoomRefusals());
        }

        options.AddFilter(new HubMeasurement());
        if (hasRooms)
            options.AddFilter(new FilteredMethods());
    }
}
