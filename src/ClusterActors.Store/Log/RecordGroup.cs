using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;

namespace ClusterActors.Store.Log;

/// <summary>An immutable batch of consecutive records. The same bytes are written to the log and sent to replicas.</summary>
internal sealed class RecordGroup
{
    private RecordGroup(ReadOnlyMemory<byte> bytes, int count, ImmutableArray<LogPoint> terms, LogPoint last)
    {
        Bytes = bytes;
        Count = count;
        Terms = terms;
        Last = last;
    }

    /// <summary>The encoded records.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>The number of records, at least 1.</summary>
    public int Count { get; }

    /// <summary>The first record, and each one that starts a new term.</summary>
    public ImmutableArray<LogPoint> Terms { get; }

    /// <summary>The first record.</summary>
    public LogPoint First => Terms[0];

    /// <summary>The last record.</summary>
    public LogPoint Last { get; }

    /// <summary>Parses a batch and verifies its checksums.</summary>
    /// <param name="bytes">The bytes, which must not be changed afterwards.</param>
    /// <param name="group">The batch, if the bytes are valid.</param>
    /// <param name="reason">What is wrong, with the offset.</param>
    public static bool TryRead(ReadOnlyMemory<byte> bytes, out RecordGroup? group, out string? reason)
    {
        group = null;
        var rest = bytes.Span;
        var terms = ImmutableArray.CreateBuilder<LogPoint>(1);
        var last = default(LogPoint);
        var count = 0;
        while (!rest.IsEmpty || count == 0)
        {
            var offset = bytes.Length - rest.Length;
            var status = RecordReader.TryRead(ref rest, out var record, out reason);
            if (status != RecordStatus.Done)
            {
                reason = $"byte {offset}: {(status == RecordStatus.NeedMore ? "the record is incomplete" : reason)}";
                return false;
            }

            if (count > 0 && ValidateSuccessor(last, record.Point) is { } gap)
            {
                reason = $"byte {offset}: {gap}";
                return false;
            }

            if (count == 0 || record.Point.Term != last.Term)
                terms.Add(record.Point);
            last = record.Point;
            count++;
        }

        reason = null;
        group = new RecordGroup(bytes, count, terms.DrainToImmutable(), last);
        return true;
    }

    /// <summary>Returns the records from a sequence on.</summary>
    /// <param name="sequence">At most the sequence of the last record.</param>
    public RecordGroup From(long sequence)
    {
        if (sequence <= First.Sequence)
            return this;
        ArgumentOutOfRangeException.ThrowIfGreaterThan(sequence, Last.Sequence);
        var terms = Terms.RemoveAll(first => first.Sequence <= sequence).Insert(0, new LogPoint(TermAt(sequence), sequence));
        return new RecordGroup(Bytes[OffsetOf(sequence)..], (int)(Last.Sequence - sequence + 1), terms, Last);
    }

    /// <summary>Returns the records up to and including a sequence.</summary>
    /// <param name="sequence">At least the sequence of the first record.</param>
    public RecordGroup Through(long sequence)
    {
        if (sequence >= Last.Sequence)
            return this;
        ArgumentOutOfRangeException.ThrowIfLessThan(sequence, First.Sequence);
        return new RecordGroup(
            Bytes[..OffsetOf(sequence + 1)],
            (int)(sequence - First.Sequence + 1),
            Terms.RemoveAll(first => first.Sequence > sequence),
            new LogPoint(TermAt(sequence), sequence));
    }

    /// <summary>Wraps records that the caller has just encoded, without validation.</summary>
    internal static RecordGroup Of(ReadOnlyMemory<byte> bytes, int count, ImmutableArray<LogPoint> terms, LogPoint last) =>
        new(bytes, count, terms, last);

    /// <summary>Returns why a record cannot follow another, or <see langword="null"/>.</summary>
    internal static string? ValidateSuccessor(LogPoint last, LogPoint next)
    {
        if (next.Sequence != last.Sequence + 1)
            return $"record {next} does not follow {last}";
        return next.Term < last.Term ? $"record {next} is of an older term than {last} before it" : null;
    }

    private LogTerm TermAt(long sequence) => Terms.Last(first => first.Sequence <= sequence).Term;

    private int OffsetOf(long sequence)
    {
        var offset = 0;
        for (var at = First.Sequence; at < sequence; at++)
            offset += BinaryPrimitives.ReadInt32LittleEndian(Bytes.Span[offset..]);
        return offset;
    }
}

/// <summary>Encodes the records of one batch and assigns their sequences. Single use; not thread-safe.</summary>
internal sealed class GroupWriter
{
    private const int MinInitialBytes = 1024;
    private const int MaxInitialBytes = 64 * 1024;

    private readonly LogPoint _first;
    private readonly ArrayBufferWriter<byte> _bytes;
    private int _count;

    /// <summary>Starts a batch.</summary>
    /// <param name="term">The term of the records.</param>
    /// <param name="first">The sequence of the first record.</param>
    /// <param name="expectedBytes">The expected size. A good estimate avoids growing the buffer.</param>
    public GroupWriter(LogTerm term, long first, int expectedBytes = 0)
        : this(new LogPoint(term, first), new ArrayBufferWriter<byte>(Math.Clamp(expectedBytes, MinInitialBytes, MaxInitialBytes)))
    {
    }

    /// <summary>Starts a batch in an empty buffer, to which the finished batch refers.</summary>
    internal GroupWriter(LogPoint first, ArrayBufferWriter<byte> buffer)
    {
        _first = first;
        _bytes = buffer;
    }

    /// <summary>Records written.</summary>
    public int Count => _count;

    /// <summary>Bytes written.</summary>
    public int Length => _bytes.WrittenCount;

    /// <summary>Sets the value of a key.</summary>
    /// <param name="key">The key, 1 to 1024 bytes.</param>
    /// <param name="value">The value, up to 1 MiB.</param>
    /// <param name="expiry">Expiry time in Unix milliseconds; 0 for none.</param>
    /// <returns>The record's point, which is its version.</returns>
    /// <exception cref="ArgumentException">A part is too long, or the expiry negative.</exception>
    public LogPoint Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expiry) => Add(RecordOperation.Put, key, value, expiry);

    /// <summary>Removes a key.</summary>
    /// <returns>The record's point, which is its version.</returns>
    /// <exception cref="ArgumentException">The key is empty or too long.</exception>
    public LogPoint Remove(ReadOnlySpan<byte> key) => Add(RecordOperation.Remove, key, default, 0);

    /// <summary>Writes the record that starts the term.</summary>
    /// <returns>The record.</returns>
    public LogPoint BeginTerm() => Add(RecordOperation.Term, default, default, 0);

    /// <summary>Returns the batch. Nothing may be written afterwards.</summary>
    /// <exception cref="InvalidOperationException">Nothing was written.</exception>
    public RecordGroup Finish() => _count == 0
        ? throw new InvalidOperationException("a batch must have at least one record")
        : RecordGroup.Of(_bytes.WrittenMemory, _count, [_first], _first with { Sequence = _first.Sequence + _count - 1 });

    private LogPoint Add(RecordOperation operation, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expiry)
    {
        var point = _first with { Sequence = _first.Sequence + _count };
        RecordWriter.Write(_bytes, new LogRecord { Point = point, Operation = operation, Expiry = expiry, Key = key, Value = value });
        _count++;
        return point;
    }
}

/// <summary>A record that refers to the bytes it was read from.</summary>
internal readonly ref struct LogRecord
{
    /// <summary>Its term and sequence.</summary>
    public required LogPoint Point { get; init; }

    /// <summary>What it does.</summary>
    public required RecordOperation Operation { get; init; }

    /// <summary>Expiry time in Unix milliseconds; 0 for none.</summary>
    public required long Expiry { get; init; }

    /// <summary>The key; empty in a term record.</summary>
    public required ReadOnlySpan<byte> Key { get; init; }

    /// <summary>The value; empty except in a put.</summary>
    public required ReadOnlySpan<byte> Value { get; init; }

    /// <summary>Bytes of the whole record.</summary>
    public int Length => RecordLimits.HeaderBytes + Key.Length + Value.Length;
}

/// <summary>What a record does. The numeric value is stored on disk.</summary>
internal enum RecordOperation
{
    /// <summary>No operation; never in a record.</summary>
    None = 0,

    /// <summary>Sets the value of a key.</summary>
    Put = 1,

    /// <summary>Removes a key.</summary>
    Remove = 2,

    /// <summary>Begins a term and changes no entry.</summary>
    Term = 3,
}

/// <summary>Size limits of a record.</summary>
internal static class RecordLimits
{
    /// <summary>Maximum size of a key. The minimum is 1 byte.</summary>
    public const int MaxKeyBytes = 1024;

    /// <summary>Maximum size of a value. A value may be empty.</summary>
    public const int MaxValueBytes = 1024 * 1024;

    /// <summary>Size of the header before the key.</summary>
    public const int HeaderBytes = 44;

    /// <summary>Maximum size of a record.</summary>
    public const int MaxRecordBytes = HeaderBytes + MaxKeyBytes + MaxValueBytes;
}

/// <summary>Validates records for both writers and readers.</summary>
internal static class RecordRules
{
    /// <summary>What is wrong with a record, or <see langword="null"/>.</summary>
    public static string? Validate(in LogRecord record)
    {
        if (record.Point.Sequence < 1)
            return $"its sequence is {record.Point.Sequence}; the first is 1";
        if (record.Point.Term.Ownership < 0 || record.Point.Term.Start < 0)
            return $"its term is {record.Point.Term}; both numbers must be 0 or more";
        return record.Operation switch
        {
            RecordOperation.Put => ValidatePut(record),
            RecordOperation.Remove => WhyNoKey(record) ?? ValidateWithoutValue(record),
            RecordOperation.Term => record.Key.IsEmpty ? ValidateWithoutValue(record) : "a term record has no key",
            _ => $"its operation is {(int)record.Operation}; valid values are 1 (put), 2 (remove) and 3 (term)",
        };
    }

    private static string? ValidatePut(in LogRecord record)
    {
        if (record.Value.Length > RecordLimits.MaxValueBytes)
            return $"a value of {record.Value.Length} bytes; the maximum is {RecordLimits.MaxValueBytes}";
        return record.Expiry < 0 ? $"its expiry is {record.Expiry}; it must not be negative" : WhyNoKey(record);
    }

    private static string? WhyNoKey(in LogRecord record) =>
        record.Key.Length is < 1 or > RecordLimits.MaxKeyBytes
            ? $"a key of {record.Key.Length} bytes; the valid range is 1 to {RecordLimits.MaxKeyBytes}"
            : null;

    private static string? ValidateWithoutValue(in LogRecord record)
    {
        if (!record.Value.IsEmpty)
            return "only a put has a value";
        return record.Expiry != 0 ? "only a put has an expiry" : null;
    }
}
