using System.Collections.Immutable;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker.Groups;

/// <summary>The groups whose messages this worker wants, and the recent changes to that set. Used by one actor.</summary>
internal sealed class Interest
{
    // A worker that has missed more changes gets the full list again.
    private const int MaxChanges = 64 * 1024;

    // Two groups may have one hash: it is wanted as long as one of them is.
    private readonly Dictionary<ulong, int> _wanted = [];
    private readonly List<(ulong Group, bool IsWanted)> _changes = [];
    private long _forgotten;

    /// <summary>How many changes there have been.</summary>
    public long Version => _forgotten + _changes.Count;

    /// <summary>Whether no group is wanted.</summary>
    public bool IsEmpty => _wanted.Count == 0;

    /// <summary>All groups that are wanted.</summary>
    public ulong[] All => [.. _wanted.Keys];

    /// <summary>Increments a group's reference count.</summary>
    public void Add(string group)
    {
        var hash = GroupCodec.Hash(group);
        var reasons = _wanted.GetValueOrDefault(hash);
        _wanted[hash] = reasons + 1;
        if (reasons == 0)
            Note(hash, isWanted: true);
    }

    /// <summary>Decrements a group's reference count.</summary>
    public void Remove(string group)
    {
        var hash = GroupCodec.Hash(group);
        if (--_wanted[hash] > 0)
            return;
        _wanted.Remove(hash);
        Note(hash, isWanted: false);
    }

    /// <summary>
    /// Returns a limited number of the changes after a version; <see langword="null"/> if some have been discarded.
    /// </summary>
    public IReadOnlyList<(ulong Group, bool IsWanted)>? ChangesAfter(long version, int max) =>
        version < _forgotten ? null : _changes.GetRange((int)(version - _forgotten), (int)Math.Min(max, Version - version));

    private void Note(ulong hash, bool isWanted)
    {
        if (_changes.Count == MaxChanges)
        {
            _changes.RemoveRange(0, MaxChanges / 2);
            _forgotten += MaxChanges / 2;
        }

        _changes.Add((hash, isWanted));
    }
}

/// <summary>
/// Sends one worker the groups wanted here: the full list, then changes, one message at a time. Used by one actor.
/// </summary>
/// <param name="own">The groups that are wanted here.</param>
/// <param name="maxPerMessage">The maximum number of groups in one message.</param>
internal sealed class InterestSender(Interest own, int maxPerMessage)
{
    /// <summary>The interval of the heartbeats while groups are not in use. It keeps the link open, so that a worker's goodbye arrives.</summary>
    public static readonly TimeSpan RestingInterval = TimeSpan.FromSeconds(30);

    private ulong[]? _all;
    private int _fullListOffset;
    private long _version;
    private int _number;

    /// <summary>
    /// The newest version that the other worker has confirmed; -1 before the first. A worker that has lost the list since then
    /// sends all messages, so the version does not fall.
    /// </summary>
    public long ConfirmedVersion { get; private set; } = -1;

    /// <summary>Whether a message is waiting for its reply.</summary>
    public bool IsInFlight { get; private set; }

    /// <summary>Whether only part of the full list has been sent.</summary>
    public bool IsSendingFullList => _all is not null;

    /// <summary>Whether there is something to send.</summary>
    public bool HasUpdates => _number == 0 || _all is not null || _version != own.Version;

    /// <summary>
    /// Returns how much later than usual the next heartbeat may be. An empty list need not stay fresh while no messages are sent: once it
    /// has expired, the other worker sends all messages, and the first one ends the rest.
    /// </summary>
    /// <param name="unusedFor">The time since this worker has sent or received a group message.</param>
    public TimeSpan HeartbeatDelay(TimeSpan unusedFor) =>
        own.IsEmpty && !HasUpdates && unusedFor >= RestingInterval ? RestingInterval - GroupFleet.HeartbeatInterval : TimeSpan.Zero;

    /// <summary>Builds the next message. Without changes it serves as a heartbeat.</summary>
    public GroupContent.Interest Next()
    {
        IsInFlight = true;
        var changes = _number > 0 && _all is null ? own.ChangesAfter(_version, maxPerMessage) : null;
        if (changes is not null)
        {
            // If a group changed several times, only its final state counts.
            var last = changes.GroupBy(change => change.Group, change => change.IsWanted).ToLookup(each => each.Last(), each => each.Key);
            _version += changes.Count;
            return new GroupContent.Interest(_number++, true, [.. last[true]], [.. last[false]]);
        }

        if (_all is null || _number == 0)
            (_all, _fullListOffset, _version, _number) = (own.All, 0, own.Version, 0);
        var page = _all.AsSpan(_fullListOffset, Math.Min(maxPerMessage, _all.Length - _fullListOffset)).ToImmutableArray();
        _fullListOffset += page.Length;
        var isComplete = _fullListOffset == _all.Length;
        if (isComplete)
            _all = null;
        return new GroupContent.Interest(_number++, isComplete, page, []);
    }

    /// <summary>Records a reply or a loss. After a loss, the full list is sent again.</summary>
    public void Answered(bool isTaken)
    {
        IsInFlight = false;
        if (isTaken && _all is null)
            ConfirmedVersion = _version;
        if (!isTaken)
            _number = 0;
    }
}

/// <summary>The groups that another worker wants. Used by one actor.</summary>
internal sealed class PeerInterest
{
    private readonly HashSet<ulong> _wanted = [];
    private bool _isComplete;
    private int _next;

    /// <summary>Applies an update.</summary>
    /// <returns>False if an earlier update is missing, so that the other worker must start again.</returns>
    public bool Take(GroupContent.Interest update)
    {
        if (update.Number == 0)
            _wanted.Clear();
        else if (update.Number != _next)
            return Forget();
        _next = update.Number + 1;
        _isComplete = update.IsComplete;
        _wanted.UnionWith(update.Wanted);
        _wanted.ExceptWith(update.Unwanted);
        return true;
    }

    /// <summary>Whether the worker wants a group's messages. True for all groups until its list is complete.</summary>
    public bool Wants(ulong group) => !_isComplete || _wanted.Contains(group);

    /// <summary>Whether the list, as far as it is known, has a group.</summary>
    public bool Contains(ulong group) => _wanted.Contains(group);

    /// <summary>Discards the outdated list.</summary>
    /// <returns>False.</returns>
    public bool Forget()
    {
        _wanted.Clear();
        _isComplete = false;
        _next = -1;
        return false;
    }
}
