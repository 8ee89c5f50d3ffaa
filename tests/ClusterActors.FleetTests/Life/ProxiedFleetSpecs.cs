using System.Diagnostics;
using ClusterActors.Core.Configuration;
using ClusterActors.LifeApp;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Life;

/// <summary>Three instances behind <see cref="Sidecars"/>, which hide the loss of a connection from the kernel.</summary>
public sealed class ProxiedFleetSpecs(ITestOutputHelper output)
{
    private const int BurstReads = 70;

    private readonly LifeJournal _journal = new();

    [SkippableFact]
    public async Task Calls_recover_within_a_minute_after_their_connection_is_silently_lost()
    {
        var plan = new LifePlan(Seed: 0, IsOnPostgreSql: false, HasHubs: true, [NodeRole.Both, NodeRole.Both, NodeRole.Both], []);
        await using var network = await LifeNetwork.CreateAsync(plan, hasProxies: true);
        await using var fleet = new LifeFleet(plan, database: null, _journal, network.Servers);
        await using var visitors = new LifeVisitors(fleet, network.Servers, _journal);
        using var checks = new LifeChecks(fleet, _journal);
        try
        {
            fleet.LaunchAll();
            await checks.IsHealthyAsync();
            await visitors.CreateDocumentsAsync();
            var target = fleet.Nodes.Except([await checks.FindLeaderAsync()]).First();

            // Only the connection for calls carries documents. The heartbeats keep theirs, so no member becomes unreachable.
            ProxiedConnection? calls = null;
            await _journal.UntilAsync(async () =>
            {
                await visitors.MeasureBurstAsync(target, BurstReads);
                calls = (await network.ListConnectionsAsync()).First(connection => connection.To.Port == target.Address.AkkaPort);
                return calls.Bytes > 20 * DocumentRoom.Bytes ? null : $"no connection carries the documents; the busiest is {calls}";
            });
            await network.LoseAsync(calls!);
            _journal.Step($"lost {calls}");

            // Now only small requests take that connection. Documents would fill the proxy's buffers, which the kernel does notice.
            var (loss, caller) = (Stopwatch.StartNew(), fleet.Nodes[calls!.Server]);
            await _journal.UntilAsync(async () =>
                await visitors.MeasureBurstAsync(caller, BurstReads) is var level && level is { Failure: null, Latency.TotalSeconds: < 5 } ? null : $"{level}");
            _journal.Step($"calm after {loss.Elapsed.TotalSeconds:0} s");
            Assert.InRange(loss.Elapsed, TimeSpan.Zero, TimeSpan.FromMinutes(1));
        }
        finally
        {
            output.WriteLine($"{_journal}");
        }
    }
}
