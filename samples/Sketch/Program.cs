using ClusterActors.Actors;
using ClusterActors.Rooms;
using Microsoft.Extensions.Hosting;
using Sketch;

// Runs a worker that is also a manager. Pass --environment=second to add a second worker to the fleet.
var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddClusterActors<SketchHandler>(builder.Configuration);
builder.Services.AddRoom<SketchRoom>();
await builder.Build().RunAsync();
