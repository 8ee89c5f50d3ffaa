using System.Collections.Immutable;

namespace ClusterActors.Protocol.Messages;

/// <summary>Group traffic between workers: the content of action 31 <c>for=groups</c> (PROTOCOL.md section 4.13).</summary>
internal closed partial record GroupContent
{
    private GroupContent()
    {
    }

    /// <summary>Messages for the receiver's members.</summary>
    /// <param name="All">The messages, in order.</param>
    public sealed record Messages(ImmutableArray<GroupMessage> All) : GroupContent;

    /// <summary>Updates the groups that the sender subscribes to, identified by <see cref="GroupCodec.Hash"/>.</summary>
    /// <param name="Number">0 resets the subscriptions. Each later update is one higher.</param>
    /// <param name="IsComplete">Whether the list is now complete. Until it is, the receiver sends all messages.</param>
    /// <param name="Wanted">The added groups.</param>
    /// <param name="Unwanted">The removed groups.</param>
    public sealed record Interest(int Number, bool IsComplete, ImmutableArray<ulong> Wanted, ImmutableArray<ulong> Unwanted) : GroupContent;

    /// <summary>Requests the message history of a group. See <see cref="GroupCodec.WriteKept"/> for the answer.</summary>
    /// <param name="Group">Name of the group.</param>
    public sealed record Kept(string Group) : GroupContent;

    /// <summary>Reports that the receiver has missed messages of some groups.</summary>
    /// <param name="Age">How long ago the first missed message was sent, in milliseconds.</param>
    /// <param name="IsAll">Whether any group can be affected.</param>
    /// <param name="Groups">The affected groups, by <see cref="GroupCodec.Hash"/>.</param>
    public sealed record Gap(int Age, bool IsAll, ImmutableArray<ulong> Groups) : GroupContent;

    /// <summary>
    /// Asks whether the receiver has withheld messages of groups because it learned of the sender's members too late. The
    /// answer is a <see cref="Gap"/>.
    /// </summary>
    /// <param name="Age">How far back to look, in milliseconds.</param>
    /// <param name="IsAll">Whether the question is about all groups.</param>
    /// <param name="Groups">The groups, by <see cref="GroupCodec.Hash"/>.</param>
    public sealed record Withheld(int Age, bool IsAll, ImmutableArray<ulong> Groups) : GroupContent;

    /// <summary>Reports that messages are reaching some worker late, so that workers see them in different orders.</summary>
    /// <param name="Age">How long ago the delay began, in milliseconds.</param>
    public sealed record Delay(int Age) : GroupContent;

    /// <summary>Reports that the sender has written to the fleet store in a database.</summary>
    internal sealed record StoreChanged : GroupContent;
}

/// <summary>A message for the members of a group.</summary>
/// <param name="Group">Name of the group.</param>
/// <param name="IsText">Whether the payload is text.</param>
/// <param name="Payload">The bytes that members receive.</param>
internal sealed partial record GroupMessage(string Group, bool IsText, ReadOnlyMemory<byte> Payload)
{
    /// <summary>The id of the message in the history. Empty if the message is not stored.</summary>
    public string Id { get; init; } = "";

    /// <summary>Node id of the worker that sent the message. Empty means the peer of the link.</summary>
    public string Origin { get; init; } = "";

    /// <summary>The age of the message, in milliseconds.</summary>
    public int Age { get; init; }
}
