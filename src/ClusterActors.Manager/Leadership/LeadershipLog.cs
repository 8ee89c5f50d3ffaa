using Akka.Event;
using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Leadership;

/// <summary>Logs leadership events. A recurring problem is logged at most once a minute. Used by one actor only.</summary>
internal sealed class LeadershipLog(ILoggingAdapter log, string node)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private const int MaxThrottleKeys = 100;

    private readonly Dictionary<string, TimeSpan> _loggedAt = [];

    public void Write(LeadershipNotice notice, LeadershipSnapshot newest, TimeSpan now)
    {
        if (CanRepeat(notice) && !IsDue(notice.ToString(), now))
            return;
        switch (notice)
        {
            case LeadershipNotice.ElectionStarted stood:
                log.Debug("{Node} starts an election at epoch {Epoch}", node, stood.Epoch);
                break;
            case LeadershipNotice.ElectionLost gaveUp:
                log.Debug("{Node} was not elected at epoch {Epoch}", node, gaveUp.Epoch);
                break;
            case LeadershipNotice.Won won:
                log.Debug("{Node} won the election at epoch {Epoch}; it may act once a majority has acknowledged it", node, won.Epoch);
                break;
            case LeadershipNotice.BecameLeader holds:
                log.Info("{Node} is the leader: it holds management authority at epoch {Epoch}", node, holds.Epoch);
                break;
            case LeadershipNotice.Expired lapsed:
                log.Warning("{Node} is no longer the leader: it lost management authority at epoch {Epoch} because {Reason}",
                    node,
                    lapsed.Epoch,
                    newest.State.Database is null ? "no majority of the voters acknowledged it in time" : "it could not renew its lease in the database");
                break;
            case LeadershipNotice.Released released:
                log.Info(
                    "{Node} hands leadership over to {Target} and sends no more commands at epoch {Epoch}",
                    node, newest.NodeOf(released.Target), released.Epoch);
                break;
            case LeadershipNotice.Outnumbered smaller:
                log.Warning(
                    "{Node} gives way to {Target}, which cannot reach it and has {Others} nodes on its side against {Count}. "
                        + "Check the network between the nodes",
                    node, smaller.Target.Node, smaller.Target.Side, smaller.Side);
                break;
            case LeadershipNotice.SuccessorMissing missing:
                // When a whole fleet stops, the successor is stopping too.
                var level = newest.State.Leaving ? LogLevel.InfoLevel : LogLevel.WarningLevel;
                log.Log(level, null, "{Target} did not become leader after the handover", [newest.NodeOf(missing.Target)]);
                break;
            case LeadershipNotice.Outdated outdated:
                log.Warning("{Informant} reported epoch {Newer}, which is newer than the leader's epoch {Epoch}. {Node} starts an election for a higher epoch",
                    newest.NodeOf(outdated.Node), outdated.Newer, outdated.Epoch, node);
                break;
            case LeadershipNotice.ConfigurationOverruled overruled when overruled.Used.Voters.SequenceEqual(overruled.Configured.Voters):
                log.Warning(
                    "The voters keep their lease of {Used} s until all of them run with authority.lease = {Configured} s",
                    overruled.Used.Lease.TotalSeconds, overruled.Configured.Lease.TotalSeconds);
                break;
            case LeadershipNotice.ConfigurationOverruled overruled:
                log.Warning(
                    "Using the voters from the ballot ({Used}) instead of the configured ones ({Configured}). "
                        + "Correct clustersServer and clustersWitness, or change the voters with 'voters add' and 'voters remove'",
                    Name(overruled.Used), Name(overruled.Configured));
                break;
            case LeadershipNotice.VotersChanged changed:
                log.Warning("The voters are now {Used}", Name(changed.Voters));
                break;
            case LeadershipNotice.Admitted admitted:
                log.Info("{Node} can now vote in leader elections (ballot {Incarnation})", node, admitted.Incarnation);
                break;
            case LeadershipNotice.DatabaseRegained:
                log.Info("The fleet's database can be used again");
                break;
            case LeadershipNotice.OtherVoters other:
                log.Error(
                    "{Informant} is configured with different voters or a different lease than {Node}. "
                        + "clustersServer, clustersWitness and authority.lease must be the same on every server",
                    newest.NodeOf(other.Node), node);
                break;
            case LeadershipNotice.NeedsReadmission needs:
                log.Error("{Node} does not vote: {Informant} knows an earlier ballot of it, which was lost. If its disk was replaced, run 'readmit {Node}'",
                    node, newest.NodeOf(needs.Node), node);
                break;
            case LeadershipNotice.BallotNotWritten ballot:
                log.Error("The ballot cannot be written, so {Node} does not vote{Readable}", node, ballot.Readable ? " on this request" : " at all");
                break;
            case LeadershipNotice.FenceNotWritten fence:
                log.Error(
                    "The fence cannot be written, so {Node} rejects commands from a new leader{Readable}", node, fence.Readable ? "" : " and from the old one");
                break;
            case LeadershipNotice.FenceRestored found:
                log.Info("This worker's fence is set to epoch {Epoch}, the highest that a majority of the voters reported", found.Epoch);
                break;
            case LeadershipNotice.DatabaseLost lost:
                log.Warning("The fleet's database cannot be used: {Reason}. Connections and groups continue, and this node keeps trying", lost.Reason);
                break;
            case LeadershipNotice.Dropped:
                log.Warning("Too many leadership messages are waiting for the disk. One was dropped and will be sent again");
                break;
        }
    }

    /// <summary>
    /// Logs that a server was dialed under a name other than its own, so that it would not be recognized as a voter.
    /// </summary>
    public void WriteNameMismatch(string dialed, string name, TimeSpan now)
    {
        if (IsDue($"{dialed} {name}", now))
        {
            log.Error(
                "The server dialed as {Address} calls itself {Name}, but a voter must have one address. "
                    + "In clustersServer and clustersWitness, use exactly that server's clustersHost (or host) and clustersPort",
                dialed, name);
        }
    }

    private static bool CanRepeat(LeadershipNotice notice) =>
        notice is LeadershipNotice.OtherVoters or LeadershipNotice.NeedsReadmission or LeadershipNotice.BallotNotWritten or LeadershipNotice.FenceNotWritten
            or LeadershipNotice.FenceRestored or LeadershipNotice.DatabaseLost or LeadershipNotice.Dropped;

    private static string Name(VoterSet voters) => $"{string.Join(", ", voters.Voters)} with a lease of {voters.Lease.TotalSeconds:0.###} s";

    private bool IsDue(string key, TimeSpan now)
    {
        if (_loggedAt.TryGetValue(key, out var at) && now - at < Interval)
            return false;
        if (_loggedAt.Count >= MaxThrottleKeys)
            _loggedAt.Clear();
        _loggedAt[key] = now;
        return true;
    }
}
