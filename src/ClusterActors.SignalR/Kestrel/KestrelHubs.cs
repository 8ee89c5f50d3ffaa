using System.Collections.Concurrent;
using ClusterActors.SignalR.Delivery;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Kestrel;

/// <summary>A path of a hub, in the form that identifies it in the fleet.</summary>
internal sealed record HubPath(Type Hub, string Path);

/// <summary>The hubs whose connections the application's own server holds. That is Kestrel, unless it runs in IIS or a test. Thread-safe.</summary>
internal sealed class KestrelHubs(IServiceProvider services, IEnumerable<HubPath> named)
{
    private readonly ConcurrentDictionary<Type, Lazy<FleetHub>> _hubs = new();
    private readonly TaskCompletionSource _mapped = new();
    private volatile HubPath[] _paths = [.. named];

    public IEnumerable<string> Paths => _paths.Select(each => each.Path).Distinct();

    /// <summary>Returns a path as <see cref="HubMap"/> would. Group names rely on it having no spaces.</summary>
    public static string Normalize(string path) => HubMap.Normalize(path.TrimStart('~')).Replace(" ", "%20", StringComparison.Ordinal);

    public FleetHub Of<THub>()
        where THub : Hub => _hubs.GetOrAdd(typeof(THub), _ => new(Create<THub>)).Value;

    /// <summary>Returns the hub at a path, or null if there is none. Mapping a hub creates its lifetime manager, so it is known.</summary>
    public FleetHub? Find(string path) =>
        Array.Find(_paths, each => each.Path == Normalize(path)) is { } found ? _hubs.GetValueOrDefault(found.Hub)?.Value : null;

    /// <summary>Calls back once the application's endpoints are known. That is before its server accepts a connection.</summary>
    public void WhenMapped(Action callback) => _mapped.Task.ContinueWith(_ => callback(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    /// <summary>Lists the hubs among the application's endpoints, in the order in which they were mapped.</summary>
    public HubPath[] ReadEndpoints()
    {
        HubPath[] mapped =
        [
            .. from endpoint in services.GetService<EndpointDataSource>()?.Endpoints.OfType<RouteEndpoint>() ?? []
               let hub = endpoint.Metadata.GetMetadata<HubMetadata>()
               where hub is not null && endpoint.Metadata.GetMetadata<NegotiateMetadata>() is null
               select new HubPath(hub.HubType, Normalize(endpoint.RoutePattern.RawText ?? "")),
        ];
        _paths = [.. named, .. mapped];
        return mapped;
    }

    /// <summary>Releases what waits for the endpoints.</summary>
    public void CompleteMapping() => _mapped.TrySetResult();

    private FleetHub Create<THub>()
        where THub : Hub
    {
        var hub = FleetHub.Create<THub>(() => PathOf(typeof(THub)), services);
        hub.WaitsForMembers = true;
        return hub;
    }

    // An application can add endpoints while it runs.
    private string PathOf(Type hub) => (Array.Find(_paths, each => each.Hub == hub) ?? Array.Find(ReadEndpoints(), each => each.Hub == hub))?.Path
        ?? throw new InvalidOperationException(
            $"This application does not map the hub {hub.Name}, so its path in the fleet is unknown. Call app.MapHub<{hub.Name}>(\"/path\"), or "
            + $"AddSignalR().AddClusterActors().AddHubPath<{hub.Name}>(\"/path\") with the path that the other instances use.");
}
