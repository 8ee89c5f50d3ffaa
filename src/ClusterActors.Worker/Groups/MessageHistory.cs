using System.Collections.Immutable;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker.Groups;

/// <summary>
/// The message histories of all groups, in memory. When the memory is full, the groups that have been quiet longest lose
/// their messages first. A group's messages are wanted as long as it has a history. Used by one actor.
/// </summary>
/// <param name="perGroup">How many messages are kept of one group.</param>
/// <param name="maxBytes">The memory for all groups together.</param>
/// <param name="own">The groups that are wanted here.</param>
internal sealed class MessageHistory(int perGroup, long maxBytes, Interest own)
{
    /// <summary>
    /// Workers receive the messages of different origins in different orders. A replay therefore includes the messages of
    /// other origins that arrived up to this long before the client's last message.
    /// </summary>
    public static readonly TimeSpan Overlap = TimeSpan.FromSeconds(2);

    // The group that has been quiet longest comes first.
    private readonly LinkedList<GroupHistory> _groups = [];
    private readonly Dictionary<string, LinkedListNode<GroupHistory>> _byName = new(StringComparer.Ordinal);
    private int _epoch;

    /// <summary>Approximate memory use, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>When workers saw messages in different orders.</summary>
    public DelayPeriods Delays { get; } = new();

    /// <summary>Finds the history of a group.</summary>
    public GroupHistory? Find(string group) => _byName.GetValueOrDefault(group)?.Value;

    /// <summary>Whether the history here includes what the other workers keep of a group.</summary>
    public bool IsComplete(string group) => Find(group)?.CompleteIn == _epoch;

    /// <summary>Makes the next join of each group fetch again. A worker that has failed may have reached only the others.</summary>
    public void InvalidateAll() => _epoch++;

    /// <summary>Keeps a message, unless one with its id is kept.</summary>
    public void Add(GroupMessage message, TimeSpan at)
    {
        var history = Touch(message.Group);
        var before = history.Bytes;
        history.Add(message, at);
        Trim(history, before);
    }

    /// <summary>Merges what other workers keep of a group.</summary>
    /// <param name="group">The group.</param>
    /// <param name="answers">The history of each worker that answered.</param>
    /// <param name="isComplete">Whether every worker answered.</param>
    /// <param name="now">The current time.</param>
    public void Merge(string group, IEnumerable<FetchedHistory> answers, bool isComplete, TimeSpan now)
    {
        var history = Touch(group);
        var before = history.Bytes;
        history.Merge(answers, isComplete ? _epoch : null, now);
        Trim(history, before);
    }

    /// <summary>Records that messages from a worker are missing in some groups.</summary>
    public void MarkGap(string origin, Func<string, bool> isAffected, TimeSpan now)
    {
        foreach (var history in _groups.Where(history => isAffected(history.Name)))
            history.MarkGap(origin, now);
    }

    /// <summary>Finds what a client has missed of a group.</summary>
    /// <param name="group">The group.</param>
    /// <param name="after">The id of the last message that it has seen; <see langword="null"/> if it has seen none.</param>
    /// <param name="max">How many messages it gets at most: the newest.</param>
    /// <returns>The messages, oldest first, and whether nothing after <paramref name="after"/> is missing.</returns>
    public (ImmutableArray<GroupMessage> Messages, bool IsAll) After(string group, string? after, int max)
    {
        var (messages, isAll) = Find(group)?.After(after, max, Delays) ?? ([], false);
        return (messages, after is null || (isAll && IsComplete(group)));
    }

    /// <summary>A group has no members here any more. It is forgotten if nothing is kept of it.</summary>
    public void Leave(string group)
    {
        if (_byName.TryGetValue(group, out var node) && node.Value.Count == 0)
            Forget(node);
    }

    private GroupHistory Touch(string name)
    {
        if (_byName.TryGetValue(name, out var node))
        {
            _groups.Remove(node);
            _groups.AddLast(node);
            return node.Value;
        }

        own.Add(name);
        _byName[name] = node = _groups.AddLast(new GroupHistory(name));
        return node.Value;
    }

    private void Trim(GroupHistory changed, long bytesBefore)
    {
        while (changed.Count > perGroup)
            changed.DropOldest();
        Bytes += changed.Bytes - bytesBefore;
        while (Bytes > maxBytes && _groups.First is { Value: var quiet } first)
        {
            var before = quiet.Bytes;
            if (quiet.Count > 0)
                quiet.DropOldest();
            Bytes += quiet.Bytes - before;
            if (quiet.Count == 0)
                Forget(first);
        }
    }

    private void Forget(LinkedListNode<GroupHistory> node)
    {
        _groups.Remove(node);
        _byName.Remove(node.Value.Name);
        own.Remove(node.Value.Name);
    }
}
