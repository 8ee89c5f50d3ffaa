using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ClusterActors.Actors.Gateway.Certificates;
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

/// <summary>ASP.NET Core's Kestrel with everything that is served over http.</summary>
internal static class WebServer
{
    /// <summary>The maximum number of open connections.</summary>
    public const int MaxConnections = 1000;

    private const int MaxBodyBytes = 64 * 1024;
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(1);

    /// <summary>Serves until it is told to stop.</summary>
    /// <param name="plan">What is served.</param>
    /// <param name="listener">The open port.</param>
    /// <param name="tls">How it is encrypted; <see langword="null"/>: not at all.</param>
    /// <param name="log">Takes warnings.</param>
    /// <param name="stop">Ends it.</param>
    public static async Task RunAsync(WebPlan plan, ClaimedListener listener, PortTls? tls, ILoggerProvider log, CancellationToken stop)
    {
        // Empty: files and environment variables that are meant for other programs must not change a node.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ApplicationName = "ClusterActors", ContentRootPath = AppContext.BaseDirectory });
        builder.Logging.AddProvider(log);
        var slots = new ConnectionSlots(MaxConnections, plan.Evicted);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => Configure(kestrel, listener, slots, tls));
        builder.Services
            .AddSingleton<IConnectionListenerFactory>(listener)
            .AddSingleton<IHostLifetime, NoLifetime>()
            .Configure<HostOptions>(host => host.ShutdownTimeout = StopLimit)
            .AddRoutingCore();
        await using var app = builder.Build();
        var sessions = new Sessions(plan.Time, plan.Identity.Node);
        var guard = new Guard(plan.Access, plan.Names, sessions, plan.Time, plan.Refused);
        app.Use(slots.TrackAsync);
        if (plan.Proxies is { } proxies)
            app.UseProxyHeaders(proxies);
        app.Use((context, next) => guard.InvokeAsync(context, () => next(context)));
        app.MapHealth(plan.Node);
        var stream = new FleetStream(plan.Managers, plan.Access, plan.Time);
        MapApi(app, plan, guard, sessions, stream, stop);
        plan.Ticket?.Map(app, sessions);
        if (plan.Node is { } node)
            app.MapMetrics(node);
        app.MapPage();
        await app.StartAsync(stop).ConfigureAwait(false);
        await Task.WhenAll(stream.RunAsync(stop), plan.History.RunAsync(plan.Managers, stop)).ConfigureAwait(false);
        await app.StopAsync(CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Maps everything below <c>/api</c>.</summary>
    public static void MapApi(IEndpointRouteBuilder routes, WebPlan plan, Guard guard, Sessions sessions, FleetStream stream, CancellationToken stop)
    {
        routes.MapSession(plan, guard, sessions);
        new ApiEndpoints(plan.Managers, plan.Access).Map(routes);
        routes.MapLog(plan.Node);
        plan.History.Map(routes);
        stream.Map(routes, stop);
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

/// <summary>A host that listens to no signals: the program does that, or the host that the node runs in.</summary>
internal sealed class NoLifetime : IHostLifetime
{
    /// <inheritdoc/>
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
