using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Jobs;

/// <summary>Keeps the rooms with jobs running, and removes the markers that no record names (R15). Thread-safe.</summary>
/// <remarks>
/// A sweep visits the room of each <see cref="IndexEntry.WorkMarker"/>. Each worker sweeps when it joins, and the one that keeps the scanners also
/// sweeps when another has gone. That one also patrols the markers slowly, for restored rooms and for markers whose write has arrived late. A room that
/// stops on a live worker is visited by that worker. A room that is running writes nothing for a visit.
/// </remarks>
/// <param name="context">The worker's rooms.</param>
/// <param name="clock">Measures the pauses and timeouts.</param>
internal sealed class JobRecovery(RoomContext context, RoomClock clock)
{
    private enum Sweep
    {
        None,
        WorkerGone,
        Joined,
    }

    /// <param name="Room">The room.</param>
    /// <param name="Marker">A marker to remove unless the room relies on it.</param>
    private sealed record Visit(RoomKey Room, AlarmEntry? Marker);

    // Further rooms wait for the next sweep.
    private const int MaxVisits = 100_000;

    // In milliseconds.
    private const long VisitInterval = 4000;
    private const long PatrolPause = 15_000;

    // The rooms that the patrol visits in each pass, of which there is one a second.
    private const int PatrolStep = 50;

    // The store is often not ready for the first attempts after a start or a failover.
    private const int QuietFailures = 5;

    private readonly Lock _lock = new();
    private HashSet<Visit> _visits = [];
    private Sweep _owed = Sweep.Joined;
    private AlarmEntry? _patrolled;
    private long _nextPatrol;
    private long _nextVisits;
    private int _failedListings;

    /// <summary>Why the last passes could not list the markers; <see langword="null"/> unless two in a row have failed.</summary>
    public string? Problem { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    private long Now => clock.Uptime;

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
        var isKeeper = context.KeepsScanners;
        var sweep = TakeSweep(isKeeper);
        try
        {
            if (sweep != Sweep.None)
                await SweepAsync(limit).ConfigureAwait(false);
            else if (isKeeper && Now >= _nextPatrol)
                await PatrolAsync(limit).ConfigureAwait(false);
            (_failedListings, Problem) = (0, null);
        }
        catch (Exception failure)
        {
            Owe(sweep);

            // The first listing can time out while the store starts, and the sweep that follows can take long.
            if (_failedListings > 0)
                Problem = failure is OperationCanceledException ? "the store does not reply" : failure.Message;
            if (++_failedListings > QuietFailures && !stopping.IsCancellationRequested)
                context.Monitor.RecoveryFailed("list the rooms that have jobs", failure);
        }

        if (TakeVisits() is { } visits)
            await Parallel.ForEachAsync(visits, limit, VisitAsync).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Owe(Sweep sweep)
    {
        lock (_lock)
            _owed = sweep > _owed ? sweep : _owed;
    }

    private Sweep TakeSweep(bool isKeeper)
    {
        lock (_lock)
        {
            var sweep = _owed;
            if (sweep == Sweep.WorkerGone && !isKeeper)
                return Sweep.None;
            _owed = Sweep.None;
            return sweep;
        }
    }

    private HashSet<Visit>? TakeVisits()
    {
        lock (_lock)
        {
            var visits = _visits;
            if (visits.Count == 0 || Now < _nextVisits)
                return null;
            _visits = [];
            _nextVisits = Now + VisitInterval;
            return visits;
        }
    }

    private async Task SweepAsync(ParallelOptions limit)
    {
        var active = List(IndexEntry.WorkMarker.WithActiveJobs, after: null, mayLag: false);
        await Parallel.ForEachAsync(active, limit, VisitAsync).ConfigureAwait(false);
        var idle = List(IndexEntry.WorkMarker.WithoutActiveJobs, after: null, mayLag: false);
        await Parallel.ForEachAsync(idle, limit, CheckAsync).ConfigureAwait(false);
        _nextPatrol = Now + PatrolPause;
    }

    private async Task PatrolAsync(ParallelOptions limit)
    {
        var markers = await List(IndexEntry.WorkMarker.All, _patrolled, mayLag: true)
            .Take(PatrolStep).ToListAsync(limit.CancellationToken).ConfigureAwait(false);
        await Parallel.ForEachAsync(markers, limit, LookAtAsync).ConfigureAwait(false);
        _patrolled = markers.Count == PatrolStep ? markers[^1] : null;
        if (_patrolled is null)
            _nextPatrol = Now + PatrolPause;

        ValueTask LookAtAsync(AlarmEntry marker, CancellationToken cancel) =>
            IndexEntry.Of(marker) is IndexEntry.WorkMarker { HasActiveJobs: true } ? VisitAsync(marker, cancel) : CheckAsync(marker, cancel);
    }

    private IAsyncEnumerable<AlarmEntry> List(IndexRange range, AlarmEntry? after, bool mayLag) =>
        MarkerListing.ListAsync(context.Node.Store, range, after, mayLag, context.Options.CurrentCallTimeout, clock);

    /// <summary>Visits a room that has nothing to run only if its record does not name the marker.</summary>
    private async ValueTask CheckAsync(AlarmEntry marker, CancellationToken cancel)
    {
        using var timeout = TimeoutOf(cancel);
        var stored = await context.Node.Store.ReadAsync(marker.Room, timeout.Token).ConfigureAwait(false);
        if (stored is null || InspectedRoom.Of(marker.Room.Id, stored, type: null).Record.Marker?.Token != marker.Token)
            await VisitAsync(marker, cancel).ConfigureAwait(false);
    }

    private ValueTask VisitAsync(AlarmEntry marker, CancellationToken cancel) => VisitAsync(new Visit(marker.Room, marker), cancel);

    private async ValueTask VisitAsync(Visit visit, CancellationToken cancel)
    {
        try
        {
            if (await ResumeAsync(visit, cancel).ConfigureAwait(false) || visit.Marker is not { } marker)
                return;
            using var timeout = TimeoutOf(cancel);
            await context.Node.Store.RemoveAlarmAsync(marker, timeout.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (!cancel.IsCancellationRequested)
        {
            context.Monitor.RecoveryFailed("start a room that has jobs", failure);
            Revisit(visit.Room, visit.Marker);
        }
    }

    /// <returns>Whether the marker must stay.</returns>
    private async Task<bool> ResumeAsync(Visit visit, CancellationToken cancel)
    {
        try
        {
            var resume = new ResumeRequest(visit.Marker?.Token ?? WakeRequest.NoEntry);
            return await context.Caller.AskAsync<int>(visit.Room, resume, cancel).ConfigureAwait(false) != 0;
        }
        catch (RoomException failure) when (
            failure.Error == RoomError.Unknown && visit.Marker is { } marker && IndexEntry.Of(marker) is IndexEntry.WorkMarker { HasActiveJobs: false })
        {
            // No worker has the room's type, and no job waits for one.
            return true;
        }
    }

    private ClockTimeout TimeoutOf(CancellationToken cancel) => clock.NewTimeout(context.Options.CurrentCallTimeout, cancel);
}
