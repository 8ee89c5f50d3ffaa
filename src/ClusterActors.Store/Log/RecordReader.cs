using System.Buffers;
using System.Buffers.Binary;
using ClusterActors.Protocol;

namespace ClusterActors.Store.Log;

/// <summary>Reads records in the <see cref="RecordLayout"/>. It never throws on invalid input.</summary>
internal static class RecordReader
{
    /// <summary>Reads one record from the start of the input.</summary>
    /// <param name="input">The bytes. Advanced past the record on success, and otherwise unchanged.</param>
    /// <param name="record">The record, which refers to the input's memory.</param>
    /// <param name="reason">On a violation, what is wrong.</param>
    public static RecordStatus TryRead(scoped ref ReadOnlySpan<byte> input, out LogRecord record, out string? reason)
    {
        record = default;
        reason = null;
        if (input.Length < sizeof(uint))
            return RecordStatus.NeedMore;
        var length = BinaryPrimitives.ReadUInt32LittleEndian(input);
        if (length is < RecordLimits.HeaderBytes or > RecordLimits.MaxRecordBytes)
            return Refuse($"a record of {length} bytes; the valid range is {RecordLimits.HeaderBytes} to {RecordLimits.MaxRecordBytes}", out reason);
        if (input.Length < length)
            return RecordStatus.NeedMore;

        var bytes = input[..(int)length];
        if (Crc32C.OfItem(bytes) != BinaryPrimitives.ReadUInt32LittleEndian(bytes[RecordLayout.Checksum..]))
            return Refuse("its checksum does not match its content", out reason);
        var keyLength = BinaryPrimitives.ReadUInt16LittleEndian(bytes[RecordLayout.KeyLength..]);
        if (RecordLimits.HeaderBytes + keyLength > length)
            return Refuse($"a key of {keyLength} bytes is longer than its record", out reason);

        var read = Parse(bytes);
        reason = bytes[RecordLayout.Zero] == 0 ? RecordRules.Validate(read) : "its byte 41 is not 0";
        if (reason is not null)
            return RecordStatus.Violation;
        record = read;
        input = input[bytes.Length..];
        return RecordStatus.Done;
    }

    /// <summary>Parses exactly one record that <see cref="TryRead"/> has validated.</summary>
    internal static LogRecord Parse(ReadOnlySpan<byte> bytes)
    {
        var keyLength = BinaryPrimitives.ReadUInt16LittleEndian(bytes[RecordLayout.KeyLength..]);
        return new LogRecord
        {
            Point = new LogPoint(
                new LogTerm(Whole(bytes, RecordLayout.Ownership), Whole(bytes, RecordLayout.Start)), Whole(bytes, RecordLayout.Sequence)),
            Operation = (RecordOperation)bytes[RecordLayout.Operation],
            Expiry = Whole(bytes, RecordLayout.Expiry),
            Key = bytes.Slice(RecordLimits.HeaderBytes, keyLength),
            Value = bytes[(RecordLimits.HeaderBytes + keyLength)..],
        };
    }

    private static long Whole(ReadOnlySpan<byte> bytes, int offset) => BinaryPrimitives.ReadInt64LittleEndian(bytes[offset..]);

    private static RecordStatus Refuse(string wrong, out string? reason)
    {
        reason = wrong;
        return RecordStatus.Violation;
    }
}

/// <summary>The result of reading a record.</summary>
internal enum RecordStatus
{
    /// <summary>A whole record was consumed from the input.</summary>
    Done,

    /// <summary>The record is incomplete. The input is unchanged.</summary>
    NeedMore,

    /// <summary>The bytes are not a valid record. The input is unchanged.</summary>
    Violation,
}

/// <summary>
/// The fields of a record, little-endian:
/// <code>
///  0  u32  length      of the whole record, this field included; 44 or more
///  4  u32  crc32c      of bytes 0-3 and 8 to the end
///  8  i64  sequence    1 or more
/// 16  i64  ownership   0 or more
/// 24  i64  start       0 or more
/// 32  i64  expiry      milliseconds since 1970 (UTC); 0 = never; only in a put
/// 40  u8   operation   1 put, 2 remove, 3 term
/// 41  u8   0
/// 42  u16  key length  1 to 1024; 0 in a term record
/// 44       key, then the value: up to 1 MiB, only in a put
/// </code>
/// A length of 0 marks unwritten space.
/// </summary>
internal static class RecordLayout
{
    public const int Checksum = 4;
    public const int Sequence = 8;
    public const int Ownership = 16;
    public const int Start = 24;
    public const int Expiry = 32;
    public const int Operation = 40;
    public const int Zero = 41;
    public const int KeyLength = 42;
}

/// <summary>Writes records, whose layout is in <see cref="RecordLayout"/>.</summary>
internal static class RecordWriter
{
    /// <summary>Writes one record.</summary>
    /// <param name="output">The destination.</param>
    /// <param name="record">The record.</param>
    /// <exception cref="ArgumentException">The record is invalid or exceeds <see cref="RecordLimits"/>.</exception>
    public static void Write(IBufferWriter<byte> output, in LogRecord record)
    {
        ArgumentNullException.ThrowIfNull(output);
        if (RecordRules.Validate(record) is { } reason)
            throw new ArgumentException(reason, nameof(record));

        var bytes = output.GetSpan(record.Length)[..record.Length];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, record.Length);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[RecordLayout.Sequence..], record.Point.Sequence);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[RecordLayout.Ownership..], record.Point.Term.Ownership);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[RecordLayout.Start..], record.Point.Term.Start);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[RecordLayout.Expiry..], record.Expiry);
        bytes[RecordLayout.Operation] = (byte)record.Operation;
        bytes[RecordLayout.Zero] = 0;
        BinaryPrimitives.WriteUInt16LittleEndian(bytes[RecordLayout.KeyLength..], (ushort)record.Key.Length);
        record.Key.CopyTo(bytes[RecordLimits.HeaderBytes..]);
        record.Value.CopyTo(bytes[(RecordLimits.HeaderBytes + record.Key.Length)..]);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[RecordLayout.Checksum..], Crc32C.OfItem(bytes));
        output.Advance(record.Length);
    }
}
