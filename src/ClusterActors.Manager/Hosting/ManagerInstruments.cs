using System.Diagnostics.Metrics;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Core.Telemetry.Measurements;

namespace ClusterActors.Manager.Hosting;

/// <summary>The observable instruments of the manager and of leadership.</summary>
internal static class ManagerInstruments
{
    private static readonly (ServerState State, string Name)[] ServerStates =
    [
        (ServerState.Up, "up"),
        (ServerState.Draining, "draining"),
        (ServerState.Late, "late"),
        (ServerState.Unreachable, "unreachable"),
        (ServerState.Gone, "gone"),
    ];

    /// <summary>Registers a manager's instruments. They report nothing while the node is not a manager.</summary>
    public static void RegisterManager(Meter meter, ManagerStatistics manager)
    {
        meter.CreateObservableUpDownCounter<long>(
            "clusteractors.fleet.server.count", () => Servers(manager), "{server}", "Nodes in this manager's registry, by state.");
        meter.CreateObservableGauge<long>(
            "clusteractors.fleet.server.crash_streak",
            () => IfAny(manager.CrashStreak), "{server}", "Instances on PostgreSQL that were lost one after another in the last 30 minutes.");
        meter.CreateObservableUpDownCounter<long>(
            "clusteractors.fleet.client.count", () => IfAny(manager.ClientCount), "{client}", "Clients of all workers that report to this manager.");
        meter.CreateObservableUpDownCounter<long>(
            "clusteractors.fleet.client.limit", () => IfAny(manager.ClientLimit), "{client}", "Total client capacity of the workers that are up.");
        meter.CreateObservableCounter<long>("clusteractors.manager.allocations", () => Allocations(manager), "{allocation}", "Allocation requests, by result.");
        meter.CreateObservableCounter<long>(
            "clusteractors.manager.unclaimed_leases", () => IfAny(manager.UnclaimedLeases), "{lease}", "Reserved connection slots that clients did not claim.");
    }

    /// <summary>Registers a fleet member's leadership instruments.</summary>
    public static void RegisterLeadership(Meter meter, LeadershipGate gate, Readiness readiness)
    {
        meter.CreateObservableGauge("clusteractors.authority.held", () => gate.Epoch is null ? 0 : 1, unit: null, "1 while this node is the leader.");
        meter.CreateObservableGauge(
            "clusteractors.authority.epoch",
            () => Math.Max(gate.Leader?.Epoch ?? 0, gate.FenceEpoch), unit: null, "Newest leadership epoch known to this node.");
        meter.CreateObservableGauge<long>(
            "clusteractors.authority.can_vote", () => IfAny(CanVote(gate)), unit: null, "1 while this voter can vote. Other nodes report nothing.");
        meter.CreateObservableGauge<long>(
            "clusteractors.database.reachable",
            () => IfAny(ReachesDatabase(gate)), unit: null, "1 while this node's heartbeats reach PostgreSQL. Nodes with voters report nothing.");
        meter.CreateObservableGauge(
            "clusteractors.node.in_fleet", () => readiness.FleetProblem is null ? 1 : 0, unit: null, "1 while this node passes the fleet checks of /readyz.");
    }

    private static long? ReachesDatabase(LeadershipGate gate) => gate.Newest?.State.Database is { } database ? database.ReachableSince is null ? 0 : 1 : null;

    private static long? CanVote(LeadershipGate gate)
    {
        if (gate.Newest is not { State.IsVoter: true } newest)
            return null;
        return FleetContact.WhyNoVote(newest, gate.Now) is null ? 1 : 0;
    }

    private static IEnumerable<Measurement<long>> Servers(ManagerStatistics manager) => manager.IsManager
        ? ServerStates.Select(each => Of(manager.ServersIn(each.State), State, each.Name))
        : [];

    private static IEnumerable<Measurement<long>> Allocations(ManagerStatistics manager) => manager.IsManager
        ?
        [
            Of(manager.Granted, Result, "granted"),
            Of(manager.WithoutCapacity, Result, "no_capacity"),
            Of(manager.Invalid, Result, "bad_request"),
            Of(manager.WithoutAuthority, Result, "not_authority"),
        ]
        : [];
}
