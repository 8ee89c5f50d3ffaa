using ClusterActors.Manager.Leadership;

namespace ClusterActors.Membership.Leases;

/// <summary>What the membership needs to know about the election, at one moment.</summary>
/// <param name="Epoch">The epoch at which this node may act as leader; null if it may not.</param>
/// <param name="Lease">The length of a member's lease.</param>
internal sealed record LeaderView(long? Epoch, TimeSpan Lease)
{
    /// <summary>The cluster address of the newest known leader.</summary>
    public string? Address { get; init; }

    /// <summary>If this node is a voter that has supported no leader for so long that none can act, the size of a majority; otherwise 0.</summary>
    public int LeaderlessQuorum { get; init; }

    /// <summary>Whether no node can run an Akka.Cluster from before this leader: it is the first, or the database lists no other node.</summary>
    public bool IsFirst { get; init; }

    /// <summary>The address of a leader that works, as the database shows, but that this node cannot reach; otherwise null.</summary>
    public string? CutOffFrom { get; init; }

    /// <summary>Whether this node may be about to give way to a larger side, whose members it must then not have downed.</summary>
    public bool MayBeOutnumbered { get; init; }

    /// <summary>Whether this node has been led to another database than that of its fleet.</summary>
    public bool IsAstray { get; init; }

    /// <summary>Whether this node has been cut off from a working leader for so long that the leader has downed it.</summary>
    public bool IsLeftBehind { get; init; }

    /// <summary>Reads the current view.</summary>
    public static LeaderView Of(LeadershipGate gate)
    {
        if (gate.Newest?.State is not { } state)
            return new LeaderView(null, LeaseState.MaxDuration);
        var (now, settings, standing) = (gate.Now, state.Settings, state.Database?.Standing);

        // LeaseUntil is one lease after the last renewal arrived, and a leader acts for Validity after it sent one (A2).
        var isLeaderless = state.Voter is { } voter && now >= voter.SilentUntil && now >= voter.LeaseUntil - settings.Lease + settings.Validity;
        return new LeaderView(gate.Epoch, settings.Lease < LeaseState.MaxDuration ? settings.Lease : LeaseState.MaxDuration)
        {
            Address = state.Leader?.Node,
            IsFirst = gate.Epoch == 1 || state.Database?.View is { Others.IsEmpty: true },
            LeaderlessQuorum = isLeaderless ? state.Voters.Majority : 0,
            CutOffFrom = standing?.CutOff?.Leader,
            MayBeOutnumbered = standing?.MayBeOutnumbered(settings.Lease, now) == true,
            IsAstray = standing?.Witness is not null,
            IsLeftBehind = now - standing?.CutOff?.Since > settings.Lease * 2,
        };
    }
}
