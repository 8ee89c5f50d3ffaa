using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.Serialization;
using System.Text;
using Akka.Actor;
using Akka.Serialization;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Sharding;

/// <summary>The wire format of requests and replies between workers. It contains no .NET type names that are ever loaded.</summary>
/// <remarks>
/// A batch is a sequence of items. An item is a tag byte, a 32-bit length and that many bytes. Readers skip unknown tags and
/// additional bytes in an item, so that later versions can add both. Numbers are little-endian. Text and JSON have a 32-bit
/// length, which is -1 for null. A request ends with its two <see cref="WireBody.Numbers"/> if it has any. A
/// <see cref="WireBody.Trailer"/> follows those, which are then always written.
/// </remarks>
internal static class RoomCodec
{
    /// <summary>A reply, and the shard of the room that sent it.</summary>
    public sealed record ShardReply(int Shard, RoomReply Reply);

    /// <summary>Reports that its sender may have lost items. Only a <see cref="BulkConnectionPeer"/> sends it.</summary>
    public sealed record LossReport;

    /// <summary>Announces a reply that waits in the sender's queue. Only a <see cref="BulkConnectionPeer"/> sends it.</summary>
    public sealed record Announcement(RoomCallId Call);

    private ref struct Reader(ReadOnlySpan<byte> bytes)
    {
        private ReadOnlySpan<byte> _rest = bytes;

        public readonly int Remaining => _rest.Length;

        public byte Byte() => Take(1)[0];

        public int Int32() => BinaryPrimitives.ReadInt32LittleEndian(Take(sizeof(int)));

        public long Int64() => BinaryPrimitives.ReadInt64LittleEndian(Take(sizeof(long)));

        public string Text() => Encoding.UTF8.GetString(Take(Int32()));

        public string? OptionalText() => Int32() is var length and not -1 ? Encoding.UTF8.GetString(Take(length)) : null;

        public RoomKey Key() => new(Text(), Text());

        public RoomCallId Id() => new(Int64(), Int32(), Int64());

        public ReadOnlySpan<byte> Take(int length)
        {
            if (length < 0 || length > _rest.Length)
                throw new SerializationException($"A room message has a field of {length} bytes where {_rest.Length} remain.");
            var taken = _rest[..length];
            _rest = _rest[length..];
            return taken;
        }
    }

    private ref struct Writer(Span<byte> bytes)
    {
        private readonly Span<byte> _bytes = bytes;
        private int _length = HeaderBytes;

        public void Byte(byte value) => _bytes[_length++] = value;

        public void Int32(int value) => BinaryPrimitives.WriteInt32LittleEndian(Take(sizeof(int)), value);

        public void Int64(long value) => BinaryPrimitives.WriteInt64LittleEndian(Take(sizeof(long)), value);

        public void Bytes(byte[] value)
        {
            Int32(value.Length);
            value.CopyTo(Take(value.Length));
        }

        public void Text(string? value)
        {
            var length = value is null ? -1 : Encoding.UTF8.GetBytes(value, _bytes[(_length + sizeof(int))..]);
            Int32(length);
            _length += Math.Max(length, 0);
        }

        public void Key(RoomKey key)
        {
            Text(key.Type);
            Text(key.Id);
        }

        public void Id(RoomCallId id)
        {
            Int64(id.Caller);
            Int32(id.Slot);
            Int64(id.Sequence);
        }

        /// <summary>Writes the item's header, and returns the item's size.</summary>
        public readonly int Finish(byte tag)
        {
            _bytes[0] = tag;
            BinaryPrimitives.WriteInt32LittleEndian(_bytes[1..], _length - HeaderBytes);
            return _length;
        }

        private Span<byte> Take(int length) => _bytes.Slice((_length += length) - length, length);
    }

    private const byte RequestTag = 1;
    private const byte ReplyTag = 2;
    private const byte LossReportTag = 3;
    private const byte AnnouncementTag = 4;
    private const int HeaderBytes = 5;

    // More than the header and all numbers of an item.
    private const int FixedBytes = 112;

    private const byte IsResend = 1;
    private const byte WantsReply = 2;
    private const byte CanRestart = 4;
    private const byte WantsVersion = 8;

    // The flags of a reply, which follow the byte that tells of its effects. The flag 2 is not used.
    private const byte IsDenial = 1;
    private const byte HasOnlyRead = 4;
    private const byte HasVersion = 8;
    private const byte IsStored = 16;

    // The upper half of the flags has the hops of the trace.
    private const int HopsShift = 4;

    /// <summary>Appends a request.</summary>
    /// <param name="output">The batch.</param>
    /// <param name="request">The request.</param>
    /// <param name="wantsReply">Whether a caller waits for the reply.</param>
    /// <param name="origin">The caller's member; null if it is the sender of the batch.</param>
    public static void Write(IBufferWriter<byte> output, RoomRequest request, bool wantsReply, string? origin = null)
    {
        var body = request.Body.Wire;
        var size = FixedBytes + body.Payload.Length + (body.Trailer?.Length ?? 0)
            + SizeOf(request.Room) + SizeOf(body.Call) + SizeOf(request.Trace?.Parent) + SizeOf(origin);
        foreach (var caller in request.Callers)
            size += SizeOf(caller);
        var item = new Writer(output.GetSpan(size));
        item.Byte((byte)body.Kind);
        var flags = (request.IsResend ? IsResend : 0) | (wantsReply ? WantsReply : 0) | (request.CanRestart ? CanRestart : 0)
            | (request.WantsVersion ? WantsVersion : 0);
        item.Byte((byte)(flags | ((request.Trace?.Hops ?? 0) << HopsShift)));
        item.Key(request.Room);
        item.Text(body.Call);
        item.Id(request.Id);
        item.Bytes(body.Payload);
        item.Int64(request.SentAt);
        item.Int64(request.Deadline);
        item.Text(request.Trace?.Parent);
        item.Text(origin);
        item.Byte((byte)request.Callers.Length);
        foreach (var caller in request.Callers)
            item.Key(caller);
        if (body.Numbers != default || body.Trailer is not null)
        {
            item.Int64(body.Numbers.First);
            item.Int64(body.Numbers.Second);
        }

        if (body.Trailer is { } trailer)
            item.Bytes(trailer);
        output.Advance(item.Finish(RequestTag));
    }

    /// <summary>Appends a reply.</summary>
    public static void Write(IBufferWriter<byte> output, int shard, RoomReply reply)
    {
        var item = new Writer(output.GetSpan(FixedBytes + reply.Json.Length + SizeOf(reply.Error) + SizeOf(reply.ErrorType)));
        item.Int32(shard);
        item.Id(reply.Id);
        item.Byte((byte)reply.Status);
        item.Bytes(reply.Json);
        item.Byte(reply.IsRecorded ? (byte)1 : (byte)0);
        item.Text(reply.Error);
        item.Text(reply.ErrorType);
        var flags = (byte)((reply.IsDenial ? IsDenial : 0) | (reply.HasOnlyRead ? HasOnlyRead : 0)
            | (reply.Version is null ? 0 : HasVersion) | (reply.Version is { IsStored: true } ? IsStored : 0));
        if (reply.MayHaveEffects || flags != 0)
            item.Byte(reply.MayHaveEffects ? (byte)1 : (byte)0);
        if (flags != 0)
            item.Byte(flags);
        if (reply.Version is { } version)
        {
            item.Int64(version.Epoch);
            item.Int64(version.Count);
        }

        output.Advance(item.Finish(ReplyTag));
    }

    /// <summary>Appends a <see cref="LossReport"/>.</summary>
    public static void WriteLossReport(IBufferWriter<byte> output) => output.Advance(new Writer(output.GetSpan(HeaderBytes)).Finish(LossReportTag));

    /// <summary>Appends an <see cref="Announcement"/>.</summary>
    public static void WriteAnnouncement(IBufferWriter<byte> output, RoomCallId call)
    {
        var item = new Writer(output.GetSpan(FixedBytes));
        item.Id(call);
        output.Advance(item.Finish(AnnouncementTag));
    }

    /// <summary>Reads a batch into <see cref="RoutedRequest"/> items, and the records of this class.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="sender">The member that sent it.</param>
    /// <exception cref="SerializationException">The batch is malformed.</exception>
    public static List<object> Read(ReadOnlySpan<byte> batch, Address? sender)
    {
        List<object> items = [];
        for (var reader = new Reader(batch); reader.Remaining > 0;)
        {
            var tag = reader.Byte();
            var item = new Reader(reader.Take(reader.Int32()));
            if (tag == RequestTag)
                items.Add(ReadRequest(ref item, sender));
            else if (tag == ReplyTag)
                items.Add(ReadReply(ref item));
            else if (tag == LossReportTag)
                items.Add(new LossReport());
            else if (tag == AnnouncementTag)
                items.Add(new Announcement(item.Id()));
        }

        return items;
    }

    private static RoutedRequest ReadRequest(ref Reader item, Address? sender)
    {
        var kind = (RequestKind)item.Byte();
        var flags = item.Byte();
        var room = item.Key();
        var call = item.Text();
        var id = item.Id();
        var payload = item.Take(item.Int32()).ToArray();
        var sentAt = item.Int64();
        var deadline = item.Int64();
        var trace = item.OptionalText();
        var origin = item.OptionalText();
        var callers = item.Byte() is var count and > 0 ? new RoomKey[count] : [];
        for (var index = 0; index < callers.Length; index++)
            callers[index] = item.Key();
        if (origin is not null && !ActorPath.TryParseAddress(origin, out sender))
            throw new SerializationException("A room request names a caller that is not an Akka address.");
        var hasNumbers = item.Remaining >= 2 * sizeof(long);
        var numbers = hasNumbers ? (item.Int64(), item.Int64()) : default;
        var trailer = hasNumbers && item.Remaining >= sizeof(int) && item.Int32() is > 0 and var length ? item.Take(length).ToArray() : null;
        var request = new RoomRequest(room, RequestBody.Decode(new WireBody(kind, call, payload, numbers) { Trailer = trailer }), id, sentAt, deadline)
        {
            IsResend = (flags & IsResend) != 0,
            CanRestart = (flags & CanRestart) != 0,
            WantsVersion = (flags & WantsVersion) != 0,
            Trace = trace is null ? null : new TraceOrigin(trace, flags >> HopsShift),
            Callers = callers,
        };
        return new RoutedRequest(request, (flags & WantsReply) != 0 ? sender : null);
    }

    private static ShardReply ReadReply(ref Reader item)
    {
        var shard = item.Int32();
        if (shard is < 0 or >= RoomShards.Count)
            throw new SerializationException($"A room reply names shard {shard}; there are {RoomShards.Count}.");
        var reply = new RoomReply(item.Id(), (RoomStatus)item.Byte(), item.Take(item.Int32()).ToArray())
        {
            IsRecorded = item.Byte() != 0,
            Error = item.OptionalText(),
            ErrorType = item.OptionalText(),
            MayHaveEffects = item.Remaining > 0 && item.Byte() == 1,
        };
        if (item.Remaining > 0 && item.Byte() is var flags)
        {
            var version = (flags & HasVersion) == 0 ? null : new RoomVersion(item.Int64(), item.Int64()) { IsStored = (flags & IsStored) != 0 };
            reply = reply with { IsDenial = (flags & IsDenial) != 0, HasOnlyRead = (flags & HasOnlyRead) != 0, Version = version };
        }

        return new ShardReply(shard, reply);
    }

    private static int SizeOf(string? text) => sizeof(int) + Encoding.UTF8.GetMaxByteCount(text?.Length ?? 0);

    private static int SizeOf(RoomKey key) => SizeOf(key.Type) + SizeOf(key.Id);
}

/// <summary>Connects <see cref="RoomCodec"/> to Akka.Remote. A request that a region forwards is a batch of one item.</summary>
internal sealed class RoomSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private const string Batch = "b";
    private const string Single = "s";
    private const string Guest = "g";

    public override int Identifier => 9392;

    public override string Manifest(object o) => o switch { RoomLinkBatch => Batch, GuestEnvelope => Guest, _ => Single };

    public override byte[] ToBinary(object obj)
    {
        if (obj is RoomLinkBatch batch)
            return batch.Bytes;
        if (obj is GuestEnvelope envelope)
            return envelope.ToBytes();
        var (request, origin) = (RoutedRequest)obj;
        var output = new ArrayBufferWriter<byte>();
        RoomCodec.Write(output, request, origin is not null, origin?.ToString());
        return output.WrittenSpan.ToArray();
    }

    public override object FromBinary(byte[] bytes, string manifest) => manifest switch
    {
        Batch => new RoomLinkBatch(bytes),
        Guest => GuestEnvelope.Read(bytes),
        Single when RoomCodec.Read(bytes, sender: null) is [RoutedRequest routed] => routed,
        _ => throw new SerializationException($"The room message '{manifest}' of {bytes.Length} bytes is unknown or malformed."),
    };
}
