using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using ClusterActors.Client;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Tests;

namespace ClusterActors.FleetTests.Life;

/// <summary>Checks a fleet from outside, as an operator would.</summary>
internal sealed class LifeChecks(LifeFleet fleet, LifeJournal journal) : IDisposable
{
    // Longer than any pause between two dials.
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(12);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    /// <summary>Waits until the fleet consists of exactly the running nodes, and could survive the next fault.</summary>
    public async Task IsHealthyAsync()
    {
        foreach (var node in fleet.Nodes)
            await journal.UntilAsync(() => FindProbeProblemAsync(node));
        await using var client = fleet.ClientOf(fleet.Managers);
        await journal.UntilAsync(async () =>
        {
            try
            {
                return await FindViewProblemAsync() ?? await FindLeaseProblemAsync(client) ?? await FindDataProblemAsync(client);
            }
            catch (FleetException failure)
            {
                return failure.Message;
            }
        });

        // Each actor system has one such thread. A node has its own system and that of its membership.
        foreach (var node in fleet.Nodes)
            await journal.UntilAsync(() => node.Process.CountThreads("timers") is var count and not 2 ? $"{node.Name} runs {count} actor systems" : null);
    }

    /// <summary>Waits until the database lists only the running nodes, and no node dials an abandoned address. That can take over a minute.</summary>
    public async Task HasForgottenAsync()
    {
        if (fleet.Database is { } database)
        {
            var query = $"SELECT string_agg(split_part(node, ',', 1), ' ') FROM {fleet.Schema}.clusteractors_nodes";
            await journal.UntilAsync(async () => Compare("the rows", $"{await PostgreSqlServer.ExecuteAsync(database, query)}".Split(' ')));
        }

        await Task.WhenAll(fleet.AbandonedAddresses.SelectMany(address => new[] { address.ClusterPort, address.AkkaPort }).Select(IsNotDialedAsync));
    }

    /// <summary>Waits until there is a leader, and returns it.</summary>
    public async Task<LifeRun> FindLeaderAsync()
    {
        LifeRun? leader = null;
        await using var client = fleet.ClientOf(fleet.Managers);
        await journal.UntilAsync(async () =>
        {
            try
            {
                var view = await client.ViewAsync();
                leader = fleet.Nodes.FirstOrDefault(node => node.Name == view.Authority);
                return leader is null ? "there is no leader" : null;
            }
            catch (FleetException failure)
            {
                return failure.Message;
            }
        });
        return leader!;
    }

    /// <summary>Whether a load balancer would send clients to a running node.</summary>
    public async Task<bool> IsReadyAsync(LifeRun node)
    {
        using var response = await _http.GetAsync(ProbeOf(node));
        return response.IsSuccessStatusCode;
    }

    public void Dispose() => _http.Dispose();

    private static Uri ProbeOf(LifeRun node) => new($"http://{node.Host}:{node.HttpPort}/readyz");

    private async Task IsNotDialedAsync(int port)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        listener.Start();
        var silence = Stopwatch.StartNew();
        await journal.UntilAsync(() =>
        {
            for (; listener.Pending(); silence.Restart())
                listener.AcceptSocket().Dispose();
            return silence.Elapsed < Quiet ? $"the abandoned port {port} is still dialed" : null;
        });
    }

    private string? Compare(string what, IEnumerable<string> names) =>
        names.Order(StringComparer.Ordinal).SequenceEqual(fleet.Workers.Select(worker => worker.Name).Order(StringComparer.Ordinal))
            ? null
            : $"{what} are {string.Join(", ", names)}";

    private async Task<string?> FindProbeProblemAsync(LifeRun node)
    {
        try
        {
            using var response = await _http.GetAsync(ProbeOf(node));
            var text = (await response.Content.ReadAsStringAsync()).Trim();
            return text is "ok" or "Healthy" ? null : $"{node.Name} is not healthy: {text}";
        }
        catch (HttpRequestException failure)
        {
            return $"{node.Name} does not answer its probe: {failure.Message}";
        }
    }

    private async Task<string?> FindViewProblemAsync()
    {
        foreach (var manager in fleet.Managers)
        {
            await using var client = fleet.ClientOf(manager);
            if (await client.ViewAsync() is not { Holder: not null } view)
                return $"{manager.Name} knows no leader";
            if (view.Voters.FirstOrDefault(voter => voter is not { Linked: true, Admitted: true, Silent: 0 }) is { } absent)
                return $"{manager.Name} sees the voter {absent}";
            var problem = Compare($"the live workers of {manager.Name}", view.Nodes.Where(row => row.State == ServerState.Up).Select(row => row.Node))
                ?? Compare($"the members of {manager.Name}", view.Nodes.Where(row => row.Member != MemberState.None).Select(row => row.Node));
            if (problem is not null)
                return problem;
        }

        return null;
    }

    private async Task<string?> FindLeaseProblemAsync(ManagerClient client)
    {
        var rooms = await client.RoomsAsync(new RoomsRequest(), CancellationToken.None);
        return Compare("the workers with leases", rooms.Workers.Where(worker => worker.HasLease).Select(worker => worker.Node).Concat(rooms.Silent));
    }

    private async Task<string?> FindDataProblemAsync(ManagerClient client)
    {
        var data = await client.DataAsync();
        var names = fleet.Workers.Select(worker => worker.Name).ToHashSet();
        return data.Partitions.Concat(data.LocalStores.Where(store => names.Contains(store.Name)))
            .Where(store => !store.IsServed || store.Move is not null || store.Needed == 0 || !names.IsSupersetOf(store.Holders)
                || store.Replicas.Count(replica => replica is { Counts: true, IsThere: true }) < store.Wanted)
            .Select(store => $"a store is not whole: {store.ToJson()}")
            .FirstOrDefault();
    }
}
