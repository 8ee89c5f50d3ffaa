namespace ClusterActors.Replication.Rules;

/// <summary>How the only voter learns that its fleet is new, and what it says until then (rule B19).</summary>
internal static class NewFleet
{
    /// <summary>The register that an operator's command creates. It is lost with the voter's disk, so it cannot vouch for an empty one.</summary>
    public const string Register = "bootstrap";

    /// <summary>Why no store is created, and the remedies.</summary>
    public const string Problem =
        "the only voter has no data, and waits for a worker that may have it. Start the other workers or, if this fleet is new, run 'clusteractors bootstrap'";
}
