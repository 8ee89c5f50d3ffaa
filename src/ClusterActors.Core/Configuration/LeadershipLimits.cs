namespace ClusterActors.Core.Configuration;

/// <summary>The limits of leader election that settings are checked against.</summary>
internal static class LeadershipLimits
{
    /// <summary>Limited because every renewal is sent to every voter.</summary>
    public const int MaxVoters = 7;

    /// <summary>The vote timeout would not fit into a shorter lease.</summary>
    public static readonly TimeSpan MinLease = TimeSpan.FromSeconds(1);

    /// <summary>Limited because a failover takes at least one lease.</summary>
    public static readonly TimeSpan MaxLease = TimeSpan.FromMinutes(5);
}
