using System.Diagnostics;
using ClusterActors.Store.Files;

namespace ClusterActors.Store.Entries;

/// <summary>
/// Compacts the ranges in which searches keep stepping over removed keys. RocksDB drops a tombstone only when new writes push it to the
/// last level, so an idle store would pay for it for ever. Thread-safe; the compaction runs on its own thread.
/// </summary>
/// <remarks>A compaction that fails becomes a background error of RocksDB, which the next write reports.</remarks>
/// <param name="database">The database, which must stay open until <see cref="Stop"/> has returned.</param>
/// <param name="directory">Its directory.</param>
/// <param name="neededBytes">Returns how many bytes of the disk must be free for a compaction.</param>
internal sealed class TombstoneSweeper(nint database, string directory, Func<long> neededBytes)
{
    // A store with constant removals spends at most 2 % of its time on this.
    private const int PauseFactor = 50;
    private const long MinPauseMilliseconds = 1000;

    // kForceOptimized. Otherwise a file that merely moves to the last level keeps its tombstones.
    private const byte RewriteLastLevel = 3;

    private readonly Lock _lock = new();
    private TombstoneRanges _ranges = TombstoneRanges.None;
    private Thread? _thread;
    private long _nextSweep;
    private bool _isStopped;

    /// <summary>Notes a search, and starts to compact the ranges that are due.</summary>
    public void Note(TombstoneRange search)
    {
        lock (_lock)
        {
            _ranges = _ranges.With(search);
            if (_isStopped || Environment.TickCount64 < _nextSweep || _ranges.Due.ToArray() is not [_, ..] due)
                return;
            _nextSweep = long.MaxValue;
            _thread = new Thread(() => Sweep(due)) { Name = "sweep", IsBackground = true };
            _thread.Start();
        }
    }

    /// <summary>Cancels the compaction and waits for it.</summary>
    public void Stop()
    {
        lock (_lock)
            _isStopped = true;
        if (_thread is not { IsAlive: true })
            return;
        RocksApi.DisableManualCompaction(database);
        _thread.Join();
        RocksApi.EnableManualCompaction(database);
    }

    private void Sweep(TombstoneRange[] due)
    {
        var started = Stopwatch.GetTimestamp();
        var options = RocksApi.CreateCompactOptions();
        RocksApi.SetLastLevelCompaction(options, RewriteLastLevel);
        foreach (var (first, last, _) in due.TakeWhile(_ => HasSpace()))
            RocksApi.CompactRange(database, options, first, first.Length, last, last.Length);
        RocksApi.DestroyCompactOptions(options);
        var pause = Math.Max(PauseFactor * (long)Stopwatch.GetElapsedTime(started).TotalMilliseconds, MinPauseMilliseconds);
        lock (_lock)
        {
            _ranges = _ranges.Without(due);
            _nextSweep = Environment.TickCount64 + pause;
        }
    }

    // The owner of the store reports a disk that is full or has failed, and compacts it more carefully.
    private bool HasSpace()
    {
        try
        {
            return DiskSpace.FreeBytes(directory) >= neededBytes();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
