namespace ClusterActors.Manager.Leadership.Rules;

/// <summary>
/// The way in which a node wins and keeps an epoch: from voters, or from a lease in a database. What the leader does with its
/// epoch, and the workers' fences, do not depend on it. Implementations are pure.
/// </summary>
internal interface ILeaderElection
{
    /// <summary>Applies an input that concerns the election, including all messages from other nodes.</summary>
    LeadershipStep Handle(LeadershipStep step, LeadershipInput input, TimeSpan now);

    /// <summary>Tries to win a higher epoch, because this node's own has expired or is outdated.</summary>
    LeadershipStep SeekHigherEpoch(LeadershipStep step, TimeSpan now);

    /// <summary>Runs the work that is due.</summary>
    LeadershipStep RunDue(LeadershipStep step, TimeSpan now);

    /// <summary>Returns when <see cref="RunDue"/> has work next; null if only an input can cause any.</summary>
    TimeSpan? DueAt(LeadershipState state);
}
