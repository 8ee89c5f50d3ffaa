using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using Akka.Actor;
using ClusterActors.Client;
using ClusterActors.Core;
using ClusterActors.Core.Hosting;
using ClusterActors.Gateway.Links;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Activity;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Worker.Metrics;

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

    private static readonly TimeSpan HealthWait = TimeSpan.FromSeconds(1.5);

    private readonly SemaphoreSlim _free = new(MaxClients);
    private readonly ConcurrentBag<ManagerClient> _idle = [];
    private readonly SharedRequest<ApplicationHealth> _application = new(time, (pool, stop) => pool.ReadApplicationAsync(stop));
    private ImmutableArray<ServerAddress> _managers = [.. managers];
    private PushRelay? _relay;

    /// <summary>Forwards push requests to a worker.</summary>
    public PushRelay Relay => LazyInitializer.EnsureInitialized(
        ref _relay, () => new PushRelay(cancellation => ViewAsync(0, cancellation), settings with { Key = NodeKey ?? settings.Key }, time));

    /// <summary>The key for links to workers, which need not know the operator secret. <see langword="null"/> outside a node.</summary>
    private AccessKey? NodeKey { get; init; }

    /// <summary>The node that serves the dashboard, if it runs in one.</summary>
    private NodeContext? Node { get; init; }

    /// <summary>Creates a pool for the managers that a node knows. The node itself comes first if it is a manager.</summary>
    public static ManagerPool Of(NodeContext node)
    {
        var (settings, clusterPort, time) = (node.Settings, node.Startup.ClusterPort, node.Time);
        if (!settings.ClustersSwitch)
        {
            return new ManagerPool([], new ClientSettings(), time)
            {
                Node = node,
                Standalone = node.System.StartVital(StandaloneViewActor.Props(node, MachineSampler.Create(time))),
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
            Node = node,
            NodeKey = access.KeyOf(settings.Node),
        };
    }

    /// <summary>The <see cref="StandaloneViewActor"/> that stands in for a manager. <see langword="null"/> in a fleet.</summary>
    public IActorRef? Standalone { get; private init; }

    public SharedRequest<DataView> Data { get; } = new(time, (pool, stop) => pool.AskAsync(client => client.DataAsync(stop), stop));

    /// <summary>Adds the fleet store of a standalone server to a view. In a fleet it adds nothing.</summary>
    public Func<DataView, DataView> AddOwnStore { get; init; } = view => view;

    /// <summary>
    /// Returns the view of the fleet or of the standalone server, with up to <paramref name="events"/> recent events.
    /// </summary>
    public Task<ViewReply> ViewAsync(int events, CancellationToken cancellation) => Standalone is { } server
        ? StandaloneViewActor.ViewAsync(server, cancellation)
        : AskAsync(client => client.ViewAsync(events, cancellation), cancellation);

    /// <summary>Judges a view together with the data and the application. It does not wait for an election or a frozen server.</summary>
    public async Task<FleetHealth> HealthAsync(ViewReply view, CancellationToken cancellation)
    {
        var data = view.HasDataView ? Data.RecentAsync(this, FleetHealth.HasLeader(view) ? HealthWait : TimeSpan.Zero, cancellation) : null;
        var application = !ApplicationHealth.IsReportedIn(view)
            ? null
            : (await _application.RecentAsync(this, HealthWait, cancellation).ConfigureAwait(false))?.View ?? new(null, null, "the fleet is not responding");
        if (data is null)
            return FleetHealth.Of(view, Standalone is null ? null : AddOwnStore(ReportedData.Of(view)), dataError: null, application);
        var reply = await data.ConfigureAwait(false);
        return FleetHealth.Of(view, reply?.View, reply is null ? "the leader is not responding" : reply.Failure?.Message, application);
    }

    public async Task<T> AskAsync<T>(Func<ManagerClient, Task<T>> ask, CancellationToken cancellation)
    {
        if (managers.Count == 0)
            throw new NoFleetException();
        await _free.WaitAsync(cancellation).ConfigureAwait(false);
        if (!_idle.TryTake(out var client))
            client = new ManagerClient(_managers, settings, time);
        try
        {
            // A client with an old list would miss the other managers, or stay connected to one that has frozen.
            if (!client.Managers.SequenceEqual(_managers))
            {
                await client.DisposeAsync().ConfigureAwait(false);
                client = new ManagerClient(_managers, settings, time);
            }

            return await ask(client).ConfigureAwait(false);
        }
        finally
        {
            _idle.Add(client);
            _free.Release();
        }
    }

    /// <summary>Adds the managers in a view as fallbacks for the configured ones. Voters that do not respond are tried last.</summary>
    public void Learn(ViewReply view)
    {
        var discovered = view.Nodes.Where(server => ServerRole.IsManager(server.Role) && server.ClustersPort > 0 && server.State == ServerState.Up)
            .Select(server => new ServerAddress(server.Ip, server.ClustersPort))
            .Concat(view.Voters.SelectMany(voter => ServerAddress.TryParse(voter.Address, out var address, out _) ? [address] : Array.Empty<ServerAddress>()));
        var silent = view.Voters.Where(voter => FleetServers.StateOf(voter) != ServerState.Up).Select(voter => voter.Address).ToHashSet();
        var all = managers.Concat(discovered).Distinct().Take(MaxManagers).OrderBy(manager => silent.Contains(manager.ToString())).ToImmutableArray();
        if (!all.SequenceEqual(_managers))
            ImmutableInterlocked.InterlockedExchange(ref _managers, all);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Data.DisposeAsync().ConfigureAwait(false);
        await _application.DisposeAsync().ConfigureAwait(false);
        while (_idle.TryTake(out var client))
            await client.DisposeAsync().ConfigureAwait(false);
        _relay?.Dispose();
        _free.Dispose();
    }

    private Task<ApplicationHealth> ReadApplicationAsync(CancellationToken stop) => ApplicationHealth.ReadAsync(
        RoomsEndpoint.AskAsync(new RoomRequests(this, Node), Node?.Settings.Node, new RoomsRequest(), stop),
        new ActivityEndpoint(this, Node).AskAsync(new ActivityRequest(WithDetails: false), stop));
}

internal sealed class NoFleetException() : FleetException("This server is standalone (clustersSwitch 0), so it has no manager to handle the request.");
