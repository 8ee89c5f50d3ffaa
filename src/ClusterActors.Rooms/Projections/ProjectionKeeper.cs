using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Lifecycle;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Projections;

/// <summary>Does the periodic work of one projection on one worker. While nothing changes or the target is down, it only reads.</summary>
internal sealed class ProjectionKeeper(RoomRuntime runtime, Projection projection, ProjectionTiming timing)
{
    private const int MaxConcurrency = 64;

    // The store is often not ready for the first attempts after a start or a failover.
    private const int QuietFailures = 5;

    private readonly PassRunner _passes = new(runtime, projection);

    // A step does not start while its previous run is in progress, and does not wait for the others.
    private Task _settling = Task.CompletedTask;
    private Task _syncing = Task.CompletedTask;
    private Task _visiting = Task.CompletedTask;
    private Task _sweeping = Task.CompletedTask;
    private Task _passing = Task.CompletedTask;
    private ProjectionPeers _peers = ProjectionPeers.Unknown;

    // In Unix milliseconds: a worker that has gone may have left the markers up to this time.
    private long _lostUntil;
    private long _nextSweep;
    private long _nextSync;
    private int _failures;

    /// <inheritdoc cref="PassRunner.Problem"/>
    public string? PassProblem => _passes.Problem;

    private IRoomStore Store => runtime.Node.Store;

    private ParallelOptions Limit => new() { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = projection.Stopped };

    /// <summary>Starts what is due. Calls must not overlap.</summary>
    /// <returns>Completes when all steps but a pass have ended. It never fails.</returns>
    public Task TickAsync()
    {
        var peers = runtime.PeersOf(projection.Class);
        var hasLost = peers.IsLeading && (!_peers.IsLeading || _peers.Workers.Except(peers.Workers).Any());
        var lostUntil = RoomRuntime.RealNow + RoomActor.ClockTolerance - (long)timing.OrphanAgeAfterLoss.TotalMilliseconds;

        // It falls when the clock is set back.
        _lostUntil = hasLost ? lostUntil : Math.Min(_lostUntil, lostUntil);
        if (hasLost)
            _nextSweep = 0;
        _peers = peers;
        if (_syncing.IsCompleted && Environment.TickCount64 >= Volatile.Read(ref _nextSync))
            _syncing = TryAsync("store its highest version", SyncAsync);
        if (_settling.IsCompleted)
            _settling = TryAsync("remove the markers of delivered rooms", () => SettleAsync(Environment.TickCount64));
        if (_visiting.IsCompleted)
            _visiting = TryAsync("reach a room", VisitAllAsync);
        var isSweepDue = peers.IsLeading && _sweeping.IsCompleted && Environment.TickCount64 >= Volatile.Read(ref _nextSweep);
        if (isSweepDue)
        {
            _nextSweep = Environment.TickCount64 + (long)timing.Sweep.TotalMilliseconds;
            _sweeping = TryAsync("look for rooms that are not delivered", SweepAsync);
        }

        if (peers.IsLeading && _passing.IsCompleted)
            _passing = TryAsync("deliver the existing rooms", () => _passes.RunAsync(peers, checksWitness: isSweepDue));
        return Task.WhenAll(_syncing, _settling, _visiting, _sweeping);
    }

    /// <summary>Delivers what it can before the worker stops, and removes those markers, so that no other worker repeats them. It never fails.</summary>
    public Task FlushAsync() => TryAsync("remove the markers of delivered rooms", async () =>
    {
        while (projection.With((queue, _) => queue.IsFlowing))
            await Task.Delay(PassRunner.PollInterval, projection.Stopped).ConfigureAwait(false);
        await _syncing.ConfigureAwait(false);
        await SyncAsync().ConfigureAwait(false);
        await SettleAsync(now: long.MaxValue).ConfigureAwait(false);
    });

    private async Task TryAsync(string purpose, Func<Task> step)
    {
        try
        {
            await Task.Run(step).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            if (Interlocked.Increment(ref _failures) > QuietFailures)
                projection.Report("*", purpose, failure);
        }
    }

    private async Task SyncAsync()
    {
        using var timeout = projection.NewTimeout();
        await projection.SyncHighestAsync(timeout.Token).ConfigureAwait(false);
        Volatile.Write(ref _nextSync, Environment.TickCount64 + (long)timing.HighestVersionInterval.TotalMilliseconds);
    }

    /// <summary>Reads the floor, and removes the markers that are no longer needed. A sweep finds those that it fails to remove.</summary>
    private async Task SettleAsync(long now)
    {
        var read = projection.With((_, ledger) => ledger.BeginRead());
        using var timeout = projection.NewTimeout();
        var pass = await ProjectionPass.ReadAsync(Store, projection.Name, timeout.Token).ConfigureAwait(false);
        var removable = projection.With((queue, ledger) =>
        {
            ledger.EndRead(read, pass?.Version ?? 0);
            return ledger.TakeRemovable(now, id => queue.LaneOf(id) is { } lane && (lane != Lane.Fresh || !queue.IsFlowing));
        });
        await Parallel.ForEachAsync(removable, Limit, (marker, _) => RemoveAsync(marker)).ConfigureAwait(false);
    }

    private async ValueTask RemoveAsync(AlarmEntry marker)
    {
        using var timeout = projection.NewTimeout();
        await Store.RemoveAlarmAsync(marker, timeout.Token).ConfigureAwait(false);
    }

    private Task VisitAllAsync() => Parallel.ForEachAsync(projection.With((_, ledger) => ledger.TakeVisits(Environment.TickCount64)), Limit, VisitAsync);

    /// <summary>Has a room save again under a marker of its own, unless it holds this one.</summary>
    private async ValueTask VisitAsync(Marker marker, CancellationToken cancel)
    {
        try
        {
            if (await runtime.AskAsync<int>(marker.Entry.Room, new ProjectRequest(marker.Entry.Token), cancel).ConfigureAwait(false) == 0)
                await RemoveAsync(marker.Entry).ConfigureAwait(false);
            projection.With((_, ledger) => ledger.Remove(marker));
        }
        catch (RoomException failure) when (failure.Error == RoomError.Unknown)
        {
            // The room is on a worker without the projection, which a pass reports. The marker waits until the room has moved.
        }
        catch (Exception failure)
        {
            projection.Report(marker.Entry.Room.Id, "reach the room", failure);
        }
    }

    /// <summary>Takes over the markers that their workers have not removed in time.</summary>
    private async Task SweepAsync()
    {
        try
        {
            await Parallel.ForEachAsync(ListOrphans(), Limit, (marker, _) => AdoptAsync(marker)).ConfigureAwait(false);
        }
        catch
        {
            Volatile.Write(ref _nextSweep, 0);
            throw;
        }
    }

    private IAsyncEnumerable<AlarmEntry> ListOrphans()
    {
        var now = RoomRuntime.RealNow;
        var age = (long)timing.OrphanAge.TotalMilliseconds;

        // A marker from the future was created by a clock that was ahead, so its age is unknown.
        return List(0, Math.Max(now - age, Volatile.Read(ref _lostUntil)))
            .Concat(List(now + age + RoomActor.ClockTolerance, long.MaxValue))
            .TakeWhile(_ => projection.With((queue, _) => queue.HasSpace))
            .Where(marker => !projection.With((_, ledger) => ledger.Contains(marker)));

        IAsyncEnumerable<AlarmEntry> List(long from, long until) =>
            projection.Index.ListMarkersAsync(Store, from, until, runtime.Options.CurrentCallTimeout, projection.Stopped);
    }

    private async ValueTask AdoptAsync(AlarmEntry marker)
    {
        var copy = await projection.ReadAsync(marker.Room.Id).ConfigureAwait(false);
        var since = Environment.TickCount64 - Math.Max(RoomRuntime.RealNow - ProjectionIndex.TimeOf(marker), 0);
        projection.With((queue, ledger) =>
        {
            if (copy is null || queue.TryAdd(copy, since))
                ledger.Adopt(marker, copy?.Version ?? 0);
        });
    }
}
