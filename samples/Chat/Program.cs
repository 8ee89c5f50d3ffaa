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

// Without this header, a browser keeps showing the page that it has cached for this address.
app.UseFileServer(new FileServerOptions
{
    StaticFileOptions = { OnPrepareResponse = file => file.Context.Response.Headers.CacheControl = "no-cache" },
});
app.MapHub<ChatHub>("/chat", options => options.AllowStatefulReconnects = true);
app.Run();
