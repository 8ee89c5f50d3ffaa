using System.Collections.Immutable;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Actors.Groups;

/// <summary>Aggregates a group's members from several workers. Thread-safe.</summary>
/// <param name="workers">The number of workers.</param>
/// <param name="completed">Receives the result after the last reply.</param>
internal sealed class Census(int workers, Action<GroupMembers> completed)
{
    private readonly record struct Answer(string Node, int Count, ImmutableArray<string> Users, bool IsMissing);

    private ImmutableList<Answer> _answers = [];

    /// <summary>Records a worker's reply.</summary>
    public void Add(string node, int count, IEnumerable<string> users) => Add(new Answer(node, count, [.. users], false));

    /// <summary>Records that a worker did not reply.</summary>
    public void Miss(string node) => Add(new Answer(node, 0, [], true));

    private void Add(Answer answer)
    {
        // The caller that adds the last reply reports the result.
        var all = _answers;
        ImmutableInterlocked.Update(ref _answers, answers => all = answers.Add(answer));
        if (all.Count < workers)
            return;
        completed(new GroupMembers
        {
            Users = [.. all.SelectMany(each => each.Users).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)],
            Workers = all.Where(each => each.Count > 0).ToImmutableSortedDictionary(each => each.Node, each => each.Count, StringComparer.Ordinal),
            Unanswered = [.. all.Where(each => each.IsMissing).Select(each => each.Node).Order(StringComparer.Ordinal)],
        });
    }
}
