namespace ClusterActors.Store.Log;

/// <summary>
/// Shows that a segment has a successor, so that a log without its newest file does not pass for a complete one. The seal is a
/// <see cref="SegmentMark"/> for the successor's first record, in the last bytes of the file, which no record uses.
/// </summary>
internal static class SegmentSeal
{
    /// <summary>Whether a segment is sealed after its last readable record.</summary>
    public static bool IsSet(ILogFile file, Segment segment)
    {
        Span<byte> bytes = stackalloc byte[SegmentMark.Bytes];
        return SegmentMark.TryRead(bytes[..file.Read(bytes, OffsetIn(file, segment))], segment.Header.Id, out var next, out _)
            && next == segment.Last.Sequence + 1;
    }

    /// <summary>Durably sets or removes the seal of a closed segment. The successor must exist for as long as it is set.</summary>
    public static void Write(ILogDisk disk, Segment segment, bool isSet)
    {
        using var file = disk.Open(segment.Name);
        Span<byte> bytes = stackalloc byte[SegmentMark.Bytes];
        bytes.Clear();
        if (isSet)
            SegmentMark.Write(bytes, segment.Last.Sequence + 1, segment.Header.Id);
        file.Write(bytes, OffsetIn(file, segment));
        file.Sync();
    }

    private static long OffsetIn(ILogFile file, Segment segment) => Math.Max(segment.RecordsEnd, file.Length - SegmentMark.Bytes);
}
