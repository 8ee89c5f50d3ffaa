using System.Runtime.ExceptionServices;
using ClusterActors.Core;
using ClusterActors.Store.Shared;

namespace ClusterActors.Replication.Disk;

/// <summary>
/// Runs one piece of work at a time on a <see cref="WorkThread"/>, which others may share. It has one caller. After a failure,
/// every call throws that failure.
/// </summary>
/// <param name="thread">Runs the work.</param>
/// <param name="caller">Wakes the calling thread. Instances with the same calling thread can share it.</param>
internal sealed class BackgroundWork(WorkThread thread, WakeUpEvent caller) : IBackgroundWork
{
    private volatile bool _isBusy;
    private volatile ExceptionDispatchInfo? _failure;

    public bool IsBusy => _isBusy;

    /// <inheritdoc/>
    public void Begin(Action work, Action? done = null)
    {
        ThrowIfFailed();
        _isBusy = true;
        thread.Run(() =>
        {
            try
            {
                work();
            }
            catch (Exception failure)
            {
                _failure = ExceptionDispatchInfo.Capture(failure);
            }

            _isBusy = false;
            caller.Signal();
            done?.Invoke();
        });
    }

    /// <inheritdoc/>
    public void Wait()
    {
        WaitUntilIdle();
        ThrowIfFailed();
    }

    /// <summary>Blocks until the work has ended, however it has.</summary>
    public void WaitUntilIdle()
    {
        while (_isBusy)
            caller.Wait(() => _isBusy);
    }

    public void ThrowIfFailed() => _failure?.Throw();
}

/// <summary>A value that is computed with <see cref="StorePlace.Offload"/>, for a caller that asks again when it is woken.</summary>
/// <param name="place">Runs the computation.</param>
/// <param name="wake">Called on any thread when the value is ready.</param>
internal sealed class Offloaded<T>(StorePlace place, Action wake)
    where T : class
{
    private volatile Func<T>? _result;
    private bool _isRunning;

    /// <summary>Starts the computation unless it is running. Returns its value or throws its exception once; null until then.</summary>
    public T? Take(Func<T> compute)
    {
        if (!_isRunning)
        {
            _isRunning = true;
            place.Offload(() => _result = Capture(compute), wake);
        }

        if (_result is not { } result)
            return null;
        _result = null;
        _isRunning = false;
        return result();
    }

    private static Func<T> Capture(Func<T> compute)
    {
        try
        {
            var value = compute();
            return () => value;
        }
        catch (Exception failure)
        {
            var thrown = ExceptionDispatchInfo.Capture(failure);
            return () =>
            {
                thrown.Throw();
                return null;
            };
        }
    }
}
