using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterActors.LifeApp;

internal static class Program
{
    private static void Main(string[] arguments)
    {
        var builder = WebApplication.CreateBuilder(arguments);
        builder.Logging.AddSimpleConsole(console => (console.SingleLine, console.TimestampFormat) = (true, "HH:mm:ss.fff "));
        builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning);
        builder.Services.AddSignalR(hubs => hubs.ClientTimeoutInterval = TimeSpan.FromHours(1)).AddClusterActors();
        builder.Services.AddHealthChecks().AddClusterActors();
        LifeHandler.ConfigureServices(builder.Services);
        if (builder.Configuration.GetConnectionString("Fleet") is { } database)
            builder.Services.AddClusterActorsPostgreSql(database);

        var app = builder.Build();
        app.MapHub<LifeHub>("/life");
        app.MapHealthChecks("/readyz");
        app.Run();
    }
}
