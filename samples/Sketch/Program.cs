using ClusterActors.Actors;
using Microsoft.Extensions.Hosting;
using Sketch;

// Runs a worker that is also a manager. Pass --environment=second to add a second worker to the fleet.
var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddClusterActors<SketchHandler>(builder.Configuration);
await builder.Build().RunAsync();
