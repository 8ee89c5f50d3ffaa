using ClusterActors.Core.Configuration;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Leadership;

/// <summary>The leader's next step in adding or removing a voter.</summary>
internal closed record VoterChangeStep
{
    private VoterChangeStep()
    {
    }

    /// <summary>The voters are as requested, and the leader was elected by them.</summary>
    public sealed record Done : VoterChangeStep;

    /// <summary>The change is possible, once the present voters have agreed on it.</summary>
    public sealed record Propose(VoterSet Next) : VoterChangeStep;

    /// <summary>Something is missing that may arrive within seconds.</summary>
    public sealed record Wait(string Reason) : VoterChangeStep;

    /// <summary>The request is wrong.</summary>
    public sealed record Refuse(string Code, string Reason) : VoterChangeStep;
}

/// <summary>Decides whether the leader may add or remove a voter (A14). It is pure.</summary>
internal static class VoterChanges
{
    /// <summary>Returns the cluster address for a node id or an address; null if the leader does not know that server.</summary>
    public static string? AddressOf(string node, LeadershipSnapshot newest) => newest.State.Voters.Voters
        .Concat(newest.Servers.Keys.Order(StringComparer.Ordinal))
        .Append(newest.State.Self.Node)
        .Where(name => name == node || newest.NodeOf(name) == node)
        .OrderBy(name => !IsLinked(name, newest))
        .FirstOrDefault();

    /// <summary>Explains that <see cref="AddressOf"/> has found nothing.</summary>
    public static VoterChangeStep.Refuse Unknown(VoterChangeRequest request, LeadershipSnapshot newest) => new(
        FailureCode.UnknownNode,
        request.Adds
            ? $"no server {Wording.Quote(request.Node)} is connected to the leader; if it has just started, repeat the command in a few seconds, "
                + "otherwise start it with the present voters in clustersServer"
            : $"{Wording.Quote(request.Node)} is not a voter; "
                + $"the voters are {string.Join(", ", newest.State.Voters.Voters.Select(name => Describe(name, newest)))}");

    /// <summary>Returns the next step of a leader that may act.</summary>
    public static VoterChangeStep Plan(string address, bool adds, LeadershipSnapshot newest)
    {
        var (state, node) = (newest.State, newest.NodeOf(address));
        var voters = state.Voters.Voters;
        if (state.LeaderState is not { VotersChangedAt: null })
            return new VoterChangeStep.Wait("the new voters have not elected the leader yet");
        if (voters.Contains(address) != adds)
            return adds ? PlanToAdd(address, newest) : PlanToRemove(address, newest);
        return !adds || IsReady(address, newest)
            ? new VoterChangeStep.Done()
            : new VoterChangeStep.Wait($"{node} is a voter but cannot vote yet; check it with status");
    }

    private static VoterChangeStep PlanToAdd(string address, LeadershipSnapshot newest)
    {
        var (voters, node) = (newest.State.Voters, newest.NodeOf(address));
        if (voters.Voters.Length == LeadershipLimits.MaxVoters)
            return new VoterChangeStep.Refuse(FailureCode.OutOfRange, $"there are already {LeadershipLimits.MaxVoters} voters; remove one first");

        // Every voter must confirm the new one (A6).
        if (voters.Voters.FirstOrDefault(voter => !IsReady(voter, newest)) is { } missing)
            return new VoterChangeStep.Wait($"the voter {newest.NodeOf(missing)} is not connected or cannot vote; start, readmit or remove it first");

        // A server that still counts itself as an admitted voter would not ask for that confirmation.
        var isNew = address == newest.State.Self.Node
            ? !newest.State.ReportsAsVoter
            : newest.Servers.GetValueOrDefault(address) is { IsLinked: true, Status: var status }
                && (status.Voter is { } voter ? voter is { Admitted: false, Promised: 0 } && voter.Silent == TimeSpan.Zero : status.Set == voters.Id);
        return isNew
            ? new VoterChangeStep.Propose(voters.Next(voters.Voters.Add(address)))
            : new VoterChangeStep.Wait($"{node} is not connected, or uses other voters; start it with the present voters in clustersServer");
    }

    private static VoterChangeStep PlanToRemove(string address, LeadershipSnapshot newest)
    {
        var (voters, node) = (newest.State.Voters, newest.NodeOf(address));
        var rest = voters.Voters.Remove(address);
        if (!rest.Any(voter => voter == newest.State.Self.Node || newest.Servers.GetValueOrDefault(voter) is { IsLinked: true, IsManager: true }))
            return new VoterChangeStep.Refuse(FailureCode.BadRequest, $"no running manager would vote without {node}; add another manager first");
        if (address == newest.State.Self.Node)
            return new VoterChangeStep.Refuse(FailureCode.BadRequest, $"{node} is the leader; hand over to another manager first");
        var next = voters.Next(rest);
        var ready = rest.Count(voter => IsReady(voter, newest));
        return ready >= next.Majority
            ? new VoterChangeStep.Propose(next)
            : new VoterChangeStep.Wait(
                $"only {ready} of the {rest.Length} remaining voters can vote, and {next.Majority} are needed; start or remove the others first");
    }

    private static bool IsReady(string voter, LeadershipSnapshot newest) => voter == newest.State.Self.Node
        ? newest.State.Voter is { Ballot.Admitted: true }
        : newest.Servers.GetValueOrDefault(voter) is { IsLinked: true, Status: { Voter.Admitted: true } status } && status.Set == newest.State.Voters.Id;

    private static bool IsLinked(string name, LeadershipSnapshot newest) =>
        name == newest.State.Self.Node || newest.Servers.GetValueOrDefault(name) is { IsLinked: true };

    private static string Describe(string name, LeadershipSnapshot newest) => newest.NodeOf(name) is var node && node != name ? $"{node} ({name})" : name;
}
