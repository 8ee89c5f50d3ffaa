using System.Runtime.ExceptionServices;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Backup;

/// <summary>
/// Applies committed groups to the entries of a store, and flushes these, on a thread of its own, since RocksDB may have to wait for the disk. For one user, who does not change the
/// entries meanwhile.
/// </summary>
internal sealed class EntryApplier(EntryStore entries) : IDisposable
{
    private readonly WakeUpEvent _begun = new();
    private readonly WakeUpEvent _done = new();
    private Action? _work;
    private Exception? _failure;
    private Thread? _thread;
    private volatile bool _isOver;

    /// <summary>Whether it is at it.</summary>
    public bool IsBusy => Volatile.Read(ref _work) is not null;

    /// <summary>Begins with groups that follow those before them. It must not be busy.</summary>
    /// <exception cref="IOException">The disk refused what came before.</exception>
    public void Begin(List<RecordGroup> groups) => Begin(() => entries.Apply(groups));

    /// <summary>Begins to bring what was applied to the disk. It must not be busy.</summary>
    /// <exception cref="IOException">The disk refused what came before.</exception>
    public void BeginFlush() => Begin(() => entries.Flush());

    /// <summary>Returns when it is not busy.</summary>
    /// <exception cref="IOException">The disk refused.</exception>
    public void Wait()
    {
        WaitUntilDone();
        ThrowFailure();
    }

    /// <summary>Ends it once it is not busy, so that the entries can be closed.</summary>
    public void Dispose()
    {
        WaitUntilDone();
        _isOver = true;
        _begun.Ring();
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
        _begun.Ring();
    }

    private void Run()
    {
        while (!_isOver || IsBusy)
        {
            if (Volatile.Read(ref _work) is not { } work)
            {
                _begun.Wait(() => !IsBusy && !_isOver);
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
            _done.Ring();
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
