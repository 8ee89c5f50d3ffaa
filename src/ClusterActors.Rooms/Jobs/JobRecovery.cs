using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Jobs;

/// <summary>Keeps the rooms with jobs running, and removes the markers that no record names. Thread-safe.</summary>
/// <remarks>
/// A sweep visits the room of each <see cref="WorkMarker"/>. Each worker sweeps when it joins, and the one that keeps the scanners also sweeps when
/// another has gone. That one also repeats the sweep slowly, for example for restored rooms. A room that stops on a live worker is visited by that worker.
/// A room that is running writes nothing for a visit.
/// </remarks>
internal sealed class JobRecovery(RoomRuntime runtime)
{
    private enum Sweep
    {
        Routine,
        WorkerGone,
        Joined,
    }

    /// <param name="Room">The room.</param>
    /// <param name="Marker">A marker to remove unless the room relies on it.</param>
    private sealed record Visit(RoomKey Room, AlarmEntry? Marker);

    // Further rooms wait for the next sweep.
    private const int MaxVisits = 100_000;

    // In milliseconds. Routine sweeps visit no more than 100 rooms a second on average.
    private const long VisitInterval = 4000;
    private const long MinRoutineInterval = 15_000;
    private const long RoutineIntervalPerRoom = 10;

    // The store is often not ready for the first attempts after a start or a failover.
    private const int QuietFailures = 5;

    private readonly Lock _lock = new();
    private HashSet<Visit> _visits = [];
    private Sweep _owed = Sweep.Joined;
    private long _nextRoutine;
    private long _nextVisits;
    private int _failedSweeps;

    /// <summary>Notes that this worker has joined a cluster.</summary>
    public void NoteJoined() => Owe(Sweep.Joined);

    /// <summary>Notes that another worker has been removed from the cluster.</summary>
    public void NoteWorkerGone() => Owe(Sweep.WorkerGone);

    /// <summary>Has a room started again soon.</summary>
    /// <param name="room">The room.</param>
    /// <param name="marker">A marker that its record may or may not name.</param>
    public void Revisit(RoomKey room, AlarmEntry? marker = null)
    {
        lock (_lock)
        {
            if (_visits.Count < MaxVisits)
                _visits.Add(new Visit(room, marker));
        }
    }

    /// <summary>Does what is due. It never throws, and calls must not overlap.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        var limit = new ParallelOptions { MaxDegreeOfParallelism = 64, CancellationToken = stopping };
        if (TakeSweep() is { } sweep)
            await SweepAsync(sweep, limit).ConfigureAwait(false);
        if (TakeVisits() is { } visits)
            await Parallel.ForEachAsync(visits, limit, VisitAsync).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Owe(Sweep sweep)
    {
        lock (_lock)
            _owed = sweep > _owed ? sweep : _owed;
    }

    private Sweep? TakeSweep()
    {
        var isKeeper = runtime.KeepsScanners;
        lock (_lock)
        {
            var sweep = _owed;
            if (sweep != Sweep.Joined && !(isKeeper && (sweep == Sweep.WorkerGone || Environment.TickCount64 >= _nextRoutine)))
                return null;
            _owed = Sweep.Routine;
            return sweep;
        }
    }

    private HashSet<Visit>? TakeVisits()
    {
        lock (_lock)
        {
            var visits = _visits;
            if (visits.Count == 0 || Environment.TickCount64 < _nextVisits)
                return null;
            _visits = [];
            _nextVisits = Environment.TickCount64 + VisitInterval;
            return visits;
        }
    }

    private async Task SweepAsync(Sweep sweep, ParallelOptions limit)
    {
        var rooms = 0;
        try
        {
            await Parallel.ForEachAsync(List(WorkMarker.WithActiveJobs), limit, (marker, cancel) =>
            {
                Interlocked.Increment(ref rooms);
                return VisitAsync(new Visit(marker.Room, marker), cancel);
            }).ConfigureAwait(false);
            if (sweep != Sweep.Routine)
                await Parallel.ForEachAsync(List(WorkMarker.WithoutActiveJobs), limit, CheckAsync).ConfigureAwait(false);
            _failedSweeps = 0;
            _nextRoutine = Environment.TickCount64 + Math.Max(MinRoutineInterval, rooms * RoutineIntervalPerRoom);
        }
        catch (Exception failure)
        {
            Owe(sweep);
            if (++_failedSweeps > QuietFailures && !limit.CancellationToken.IsCancellationRequested)
                runtime.Monitor!.RecoveryFailed("list the rooms that have jobs", failure);
        }

        IAsyncEnumerable<AlarmEntry> List((long, long) range) =>
            WorkMarker.ListAsync(runtime.Node.Store, range, after: null, runtime.Options.CurrentCallTimeout, limit.CancellationToken);
    }

    /// <summary>Visits a room that has nothing to run only if its record does not name the marker.</summary>
    private async ValueTask CheckAsync(AlarmEntry marker, CancellationToken cancel)
    {
        using var timeout = TimeoutOf(cancel);
        var stored = await runtime.Node.Store.ReadAsync(marker.Room, timeout.Token).ConfigureAwait(false);
        if (stored is null || InspectedRoom.Of(marker.Room.Id, stored, type: null).Record.Marker?.Token != marker.Token)
            await VisitAsync(new Visit(marker.Room, marker), cancel).ConfigureAwait(false);
    }

    private async ValueTask VisitAsync(Visit visit, CancellationToken cancel)
    {
        try
        {
            if (await ResumeAsync(visit, cancel).ConfigureAwait(false) || visit.Marker is not { } marker)
                return;
            using var timeout = TimeoutOf(cancel);
            await runtime.Node.Store.RemoveAlarmAsync(marker, timeout.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (!cancel.IsCancellationRequested)
        {
            runtime.Monitor!.RecoveryFailed("start a room that has jobs", failure);
            Revisit(visit.Room, visit.Marker);
        }
    }

    /// <returns>Whether the marker must stay.</returns>
    private async Task<bool> ResumeAsync(Visit visit, CancellationToken cancel)
    {
        try
        {
            return await runtime.AskAsync<int>(visit.Room, new ResumeRequest(visit.Marker?.Token ?? WakeRequest.NoEntry), cancel).ConfigureAwait(false) != 0;
        }
        catch (RoomException failure) when (failure.Error == RoomError.Unknown)
        {
            // The room is on a worker of version 0.9, which keeps it running with ordinary entries once it has written its record.
            await runtime.SendAsync(visit.Room, new WakeRequest(WakeRequest.NoEntry), cancel).ConfigureAwait(false);
            return true;
        }
    }

    private CancellationTokenSource TimeoutOf(CancellationToken cancel)
    {
        var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(runtime.Options.CurrentCallTimeout);
        return timeout;
    }
}
