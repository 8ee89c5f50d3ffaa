namespace ClusterActors.Rooms.Watching;

/// <summary>The difference between two values as bytes. It keeps their common start and end, and replaces the middle.</summary>
/// <param name="Start">The length of the unchanged start.</param>
/// <param name="End">The length of the unchanged end.</param>
/// <param name="Runs">The parts of the new middle that the old one has too, with offsets in those middles.</param>
/// <param name="New">The rest of the new middle.</param>
internal readonly record struct ByteDelta(int Start, int End, IReadOnlyList<ByteRun> Runs, ReadOnlyMemory<byte> New)
{
    private const int MinSearchedBytes = 256;

    /// <summary>Returns the difference.</summary>
    /// <param name="before">The earlier value.</param>
    /// <param name="after">The later value.</param>
    /// <param name="findsRuns">Whether it may have <see cref="Runs"/>.</param>
    public static ByteDelta Between(ReadOnlySpan<byte> before, ReadOnlyMemory<byte> after, bool findsRuns)
    {
        var start = before.CommonPrefixLength(after.Span);
        var end = CommonBytes.SuffixLength(before[start..], after.Span[start..]);
        var middle = after[start..^end];
        if (!findsRuns || middle.Length < MinSearchedBytes || CommonBytes.Find(before[start..^end], middle.Span) is not [_, ..] runs)
            return new ByteDelta(start, end, [], middle);

        var rest = new byte[middle.Length - runs.Sum(run => run.Length)];
        var (read, written) = (0, 0);
        foreach (var run in runs)
        {
            middle.Span[read..run.After].CopyTo(rest.AsSpan(written));
            written += run.After - read;
            read = run.After + run.Length;
        }

        middle.Span[read..].CopyTo(rest.AsSpan(written));
        return new ByteDelta(start, end, runs, rest);
    }

    /// <summary>Returns the later value.</summary>
    public byte[] ApplyTo(ReadOnlySpan<byte> before)
    {
        var after = new byte[Start + New.Length + Runs.Sum(run => run.Length) + End];
        before[..Start].CopyTo(after);
        before[^End..].CopyTo(after.AsSpan(^End));
        var middle = after.AsSpan(Start..^End);
        var rest = New.Span;
        var written = 0;
        for (var index = 0; index < Runs.Count; index++)
        {
            var run = Runs[index];
            rest[..(run.After - written)].CopyTo(middle[written..]);
            rest = rest[(run.After - written)..];
            before.Slice(Start + run.Before, run.Length).CopyTo(middle[run.After..]);
            written = run.After + run.Length;
        }

        rest.CopyTo(middle[written..]);
        return after;
    }
}
