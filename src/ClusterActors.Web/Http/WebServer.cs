using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ClusterActors.Core.Certificates;
using ClusterActors.Core.Hosting;
using ClusterActors.Web.Api;
using ClusterActors.Web.Health;
using ClusterActors.Web.Metrics;
using ClusterActors.Web.Page;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterActors.Web.Http;

/// <summary>Runs Kestrel with all routes of the HTTP port.</summary>
internal static class WebServer
{
    /// <summary>The maximum number of open connections.</summary>
    public const int MaxConnections = 1000;

    /// <summary>The maximum size of a request body, except in the push API.</summary>
    public const int MaxBodyBytes = 64 * 1024;

    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(1);

    /// <summary>Serves until <paramref name="stop"/> is canceled. Without <paramref name="tls"/> it serves plain HTTP.</summary>
    public static async Task RunAsync(WebOptions options, ClaimedListener listener, PortTls? tls, ILoggerProvider log, CancellationToken stop)
    {
        // An empty builder ignores the files and environment variables that are meant for other ASP.NET Core programs.
        var builder = WebApplication.CreateEmptyBuilder(
            new WebApplicationOptions { ApplicationName = "ClusterActors", ContentRootPath = AppContext.BaseDirectory });
        builder.Logging.AddProvider(log);
        var slots = new ConnectionSlots(MaxConnections, options.Evicted);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => Configure(kestrel, listener, slots, tls));
        builder.Services
            .AddSingleton<IConnectionListenerFactory>(listener)
            .AddSingleton<IHostLifetime, NoLifetime>()
            .Configure<HostOptions>(host => host.ShutdownTimeout = StopLimit)
            .AddRoutingCore();
        await using var app = builder.Build();
        var sessions = new Sessions(options.Time, options.Identity.Node);
        var guard = new Guard(options.Access, options.Names, sessions, options.Time, options.Refused);
        app.Use(slots.TrackAsync);
        if (options.Proxies is { } proxies)
            app.UseProxyHeaders(proxies);
        app.Use((context, next) => guard.InvokeAsync(context, () => next(context)));
        app.MapHealth(options.Node);
        var stream = new FleetStream(options.Managers, options.Access, options.Time);
        MapApi(app, options, guard, sessions, stream, stop);
        options.Ticket?.Map(app, sessions);
        if (options.Node is { } node)
            app.MapMetrics(node);
        app.MapPage();
        await app.StartAsync(stop).ConfigureAwait(false);
        await Task.WhenAll(stream.RunAsync(stop), options.History.RunAsync(options.Managers, stop)).ConfigureAwait(false);
        await app.StopAsync(CancellationToken.None).ConfigureAwait(false);
    }

    public static void MapApi(IEndpointRouteBuilder routes, WebOptions options, Guard guard, Sessions sessions, FleetStream stream, CancellationToken stop)
    {
        routes.MapSession(options, guard, sessions);
        MapFleet(routes, options.Managers, options.Access, options.Node, options.History, stream, stop);
        OpenApiDocument.Map(routes, sessions);
    }

    /// <summary>Maps the routes of the API that do not depend on how the caller signs in.</summary>
    public static void MapFleet(
        IEndpointRouteBuilder routes,
        ManagerPool managers,
        AccessRules access,
        NodeContext? node,
        HistoryRecorder history,
        FleetStream stream,
        CancellationToken stop)
    {
        new ApiEndpoints(managers, access).Map(routes);
        new PushEndpoints(managers, node).Map(routes);
        routes.MapLog(node);
        history.Map(routes);
        stream.Map(routes, stop);
        new DataEndpoint(managers).Map(routes, stop);
        var rooms = new RoomRequests(managers, node);
        routes.MapRooms(rooms, node?.Settings.Node);
        new JobEndpoints(rooms).Map(routes);
        new ProjectionEndpoints(rooms).Map(routes);
        new ActivityEndpoint(managers, node).Map(routes);
    }

    private static void Configure(KestrelServerOptions kestrel, ClaimedListener listener, ConnectionSlots slots, PortTls? tls)
    {
        kestrel.AddServerHeader = false;
        kestrel.Limits.MaxRequestBodySize = MaxBodyBytes;
        kestrel.Listen(listener.EndPoint, open =>
        {
            open.Protocols = tls is null ? HttpProtocols.Http1 : HttpProtocols.Http1AndHttp2;
            open.Use(next => connection => slots.HoldAsync(connection, next));
            if (tls is not null)
                Encrypt(open, tls);
        });
    }

    private static void Encrypt(ListenOptions open, PortTls tls) => open.UseHttps(
        (_, _, _, _) => ValueTask.FromResult(new SslServerAuthenticationOptions
        {
            ServerCertificateContext = tls.Current.Role.Certificate,
            CertificateChainPolicy = new X509ChainPolicy { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck },
            EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
        }),
        state: null!);
}

/// <summary>A lifetime that ignores signals. The program or the application's host handles them.</summary>
internal sealed class NoLifetime : IHostLifetime
{
    /// <inheritdoc/>
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
