using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Authority;

/// <summary>Managers that vote, managers that do not, and workers.</summary>
public class VotingFleet : ProcessFleet
{
    private readonly int _votes;

    /// <param name="managers">How many managers vote.</param>
    /// <param name="workers">How many workers there are.</param>
    /// <param name="others">How many managers do not vote.</param>
    /// <param name="hasWitness">Whether the first worker votes.</param>
    /// <param name="network">Has a namespace for each node: managers first, then others, then workers.</param>
    /// <param name="settings">More settings of every node.</param>
    public VotingFleet(int managers, int workers, int others = 0, bool hasWitness = false, IsolatedNetwork? network = null, params string[] settings)
        : base(network, ["worker.threads=2", .. settings])
    {
        for (var number = 1; number <= managers; number++)
            AddMember($"manager-{number}", NodeRole.Manager);
        Others = [.. Enumerable.Range(1, others).Select(number => AddMember($"other-{number}", NodeRole.Manager, votes: false))];
        Workers = [.. Enumerable.Range(1, workers).Select(number => AddMember($"worker-{number}", NodeRole.Worker))];
        _votes = managers + (hasWitness ? 1 : 0);
        Settings.Add($"clustersWitness=[{(hasWitness ? Quoted(Workers.Take(1)) : "")}]");
    }

    /// <summary>The managers that do not vote.</summary>
    internal IReadOnlyList<FleetMember> Others { get; }

    internal IReadOnlyList<FleetMember> Workers { get; }

    /// <summary>Clients of all kinds, at work until they are disposed of.</summary>
    public FleetLoad Load(bool isPatient = false) => new(this, isPatient);

    /// <summary>Makes every server run again, waits until all see all and every voter votes.</summary>
    public async Task HealAsync()
    {
        await Task.WhenAll(Members.Select(member => member.HealAsync()));
        foreach (var manager in Managers)
        {
            await Eventually.HoldsAsync(
                async () => await Fleet.ViewAsync(manager.Address) is { } view && IsWhole(view, workers: Voters.Contains(manager)),
                () => $"{manager.Node} sees a whole fleet\n{manager.Newest}");
        }
    }

    /// <summary>One of the managers that vote, and is not this one.</summary>
    internal FleetMember AnotherThan(FleetMember member) => Voters.First(voter => voter != member && voter.IsAwake);

    // Workers report to the managers that are configured, and to others only when they take over.
    private bool IsWhole(ViewReply view, bool workers) => view.Holder is not null
        && view.Voters.Count == _votes
        && view.Voters.All(voter => voter is { Linked: true, Admitted: true, Silent: 0 })
        && (!workers || Workers.All(worker => view.Nodes.Any(server => server.Node == worker.Node && server.State == ServerState.Up)));
}
