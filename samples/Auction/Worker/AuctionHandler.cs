using ClusterActors.Rooms;
using ClusterActors.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace Auction.Worker;

/// <summary>The class that <c>worker.handler</c> names. Every worker calls <see cref="ConfigureServices"/> when it starts.</summary>
public sealed class AuctionHandler(IServiceProvider services) : HubHandler(services)
{
    public static void ConfigureServices(IServiceCollection services)
    {
        // appsettings.json names the issuer of the tokens.
        services.AddAuthentication().AddJwtBearer();
        services.AddHubHandler(hubs => hubs.MapHub<AuctionHub>("/auction"));
        services.AddRoom<AuctionRoom>();
    }
}
