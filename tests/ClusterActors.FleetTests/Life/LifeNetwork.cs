using ClusterActors.Rooms.Tests;

namespace ClusterActors.FleetTests.Life;

/// <summary>A network with a server for each node of a fleet, its database, and the faults of that network.</summary>
internal sealed class LifeNetwork : IAsyncDisposable
{
    // Visitors use about a fifth of a link. The links are this slow so that they, and not the CPU, limit a recovery.
    private const int LinkKilobits = 10_000;
    private const int NarrowKilobits = 500;
    private const int LossPercent = 10;

    private readonly PostgreSqlServer _database;
    private readonly Firewall _firewall;
    private readonly Sidecars _sidecars;

    private LifeNetwork(IsolatedNetwork servers)
    {
        Servers = servers;
        _database = new PostgreSqlServer { Options = $"-c listen_addresses=127.0.0.1,{servers.TestHost}" };
        _firewall = new Firewall(servers, _database.Port);
        _sidecars = new Sidecars(servers, _database.Port);
    }

    public IsolatedNetwork Servers { get; }

    /// <summary>Creates the network. Skips the test if the machine cannot.</summary>
    public static async Task<LifeNetwork> CreateAsync(LifePlan plan, bool hasProxies = false)
    {
        Skip.If(await IsolatedNetwork.WhyNotAsync() is not null, await IsolatedNetwork.WhyNotAsync());
        Skip.IfNot(Tools.Has("tc") && Tools.Has("nft"), "needs the programs tc and nft");
        Skip.If(hasProxies && !Sidecars.AreAvailable, "needs the programs haproxy and ss");
        var network = new LifeNetwork(await IsolatedNetwork.CreateAsync(plan.Roles.Count));
        try
        {
            if (hasProxies)
                await network._sidecars.StartAsync();
            return network;
        }
        catch
        {
            await network.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts PostgreSQL, and returns the connection string for the nodes.</summary>
    public async Task<string> StartDatabaseAsync()
    {
        var local = await _database.CreateSchemaAsync();
        await File.AppendAllTextAsync($"{await PostgreSqlServer.ExecuteAsync(local, "SHOW hba_file")}", $"host all all {Servers.TestHost}/24 trust\n");
        await PostgreSqlServer.ExecuteAsync(local, "SELECT pg_reload_conf()");
        return local.Replace("127.0.0.1", Servers.TestHost, StringComparison.Ordinal);
    }

    /// <inheritdoc cref="Sidecars.ListAsync"/>
    public Task<List<ProxiedConnection>> ListConnectionsAsync() => _sidecars.ListAsync();

    /// <inheritdoc cref="Firewall.LoseAsync(ProxiedConnection)"/>
    public Task LoseAsync(ProxiedConnection connection) => _firewall.LoseAsync(connection);

    /// <summary>Begins a fault, which lasts until <see cref="ResetAsync"/>.</summary>
    public async Task BreakAsync(Fault fault, IReadOnlyList<LifeRun> victims)
    {
        foreach (var node in fault == Fault.OneWayCut ? victims.Take(1) : victims)
        {
            await (fault switch
            {
                Fault.Cut => Servers.IsolateAsync(node.Index),
                Fault.OneWayCut => _firewall.BlockAsync(node.Index, victims.Skip(1).Select(sender => sender.Index)),
                Fault.NarrowLink => Servers.LimitAsync(node.Index, NarrowKilobits),
                Fault.Loss => _firewall.LoseAsync(node.Index, LossPercent),
                Fault.ClosedClusterPort => _firewall.ClosePortAsync(node.Index, node.Address.ClusterPort),
                Fault.ClosedAkkaPort => _firewall.ClosePortAsync(node.Index, node.Address.AkkaPort),
                Fault.ForgottenConnections => _firewall.ForgetConnectionsAsync(node.Index),
                _ => throw new ArgumentOutOfRangeException(nameof(fault), fault, "This is not a fault of the network."),
            });
        }
    }

    /// <summary>Ends all faults, and gives each link its usual speed. The links have no limit before the first call.</summary>
    public async Task ResetAsync()
    {
        await Servers.MendAsync();
        for (var server = 0; server < Servers.Hosts.Count; server++)
        {
            await _firewall.OpenAsync(server);
            await Servers.LimitAsync(server, LinkKilobits);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await using (Servers)
        await using (_sidecars)
            await _database.DisposeAsync();
    }
}
