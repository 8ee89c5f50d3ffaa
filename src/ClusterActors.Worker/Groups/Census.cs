using System.Collections.Immutable;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker.Groups;

/// <summary>Collects a group's members from all workers. Replies can arrive on any thread.</summary>
internal sealed class Census
{
    private readonly GroupCommands.Count _question;
    private readonly GroupFleet _fleet;
    private readonly int _workers;
    private ImmutableList<(string Node, GroupRoster? Roster)> _answers = [];

    private Census(GroupCommands.Count question, GroupFleet fleet, int workers) => (_question, _fleet, _workers) = (question, fleet, workers);

    /// <summary>Asks the workers that may have members. On the thread of the groups actor.</summary>
    /// <returns>The callback that receives this worker's own members.</returns>
    public static Action<GroupRoster> Start(GroupCommands.Count question, GroupFleet fleet, string node)
    {
        var others = question.Nodes?.Where(other => other != node && !fleet.IsGone(other)).ToList()
            ?? fleet.CandidatePeersFor(question.Group).ConvertAll(peer => peer.Node);
        var census = new Census(question, fleet, others.Count + 1);
        foreach (var other in others)
        {
            if (fleet.Find(other) is { IsSilent: false } peer)
                census.Ask(peer);
            else
                census.Add(other, null);
        }

        return roster => census.Add(node, roster);
    }

    private void Ask(GroupPeer peer) => _fleet.Ask(
        peer,
        new GroupContent.Roster(_question.Group, _question.IsCountOnly),
        _question.Timeout,
        reply => Add(peer.Node, reply.Answer is { } answer ? GroupCodec.ReadRoster(answer.Payload) : peer.Link.HasLeft ? GroupRoster.Empty : null));

    private void Add(string node, GroupRoster? roster)
    {
        // The caller that adds the last reply reports the result.
        var all = _answers;
        ImmutableInterlocked.Update(ref _answers, answers => all = answers.Add((node, roster)));
        if (all.Count < _workers)
            return;
        var rosters = _question.IsCountOnly ? [] : all.Select(each => each.Roster).OfType<GroupRoster>().ToList();
        _question.Completed(new GroupMembers
        {
            Users = [.. rosters.SelectMany(each => each.Users).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)],
            Connections =
            [
                .. rosters.SelectMany(each => each.Connections)
                    .OrderBy(each => each.Id, StringComparer.Ordinal)
                    .Select(each => new GroupMember(each.Id, each.User.Length == 0 ? null : each.User)),
            ],
            Workers = all.Where(each => each.Roster?.Count > 0)
                .ToImmutableSortedDictionary(each => each.Node, each => each.Roster!.Count, StringComparer.Ordinal),
            Unanswered = [.. all.Where(each => each.Roster is null).Select(each => each.Node).Order(StringComparer.Ordinal)],
        });
    }
}
