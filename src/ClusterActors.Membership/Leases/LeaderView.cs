using ClusterActors.Manager.Leadership;

namespace ClusterActors.Membership.Leases;

/// <summary>What the membership needs to know about the election, at one moment.</summary>
/// <param name="Epoch">The epoch at which this node may act as leader; null if it may not.</param>
/// <param name="Lease">The length of a member's lease.</param>
internal sealed record LeaderView(long? Epoch, TimeSpan Lease)
{
    /// <summary>The cluster address of the newest known leader.</summary>
    public string? Address { get; init; }

    /// <summary>The node id of that leader, or its address if the id is unknown.</summary>
    public string? Node { get; init; }

    /// <summary>Whether a database holds the leader's lease, so that there are no voters.</summary>
    public bool HasDatabase { get; init; }

    /// <summary>If this node is a voter that has supported no leader for so long that none can act, the size of a majority; otherwise 0.</summary>
    public int LeaderlessQuorum { get; init; }

    /// <summary>If a database shows that the leader is late: its epoch, and a moment at which no other node had taken over (M4).</summary>
    public (long Epoch, TimeSpan At)? LateLeader { get; init; }

    /// <summary>If this node leads by a lease in a database, until when its writes were last late; otherwise null (M4).</summary>
    public TimeSpan? LateUntil { get; init; }

    /// <summary>If this node leads, the latest moment from which its own member's lease may run (M3).</summary>
    public TimeSpan? OwnLeaseFrom { get; init; }

    /// <summary>If this node leads because the previous leader's lease has run out, the epoch of that leader (M3).</summary>
    public long? ExpiredEpoch { get; init; }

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

    /// <summary>Returns the leader's reply to a request. Its own member's lease ends before another node can be elected (M3).</summary>
    public LeaseReply Grant(long uid, LeaseRequest request, bool isOwn) =>
        new(uid, isOwn && OwnLeaseFrom < request.SentAt ? OwnLeaseFrom.Value : request.SentAt, LeaseReplyKind.Granted, Lease, 0) { Epoch = Epoch!.Value };

    /// <summary>Reads the current view.</summary>
    public static LeaderView Of(LeadershipGate gate)
    {
        if (gate.Newest is not { State: var state } newest)
            return new LeaderView(null, LeaseState.MaxDuration);
        var (now, settings, standing) = (gate.Now, state.Settings, state.Database?.Standing);

        var isLeaderless = state.Voter is { } voter && now >= voter.SilentUntil && now >= voter.SupportsUntil;
        var leader = state.MayAct(now) ? state.LeaderState : null;
        var lease = LeaseState.DurationFor(settings.Lease);
        return new LeaderView(leader?.Epoch, lease)
        {
            LateLeader = state.Database?.LateLeader(settings),
            LateUntil = state.Database is null ? null : leader?.LateAsOf(settings, now),
            OwnLeaseFrom = leader?.RenewedAt(settings) + ((settings.Lease - lease) * LeaseState.TrustedShare),
            ExpiredEpoch = leader?.ExpiredEpoch,
            Address = state.Leader?.Node,
            Node = state.Leader is { } known ? newest.NodeOf(known.Node) : null,
            HasDatabase = state.Database is not null,
            IsFirst = leader?.Epoch == 1 || state.Database?.View is { Others.IsEmpty: true },
            LeaderlessQuorum = isLeaderless ? state.Voters.Majority : 0,
            CutOffFrom = standing?.CutOff?.Leader,
            MayBeOutnumbered = standing?.MayBeOutnumbered(settings.Lease, now) == true,
            IsAstray = standing?.Witness is not null,
            IsLeftBehind = state.Database?.AskedAt - standing?.CutOff?.Since > settings.Lease * 2,
        };
    }
}
