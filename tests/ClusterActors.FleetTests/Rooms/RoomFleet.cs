using System.Diagnostics;
using ClusterActors.Client;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Rooms;
using ClusterActors.TestRooms;

namespace ClusterActors.FleetTests.Rooms;

/// <summary>Nodes that run rooms. They have counter rooms, unless a setting names another handler.</summary>
internal sealed class RoomFleet : ProcessFleet
{
    /// <param name="nodes">The names of the nodes. The first letter is the role: m manager, w worker, b both.</param>
    /// <param name="network">Has a namespace for each node.</param>
    /// <param name="database">The connection string of a fleet on PostgreSQL.</param>
    /// <param name="settings">More settings of every node.</param>
    public RoomFleet(string[] nodes, IsolatedNetwork? network = null, string? database = null, params string[] settings)
        : base(
            network,
            [
                HandlerSetting(typeof(CounterHandler)),
                $"security.insecure={(network is null ? "off" : "on")}",
                database is null ? "store.reserve=0" : $"postgreSql.connectionString=\"{database}\"",
                .. settings,
            ])
    {
        foreach (var node in nodes)
            AddMember(node, RoleOf(node), votes: database is null);
    }

    public static string HandlerSetting(Type handler) => $"worker.handler=\"{handler.FullName}, {handler.Assembly.GetName().Name}\"";

    /// <summary>Sends a request to the first manager that replies; returns null if none does.</summary>
    public async Task<RoomsView?> AskAsync(RoomsRequest request)
    {
        await using var client = new ManagerClient([.. Managers.Where(member => member.IsAwake).Select(member => member.Address)]);
        try
        {
            return await client.RoomsAsync(request, CancellationToken.None);
        }
        catch (FleetException)
        {
            return null;
        }
    }

    /// <summary>Waits until exactly the running workers hold leases, and returns the shard coordinator's node.</summary>
    public async Task<FleetMember> IsWholeAsync()
    {
        var running = Members.Where(member => member.IsRunning && member.Role != NodeRole.Manager);
        string[] workers = [.. running.Select(member => member.Node).Order(StringComparer.Ordinal)];
        RoomsView? view = null;
        await Eventually.HoldsAsync(
            async () => (view = await AskAsync(new RoomsRequest())) is { Silent: [] } && view.Workers.Where(worker => worker.HasLease).Select(worker => worker.Node).SequenceEqual(workers),
            () => $"{string.Join(", ", workers)} run rooms; last seen: {view?.ToJson()}\n{Context()}");
        return this[view!.Coordinator!];
    }

    /// <summary>Waits until every room has acknowledged a new call.</summary>
    public Task AllReplyAsync(CounterLoad load)
    {
        var now = Stopwatch.GetTimestamp();
        return Eventually.HoldsAsync(
            () => Task.FromResult(load.UnservedSince(now) == 0),
            () => $"all rooms reply; {load.UnservedSince(now)} do not. {string.Join('\n', load.Errors.TakeLast(3))}\n{Context()}");
    }
}
