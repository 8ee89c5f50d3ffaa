namespace ClusterActors.FleetTests.Harness;

/// <summary>The two timing profiles of a fleet, each as a setting. Only a test about the lease's length sets another value.</summary>
internal static class Timing
{
    /// <summary>The product's default, which outlasts the stalls of a busy machine.</summary>
    public const string Patient = "authority.lease=5s";

    /// <summary>For tests of failover, which wait for leases to end.</summary>
    public const string Short = "authority.lease=3s";
}
