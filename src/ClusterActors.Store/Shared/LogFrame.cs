using System.Buffers.Binary;
using ClusterActors.Store.Log;

namespace ClusterActors.Store.Shared;

/// <summary>What a frame of the shared log does to its store. The numeric value is stored on disk.</summary>
internal enum FrameKind : byte
{
    /// <summary>The beginning of a body that is too long for one record. It counts only if the rest follows.</summary>
    Part = 1,

    /// <summary>Appends the records in the body after the point.</summary>
    Records = 2,

    /// <summary>Sets the name and the metadata. It replaces any other store of that name. The point is the last record.</summary>
    Metadata = 3,

    /// <summary>Removes the records after the point.</summary>
    Cut = 4,

    /// <summary>Replaces all records with those in the body, which follow the point.</summary>
    Rewrite = 5,

    /// <summary>Deletes the store.</summary>
    Drop = 6,
}

/// <summary>
/// A frame of the shared log is a put record of an <see cref="OriginLog"/>. Its value is the body, and its key is, little-endian:
/// <code>
///  0  u8   kind
///  1  i64  generation
///  9  i32  the number of parts that precede this record
/// 13  i64  ownership, start and sequence of the point
/// </code>
/// </summary>
/// <param name="Kind">What it does.</param>
/// <param name="Generation">The random number of its store.</param>
/// <param name="Point">A record of that store. It lets the store be rebuilt after its earlier frames were deleted.</param>
/// <param name="Parts">The number of <see cref="FrameKind.Part"/> records that hold the beginning of the body.</param>
internal readonly record struct LogFrame(FrameKind Kind, long Generation, LogPoint Point, int Parts = 0)
{
    private const int KeyBytes = 37;

    /// <summary>Returns the bytes that a frame takes in the log.</summary>
    public static int SizeOf(int bodyBytes) => bodyBytes + ((PartsOf(bodyBytes) + 1) * (RecordLimits.HeaderBytes + KeyBytes));

    /// <summary>Returns null if the key is not that of a frame.</summary>
    public static LogFrame? Read(ReadOnlySpan<byte> key) => key.Length == KeyBytes && Enum.IsDefined((FrameKind)key[0])
        ? new LogFrame(
            (FrameKind)key[0],
            Whole(key[1..]),
            new LogPoint(new LogTerm(Whole(key[13..]), Whole(key[21..])), Whole(key[29..])),
            BinaryPrimitives.ReadInt32LittleEndian(key[9..]))
        : null;

    public void Write(GroupWriter output, ReadOnlySpan<byte> body)
    {
        var parts = PartsOf(body.Length);
        Span<byte> key = stackalloc byte[KeyBytes];
        BinaryPrimitives.WriteInt64LittleEndian(key[1..], Generation);
        BinaryPrimitives.WriteInt64LittleEndian(key[13..], Point.Term.Ownership);
        BinaryPrimitives.WriteInt64LittleEndian(key[21..], Point.Term.Start);
        BinaryPrimitives.WriteInt64LittleEndian(key[29..], Point.Sequence);
        for (var part = 0; part <= parts; part++)
        {
            var rest = body[(part * RecordLimits.MaxValueBytes)..];
            key[0] = (byte)(part < parts ? FrameKind.Part : Kind);
            BinaryPrimitives.WriteInt32LittleEndian(key[9..], part);
            output.Put(key, part < parts ? rest[..RecordLimits.MaxValueBytes] : rest, expiry: 0);
        }
    }

    private static int PartsOf(int bodyBytes) => Math.Max(0, bodyBytes - 1) / RecordLimits.MaxValueBytes;

    private static long Whole(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadInt64LittleEndian(bytes);
}

/// <summary>Where a frame is in the shared log.</summary>
/// <param name="Sequence">The sequence of its first record in that log.</param>
/// <param name="Offset">Its offset in the segment.</param>
/// <param name="Length">Its bytes in the segment.</param>
internal readonly record struct FramePlace(long Sequence, int Offset, int Length);
