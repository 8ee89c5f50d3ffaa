using System.Runtime.ExceptionServices;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Backup;

/// <summary>
/// Applies committed batches to the entries and flushes them on a dedicated thread, because RocksDB may block on the disk.
/// It has one caller, which must not change the entries while it is busy.
/// </summary>
internal sealed class EntryApplier(EntryStore entries) : IDisposable
{
    private readonly WakeUpEvent _begun = new();
    private readonly WakeUpEvent _done = new();
    private Action? _work;
    private Exception? _failure;
    private Thread? _thread;
    private volatile bool _isDisposed;

    public bool IsBusy => Volatile.Read(ref _work) is not null;

    /// <summary>Starts to apply the next batches. The applier must be idle.</summary>
    /// <exception cref="IOException">Earlier work failed.</exception>
    public void Begin(List<RecordGroup> batches) => Begin(() => entries.Apply(batches));

    /// <summary>Starts to flush the entries to disk. The applier must be idle.</summary>
    /// <exception cref="IOException">Earlier work failed.</exception>
    public void BeginFlush() => Begin(() => entries.Flush());

    /// <summary>Blocks until the applier is idle.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void Wait()
    {
        WaitUntilDone();
        ThrowFailure();
    }

    /// <summary>Waits for the current work and stops the thread, so that the entries can be closed.</summary>
    public void Dispose()
    {
        WaitUntilDone();
        _isDisposed = true;
        _begun.Signal();
    }

    private void Begin(Action work)
    {
        ThrowFailure();
        if (_thread is null)
        {
            _thread = new Thread(Run) { Name = "entries", IsBackground = true };
            _thread.Start();
        }

        Volatile.Write(ref _work, work);
        _begun.Signal();
    }

    private void Run()
    {
        while (!_isDisposed || IsBusy)
        {
            if (Volatile.Read(ref _work) is not { } work)
            {
                _begun.Wait(() => !IsBusy && !_isDisposed);
                continue;
            }

            try
            {
                work();
            }
            catch (Exception failure)
            {
                Volatile.Write(ref _failure, failure);
            }

            Volatile.Write(ref _work, null);
            _done.Signal();
        }
    }

    private void WaitUntilDone()
    {
        while (IsBusy)
            _done.Wait(() => IsBusy);
    }

    private void ThrowFailure()
    {
        if (Volatile.Read(ref _failure) is { } failure)
            ExceptionDispatchInfo.Throw(failure);
    }
}
