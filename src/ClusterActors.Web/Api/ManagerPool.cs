using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Metrics;
using ClusterActors.Client;
using ClusterActors.Core;
using ClusterActors.Gateway.Links;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Web.Api;

/// <summary>A pool of manager clients. Each handles one request at a time, so a caller waits if all are busy.</summary>
/// <param name="managers">Cluster ports, in the order in which they are tried.</param>
/// <param name="settings">Limits and credentials.</param>
/// <param name="time">The clock for timeouts.</param>
internal sealed class ManagerPool(IReadOnlyList<ServerAddress> managers, ClientSettings settings, TimeProvider time) : IAsyncDisposable
{
    // A worker that has just failed delays each of the dashboard's surveys, and the view of the fleet must not wait behind them.
    private const int MaxClients = 8;
    private const int MaxManagers = 16;

    private readonly SemaphoreSlim _free = new(MaxClients);
    private readonly ConcurrentBag<ManagerClient> _idle = [];
    private ImmutableArray<ServerAddress> _managers = [.. managers];
    private PushRelay? _relay;

    /// <summary>Forwards push requests to a worker.</summary>
    public PushRelay Relay => LazyInitializer.EnsureInitialized(
        ref _relay, () => new PushRelay(cancellation => ViewAsync(0, cancellation), settings with { Key = NodeKey ?? settings.Key }, time));

    /// <summary>The key for links to workers, which need not know the operator secret. <see langword="null"/> outside a node.</summary>
    private AccessKey? NodeKey { get; init; }

    /// <summary>Creates a pool for the managers that a node knows. The node itself comes first if it is a manager.</summary>
    public static ManagerPool Of(NodeContext node)
    {
        var (settings, clusterPort, time) = (node.Settings, node.Startup.ClusterPort, node.Time);
        if (!settings.ClustersSwitch)
        {
            var server = node.System.StartVital(StandaloneViewActor.Props(settings, MachineSampler.Create(time)));
            return new ManagerPool([], new ClientSettings(), time)
            {
                StandaloneView = cancellation => StandaloneViewActor.ViewAsync(server, cancellation),
                AddOwnStore = view => StandalonePartitions.AddTo(view, node),
            };
        }

        var loopback = settings.ClustersBindAddress.Equals(IPAddress.IPv6Loopback) ? "::1" : "127.0.0.1";
        var own = settings.RunsManager ? new ServerAddress[] { new(loopback, clusterPort ?? settings.ClustersPort) } : [];
        var live = node.Live;
        var access = new AccessPolicy(() => live.Current.Security, []);
        return new ManagerPool(
            [.. own.Concat(settings.ClustersServer.Select(server => new ServerAddress(server.Host, server.Port))).Distinct()],
            new ClientSettings
            {
                Key = access.KeyOf(settings.Node, AccessScope.Operator),
                MaxMessageBytes = settings.Connection.MaxMessageBytes,
            },
            time)
        {
            NodeKey = access.KeyOf(settings.Node),
        };
    }

    /// <summary>Returns the view of a standalone server. <see langword="null"/> in a fleet.</summary>
    public Func<CancellationToken, Task<ViewReply>>? StandaloneView { get; init; }

    /// <summary>Adds the fleet store of a standalone server to a view. In a fleet it adds nothing.</summary>
    public Func<DataView, DataView> AddOwnStore { get; init; } = view => view;

    /// <summary>
    /// Returns the view of the fleet or of the standalone server, with up to <paramref name="events"/> recent events.
    /// </summary>
    public Task<ViewReply> ViewAsync(int events, CancellationToken cancellation) =>
        StandaloneView is { } standalone ? standalone(cancellation) : AskAsync(client => client.ViewAsync(events, cancellation), cancellation);

    public async Task<T> AskAsync<T>(Func<ManagerClient, Task<T>> ask, CancellationToken cancellation)
    {
        if (managers.Count == 0)
            throw new NoFleetException();
        await _free.WaitAsync(cancellation).ConfigureAwait(false);
        if (!_idle.TryTake(out var client))
            client = new ManagerClient(_managers, settings, time);
        try
        {
            return await ask(client).ConfigureAwait(false);
        }
        catch (ManagerUnreachableException)
        {
            // A new client includes the managers that were discovered meanwhile.
            await client.DisposeAsync().ConfigureAwait(false);
            client = new ManagerClient(_managers, settings, time);
            throw;
        }
        finally
        {
            _idle.Add(client);
            _free.Release();
        }
    }

    /// <summary>Adds the managers in a view as fallbacks for the configured ones.</summary>
    public void Learn(ViewReply view)
    {
        var discovered = view.Nodes.Where(server => ServerRole.IsManager(server.Role) && server.ClustersPort > 0 && server.State == ServerState.Up)
            .Select(server => new ServerAddress(server.Ip, server.ClustersPort))
            .Concat(view.Voters.SelectMany(voter => ServerAddress.TryParse(voter.Address, out var address, out _) ? [address] : Array.Empty<ServerAddress>()));
        var all = managers.Concat(discovered).Distinct().Take(MaxManagers).ToImmutableArray();
        if (!all.SequenceEqual(_managers))
            ImmutableInterlocked.InterlockedExchange(ref _managers, all);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        while (_idle.TryTake(out var client))
            await client.DisposeAsync().ConfigureAwait(false);
        _relay?.Dispose();
        _free.Dispose();
    }
}

internal sealed class NoFleetException() : FleetException("This server is standalone (clustersSwitch 0), so it has no manager to handle the request.");
