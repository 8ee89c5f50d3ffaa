using System.Collections.Immutable;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Actors.Groups;

/// <summary>Adds up who is in a group at several workers. Safe to share.</summary>
/// <param name="workers">How many there are.</param>
/// <param name="told">Gets the sum when the last has answered.</param>
internal sealed class Census(int workers, Action<GroupMembers> told)
{
    private readonly record struct Answer(string Node, int Count, ImmutableArray<string> Users, bool IsMissing);

    private ImmutableList<Answer> _answers = [];

    /// <summary>A worker has answered.</summary>
    public void Add(string node, int count, IEnumerable<string> users) => Add(new Answer(node, count, [.. users], false));

    /// <summary>A worker does not answer.</summary>
    public void Miss(string node) => Add(new Answer(node, 0, [], true));

    private void Add(Answer answer)
    {
        // Whoever adds the last one tells.
        var all = _answers;
        ImmutableInterlocked.Update(ref _answers, answers => all = answers.Add(answer));
        if (all.Count < workers)
            return;
        told(new GroupMembers
        {
            Users = [.. all.SelectMany(each => each.Users).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)],
            Workers = all.Where(each => each.Count > 0).ToImmutableSortedDictionary(each => each.Node, each => each.Count, StringComparer.Ordinal),
            Unanswered = [.. all.Where(each => each.IsMissing).Select(each => each.Node).Order(StringComparer.Ordinal)],
        });
    }
}
