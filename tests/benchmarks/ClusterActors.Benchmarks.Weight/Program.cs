// One web application with a hub. --with=plain leaves ClusterActors out, --with=hubs adds it, and --with=rooms adds a room type too.
// --fleet=CONNECTION_STRING runs it on PostgreSQL. It prints "healthy" as soon as its health checks pass.
using ClusterActors.Benchmarks.Weight;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Diagnostics.HealthChecks;

var builder = WebApplication.CreateBuilder(args);
builder.Logging.AddFilter("Microsoft", LogLevel.Warning).AddFilter("Microsoft.Extensions.Diagnostics.HealthChecks", LogLevel.None);
builder.Services.AddSignalR();
builder.Services.AddHealthChecks();
var with = builder.Configuration["with"];
if (with != "plain")
    Fleet.Add(builder.Services, hasRooms: with == "rooms", builder.Configuration["fleet"]);

var app = builder.Build();
app.MapHub<ChatHub>("/hub");
app.MapGet("/say/{id}", (string id, IHubContext<ChatHub> hub) => hub.Clients.All.SendAsync("said", id));
if (with == "rooms")
    Fleet.Map(app);
await app.StartAsync();

var health = app.Services.GetRequiredService<HealthCheckService>();
while ((await health.CheckHealthAsync()).Status != HealthStatus.Healthy)
    await Task.Delay(10);
Console.WriteLine("healthy");
await app.WaitForShutdownAsync();
