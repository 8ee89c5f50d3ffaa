using ClusterActors.Core.Configuration;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Data.FleetStore;

/// <summary>Changes <c>authority.lease</c> of a fleet with voters, one node at a time and under load.</summary>
[Trait("Category", "Soak")]
public sealed class LeaseChangeSpecs(ITestOutputHelper output)
{
    [Fact]
    public async Task A_rolling_restart_shortens_the_lease_of_the_voters_and_the_replicas_and_loses_no_write()
    {
        await using var fleet = new StoreFleet(output, settings: "authority.lease=3s");
        var nodes = Enumerable.Range(1, 3).Select(number => fleet.Add($"node-{number}", NodeRole.Both)).ToList();
        await Task.WhenAll(nodes.Select(node => fleet.ServeAsync(node)));
        await fleet.AllPartitionsServeAsync(fleet.Serving[0], isReplicated: true);

        fleet.Settings.Add("authority.lease=2s");
        await using (var load = new StoreLoad(fleet.History, seed: 1, () => fleet.Serving))
        {
            foreach (var node in nodes)
            {
                Assert.DoesNotContain("with a lease of 2 s", node.Output, StringComparison.Ordinal);
                await fleet.EndAsync(node, Signal.Terminate, loseDisk: false);
                await fleet.ServeAsync(node);
            }

            await Eventually.HoldsAsync(
                () => Task.FromResult(nodes.TrueForAll(node => VotesWithNewLease(node) && ReplicaLeaseOf(node) == "2000")),
                () => $"all nodes use the new lease: {string.Join("; ", nodes.Select(Describe))}\n{fleet.Context()}");
            await load.WritesThroughAsync(fleet.Serving, fleet.Context);
        }

        await fleet.AssertHistoryAsync();
    }

    private static bool VotesWithNewLease(FleetMember node) => node.Newest.Contains("with a lease of 2 s", StringComparison.Ordinal);

    private static string ReplicaLeaseOf(FleetMember node) =>
        Path.Combine(node.Folder, node.Node, "replica-lease") is var file && File.Exists(file) ? File.ReadAllText(file) : "none";

    private static string Describe(FleetMember node) =>
        $"{node.Node} votes with the {(VotesWithNewLease(node) ? "new" : "old")} lease, and its replicas grant {ReplicaLeaseOf(node)} ms";
}
