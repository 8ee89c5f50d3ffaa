using System.Buffers;
using ClusterActors.SignalR.Delivery;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR;

/// <summary>Maps hubs to the paths at which clients connect.</summary>
public sealed class HubMap
{
    private static readonly SearchValues<char> NotInPaths = SearchValues.Create("?#{}*%\\");

    private readonly IServiceCollection _services;
    private readonly List<HubEndpoint> _endpoints = [];

    internal HubMap(IServiceCollection services) => _services = services;

    /// <summary>
    /// Gets or sets whether a draining worker tells its clients to reconnect, 1,000 per second. The default is true. Clients
    /// without automatic reconnect are then disconnected.
    /// </summary>
    public bool MoveClientsOnDrain { get; set; } = true;

    internal IReadOnlyList<HubEndpoint> Endpoints => _endpoints;

    /// <summary>Maps a hub to a path. The path also names the hub's groups in the fleet, so you can rename the class.</summary>
    /// <typeparam name="THub">The hub. Its <see cref="AuthorizeAttribute"/> applies when a client connects.</typeparam>
    /// <param name="path">A literal path such as <c>/chat</c>. Case does not matter.</param>
    /// <exception cref="ArgumentException">The path is a route template, contains white space or is already mapped.</exception>
    public HubEndpoint MapHub<THub>(string path)
        where THub : Hub => MapHub<THub>(path, _ => { });

    /// <summary>Maps a hub to a path as <see cref="MapHub{THub}(string)"/> does, with options for its connections.</summary>
    /// <param name="path">A literal path such as <c>/chat</c>. Case does not matter.</param>
    /// <param name="configure">
    /// Sets <see cref="HttpConnectionDispatcherOptions.CloseOnAuthenticationExpiration"/> or
    /// <see cref="HttpConnectionDispatcherOptions.AuthorizationData"/>. The other options belong to Kestrel's transports and have no effect.
    /// </param>
    public HubEndpoint MapHub<THub>(string path, Action<HttpConnectionDispatcherOptions> configure)
        where THub : Hub
    {
        ArgumentNullException.ThrowIfNull(path);
        ArgumentNullException.ThrowIfNull(configure);
        if (path.AsSpan().ContainsAny(NotInPaths) || path.Any(letter => char.IsWhiteSpace(letter) || char.IsControl(letter)))
            throw new ArgumentException(
                $"The path \"{path}\" of {typeof(THub).Name} must be a literal such as \"/chat\". Pass values in the query.", nameof(path));
        path = Normalize(path);
        if (_endpoints.Find(other => other.Path == path) is { } taken)
            throw new ArgumentException(
                $"The path \"{path}\" is already mapped to {taken.HubType.Name}. Choose another one for {typeof(THub).Name}.", nameof(path));
        var options = new HttpConnectionDispatcherOptions();
        configure(options);
        if (!options.Transports.HasFlag(HttpTransportType.WebSockets))
            throw new ArgumentException($"The transports of {typeof(THub).Name} must include WebSockets, because workers support no other.", nameof(configure));

        // A closed type wins over SignalR's open one, so hubs that are not mapped here keep their own manager.
        if (!_endpoints.Exists(other => other.HubType == typeof(THub)))
        {
            _services.AddKeyedSingleton(typeof(THub), (provider, _) => FleetHub.Create<THub>(() => path, provider));
            _services.AddSingleton<HubLifetimeManager<THub>>(provider => new FleetLifetimeManager<THub>(new(HubOf(provider))));
            _services.AddSingleton<IHubPresence<THub>>(provider => new HubPresence<THub>(HubOf(provider)));
            _services.AddSingleton<IHubUsers<THub>>(provider => new HubUsers<THub>(HubOf(provider)));
        }

        var endpoint = new HubEndpoint(path, typeof(THub), options);
        _endpoints.Add(endpoint);
        return endpoint;

        static FleetHub HubOf(IServiceProvider provider) => provider.GetRequiredKeyedService<FleetHub>(typeof(THub));
    }

    /// <summary>Returns a path in lower case, with a slash at the start and none at the end.</summary>
    internal static string Normalize(string path) => $"/{path.Trim('/').ToLowerInvariant()}";
}

/// <summary>A hub at a path. Its methods decide which clients may connect.</summary>
public sealed class HubEndpoint
{
    internal HubEndpoint(string path, Type hubType, HttpConnectionDispatcherOptions options)
    {
        Path = path;
        HubType = hubType;
        ClosesOnExpiration = options.CloseOnAuthenticationExpiration;
        Metadata = [.. hubType.GetCustomAttributes(inherit: true), .. options.AuthorizationData, new HubMetadata(hubType)];
    }

    internal string Path { get; }

    internal Type HubType { get; }

    internal bool ClosesOnExpiration { get; }

    internal List<object> Metadata { get; }

    /// <summary>Requires that clients satisfy all named policies, or the default policy if you name none.</summary>
    /// <param name="policyNames">The names of the policies.</param>
    public HubEndpoint RequireAuthorization(params string[] policyNames)
    {
        ArgumentNullException.ThrowIfNull(policyNames);
        Metadata.AddRange(policyNames.Length == 0 ? [new AuthorizeAttribute()] : policyNames.Select(name => new AuthorizeAttribute(name)));
        return this;
    }

    /// <summary>Requires that clients satisfy a policy.</summary>
    /// <param name="policy">The policy.</param>
    public HubEndpoint RequireAuthorization(AuthorizationPolicy policy)
    {
        ArgumentNullException.ThrowIfNull(policy);
        Metadata.AddRange([new AuthorizeAttribute(), policy]);
        return this;
    }

    /// <summary>Requires that clients satisfy a policy.</summary>
    /// <param name="configurePolicy">Builds the policy.</param>
    public HubEndpoint RequireAuthorization(Action<AuthorizationPolicyBuilder> configurePolicy)
    {
        ArgumentNullException.ThrowIfNull(configurePolicy);
        var builder = new AuthorizationPolicyBuilder();
        configurePolicy(builder);
        return RequireAuthorization(builder.Build());
    }

    /// <summary>Lets anonymous clients connect, also if there is a fallback policy. Hub methods keep their own policies.</summary>
    public HubEndpoint AllowAnonymous()
    {
        Metadata.Add(new AllowAnonymousAttribute());
        return this;
    }
}
