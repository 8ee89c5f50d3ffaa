using System.Collections.Concurrent;
using ClusterActors.Actors;
using ClusterActors.SignalR.Delivery;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Kestrel;

/// <summary>A path of a hub, in the form that identifies it in the fleet.</summary>
internal sealed record HubPath(Type Hub, string Path);

/// <summary>The hubs whose connections the application's own server holds. That is Kestrel, unless it runs in IIS or a test. Thread-safe.</summary>
internal sealed class KestrelHubs(IServiceProvider services, IEnumerable<HubPath> named, HubMap ownTransport)
{
    private const string NegotiateSegment = "negotiate";

    private readonly ConcurrentDictionary<Type, Lazy<FleetHub>> _hubs = new();
    private readonly TaskCompletionSource _mapped = new();
    private volatile HubPath[] _paths = [.. named];

    public IEnumerable<string> Paths => _paths.Select(each => each.Path).Distinct();

    /// <summary>The path that identifies each hub in the fleet.</summary>
    private IEnumerable<HubPath> Identities => _paths.DistinctBy(each => each.Hub);

    /// <summary>Returns a path as <see cref="HubMap"/> would. Group names rely on it having no spaces.</summary>
    public static string Normalize(string path) => HubMap.Normalize(path.TrimStart('~')).Replace(" ", "%20", StringComparison.Ordinal);

    public FleetHub Of<THub>()
        where THub : Hub => _hubs.GetOrAdd(typeof(THub), _ => new(Create<THub>)).Value;

    /// <summary>Returns the hub at a path, or null if there is none. Mapping a hub creates its lifetime manager, so it is known.</summary>
    /// <exception cref="ArgumentException">Several hubs are mapped at the path, and it identifies none of them.</exception>
    public FleetHub? Find(string path)
    {
        path = Normalize(path);
        var identified = Identities.Where(each => each.Path == path).ToList();
        var found = identified.Count > 0 ? identified : [.. _paths.Where(each => each.Path == path).Distinct()];
        if (found.Count > 1)
        {
            var choices = Identities.Where(each => found.Exists(other => other.Hub == each.Hub)).Select(each => $"{each.Path} for {each.Hub.Name}");
            throw new ArgumentException($"Several hubs are mapped at {path}. Use {string.Join(", or ", choices)}.");
        }

        return found is [var only] ? _hubs.GetValueOrDefault(only.Hub)?.Value : null;
    }

    /// <summary>Calls back once the application's endpoints are known. That is before its server accepts a connection.</summary>
    public void WhenMapped(Action callback) =>
        _mapped.Task.ContinueWith(_ => callback(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    /// <summary>Lists the hubs among the application's endpoints, in the order in which they were mapped.</summary>
    /// <remarks>A hub has further endpoints below its path, such as <c>refresh</c>. Only that for negotiation can be told apart.</remarks>
    public HubPath[] ReadEndpoints()
    {
        HubPath[] mapped =
        [
            .. from endpoint in services.GetService<EndpointDataSource>()?.Endpoints.OfType<RouteEndpoint>() ?? []
               let hub = endpoint.Metadata.GetMetadata<HubMetadata>()
               let route = endpoint.RoutePattern.RawText ?? ""
               where hub is not null && endpoint.Metadata.GetMetadata<NegotiateMetadata>() is not null
               where route.EndsWith(NegotiateSegment, StringComparison.Ordinal)
               select new HubPath(hub.HubType, Normalize(route[..^NegotiateSegment.Length])),
        ];
        _paths = [.. named, .. mapped];
        return mapped;
    }

    /// <summary>Checks that no two hubs have one identity, and warns of a hub whose identity depends on the order of its paths.</summary>
    /// <exception cref="StartupException">Two hubs would share their messages.</exception>
    public void CheckIdentities()
    {
        if (Identities.Select(DescribeConflict).FirstOrDefault(conflict => conflict is not null) is { } first)
            throw new StartupException(first);

        foreach (var paths in _paths.Distinct().GroupBy(each => each.Hub, each => each.Path))
        {
            if (paths.Count() == 1 || named.Any(each => each.Hub == paths.Key))
                continue;
            services.GetRequiredService<ILogger<HubHandler>>().LogWarning(
                "{Hub} is mapped at {Paths}, and the first path identifies it in the fleet. It shares no messages with instances that map another path "
                + "first, such as an earlier release. Call AddHubPath with the path that the fleet has used so far",
                paths.Key.Name,
                string.Join(", ", paths));
        }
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
    private string PathOf(Type hub)
    {
        var identity = IdentityOf(hub);
        return DescribeConflict(identity) is { } conflict ? throw new InvalidOperationException(conflict) : identity.Path;
    }

    private string? DescribeConflict(HubPath identity)
    {
        var all = Identities.Concat(ownTransport.Endpoints.Select(endpoint => new HubPath(endpoint.HubType, endpoint.Path)));
        return all.FirstOrDefault(each => each.Path == identity.Path && each.Hub != identity.Hub) is { } other
            ? $"The hubs {identity.Hub.Name} and {other.Hub.Name} both have the path {identity.Path}, so each would receive the other's messages. Give one "
                + $"of them its own path in the fleet, on every instance: AddSignalR().AddClusterActors().AddHubPath<{identity.Hub.Name}>(\"/name\"). "
                + "Its clients keep their address."
            : null;
    }

    private HubPath IdentityOf(Type hub) => Array.Find(_paths, each => each.Hub == hub) ?? Array.Find(ReadEndpoints(), each => each.Hub == hub)
        ?? throw new InvalidOperationException(
            $"This application does not map the hub {hub.Name}, so its path in the fleet is unknown. Call app.MapHub<{hub.Name}>(\"/path\"), or "
            + $"AddSignalR().AddClusterActors().AddHubPath<{hub.Name}>(\"/path\") with the path that the other instances use.");
}
