using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Projections;

/// <summary>Does the periodic work of one projection on one worker. While nothing changes or the target is down, it only reads.</summary>
internal sealed class ProjectionKeeper(RoomContext context, Projection projection, ProjectionTiming timing)
{
    private const int MaxConcurrency = 64;

    // The store is often not ready for the first attempts after a start or a failover.
    private const int QuietFailures = 5;

    private readonly PassRunner _passes = new(context, projection);

    // A flush waits for it, because both write the highest version.
    private Task _syncing = Task.CompletedTask;
    private ProjectionPeers _peers = ProjectionPeers.Unknown;

    // In Unix milliseconds: a worker that has gone may have left the markers up to this time.
    private long _lostUntil;
    private long _nextSweep;
    private long _nextSync;
    private int _failures;
    private bool _mustCheckCanary;

    /// <inheritdoc cref="PassRunner.Problem"/>
    public string? PassProblem => _passes.Problem;

    /// <summary>Whether the stored pass had not ended when this worker last read it, which it does every second.</summary>
    public bool IsRebuilding { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    private IRoomStore Store => context.Node.Store;

    private ParallelOptions Limit => new() { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = projection.Stopped };

    /// <summary>Returns its steps. They are separate tasks, so that a slow one does not delay the others. Each reports its own failures.</summary>
    public IEnumerable<PeriodicTask> StepsEvery(TimeSpan interval)
    {
        return
        [
            Step("store its highest version", () => context.Clock.Uptime >= Volatile.Read(ref _nextSync) ? _syncing = SyncAsync() : Task.CompletedTask),
            Step("remove the markers of delivered rooms", () => SettleAsync(context.Clock.Uptime)),
            Step("reach a room", VisitAllAsync),
            Step("look for rooms that are not delivered", SweepIfDueAsync),
            Step("deliver the existing rooms", PassIfLeadingAsync),
        ];

        PeriodicTask Step(string purpose, Func<Task> run) => new($"keep the projection {projection.Name}", interval, _ => TryAsync(purpose, run));
    }

    /// <summary>Delivers what it can before the worker stops, and removes those markers, so that no other worker repeats them. It never fails.</summary>
    public Task FlushAsync() => Task.WhenAll(
        TryAsync("note that a worker lacks it", WithdrawCanaryAsync),
        TryAsync("remove the markers of delivered rooms", DrainAsync));

    // This may be the last worker that sees one without the projection, and that one can crash before its scanner has removed the canary (R17).
    private Task WithdrawCanaryAsync() =>
        context.PeersOf(projection.Class).HasOutsiders ? RemoveAsync(projection.Index.Canary).AsTask() : Task.CompletedTask;

    private async Task DrainAsync()
    {
        while (projection.With((queue, _) => queue.IsFlowing))
            await context.Clock.DelayAsync(PassRunner.PollInterval, projection.Stopped).ConfigureAwait(false);
        await _syncing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await SyncAsync().ConfigureAwait(false);
        await SettleAsync(now: long.MaxValue).ConfigureAwait(false);
    }

    private async Task TryAsync(string purpose, Func<Task> step)
    {
        try
        {
            await step().ConfigureAwait(false);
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
        Volatile.Write(ref _nextSync, context.Clock.Uptime + (long)timing.HighestVersionInterval.TotalMilliseconds);
    }

    /// <summary>Reads the floor, and removes the markers that are no longer needed. A sweep finds those that it fails to remove.</summary>
    private async Task SettleAsync(long now)
    {
        var read = projection.With((_, ledger) => ledger.BeginRead());
        using var timeout = projection.NewTimeout();
        var pass = await ProjectionPass.ReadAsync(Store, projection.Name, timeout.Token).ConfigureAwait(false);
        IsRebuilding = pass is { EndedAt: null };
        var removable = projection.With((queue, ledger) =>
        {
            ledger.EndRead(read, pass?.Version ?? 0);
            return ledger.TakeRemovable(now, id => queue.LaneOf(id) is { } lane && (lane != Lane.Fresh || !queue.IsFlowing));
        });
        await Parallel.ForEachAsync(removable, Limit, (marker, _) => RemoveAsync(marker)).ConfigureAwait(false);
    }

    private async ValueTask RemoveAsync(AlarmEntry entry)
    {
        using var timeout = projection.NewTimeout();
        await Store.RemoveAlarmAsync(entry, timeout.Token).ConfigureAwait(false);
    }

    private Task VisitAllAsync() => Parallel.ForEachAsync(projection.With((_, ledger) => ledger.TakeVisits(context.Clock.Uptime)), Limit, VisitAsync);

    /// <summary>Has a room save again under a marker of its own, unless it holds this one.</summary>
    private async ValueTask VisitAsync(Marker marker, CancellationToken cancel)
    {
        try
        {
            if (await context.Caller.AskAsync<int>(marker.Entry.Room, new ProjectRequest(marker.Entry.Token), cancel).ConfigureAwait(false) == 0)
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

    private Task PassIfLeadingAsync() => context.PeersOf(projection.Class) is { IsLeading: true } peers
        ? _passes.RunAsync(peers, checksCanary: Interlocked.Exchange(ref _mustCheckCanary, false))
        : Task.CompletedTask;

    /// <summary>Takes over the markers that their workers have not removed in time, if this worker leads (R16).</summary>
    private async Task SweepIfDueAsync()
    {
        var peers = context.PeersOf(projection.Class);
        var hasLost = peers.IsLeading && (!_peers.IsLeading || _peers.Workers.Except(peers.Workers).Any());
        var lostUntil = context.Clock.Now + Tolerances.ClockSkew - (long)timing.OrphanAgeAfterLoss.TotalMilliseconds;

        // It falls when the clock is set back.
        _lostUntil = hasLost ? lostUntil : Math.Min(_lostUntil, lostUntil);
        _peers = peers;
        if (hasLost)
            _nextSweep = 0;
        var started = context.Clock.Uptime;
        if (!peers.IsLeading || started < _nextSweep)
            return;
        Volatile.Write(ref _mustCheckCanary, true);
        await Parallel.ForEachAsync(ListOrphans(), Limit, (marker, _) => AdoptAsync(marker)).ConfigureAwait(false);
        _nextSweep = started + (long)timing.Sweep.TotalMilliseconds;
    }

    private IAsyncEnumerable<AlarmEntry> ListOrphans()
    {
        var now = context.Clock.Now;
        var age = (long)timing.OrphanAge.TotalMilliseconds;

        // A marker from the future was created by a clock that was ahead, so its age is unknown.
        return List(0, Math.Max(now - age, _lostUntil))
            .Concat(List(now + age + Tolerances.ClockSkew, long.MaxValue))
            .TakeWhile(_ => projection.With((queue, _) => queue.HasSpace))
            .Where(marker => !projection.With((_, ledger) => ledger.Contains(marker)));

        IAsyncEnumerable<AlarmEntry> List(long from, long until) =>
            projection.Index.ListMarkersAsync(Store, from, until, context.Options.CurrentCallTimeout, context.Clock);
    }

    private async ValueTask AdoptAsync(AlarmEntry marker)
    {
        var copy = await projection.ReadAsync(marker.Room.Id).ConfigureAwait(false);
        var since = context.Clock.Uptime - Math.Max(context.Clock.Now - ProjectionIndex.TimeOf(marker), 0);
        projection.With((queue, ledger) =>
        {
            if (copy is null || queue.TryAdd(copy, since))
                ledger.Adopt(marker, copy?.Version ?? 0);
        });
    }
}
