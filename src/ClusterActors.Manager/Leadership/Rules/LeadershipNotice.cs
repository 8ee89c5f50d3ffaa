using ClusterActors.Manager.Leadership.Database;

namespace ClusterActors.Manager.Leadership.Rules;

/// <summary>A leadership event of this node that should be logged.</summary>
internal closed record LeadershipNotice
{
    private LeadershipNotice()
    {
    }

    /// <summary>This node started an election.</summary>
    public sealed record ElectionStarted(long Epoch) : LeadershipNotice;

    /// <summary>This node was not elected in time.</summary>
    public sealed record ElectionLost(long Epoch) : LeadershipNotice;

    /// <summary>This node was elected but may not act yet.</summary>
    public sealed record Won(long Epoch) : LeadershipNotice;

    /// <summary>This node may now act as leader.</summary>
    public sealed record BecameLeader(long Epoch) : LeadershipNotice;

    /// <summary>The lease was not renewed in time. This node never acts at that epoch again.</summary>
    public sealed record Expired(long Epoch) : LeadershipNotice;

    /// <summary>This node handed leadership over. It never acts at that epoch again.</summary>
    public sealed record Released(long Epoch, string Target) : LeadershipNotice;

    /// <summary>This leader is in contact with fewer nodes than <c>Target</c>, which cannot reach it (D9).</summary>
    public sealed record Outnumbered(int Side, ListedNode Target) : LeadershipNotice;

    /// <summary>The target of a handover did not appear as leader in time.</summary>
    public sealed record SuccessorMissing(long Epoch, string Target) : LeadershipNotice;

    /// <summary>The voter or worker <c>Node</c> knows an epoch that is newer than this leader's.</summary>
    public sealed record Outdated(long Epoch, long Newer, string Node) : LeadershipNotice;

    /// <summary>Another node uses a different voter set with the same version, so the two are configured differently.</summary>
    public sealed record OtherVoters(string Node) : LeadershipNotice;

    /// <summary>The voters or the lease on disk differ from the configuration and override it (A12).</summary>
    public sealed record ConfigurationOverruled(VoterSet Configured, VoterSet Used) : LeadershipNotice;

    public sealed record VotersChanged(VoterSet Voters) : LeadershipNotice;

    /// <summary>
    /// This voter lost its ballot: <c>Node</c> knows another incarnation. It does not vote until it is readmitted.
    /// </summary>
    public sealed record NeedsReadmission(string Node) : LeadershipNotice;

    /// <summary>This voter may vote from now on.</summary>
    public sealed record Admitted(string Incarnation) : LeadershipNotice;

    /// <summary>The ballot could not be written. <c>Readable</c> is whether the file can still be read.</summary>
    public sealed record BallotNotWritten(bool Readable) : LeadershipNotice;

    /// <summary>The fence could not be written. <c>Readable</c> is whether the file can still be read.</summary>
    public sealed record FenceNotWritten(bool Readable) : LeadershipNotice;

    /// <summary>This worker's lost fence was restored.</summary>
    public sealed record FenceRestored(long Epoch) : LeadershipNotice;

    /// <summary>A request to the database that holds the lease has failed.</summary>
    public sealed record DatabaseLost(string Reason) : LeadershipNotice;

    /// <summary>That database has replied after a failure.</summary>
    public sealed record DatabaseRegained : LeadershipNotice;

    /// <summary>A message was dropped because too many were waiting for a slow disk.</summary>
    public sealed record Dropped : LeadershipNotice;
}
