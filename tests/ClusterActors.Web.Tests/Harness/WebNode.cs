using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Akka.Actor;
using Akka.Hosting;
using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.Client;
using ClusterActors.Core.Hosting;
using ClusterActors.Protocol.Access;
using ClusterActors.TestRooms;
using ClusterActors.TestSupport;
using ClusterActors.Web.Api;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.Web.Tests.Harness;

/// <summary>A node in this process with its http port, on free ports of loopback, and a client of that port.</summary>
internal sealed class WebNode : IAsyncDisposable
{
    private readonly TemporaryFiles _files;
    private readonly IHost _host;

    private WebNode(TemporaryFiles files, IHost host, Uri address, HttpMessageHandler? handler)
    {
        _files = files;
        _host = host;
        Client = handler is null ? new HttpClient() : new HttpClient(handler);
        Client.BaseAddress = address;
        Client.Timeout = Eventually.Limit;
    }

    /// <summary>A client that sends nothing but what it is told to.</summary>
    public HttpClient Client { get; }

    public ActorSystem System => _host.Services.GetRequiredService<ActorSystem>();

    /// <summary>The warnings and errors that the node has logged since its HTTP port opened.</summary>
    public ConcurrentQueue<string> Warnings { get; private init; } = [];

    /// <summary>A manager that serves clients too, called node-1.</summary>
    /// <param name="settings"><c>key=value</c>.</param>
    public static Task<WebNode> StartAsync(params string[] settings) => StartAsync(null, settings);

    /// <summary>A standalone node with counter rooms.</summary>
    public static Task<WebNode> StartWithRoomsAsync() => StartAsync(
        "clustersSwitch=0", "fleetStore.partitions=1", "store.reserve=0", $"worker.handler=\"{typeof(CounterHandler).FullName}, ClusterActors.TestRooms\"");

    /// <param name="prepare">Writes files, and gives the settings that name them.</param>
    /// <param name="settings"><c>key=value</c>.</param>
    /// <param name="handler">Of the client.</param>
    public static async Task<WebNode> StartAsync(Func<TemporaryFiles, IEnumerable<string>>? prepare, IEnumerable<string> settings, HttpMessageHandler? handler = null)
    {
        var files = new TemporaryFiles();
        var cluster = FreePort.Next().ToString(CultureInfo.InvariantCulture);
        string[] all =
        [
            "node=node-1", "port=0", "akkaMember=off", $"clustersPort={cluster}", $"clustersServer=127.0.0.1:{cluster}", "http.port=0", "worker.handler=echo",
            $"dataDirectory=\"{files.Root}\"", "store.segmentSize=4MiB", "akka.stdout-loglevel=OFF", "akka.loglevel=WARNING", "akka.loggers=[]",
            .. prepare?.Invoke(files) ?? [], .. settings,
        ];
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddAkka("web", akka => akka.AddClusterActors(ConfigurationLoader.Load(null, all)).AddClusterActorsHttp());
        var host = builder.Build();
        await host.StartAsync().WaitAsync(Eventually.Limit);
        var address = await HttpPort.AddressIn(host.Services.GetRequiredService<ActorSystem>()).WaitAsync(Eventually.Limit);
        return new WebNode(files, host, address!, handler) { Warnings = WarningRecorder.Start(host.Services.GetRequiredService<ActorSystem>()) };
    }

    /// <summary>What the port answers below /api, as <c>GET /api/v1/fleet</c>, in order.</summary>
    public static IEnumerable<string> ApiRoutes()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore();
        builder.Services.AddRoutingCore();
        IEndpointRouteBuilder routes = builder.Build();
        var rules = new AccessRules { AnonymousScope = AccessScope.Operator };
        var plan = new WebOptions
        {
            Access = rules,
            Names = new HostNames(null),
            Managers = new ManagerPool([], new ClientSettings(), TimeProvider.System),
            History = new HistoryRecorder(TimeProvider.System),
            Identity = new WebIdentity("", 0),
            Time = TimeProvider.System,
            Refused = (_, _) => { },
            Evicted = _ => { },
        };
        var sessions = new Sessions(TimeProvider.System, "");
        WebServer.MapApi(routes, plan, new Guard(rules, plan.Names, sessions, plan.Time, plan.Refused), sessions, new FleetStream(plan.Managers, rules, plan.Time), default);
        return routes.DataSources.SelectMany(source => source.Endpoints).OfType<RouteEndpoint>()
            .SelectMany(endpoint => (endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? [])
                .Where(method => method != "HEAD").Select(method => $"{method} {endpoint.RoutePattern.RawText}"))
            .Order(StringComparer.Ordinal);
    }

    /// <summary>The port of its clients.</summary>
    public async Task<int> BusinessPortAsync() => (await NodeContext.In(System)!.Startup.Ready).BusinessPorts[0];

    /// <summary>Asks, with headers as <c>Name: value</c>.</summary>
    public async Task<HttpResponseMessage> SendAsync(string method, string path, string? json = null, params string[] headers)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        if (json is not null)
            request.Content = new StringContent(json, Encoding.UTF8, "application/json");
        foreach (var header in headers)
            request.Headers.TryAddWithoutValidation(header[..header.IndexOf(':', StringComparison.Ordinal)], header[(header.IndexOf(':', StringComparison.Ordinal) + 2)..]);
        return await Client.SendAsync(request);
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _host.StopAsync().WaitAsync(Eventually.Limit);
        _host.Dispose();
        _files.Dispose();
    }
}
