using System.Collections.Immutable;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Groups;

/// <summary>The groups of which this worker wants the messages, and how that has changed lately. Used by one actor alone.</summary>
internal sealed class Interest
{
    // Whoever has missed more is told everything again.
    private const int MostChanges = 64 * 1024;

    // Two groups may have one hash: it is wanted as long as one of them is.
    private readonly Dictionary<ulong, int> _wanted = [];
    private readonly List<(ulong Group, bool IsWanted)> _changes = [];
    private long _forgotten;

    /// <summary>How many changes there have been.</summary>
    public long Version => _forgotten + _changes.Count;

    /// <summary>All groups that are wanted.</summary>
    public ulong[] All => [.. _wanted.Keys];

    /// <summary>Messages of a group are wanted, for one more reason.</summary>
    public void Add(string group)
    {
        var hash = GroupCodec.Hash(group);
        var reasons = _wanted.GetValueOrDefault(hash);
        _wanted[hash] = reasons + 1;
        if (reasons == 0)
            Note(hash, isWanted: true);
    }

    /// <summary>One reason less.</summary>
    public void Remove(string group)
    {
        var hash = GroupCodec.Hash(group);
        if (--_wanted[hash] > 0)
            return;
        _wanted.Remove(hash);
        Note(hash, isWanted: false);
    }

    /// <summary>The changes behind a version, at most so many; <see langword="null"/>: some of them are forgotten.</summary>
    public IReadOnlyList<(ulong Group, bool IsWanted)>? ChangesBehind(long version, int most) =>
        version < _forgotten ? null : _changes.GetRange((int)(version - _forgotten), (int)Math.Min(most, Version - version));

    private void Note(ulong hash, bool isWanted)
    {
        if (_changes.Count == MostChanges)
        {
            _changes.RemoveRange(0, MostChanges / 2);
            _forgotten += MostChanges / 2;
        }

        _changes.Add((hash, isWanted));
    }
}

/// <summary>Tells one other worker which groups are wanted here: first all, then what changes, one message after the other. Used by one actor alone.</summary>
/// <param name="own">What is wanted here.</param>
/// <param name="mostAtOnce">Groups in one message.</param>
internal sealed class InterestTeller(Interest own, int mostAtOnce)
{
    private ulong[]? _all;
    private int _toldOfAll;
    private long _version;
    private int _number;

    /// <summary>
    /// The newest version that the other worker has confirmed; -1 before the first. A worker that has lost the list since then
    /// sends all messages, so the version does not fall.
    /// </summary>
    public long ToldVersion { get; private set; } = -1;

    /// <summary>Whether a message is not answered.</summary>
    public bool IsUnderWay { get; private set; }

    /// <summary>Whether it has told only a part of all.</summary>
    public bool IsTellingAll => _all is not null;

    /// <summary>Whether there is something to tell.</summary>
    public bool HasNews => _number == 0 || _all is not null || _version != own.Version;

    /// <summary>The next message, even when there is nothing new: it says that this worker is there.</summary>
    public GroupContent.Interest Next()
    {
        IsUnderWay = true;
        var changes = _number > 0 && _all is null ? own.ChangesBehind(_version, mostAtOnce) : null;
        if (changes is not null)
        {
            // Of a group that came and went only the end counts.
            var last = changes.GroupBy(change => change.Group, change => change.IsWanted).ToLookup(each => each.Last(), each => each.Key);
            _version += changes.Count;
            return new GroupContent.Interest(_number++, true, [.. last[true]], [.. last[false]]);
        }

        if (_all is null || _number == 0)
            (_all, _toldOfAll, _version, _number) = (own.All, 0, own.Version, 0);
        var page = _all.AsSpan(_toldOfAll, Math.Min(mostAtOnce, _all.Length - _toldOfAll)).ToImmutableArray();
        _toldOfAll += page.Length;
        var isComplete = _toldOfAll == _all.Length;
        if (isComplete)
            _all = null;
        return new GroupContent.Interest(_number++, isComplete, page, []);
    }

    /// <summary>The message is answered, or lost: then everything is told again.</summary>
    public void Answered(bool isTaken)
    {
        IsUnderWay = false;
        if (isTaken && _all is null)
            ToldVersion = _version;
        if (!isTaken)
            _number = 0;
    }
}

/// <summary>What another worker has told of the groups that are wanted there. Used by one actor alone.</summary>
internal sealed class PeerInterest
{
    private readonly HashSet<ulong> _wanted = [];
    private bool _isComplete;
    private int _next;

    /// <summary>Takes a message.</summary>
    /// <returns>False when one before it is missing: the other worker has to begin anew.</returns>
    public bool Take(GroupContent.Interest told)
    {
        if (told.Number == 0)
            _wanted.Clear();
        else if (told.Number != _next)
            return Forget();
        _next = told.Number + 1;
        _isComplete = told.IsComplete;
        _wanted.UnionWith(told.Wanted);
        _wanted.ExceptWith(told.Unwanted);
        return true;
    }

    /// <summary>Whether messages of a group are to go there: as long as it has not told everything, those of all groups are.</summary>
    public bool Wants(ulong group) => !_isComplete || _wanted.Contains(group);

    /// <summary>What it has told is out of date.</summary>
    /// <returns>False.</returns>
    public bool Forget()
    {
        _wanted.Clear();
        _isComplete = false;
        _next = -1;
        return false;
    }
}
