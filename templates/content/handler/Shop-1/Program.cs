using ClusterActors.Actors;
using Microsoft.Extensions.Hosting;
using Shop_1;

// Runs a node. Settings come from appsettings.json or the command line: --ClusterActors:port:0=9091
var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddClusterActors<Greeter>(builder.Configuration);
await builder.Build().RunAsync();
