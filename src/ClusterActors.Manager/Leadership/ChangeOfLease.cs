using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Leadership;

/// <summary>Decides when the leader gives the voters the lease of their settings (A15). It is pure.</summary>
internal static class ChangeOfLease
{
    /// <summary>Returns the voter set with the new lease; null if no change is due.</summary>
    public static VoterSet? Plan(LeadershipSnapshot newest, TimeSpan now)
    {
        var state = newest.State;
        if (state is not { Database: null, CandidateState: null, LeaderState.VotersChangedAt: null } || !state.MayAct(now))
            return null;

        // A voter whose lease is not known holds the change back.
        var statuses = state.Voters.Voters.Select(voter => StatusOf(voter, newest, now)).ToList();
        if (statuses[0]?.Lease is not { } lease || lease == state.Voters.Lease || !statuses.TrueForAll(status => status?.Lease == lease))
            return null;

        // The change needs an election, in which a voter that has just restarted cannot take part.
        var ready = statuses.Count(status => status is { Voter: { Admitted: true, Silent.Ticks: 0 } } && status.Set == state.Voters.Id);
        return ready >= state.Voters.Majority ? state.Voters.WithLease(lease) : null;
    }

    private static PeerStatus? StatusOf(string voter, LeadershipSnapshot newest, TimeSpan now) => voter == newest.State.Self.Node
        ? OwnStatus.Of(newest.State, newest.Node, role: 2, now)
        : newest.Servers.GetValueOrDefault(voter) is { IsLinked: true } server ? server.Status : null;
}
