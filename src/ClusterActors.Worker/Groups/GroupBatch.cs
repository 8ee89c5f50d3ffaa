using System.Collections.Immutable;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Exchange;

namespace ClusterActors.Worker.Groups;

/// <summary>Group messages that go to one worker in one request.</summary>
internal sealed class GroupBatch : NumberedExchange
{
    // Upper bound for the fields of a message on the wire, including its id.
    private const int MessageOverhead = 256;

    // A worker that has just started discards older batches by the time of their last message, so a batch must be short.
    private static readonly TimeSpan MaxSpan = TimeSpan.FromMilliseconds(250);

    private readonly List<(GroupMessage Message, Delivery? Delivery)> _messages = [];
    private int _released;
    private int _weight;

    /// <summary>The messages, in order.</summary>
    public IEnumerable<GroupMessage> Messages => _messages.Select(each => each.Message);

    /// <inheritdoc/>
    public override int Count => _messages.Count;

    /// <inheritdoc/>
    public override int Weight => _weight;

    /// <summary>Adds a message to the last batch of a queue, or to a new batch.</summary>
    /// <param name="queue">The queue.</param>
    /// <param name="message">The message.</param>
    /// <param name="delivery">Held until the worker has confirmed the batch or has stalled.</param>
    /// <param name="maxBytes">The size of a batch, unless it has only one message.</param>
    /// <param name="now">The current time.</param>
    public static void Append(ExchangeQueue queue, GroupMessage message, Delivery? delivery, int maxBytes, TimeSpan now)
    {
        var weight = message.Payload.Length + (message.Group.Length * 3) + SizeOfIds(message) + MessageOverhead;
        if (queue.OpenTail is GroupBatch tail && tail._weight + weight <= maxBytes && now - tail.FirstAt < MaxSpan)
        {
            tail.Add(message, queue.IsStalled ? null : delivery, weight);
            queue.Extend(tail, weight, now);
            return;
        }

        var batch = new GroupBatch();
        batch.Add(message, delivery, weight);
        queue.Add(batch, now);
    }

    /// <summary>Returns an upper bound for the size of the connection ids in a message.</summary>
    public static int SizeOfIds(GroupMessage message) =>
        message.IsPlain ? 0 : GroupCodec.MaxSizeOf(message.Connection) + message.Except.Sum(GroupCodec.MaxSizeOf);

    /// <summary>
    /// Removes the exclusions that do not concern a worker. If none remains, it gets a plain message.
    /// </summary>
    public static GroupMessage For(string node, GroupMessage message) =>
        message.Except.IsEmpty ? message : message with { Except = message.Except.RemoveAll(id => !IsAt(node, id)) };

    /// <summary>Removes what is meant for other workers from a batch that was queued before its worker was known.</summary>
    public void Narrow(string node)
    {
        _messages.RemoveAll(each => each.Message.Connection.Length > 0 && !IsAt(node, each.Message.Connection));
        for (var index = 0; index < _messages.Count; index++)
            _messages[index] = (For(node, _messages[index].Message), null);
    }

    /// <summary>Wraps content about groups in a request.</summary>
    public static ExchangeRequest ToRequest(GroupContent content, ExchangeUse use = ExchangeUse.Groups) =>
        new(false, GroupCodec.Write(content)) { Use = use };

    /// <inheritdoc/>
    public override ExchangeRequest ToRequest(TimeSpan now)
    {
        var messages = ImmutableArray.CreateBuilder<GroupMessage>(_messages.Count);
        foreach (var (message, _) in _messages)
            messages.Add(message);
        return ToRequest(new GroupContent.Messages(messages.MoveToImmutable()));
    }

    /// <inheritdoc/>
    public override void Release()
    {
        for (; _released < _messages.Count; _released++)
            _messages[_released].Delivery?.Release();
    }

    /// <inheritdoc/>
    public override NumberedExchange Copy()
    {
        var copy = new GroupBatch { _weight = _weight };
        copy._messages.AddRange(Messages.Select(message => (message, (Delivery?)null)));
        return copy;
    }

    private static bool IsAt(string node, string connectionId) => ConnectionIds.TryGetNode(connectionId, out var holder) && holder == node;

    private void Add(GroupMessage message, Delivery? delivery, int weight)
    {
        delivery?.Hold();
        _messages.Add((message, delivery));
        _weight += weight;
    }
}

/// <summary>Tells a worker which groups had messages in the batches that were dropped.</summary>
/// <param name="groups">Those groups.</param>
internal sealed class GroupGapNotice(GroupSet groups) : GapNotice
{
    /// <inheritdoc/>
    public override ExchangeRequest ToRequest(TimeSpan now) =>
        GroupBatch.ToRequest(new GroupContent.Gap(WireAge.Of(now - FirstAt), groups.IsAll, groups.Hashes), ExchangeUse.Gap);

    /// <inheritdoc/>
    public override void Include(NumberedExchange? dropped)
    {
        if (dropped is not GroupBatch batch)
        {
            groups.AddAll();
            return;
        }

        foreach (var message in batch.Messages)
            groups.Add(GroupCodec.Hash(message.Connection.Length > 0 ? GroupName.OfConnection(message.Connection) : message.Group));
    }

    /// <inheritdoc/>
    public override NumberedExchange Copy() => new GroupGapNotice(groups.Copy());
}

/// <summary>A set of group hashes that fits into one request. When it overflows, it stands for all groups.</summary>
/// <param name="maxBytes">The size of a request's content.</param>
internal sealed class GroupSet(int maxBytes)
{
    // The other fields of the request take less than this many hashes.
    private const int Reserved = 2;

    private HashSet<ulong> _hashes = [];

    /// <summary>Whether the set stands for all groups.</summary>
    public bool IsAll { get; private set; }

    /// <summary>The hashes; empty if <see cref="IsAll"/>.</summary>
    public ImmutableArray<ulong> Hashes => [.. _hashes];

    /// <summary>Adds a group.</summary>
    public void Add(ulong group)
    {
        if (!IsAll && _hashes.Add(group) && _hashes.Count > (maxBytes / sizeof(ulong)) - Reserved)
            AddAll();
    }

    /// <summary>Removes a group, unless the set stands for all groups.</summary>
    public void Remove(ulong group) => _hashes.Remove(group);

    /// <summary>Whether the set includes a group.</summary>
    public bool Contains(ulong group) => IsAll || _hashes.Contains(group);

    /// <summary>Adds all groups.</summary>
    public void AddAll() => (IsAll, _hashes) = (true, []);

    /// <summary>Makes an independent copy.</summary>
    public GroupSet Copy() => new(maxBytes) { IsAll = IsAll, _hashes = [.. _hashes] };
}

/// <summary>Converts durations to the milliseconds of PROTOCOL.md section 4.13.</summary>
internal static class WireAge
{
    /// <summary>Rounds down, and clamps to the range of the field.</summary>
    public static int Of(TimeSpan age) => (int)Math.Clamp(age.TotalMilliseconds, 0, int.MaxValue);
}
