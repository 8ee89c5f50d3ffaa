using ClusterActors.Store.Log;
using ClusterActors.Store.Shared;
using ClusterActors.Store.Tests.Log;

namespace ClusterActors.Store.Tests.Shared;

public sealed class LogPartSpecs
{
    private const int MiB = 1 << 20;

    private readonly SimulatedDisk _disk = new();

    private long BytesRead => _disk.Files.Values.Sum(file => file.BytesRead);

    [Fact]
    public void A_large_frame_that_is_read_in_pieces_is_loaded_once()
    {
        using var log = NewLog();
        var (part, batch) = (new LogPart(log, 1, LogPoint.Beginning), LogExamples.Group(1, 8, MiB / 2));
        part.Append(batch);
        part.Evict(batch.Last.Sequence);

        var pieces = part.After(0).ToList();

        Assert.Equal(8, pieces.Count);
        Assert.Equal(batch.Bytes.ToArray(), pieces.SelectMany(piece => piece.Bytes.ToArray()).ToArray());
        Assert.InRange(BytesRead, 4 * MiB, 5 * MiB);
    }

    [Fact]
    public void A_read_after_a_cut_returns_the_new_records()
    {
        using var log = NewLog();
        var (part, replacement) = (new LogPart(log, 1, LogPoint.Beginning), LogExamples.Group(2, 1, valueBytes: 7));
        part.Append(LogExamples.Group(1, 3));
        part.Evict(3);
        Assert.Equal(1, part.ReadFrom(1, maxBytes: 1)!.Count);

        part.CutAfter(1, setAside: null);
        part.Append(replacement);

        Assert.Equal([.. LogExamples.Group(1, 1).Bytes.Span, .. replacement.Bytes.Span], part.ReadFrom(1, MiB)!.Bytes.ToArray());
    }

    [Fact]
    public void The_two_newest_batches_are_read_without_the_disk_even_if_they_are_large()
    {
        using var log = NewLog();
        var part = new LogPart(log, 1, LogPoint.Beginning);
        part.Append(LogExamples.Group(1, 7, MiB / 2));
        part.Append(LogExamples.Group(8, 7, MiB / 2));

        Assert.Equal(7, part.ReadFrom(1, 4 * MiB)!.Count);
        Assert.Equal(0, BytesRead);
    }

    private SharedLog NewLog() => SharedLog.Open(OriginLog.Create(_disk, LogExamples.Small, LogPoint.Beginning));
}
