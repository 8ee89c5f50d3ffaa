using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using System.Text.Unicode;

namespace ClusterActors.Protocol.Messages;

/// <summary>Reads and writes <see cref="GroupContent"/> and the answers to it. Numbers are in network order, names are UTF-8.</summary>
internal static partial class GroupCodec
{
    private const byte MessagesKind = 1;
    private const byte InterestKind = 2;
    private const byte KeptKind = 4;
    private const byte GapKind = 5;
    private const byte WithheldKind = 6;
    private const byte DelayKind = 7;
    private const byte StoreChangedKind = 10;

    // FNV-1a, mixed: any peer can compute it.
    private const ulong FnvOffset = 14695981039346656037;
    private const ulong FnvPrime = 1099511628211;

    private ref struct Reader(ReadOnlyMemory<byte> content)
    {
        private ReadOnlyMemory<byte> _rest = content;

        public readonly bool IsAtEnd => _rest.IsEmpty;

        /// <summary>Whether the input was truncated or invalid. All values read are then meaningless.</summary>
        public bool Failed { get; private set; }

        public byte Byte() => Take(1) is { IsEmpty: false } bytes ? bytes.Span[0] : (byte)0;

        public int Number() => Take(4) is { IsEmpty: false } bytes && BinaryPrimitives.ReadInt32BigEndian(bytes.Span) is >= 0 and var number ? number : Fail();

        public ulong Hash() => Take(8) is { IsEmpty: false } bytes ? BinaryPrimitives.ReadUInt64BigEndian(bytes.Span) : 0;

        public string Name()
        {
            var length = Take(2) is { IsEmpty: false } bytes ? BinaryPrimitives.ReadUInt16BigEndian(bytes.Span) : 0;
            var name = Take(length).Span;
            if (!Utf8.IsValid(name))
                Fail();
            return Failed ? "" : Encoding.UTF8.GetString(name);
        }

        public ReadOnlyMemory<byte> Take(int length)
        {
            if (length > _rest.Length)
                Fail();
            if (Failed)
                return default;
            var taken = _rest[..length];
            _rest = _rest[length..];
            return taken;
        }

        public ImmutableArray<ulong> Hashes()
        {
            var count = Number();
            if (count > _rest.Length / sizeof(ulong))
                Fail();
            var hashes = ImmutableArray.CreateBuilder<ulong>(Failed ? 0 : count);
            while (!Failed && hashes.Count < count)
                hashes.Add(Hash());
            return hashes.DrainToImmutable();
        }

        public int Fail()
        {
            Failed = true;
            return 0;
        }
    }

    /// <summary>Returns the 64-bit hash of a group name: FNV-1a over its UTF-8, then the finalizer of SplitMix64.</summary>
    public static ulong Hash(string group)
    {
        ArgumentNullException.ThrowIfNull(group);
        Span<byte> small = stackalloc byte[256];
        var bytes = Encoding.UTF8.GetMaxByteCount(group.Length) <= small.Length ? small[..Encoding.UTF8.GetBytes(group, small)] : Encoding.UTF8.GetBytes(group);
        var hash = FnvOffset;
        foreach (var each in bytes)
            hash = (hash ^ each) * FnvPrime;
        hash = (hash ^ (hash >> 30)) * 0xbf58476d1ce4e5b9;
        hash = (hash ^ (hash >> 27)) * 0x94d049bb133111eb;
        return hash ^ (hash >> 31);
    }

    /// <summary>Serializes group content.</summary>
    public static byte[] Write(GroupContent content)
    {
        var writer = new ArrayBufferWriter<byte>();
        switch (content)
        {
            case GroupContent.Messages messages when !messages.All.All(static message => message.IsPlain):
                WriteOperations(writer, messages.All);
                break;
            case GroupContent.Roster roster:
                Write(writer, RosterKind);
                Write(writer, roster.Group);
                Write(writer, (byte)(roster.IsCountOnly ? 1 : 0));
                break;
            case GroupContent.Messages messages:
                Write(writer, MessagesKind);
                foreach (var message in messages.All)
                    Write(writer, message);
                break;
            case GroupContent.Interest interest:
                Write(writer, InterestKind);
                Write(writer, interest.Number);
                Write(writer, (byte)(interest.IsComplete ? 1 : 0));
                Write(writer, interest.Wanted);
                Write(writer, interest.Unwanted);
                break;
            case GroupContent.Kept kept:
                Write(writer, KeptKind);
                Write(writer, kept.Group);
                break;
            case GroupContent.Gap gap:
                Write(writer, GapKind);
                Write(writer, gap.Age);
                Write(writer, (byte)(gap.IsAll ? 1 : 0));
                Write(writer, gap.Groups);
                break;
            case GroupContent.Withheld withheld:
                Write(writer, WithheldKind);
                Write(writer, withheld.Age);
                Write(writer, (byte)(withheld.IsAll ? 1 : 0));
                Write(writer, withheld.Groups);
                break;
            case GroupContent.Delay delay:
                Write(writer, DelayKind);
                Write(writer, delay.Age);
                break;
            case GroupContent.StoreChanged:
                Write(writer, StoreChangedKind);
                break;
        }

        return writer.WrittenSpan.ToArray();
    }

    /// <summary>Parses group content. Payloads are slices of the input.</summary>
    /// <returns><see langword="null"/> if the content is malformed or of an unknown kind.</returns>
    public static GroupContent? Read(ReadOnlyMemory<byte> content)
    {
        var reader = new Reader(content);
        GroupContent? read = reader.Byte() switch
        {
            MessagesKind => new GroupContent.Messages(ReadMessages(ref reader)),
            InterestKind => new GroupContent.Interest(reader.Number(), reader.Byte() == 1, reader.Hashes(), reader.Hashes()),
            KeptKind => new GroupContent.Kept(reader.Name()),
            GapKind => new GroupContent.Gap(reader.Number(), reader.Byte() == 1, reader.Hashes()),
            WithheldKind => new GroupContent.Withheld(reader.Number(), reader.Byte() == 1, reader.Hashes()),
            DelayKind => new GroupContent.Delay(reader.Number()),
            StoreChangedKind => new GroupContent.StoreChanged(),
            OperationsKind => new GroupContent.Messages(ReadOperations(ref reader)),
            RosterKind => new GroupContent.Roster(reader.Name(), reader.Byte() == 1),
            _ => null,
        };
        return reader.Failed || !reader.IsAtEnd ? null : read;
    }

    /// <summary>Writes a message history, oldest first: the answer to <see cref="GroupContent.Kept"/>.</summary>
    public static byte[] WriteKept(IEnumerable<GroupMessage> messages)
    {
        ArgumentNullException.ThrowIfNull(messages);
        var writer = new ArrayBufferWriter<byte>();
        foreach (var message in messages)
            Write(writer, message);
        return writer.WrittenSpan.ToArray();
    }

    /// <summary>Reads a message history. Returns <see langword="null"/> if the answer is malformed.</summary>
    public static ImmutableArray<GroupMessage>? ReadKept(ReadOnlyMemory<byte> answer)
    {
        var reader = new Reader(answer);
        var messages = ReadMessages(ref reader);
        return reader.Failed ? null : messages;
    }

    private static ImmutableArray<GroupMessage> ReadMessages(ref Reader reader)
    {
        var messages = ImmutableArray.CreateBuilder<GroupMessage>();
        while (!reader.IsAtEnd && !reader.Failed)
            messages.Add(ReadMessage(ref reader));
        return messages.DrainToImmutable();
    }

    private static GroupMessage ReadMessage(ref Reader reader)
    {
        var group = reader.Name();
        var isText = reader.Byte() == 1;
        var (id, origin, age) = (reader.Name(), reader.Name(), reader.Number());
        var payload = reader.Take(reader.Number());
        if (isText && !Utf8.IsValid(payload.Span))
            reader.Fail();
        return new GroupMessage(group, isText, payload) { Id = id, Origin = origin, Age = age };
    }

    private static void Write(ArrayBufferWriter<byte> writer, GroupMessage message)
    {
        Write(writer, message.Group);
        Write(writer, (byte)(message.IsText ? 1 : 0));
        Write(writer, message.Id);
        Write(writer, message.Origin);
        Write(writer, message.Age);
        Write(writer, message.Payload.Length);
        writer.Write(message.Payload.Span);
    }

    private static void Write(ArrayBufferWriter<byte> writer, byte value)
    {
        writer.GetSpan(1)[0] = value;
        writer.Advance(1);
    }

    private static void Write(ArrayBufferWriter<byte> writer, int value)
    {
        BinaryPrimitives.WriteInt32BigEndian(writer.GetSpan(sizeof(int)), value);
        writer.Advance(sizeof(int));
    }

    private static void Write(ArrayBufferWriter<byte> writer, ImmutableArray<ulong> hashes)
    {
        Write(writer, hashes.Length);
        foreach (var hash in hashes)
        {
            BinaryPrimitives.WriteUInt64BigEndian(writer.GetSpan(sizeof(ulong)), hash);
            writer.Advance(sizeof(ulong));
        }
    }

    private static void Write(ArrayBufferWriter<byte> writer, string name)
    {
        var length = Encoding.UTF8.GetByteCount(name);
        BinaryPrimitives.WriteUInt16BigEndian(writer.GetSpan(sizeof(ushort)), checked((ushort)length));
        writer.Advance(sizeof(ushort));
        writer.Advance(Encoding.UTF8.GetBytes(name, writer.GetSpan(length)));
    }
}
