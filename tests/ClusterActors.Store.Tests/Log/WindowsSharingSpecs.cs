using ClusterActors.Store.Log;
using static ClusterActors.Store.Tests.Log.LogExamples;

namespace ClusterActors.Store.Tests.Log;

/// <summary>The log on real files, under the file sharing rules of Windows.</summary>
public sealed class WindowsSharingSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();
    private readonly WindowsSharingDisk _disk;
    private OriginLog _log;

    public WindowsSharingSpecs()
    {
        _disk = new WindowsSharingDisk(new LogDisk(Path.Combine(_files.Root, "log")));
        _log = OriginLog.Create(_disk, Small, LogPoint.Beginning);
    }

    public void Dispose()
    {
        _log.Dispose();
        _files.Dispose();
    }

    [Fact]
    public void The_active_segment_can_be_read_while_it_is_open_for_writing()
    {
        Fill(_log, groups: 2);
        Reopen();

        Assert.Equal(Group(1, 6).Bytes.ToArray(), Content(_log));
    }

    [Theory]
    [InlineData(2)] // in the active segment
    [InlineData(20)] // in an older segment
    public void A_log_can_be_cut(int groups)
    {
        Fill(_log, groups);

        _log.CutAfter(4, Path.Combine(_files.Root, "aside"));
        Reopen();

        Assert.Equal(Group(1, 4).Bytes.ToArray(), Content(_log));
    }

    [Fact]
    public void An_empty_segment_can_be_replaced_by_a_larger_one()
    {
        Fill(_log, groups: 1, records: 1, valueBytes: 10_000);
        Reopen();

        Assert.Equal(Group(1, 1, valueBytes: 10_000).Bytes.ToArray(), Content(_log));
    }

    [Fact]
    public void Old_segments_can_be_deleted()
    {
        Fill(_log, groups: 20);

        _log.DropBefore(long.MaxValue);

        Assert.Equal(_disk.Names(), _disk.OpenFiles);
    }

    private void Reopen()
    {
        _log.Dispose();
        Assert.Empty(_disk.OpenFiles);
        _log = Opened(OriginLog.Open(_disk, Small, 0));
    }
}
