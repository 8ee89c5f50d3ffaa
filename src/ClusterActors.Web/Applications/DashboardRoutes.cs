using System.Diagnostics;
using ClusterActors.Actors;
using ClusterActors.Core;
using ClusterActors.Core.Hosting;
using ClusterActors.Protocol.Access;
using ClusterActors.Web.Api;
using ClusterActors.Web.Http;
using ClusterActors.Web.Page;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterActors.Web.Applications;

/// <summary>The page and the API of the HTTP port, for a dashboard in an application.</summary>
internal static class DashboardRoutes
{
    // Only a new request shows that the user has signed out of the application, or has lost a right.
    private static readonly TimeSpan LoginCheckInterval = TimeSpan.FromSeconds(10);

    /// <summary>Starts to watch the fleet until the application stops. Returns a router for paths below the dashboard's prefix.</summary>
    public static RequestDelegate Start(IServiceProvider application)
    {
        var node = NodeRegistration.NodeOf(application);

        // The server waits for open requests before the node stops, so the event streams must end first.
        var stop = application.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        var (managers, history, access) = (ManagerPool.Of(node), new HistoryRecorder(node.Time), new AccessRules { AnonymousScope = AccessScope.Operator });
        var stream = new FleetStream(managers, access, node.Time) { MaxDuration = LoginCheckInterval };
        node.System.StartVital(HistoryActor.Props(history));
        var polling = Task.WhenAll(stream.RunAsync(stop), history.RunAsync(managers, stop));

        // With the application's container, these routes would appear among its own endpoints.
        var services = new ServiceCollection()
            .AddSingleton(application.GetRequiredService<ILoggerFactory>())
            .AddSingleton(typeof(ILogger<>), typeof(Logger<>))
            .AddSingleton(_ => new DiagnosticListener("ClusterActors.Dashboard"))
            .AddMetrics()
            .AddRoutingCore()
            .BuildServiceProvider();
        node.System.OnStop(StopStage.Last, "dashboard", async () =>
        {
            if (stop.IsCancellationRequested)
                await polling.ConfigureAwait(false);
            await managers.DisposeAsync().ConfigureAwait(false);
            await services.DisposeAsync().ConfigureAwait(false);
        });
        return new ApplicationBuilder(services).UseRouting().UseEndpoints(routes =>
        {
            routes.MapSession(WebIdentity.Of(node.Settings) with { IsApplication = node.Settings.Ports.Count == 0 });
            WebServer.MapFleet(routes, managers, access, node, history, stream, stop);
            OpenApiDocument.Map(routes, sessions: null);
            routes.MapPage();
        }).Build();
    }
}
