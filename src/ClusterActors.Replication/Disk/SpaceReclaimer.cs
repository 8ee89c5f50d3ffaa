using Akka.Event;
using ClusterActors.Store.Entries;

namespace ClusterActors.Replication.Disk;

/// <summary>
/// Turns removals into free space on a full disk. A removal only writes a tombstone, and RocksDB compacts by itself only
/// when new writes arrive. Used by one actor; the compaction runs on its own thread.
/// </summary>
/// <param name="entries">The entries of a primary or a replica.</param>
/// <param name="directory">The directory of their store.</param>
internal sealed class SpaceReclaimer(EntryStore entries, string directory) : IDisposable
{
    // After RocksDB has run out of space, it refuses compactions until its next check, up to 5 s later.
    private const int Rounds = 8;

    private static readonly TimeSpan RoundInterval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _disposal = new();
    private Thread? _thread;
    private long _reclaimedRemovals;
    private volatile bool _hasFailed;
    private volatile bool _isDisposed;

    /// <summary>
    /// Returns the free bytes that removals and compactions must leave, so that RocksDB can still flush its write buffer.
    /// A failed flush breaks the store.
    /// </summary>
    /// <param name="reserveBytes">The setting <c>store.reserve</c>.</param>
    /// <param name="disk">The store.</param>
    public static long MinFreeBytes(long reserveBytes, StorePlace disk) => Math.Min(reserveBytes, disk.MemoryBytes) / 2;

    /// <summary>Starts to compact for some seconds, unless that is running, or the last one did not fail and nothing was removed since.</summary>
    /// <param name="freeBytes">Returns the free bytes on the disk of a directory. Called on another thread.</param>
    /// <param name="minFreeBytes">The compaction stops when fewer bytes are free.</param>
    /// <param name="log">Receives the result.</param>
    public void Start(Func<string, long> freeBytes, long minFreeBytes, ILoggingAdapter log)
    {
        if (_isDisposed || _thread is { IsAlive: true } || (!_hasFailed && entries.Removals == _reclaimedRemovals))
            return;
        _reclaimedRemovals = entries.Removals;
        _hasFailed = false;
        _thread = new Thread(() => Compact(freeBytes, minFreeBytes, log)) { Name = "reclaim", IsBackground = true };
        _thread.Start();
    }

    /// <summary>Stops the compaction and waits for it, so that the entries can be closed.</summary>
    public void Dispose()
    {
        if (_isDisposed)
            return;
        _isDisposed = true;
        _disposal.Cancel();
        _thread?.Join();
        _disposal.Dispose();
    }

    private void Compact(Func<string, long> freeBytes, long minFreeBytes, ILoggingAdapter log)
    {
        try
        {
            if (CompactInRounds(() => _isDisposed || freeBytes(directory) < minFreeBytes))
            {
                log.Info("Compacted {Directory} after removals. {Free} bytes are free", directory, freeBytes(directory));
            }
            else if (!_isDisposed)
            {
                log.Warning(
                    "Stopped compacting {Directory} because fewer than {MinFree} bytes were left. Remove more entries or free other space on the disk",
                    directory, minFreeBytes);
            }
        }
        catch (Exception failure)
        {
            // An exception on this thread would end the process. A broken store shows at the next write.
            _hasFailed = true;
            log.Warning("Cannot compact {Directory}: {Reason}", directory, failure.Message);
        }
    }

    /// <summary>Returns false if it was stopped. A round has nothing to do unless the one before failed, or more entries were removed meanwhile.</summary>
    private bool CompactInRounds(Func<bool> mustStop)
    {
        for (var round = 1; round < Rounds; round++)
        {
            try
            {
                if (!entries.Compact(mustStop))
                    return false;
            }
            catch (EntriesFailedException)
            {
                // The last round reports a failure that lasts.
            }

            if (_disposal.Token.WaitHandle.WaitOne(RoundInterval))
                return false;
        }

        return entries.Compact(mustStop);
    }
}
