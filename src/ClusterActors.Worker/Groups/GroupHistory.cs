using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker.Groups;

/// <summary>
/// The kept messages of one group in order of arrival, and what is known to be missing among them. Adding and dropping a
/// message take constant time. Used by one actor.
/// </summary>
/// <param name="name">The group's <see cref="GroupName"/>.</param>
internal sealed class GroupHistory(string name)
{
    private sealed record Entry(GroupMessage Message, TimeSpan At);

    private const int MessageOverhead = 300;

    // Separates fetched messages of the same millisecond.
    private static readonly TimeSpan Step = TimeSpan.FromMicroseconds(2);

    private readonly LinkedList<Entry> _entries = [];
    private readonly Dictionary<string, LinkedListNode<Entry>> _byId = new(StringComparer.Ordinal);

    // By origin: messages up to this time are no longer kept.
    private Dictionary<string, TimeSpan>? _droppedUntil;

    // By origin: messages before this time may never have arrived.
    private Dictionary<string, TimeSpan>? _gapsUntil;
    private bool _wasComplete;

    /// <summary>The group's <see cref="GroupName"/>.</summary>
    public string Name => name;

    /// <summary>How many messages are kept.</summary>
    public int Count => _entries.Count;

    /// <summary>Their approximate memory use, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>The epoch of <see cref="MessageHistory"/> in which all other workers' histories were merged.</summary>
    public int? CompleteIn { get; private set; }

    /// <summary>Whether a message is kept.</summary>
    public bool Contains(string id) => _byId.ContainsKey(id);

    /// <summary>Appends a message, unless one with its id is kept.</summary>
    public void Add(GroupMessage message, TimeSpan at)
    {
        if (!_byId.ContainsKey(message.Id))
            Append(new Entry(Detach(message), Max(at, _entries.Last?.Value.At ?? at)));
    }

    /// <summary>Drops the oldest message.</summary>
    public void DropOldest()
    {
        var (message, at) = _entries.First!.Value;
        _entries.RemoveFirst();
        _byId.Remove(message.Id);
        Bytes -= WeightOf(message);
        MarkDropped(message.Origin, at);
    }

    /// <summary>Records that messages from a worker are missing before now.</summary>
    public void MarkGap(string origin, TimeSpan now)
    {
        (_gapsUntil ??= new(StringComparer.Ordinal))[origin] = now;
        CompleteIn = null;
    }

    /// <summary>Merges the histories of other workers.</summary>
    /// <param name="answers">The history of each worker that answered.</param>
    /// <param name="completeIn">The current epoch if every worker answered.</param>
    /// <param name="now">The current time.</param>
    public void Merge(IEnumerable<FetchedHistory> answers, int? completeIn, TimeSpan now)
    {
        var known = _entries.ToDictionary(entry => entry.Message.Id, StringComparer.Ordinal);
        var all = _entries.ToList();
        var gaps = new Dictionary<string, TimeSpan>(_gapsUntil ?? [], StringComparer.Ordinal);
        foreach (var answer in answers)
        {
            var messages = answer.Messages.Where(message => message.Group == name).ToList();
            if (!_wasComplete && messages.Find(message => message.Id.Length == 0) is { } marker)
                MarkDropped(answer.Node, answer.TimeOf(marker));
            messages = [.. messages.Where(message => message.Id.Length > 0).DistinctBy(message => message.Id)];

            // What precedes the first common message was here before, or is older than anything that a client can name.
            if (_wasComplete && messages.FindIndex(message => known.ContainsKey(message.Id)) is > 0 and var common && _droppedUntil is not null)
                messages.RemoveRange(0, common);
            var added = Place(messages, answer, known, gaps, now);
            all.AddRange(added);
            CloseGaps(answer.Node, messages.Count > 0 ? known[messages[0].Id] : null, added, gaps);
        }

        _entries.Clear();
        _byId.Clear();
        Bytes = 0;
        foreach (var entry in all.OrderBy(entry => entry.At))
            Append(entry);
        CompleteIn = completeIn ?? CompleteIn;
        _wasComplete |= completeIn is not null;
    }

    /// <summary>Finds what a client has missed.</summary>
    /// <param name="after">The id of the last message that it has seen; <see langword="null"/> if it has seen none.</param>
    /// <param name="max">How many messages it gets at most: the newest.</param>
    /// <param name="delays">When workers saw messages in different orders.</param>
    /// <returns>The messages, oldest first, and whether the history holds everything after <paramref name="after"/>.</returns>
    public (ImmutableArray<GroupMessage> Messages, bool IsAll) After(string? after, int max, DelayPeriods delays)
    {
        var last = after is null ? null : _byId.GetValueOrDefault(after);
        var missed = ImmutableArray.CreateBuilder<GroupMessage>();
        var node = _entries.Last;
        for (; node is not null && node != last && missed.Count < max; node = node.Previous)
            missed.Add(node.Value.Message);
        var isAll = after is null;
        if (last is not null && node == last)
        {
            var (seen, at) = last.Value;
            var unsureFrom = delays.StartOf(at);
            for (node = last.Previous; node is not null && node.Value.At >= unsureFrom - MessageHistory.Overlap; node = node.Previous)
            {
                if (node.Value.Message.Origin != seen.Origin)
                    missed.Add(node.Value.Message);
            }

            isAll = missed.Count <= max && Covers(_droppedUntil) && Covers(_gapsUntil);
            missed.Count = Math.Min(missed.Count, max);

            bool Covers(Dictionary<string, TimeSpan>? missing) =>
                missing is null || missing.All(each => each.Value <= (each.Key == seen.Origin ? at : unsureFrom));
        }

        missed.Reverse();
        return (missed.DrainToImmutable(), isAll);
    }

    /// <summary>
    /// The newest messages that fit, for another worker. If older messages of this worker are left out, a marker without
    /// an id comes first and gives the age of the newest of them.
    /// </summary>
    /// <param name="node">The node id of this worker.</param>
    /// <param name="maxBytes">How many bytes the messages may have.</param>
    /// <param name="askedAt">When the worker asked. It gets later messages through its stream.</param>
    /// <param name="now">The current time.</param>
    public ImmutableArray<GroupMessage> Export(string node, long maxBytes, TimeSpan askedAt, TimeSpan now)
    {
        var exported = ImmutableArray.CreateBuilder<GroupMessage>();
        TimeSpan? leftOut = _droppedUntil?.TryGetValue(node, out var dropped) == true ? dropped : null;
        for (var each = _entries.Last; each is not null; each = each.Previous)
        {
            var (message, at) = each.Value;
            if (at > askedAt && message.Origin == node)
                continue;
            if ((maxBytes -= WeightOf(message)) >= 0)
            {
                exported.Add(message with { Age = WireAge.Of(now - at) });
            }
            else if (message.Origin == node)
            {
                leftOut = at;
                break;
            }
        }

        if (leftOut is { } until)
            exported.Add(new GroupMessage(name, false, default) { Age = WireAge.Of(now - until) });
        exported.Reverse();
        return exported.DrainToImmutable();
    }

    // A message from another worker shares its array with the whole batch, which would stay in memory with it.
    private static GroupMessage Detach(GroupMessage message) =>
        MemoryMarshal.TryGetArray(message.Payload, out var part) && part.Count < part.Array!.Length
            ? message with { Payload = message.Payload.ToArray() }
            : message;

    private static long WeightOf(GroupMessage message) => message.Payload.Length + ((message.Id.Length + message.Group.Length) * 3) + MessageOverhead;

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    /// <summary>Gives the new messages of one answer their times, so that each origin's messages keep their order.</summary>
    private List<Entry> Place(
        List<GroupMessage> messages, FetchedHistory answer, Dictionary<string, Entry> known, Dictionary<string, TimeSpan> gaps, TimeSpan now)
    {
        List<Entry> added = [];
        foreach (var ofOrigin in messages.GroupBy(message => message.Origin, StringComparer.Ordinal))
        {
            // Messages that clients here have missed count as arriving late, so that a replay includes them.
            var earliest = gaps.TryGetValue(ofOrigin.Key, out var gap) ? gap : _wasComplete ? now : TimeSpan.MinValue;
            var previous = TimeSpan.MinValue;
            var entries = new List<Entry>();
            foreach (var message in ofOrigin)
            {
                entries.Add(known.GetValueOrDefault(message.Id) ?? new Entry(Detach(message), Max(Max(answer.TimeOf(message), earliest), previous + Step)));
                previous = entries[^1].At;
            }

            for (var index = entries.Count - 1; index >= 0; index--)
            {
                var entry = entries[index];
                if (known.ContainsKey(entry.Message.Id))
                    continue;
                if (index + 1 < entries.Count && entry.At >= entries[index + 1].At)
                    entries[index] = entry = entry with { At = entries[index + 1].At - TimeSpan.FromTicks(1) };
                added.Add(known[entry.Message.Id] = entry);
            }
        }

        return added;
    }

    /// <summary>
    /// A worker's history has all of its own messages from its first entry on, which closes its gap from there. The gap
    /// stays open if a fetched message belongs before one that clients have already received.
    /// </summary>
    private void CloseGaps(string node, Entry? first, List<Entry> added, Dictionary<string, TimeSpan> gaps)
    {
        foreach (var (origin, noticedAt) in gaps.ToList())
        {
            var received = _entries.Where(entry => entry.Message.Origin == origin && entry.At < noticedAt).ToList();
            if (received.Count > 0 && added.Exists(entry => entry.Message.Origin == origin && entry.At > received[0].At && entry.At < received[^1].At))
                gaps.Remove(origin);
        }

        if (first is not null && gaps.TryGetValue(node, out var until) && first.At < until)
            _gapsUntil![node] = first.At;
    }

    private void Append(Entry entry)
    {
        _byId.Add(entry.Message.Id, _entries.AddLast(entry));
        Bytes += WeightOf(entry.Message);
    }

    private void MarkDropped(string origin, TimeSpan at)
    {
        ref var until = ref CollectionsMarshal.GetValueRefOrAddDefault(_droppedUntil ??= new(StringComparer.Ordinal), origin, out var exists);
        until = exists ? Max(until, at) : at;
    }
}

/// <summary>Another worker's answer to <see cref="GroupContent.Kept"/>.</summary>
/// <param name="Node">That worker's node id.</param>
/// <param name="Messages">Its history of the group, oldest first.</param>
/// <param name="ReceivedAt">When the answer arrived.</param>
internal sealed record FetchedHistory(string Node, ImmutableArray<GroupMessage> Messages, TimeSpan ReceivedAt)
{
    /// <summary>When a message arrived at that worker, on this worker's clock.</summary>
    public TimeSpan TimeOf(GroupMessage message) => ReceivedAt - TimeSpan.FromMilliseconds(message.Age);
}
