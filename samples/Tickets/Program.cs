using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using ClusterActors;
using ClusterActors.Actors;
using Microsoft.Extensions.Hosting;
using Tickets;

// Runs your own Akka.NET actors on the fleet's cluster. There are no Akka ports, seed nodes or roles to configure.
var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddClusterActors<TicketHandler>(builder.Configuration);
builder.Services.AddFleetActors(akka => akka
    .WithSingleton<Board>("board", (_, _, resolver) => resolver.Props<Board>())
    .WithShardRegion<Desk>(
        "desks",
        (_, _, resolver) => name => resolver.Props<Desk>(name),
        HashCodeMessageExtractor.Create(maxNumberOfShards: 32, message => (message as TakeTicket)?.Desk),
        new ShardOptions()));
await builder.Build().RunAsync();
