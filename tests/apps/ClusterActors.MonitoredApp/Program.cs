using ClusterActors;
using ClusterActors.MonitoredApp;
using ClusterActors.Rooms;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;

var builder = WebApplication.CreateBuilder(args);
builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning);
builder.Services.AddSignalR().AddClusterActors();
builder.Services.AddClusterActorsPostgreSql(builder.Configuration.GetConnectionString("Fleet")!);
builder.Services.AddHealthChecks().AddClusterActors();
builder.Services.AddRoom<ReceiptRoom>().AddRoomProjection<CartRoom, CartRows>().AddRoomJob<ChargeJob>().AddFleetSchedule<Cleanup>("0 3 * * *");
builder.Services.AddOpenTelemetry()
    .ConfigureResource(resource => resource.AddService("shop", serviceInstanceId: builder.Configuration["ClusterActors:node"]))
    .WithMetrics(metrics => metrics
        .AddMeter("ClusterActors", "System.Runtime")
        .AddPrometheusExporter(exporter => exporter.ResourceConstantLabels = name => name == "service.instance.id"));

var app = builder.Build();
app.MapHub<ShopHub>("/shop");
app.MapHealthChecks("/health");
app.MapPrometheusScrapingEndpoint();
app.Run();
