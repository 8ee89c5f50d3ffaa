using Chat;
using ClusterActors;
using ClusterActors.Rooms;
using OpenTelemetry;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSignalR().AddClusterActors();
builder.Services.AddRoom<ChatRoom>();

// Optional. An Aspire app host sets this variable, and shows what the application exports.
if (builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] is not null)
{
    builder.Services.AddOpenTelemetry()
        .WithMetrics(metrics => metrics.AddMeter("ClusterActors", "Microsoft.AspNetCore.Http.Connections"))
        .WithTracing(tracing => tracing.AddSource("ClusterActors.*", "Microsoft.AspNetCore.SignalR.Server"))
        .UseOtlpExporter();
}

var app = builder.Build();
app.UseFileServer();
app.MapHub<ChatHub>("/chat", options => options.AllowStatefulReconnects = true);
app.Run();
