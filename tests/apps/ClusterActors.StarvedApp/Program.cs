using ClusterActors;
using ClusterActors.Rooms;
using ClusterActors.StarvedApp;
using Microsoft.Extensions.Diagnostics.HealthChecks;

var settings = new ConfigurationBuilder().AddCommandLine(args).Build();
var running = new List<Task>();
foreach (var port in settings["Ports"]!.Split(','))
{
    var builder = WebApplication.CreateSlimBuilder([.. args, $"--urls=http://127.0.0.1:{port}", $"--ClusterActors:node=app-{port}"]);
    builder.Logging.AddSimpleConsole(console => (console.SingleLine, console.TimestampFormat) = (true, $"HH:mm:ss.fff 'app-{port}' "));
    builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning).AddFilter("Microsoft.Extensions.Diagnostics", LogLevel.None);
    builder.Services.AddClusterActors().AddRoom<CounterRoom>().AddClusterActorsPostgreSql(settings["Database"]!);
    builder.Services.AddHealthChecks().AddClusterActors();

    var app = builder.Build();
    app.MapPost("/health", async (HealthCheckService health) => (await health.CheckHealthAsync()).Entries["clusteractors"].Description ?? "ok");
    app.MapPost("/count/{room}", async (string room, IRooms rooms) =>
    {
        try
        {
            return $"{await rooms.Get<CounterRoom>(room).CallAsync(new Count())}";
        }
        catch (RoomException failure)
        {
            return failure.Message;
        }
    });
    await app.StartAsync();
    running.Add(app.WaitForShutdownAsync());
}

await Task.WhenAll(running);
