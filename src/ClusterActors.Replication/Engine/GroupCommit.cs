using System.Diagnostics;
using Akka.Dispatch;
using ClusterActors.Core;
using ClusterActors.Core.Hosting;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Hosting;
using ClusterActors.Store.Log;
using ClusterActors.Store.Shared;

namespace ClusterActors.Replication.Engine;

/// <summary>
/// Syncs the shared log once per round for all stores, after their records have been sent. A fast disk is synced on the loop,
/// which saves two thread switches. A slow one is synced on a thread, so that the loop gathers the next batch meanwhile.
/// While the CPU is short, each of those switches waits for a processor, so a slower disk counts as fast. Used on the store loop.
/// </summary>
internal sealed class GroupCommit : IDisposable
{
    private const int Weight = 8;

    // With syncs of 0.6 ms, the thread gives 15 % more writes, because the loop forwards requests meanwhile.
    private static readonly TimeSpan SlowSync = TimeSpan.FromMicroseconds(300);

    private readonly SharedLog _log;
    private readonly StoreLoopDispatcher _loop;
    private readonly Action<TimeSpan> _record;
    private readonly WorkThread _thread = new("log-sync");
    private readonly BackgroundWork _background;
    private readonly IRunnable _begin;
    private readonly IRunnable _end;
    private List<Action> _waiting = [];
    private List<Action> _syncing = [];
    private TimeSpan _average;
    private long _begunAt;
    private long _endedAt;
    private bool _isRunning;
    private bool _isDisposed;

    /// <param name="log">The log.</param>
    /// <param name="loop">The store loop.</param>
    /// <param name="caller">Wakes that loop when it waits for a thread.</param>
    /// <param name="record">Receives the duration of each sync.</param>
    public GroupCommit(SharedLog log, StoreLoopDispatcher loop, WakeUpEvent caller, Action<TimeSpan> record)
    {
        _log = log;
        _loop = loop;
        _record = record;
        _background = new BackgroundWork(_thread, caller);
        _begin = new ActionRunnable(Begin);
        _end = new ActionRunnable(End);
    }

    /// <summary>Calls back when the frames appended so far are durable, or <see cref="SharedLog.Failure"/> is set.</summary>
    public void Request(Action synced)
    {
        _waiting.Add(synced);
        ScheduleIfIdle();
    }

    public void Dispose()
    {
        _isDisposed = true;
        _thread.End();
    }

    private void ScheduleIfIdle()
    {
        if (_isRunning || _waiting.Count == 0)
            return;
        _isRunning = true;
        _loop.RunAfterSending(_begin);
    }

    private void Begin()
    {
        (_waiting, _syncing) = (_syncing, _waiting);
        if (_isDisposed || !_log.HasUnsynced)
        {
            Notify();
            return;
        }

        _begunAt = Stopwatch.GetTimestamp();
        try
        {
            if (_average > SlowSync && _average > CpuShortage.OfProcess.BatchInterval() / 2)
            {
                _log.BeginSync(_background, EndOnLoop);
                return;
            }

            _log.Sync();
        }
        catch (LogFailedException)
        {
            // Each store finds the failure when it is called back.
        }

        _endedAt = Stopwatch.GetTimestamp();
        End();
    }

    private void EndOnLoop()
    {
        _endedAt = Stopwatch.GetTimestamp();
        _loop.Run(_end);
    }

    private void End()
    {
        try
        {
            _log.EndSync();
        }
        catch (LogFailedException)
        {
            // As above.
        }

        var duration = Stopwatch.GetElapsedTime(_begunAt, _endedAt);
        _average += (duration - _average) / Weight;
        _record(duration);
        Notify();
    }

    private void Notify()
    {
        _syncing.ForEach(static synced => synced());
        _syncing.Clear();
        _isRunning = false;
        ScheduleIfIdle();
    }
}
