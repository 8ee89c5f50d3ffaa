using System.Collections.Immutable;
using ClusterActors.FleetStore.Inventory;
using ClusterActors.Manager.Leadership.Registers;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Rules;

namespace ClusterActors.FleetStore.Tests.Inventory;

/// <summary>Builds what a leader knows. The store under test is named <c>a</c>.</summary>
internal static class Facts
{
    public static OriginView Custody { get; } = new("a", OriginState.Waiting) { IsInCustody = true, Wanted = 1 };

    public static FleetFacts Of(params WorkerFacts[] workers) =>
        new("m", ImmutableSortedDictionary.Create<string, Register>(StringComparer.Ordinal), workers.ToImmutableDictionary(worker => worker.Node)) { IsSettled = true, Copies = 1 };

    /// <summary>A live worker that serves its own store, unless <paramref name="stores"/> describes that store.</summary>
    public static WorkerFacts Live(string node, params OriginView[] stores) => new(node)
    {
        IsLive = true,
        Origins = stores.Any(store => store.Origin == node) ? stores : [Serving(node), .. stores],
    };

    public static WorkerFacts Stopping(this WorkerFacts worker, double seconds = 2) => worker with { StoppingFor = TimeSpan.FromSeconds(seconds) };

    public static WorkerFacts Decommissioned(this WorkerFacts worker) => worker with { IsDecommissioned = true };

    public static OriginView Serving(string origin) => new(origin, OriginState.Serving) { Wanted = 1 };

    /// <summary>Sets the register of the store <c>a</c>.</summary>
    public static FleetFacts Naming(this FleetFacts fleet, string primary, int needed, params string[] replicas) => fleet.With(
        "origin/a",
        new OriginRegister(3, new Ownership(3, new ReplicaId(primary, "s"), new ReplicaSet(1, needed, [.. replicas.Select(node => new ReplicaId(node, "r"))]))).Write());

    public static FleetFacts With(this FleetFacts fleet, string register, string value) =>
        fleet with { Registers = fleet.Registers.SetItem(register, new Register(register, 1, 1, value)) };
}
