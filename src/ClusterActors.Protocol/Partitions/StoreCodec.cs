using System.Buffers;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Protocol.Partitions;

/// <summary>
/// Encodes the items of <see cref="BackupMessage.Forwarded"/> (PROTOCOL.md section 4.14). An item is a fixed sequence of
/// fields. Numbers are unsigned LEB128, and byte strings follow their length. Decoded items refer to the memory that was read.
/// </summary>
internal static class StoreCodec
{
    private const int MaxNumberBytes = 10;

    private ref struct Reader(ReadOnlyMemory<byte> items)
    {
        private ReadOnlyMemory<byte> _rest = items;

        public bool IsBroken { get; private set; }

        public readonly bool HasMore => !_rest.IsEmpty && !IsBroken;

        public long Number()
        {
            var (bytes, number) = (_rest, 0UL);
            for (var i = 0; i < Math.Min(bytes.Length, MaxNumberBytes); i++)
            {
                var next = bytes.Span[i];
                number |= (ulong)(next & 0x7F) << (7 * i);
                if (next >= 0x80)
                    continue;
                _rest = bytes[(i + 1)..];
                return (long)number;
            }

            IsBroken = true;
            return 0;
        }

        public int Number(int max)
        {
            var number = (ulong)Number();
            IsBroken |= number > (ulong)max;
            return IsBroken ? 0 : (int)number;
        }

        public ReadOnlyMemory<byte> Bytes()
        {
            var length = Number(int.MaxValue);
            IsBroken |= length > _rest.Length;
            if (IsBroken)
                return default;
            var bytes = _rest[..length];
            _rest = _rest[length..];
            return bytes;
        }

        public EntryCondition Condition() => Number(2) switch
        {
            0 => EntryCondition.Any,
            1 => EntryCondition.Absent,
            _ => EntryCondition.Of(new EntryVersion(Number(), Number(), Number())),
        };
    }

    /// <summary>Appends a request.</summary>
    public static void Write(IBufferWriter<byte> items, StoreRequest request)
    {
        ArgumentNullException.ThrowIfNull(items);
        ArgumentNullException.ThrowIfNull(request);
        Write(items, [request.Id, (long)request.Operation, request.Partition + 1]);
        Write(items, request.Key.Span);
        Write(items, request.Value.Span);
        Write(items, request.Condition);
        Write(items, [request.LifetimeMs, request.Number]);
    }

    /// <summary>Appends a response.</summary>
    public static void Write(IBufferWriter<byte> items, StoreResponse response)
    {
        ArgumentNullException.ThrowIfNull(items);
        ArgumentNullException.ThrowIfNull(response);
        Write(items, [response.Id, (long)response.Status]);
        Write(items, response.Version is { } version ? EntryCondition.Of(version) : EntryCondition.Any);
        Write(items, [(long)response.Acks, response.Number]);
        Write(items, response.Key.Span);
        Write(items, response.Value.Span);
    }

    /// <summary>Decodes requests. Returns <see langword="null"/> if the bytes are malformed. Unknown operations are kept.</summary>
    public static IReadOnlyList<StoreRequest>? ReadRequests(ReadOnlyMemory<byte> items)
    {
        var reader = new Reader(items);
        var requests = new List<StoreRequest>();
        while (reader.HasMore)
        {
            requests.Add(new StoreRequest(
                reader.Number(), (StoreOperation)reader.Number(byte.MaxValue), reader.Number(FleetPartitions.MaxCount) - 1, reader.Bytes())
            {
                Value = reader.Bytes(),
                Condition = reader.Condition(),
                LifetimeMs = reader.Number(),
                Number = reader.Number(),
            });
        }

        return reader.IsBroken ? null : requests;
    }

    /// <summary>Decodes responses. Returns <see langword="null"/> if the bytes are malformed. Unknown statuses are kept.</summary>
    public static IReadOnlyList<StoreResponse>? ReadResponses(ReadOnlyMemory<byte> items)
    {
        var reader = new Reader(items);
        var responses = new List<StoreResponse>();
        while (reader.HasMore)
        {
            responses.Add(new StoreResponse(reader.Number(), (StoreStatus)reader.Number(byte.MaxValue))
            {
                Version = reader.Condition().Version,
                Acks = (AckLevel)reader.Number((int)AckLevel.All),
                Number = reader.Number(),
                Key = reader.Bytes(),
                Value = reader.Bytes(),
            });
        }

        return reader.IsBroken ? null : responses;
    }

    private static void Write(IBufferWriter<byte> items, EntryCondition condition)
    {
        if (condition.Version is { } version)
            Write(items, [2, version.Ownership, version.Start, version.Sequence]);
        else
            Write(items, [condition.IsAbsent ? 1L : 0L]);
    }

    private static void Write(IBufferWriter<byte> items, ReadOnlySpan<byte> bytes)
    {
        Write(items, [(long)bytes.Length]);
        items.Write(bytes);
    }

    private static void Write(IBufferWriter<byte> items, ReadOnlySpan<long> numbers)
    {
        var target = items.GetSpan(numbers.Length * MaxNumberBytes);
        var length = 0;
        foreach (var number in numbers)
        {
            var rest = (ulong)number;
            for (; rest >= 0x80; rest >>= 7)
                target[length++] = (byte)(rest | 0x80);
            target[length++] = (byte)rest;
        }

        items.Advance(length);
    }
}
