namespace ClusterActors.Replication.Rules;

/// <summary>How the only voter learns that its fleet is new, and what it says until then (rule B19). Thread-safe.</summary>
internal sealed class NewFleet
{
    /// <summary>Why no store is created, and the remedies.</summary>
    public const string Problem =
        "the only voter has no data, and waits for a worker that may have it. Start the other workers or, if this fleet is new, run 'clusteractors bootstrap'";

    private volatile bool _isDeclared;

    /// <summary>Whether an operator has told this run of the node. It is never stored, because a copy of the disk would repeat it later.</summary>
    public bool IsDeclared => _isDeclared;

    public void Declare() => _isDeclared = true;
}
