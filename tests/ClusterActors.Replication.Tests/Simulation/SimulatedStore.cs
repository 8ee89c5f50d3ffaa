using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Simulation;

/// <summary>The store of an origin on the disk of a worker.</summary>
internal sealed class SimulatedStore(string id, SimulatedLog log)
{
    public string Id { get; } = id;

    public SimulatedLog Log { get; } = log;

    /// <summary>What an owner knows of itself.</summary>
    public StoreMetadata File { get; set; } = new(id, default, 0, null, null);

    /// <summary>What a copy has promised.</summary>
    public LogTerm Promised { get; set; }

    /// <summary>Returns the store as a snapshot of the disk has it.</summary>
    public SimulatedStore Snapshot() => new(Id, Log.Copy()) { File = File, Promised = Promised };
}
