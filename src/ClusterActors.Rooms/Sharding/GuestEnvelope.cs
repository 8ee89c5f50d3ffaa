using System.Buffers;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace ClusterActors.Rooms.Sharding;

/// <summary>One run of a member. Another one can follow at the same address.</summary>
internal readonly record struct Incarnation(Address Address, long Uid)
{
    public static Incarnation Of(UniqueAddress member) => new(member.Address, member.Uid);
}

/// <summary>A message between the <em>owner</em> of a room's shard, which lacks the room's type, and the <em>host</em> that runs the room as a guest.</summary>
internal closed record GuestMessage
{
    /// <summary>To the host: a request for a guest, which starts if it is not running.</summary>
    public sealed record Call(long Guest, RoutedRequest Request) : GuestMessage;

    /// <summary>To the host: the guest must stop.</summary>
    public sealed record Recall(long Guest) : GuestMessage;

    /// <summary>To the owner: the guest has stopped, and will not start again.</summary>
    public sealed record Ended(long Guest) : GuestMessage;

    /// <summary>To the owner: asks for a sublease.</summary>
    /// <param name="AskedAt">The time on the host's clock.</param>
    public sealed record Renew(TimeSpan AskedAt) : GuestMessage;

    /// <summary>To the host: a sublease for all guests of the sender, except those that it has recalled.</summary>
    /// <param name="Until">Its end, on the host's clock.</param>
    /// <param name="Recalled">The recalled guests that have not ended yet.</param>
    public sealed record Granted(TimeSpan Until, IReadOnlyList<long> Recalled) : GuestMessage;
}

/// <summary>A <see cref="GuestMessage"/> on its way. A later member at the receiver's address ignores it.</summary>
/// <remarks>On the wire it is a tag byte, both uids and a number, followed by the request or the recalled guests. Numbers have 64 bits.</remarks>
/// <param name="From">The uid of the sending member.</param>
/// <param name="To">The uid of the receiving member.</param>
/// <param name="Message">The message.</param>
internal sealed record GuestEnvelope(long From, long To, GuestMessage Message) : IRoomMessage, IDeadLetterSuppression
{
    private enum Tag : byte
    {
        Call = 1,
        Recall = 2,
        Ended = 3,
        Renew = 4,
        Granted = 5,
    }

    private const int HeaderBytes = 1 + (3 * sizeof(long));

    /// <summary>Sends a message to a top-level actor of another member.</summary>
    public static void Send(IActorContext context, Incarnation member, string actor, GuestMessage message) => context
        .ActorSelection(new RootActorPath(member.Address) / "user" / actor)
        .Tell(new GuestEnvelope(Cluster.Get(context.System).SelfUniqueAddress.Uid, member.Uid, message), context.Self);

    /// <exception cref="SerializationException">The bytes are malformed.</exception>
    public static GuestEnvelope Read(byte[] bytes)
    {
        if (bytes.Length < HeaderBytes)
            throw Malformed(bytes);
        using var input = new BinaryReader(new MemoryStream(bytes));
        var tag = (Tag)input.ReadByte();
        var from = input.ReadInt64();
        var to = input.ReadInt64();
        var number = input.ReadInt64();
        var rest = bytes.AsSpan(HeaderBytes);
        return new GuestEnvelope(from, to, tag switch
        {
            Tag.Call when RoomCodec.Read(rest, sender: null) is [RoutedRequest request] => new GuestMessage.Call(number, request),
            Tag.Recall => new GuestMessage.Recall(number),
            Tag.Ended => new GuestMessage.Ended(number),
            Tag.Renew => new GuestMessage.Renew(new TimeSpan(number)),
            Tag.Granted => new GuestMessage.Granted(new TimeSpan(number), [.. Enumerable.Range(0, rest.Length / sizeof(long)).Select(_ => input.ReadInt64())]),
            _ => throw Malformed(bytes),
        });
    }

    public byte[] ToBytes()
    {
        var (tag, number) = Message switch
        {
            GuestMessage.Call call => (Tag.Call, call.Guest),
            GuestMessage.Recall recall => (Tag.Recall, recall.Guest),
            GuestMessage.Ended ended => (Tag.Ended, ended.Guest),
            GuestMessage.Renew renew => (Tag.Renew, renew.AskedAt.Ticks),
            GuestMessage.Granted granted => (Tag.Granted, granted.Until.Ticks),
        };
        using var bytes = new MemoryStream();
        using var output = new BinaryWriter(bytes);
        output.Write((byte)tag);
        output.Write(From);
        output.Write(To);
        output.Write(number);
        foreach (var guest in (Message as GuestMessage.Granted)?.Recalled ?? [])
            output.Write(guest);
        if (Message is GuestMessage.Call { Request: var (request, origin) })
        {
            var item = new ArrayBufferWriter<byte>();
            RoomCodec.Write(item, request, origin is not null, origin?.ToString());
            output.Write(item.WrittenSpan);
        }

        return bytes.ToArray();
    }

    private static SerializationException Malformed(byte[] bytes) => new($"A message of {bytes.Length} bytes about a guest room is unknown or malformed.");
}
