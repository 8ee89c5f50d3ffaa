using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Projections;

/// <summary>Begins and continues the <see cref="ProjectionPass"/> of one projection on the leading worker. It holds one page of rooms at a time.</summary>
/// <remarks>It reads the rooms from the store. It starts none, and writes only its progress, and a marker for each room that fails.</remarks>
internal sealed class PassRunner(RoomContext context, Projection projection)
{
    /// <param name="Rooms">What is to be delivered.</param>
    /// <param name="After">The id of the last record that was read.</param>
    /// <param name="IsLast">Whether no record follows.</param>
    private sealed record Page(List<RoomCopy> Rooms, string? After, bool IsLast);

    private const int PageSize = 4 * DeliveryQueue.MaxBatch;
    private const int MaxPageBytes = 4 * 1024 * 1024;

    // The rooms that have failed here in one run of a pass: how many, and those that may still wait.
    private readonly Queue<(string Id, long Version)> _undelivered = new();
    private (long Version, long StartedAt, long Count) _failed;

    private long _announcedRemoval;
    private bool _hasCanary;

    /// <summary>How often a wait for deliveries looks at the queue.</summary>
    public static TimeSpan PollInterval { get; } = TimeSpan.FromMilliseconds(10);

    /// <summary>Why its last run has failed.</summary>
    public string? Problem { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    private IRoomStore Store => context.Node.Store;

    /// <summary>Begins a pass if one is needed, and runs the stored one until it has ended or is replaced. Calls must not overlap.</summary>
    public async Task RunAsync(ProjectionPeers peers, bool checksCanary)
    {
        try
        {
            var pass = await DecideAsync(peers, checksCanary).ConfigureAwait(false);
            if (pass is { EndedAt: null })
                await ContinueAsync(pass).ConfigureAwait(false);
            else if (pass is { AwaitsFailedRooms: true } && projection.Class.RemovesMissing)
                await RemoveLateAsync(pass).ConfigureAwait(false);
            Problem = null;
        }
        catch (Exception failure)
        {
            Problem = Projection.Describe(failure);
            throw;
        }
    }

    private async Task<ProjectionPass?> DecideAsync(ProjectionPeers peers, bool checksCanary)
    {
        using var timeout = projection.NewTimeout();
        if (peers.HasOutsiders)
            _hasCanary = false;
        else if (checksCanary || !_hasCanary)
            _hasCanary = await projection.Index.HasCanaryAsync(Store, timeout.Token).ConfigureAwait(false);
        if (!_hasCanary && !peers.HasOutsiders)
            await projection.SyncHighestAsync(timeout.Token).ConfigureAwait(false);
        var pass = await ProjectionPass.ChangeAsync(Store, projection.Name, Needed, timeout.Token).ConfigureAwait(false);

        // The pass comes first, so that a crash in between only repeats it (R17).
        if (!peers.HasOutsiders && !_hasCanary)
            await Store.AddAlarmAsync(projection.Index.Canary, timeout.Token).ConfigureAwait(false);
        return pass;

        ProjectionPass Needed(ProjectionPass? last) => ProjectionPass.Needed(last, peers.HasOutsiders, _hasCanary, projection.Highest, context.Clock.Now);
    }

    private async Task ContinueAsync(ProjectionPass pass)
    {
        using var reading = context.Clock.NewTimeout(Timeout.InfiniteTimeSpan, projection.Stopped);
        var rooms = Store.ListRoomsAsync(projection.Class.RoomType, "", pass.After, reading.Token).GetAsyncEnumerator(reading.Token);
        await using (rooms.ConfigureAwait(false))
        {
            for (var isLast = false; !isLast;)
            {
                reading.Restart(context.Options.CurrentCallTimeout);
                var page = await ReadPageAsync(rooms, pass).ConfigureAwait(false);
                reading.Restart(Timeout.InfiniteTimeSpan);
                isLast = page.IsLast;
                if (await DeliverAsync(pass, page).ConfigureAwait(false) is not { } failed)
                    return;
                var next = pass with { After = page.After, Delivered = pass.Delivered + page.Rooms.Count - failed.Count, Failed = pass.Failed + failed.Count };
                if (!await TrySaveAsync(pass, next).ConfigureAwait(false))
                    return;
                NoteFailed(pass, failed);
                pass = next;
            }
        }

        var removal = pass.Removal switch
        {
            RowRemoval.Forbidden => pass.HasOutsiders ? RowRemoval.Forbidden : RowRemoval.Skipped,
            _ when pass.Failed > 0 || pass.HasOutsiders => RowRemoval.Waiting,
            _ => await RemoveMissingAsync(pass).ConfigureAwait(false),
        };
        if (!await TrySaveAsync(pass, pass with { EndedAt = context.Clock.Now, Removal = removal }).ConfigureAwait(false))
            return;
        if (pass.Delivered + pass.Failed > 0)
            context.Monitor.Projected(projection.Name, pass.Delivered, pass.Failed);
        if (projection.Class.RemovesMissing && removal is not (RowRemoval.Done or RowRemoval.Forbidden))
            ReportKeptRows(removal);
    }

    private void ReportKeptRows(RowRemoval removal)
    {
        var reason = removal switch
        {
            RowRemoval.Skipped => "because its target may belong to another fleet. If it is this fleet's, a rebuild removes them",
            RowRemoval.EmptyStore => "because this fleet has no rooms. Check its settings, restore its backup, or clear the target yourself",
            _ => "and does so when all rooms are delivered and all workers have the projection",
        };
        context.Monitor.KeepsRows(projection.Name, reason, isExpected: removal == RowRemoval.Skipped);
    }

    private void NoteFailed(ProjectionPass pass, List<RoomCopy> failed)
    {
        if ((_failed.Version, _failed.StartedAt) != (pass.Version, pass.StartedAt))
        {
            _failed = (pass.Version, pass.StartedAt, 0);
            _undelivered.Clear();
        }

        _failed.Count += failed.Count;
        failed.ForEach(copy => _undelivered.Enqueue((copy.Id, copy.Version)));
    }

    /// <summary>Removes the rows once the failed rooms are delivered. A worker that does not know all of those rooms repeats the pass.</summary>
    private async Task RemoveLateAsync(ProjectionPass pass)
    {
        if (_failed != (pass.Version, pass.StartedAt, pass.Failed))
        {
            await TrySaveAsync(pass, pass.Repeated(context.Clock.Now)).ConfigureAwait(false);
            return;
        }

        while (_undelivered.TryPeek(out var room) && projection.With((queue, _) => queue.LaneOf(room.Id, room.Version) is null))
            _undelivered.Dequeue();
        if (_undelivered.Count == 0)
            await TrySaveAsync(pass, pass with { Removal = await RemoveMissingAsync(pass).ConfigureAwait(false) }).ConfigureAwait(false);
    }

    private async Task<RowRemoval> RemoveMissingAsync(ProjectionPass pass)
    {
        if (!projection.Class.RemovesMissing)
            return RowRemoval.Done;
        if (pass.Delivered + pass.Failed == 0 && !await HasAnyRoomAsync().ConfigureAwait(false))
            return RowRemoval.EmptyStore;

        // The line comes first, because an attempt that fails may have taken effect.
        if (_announcedRemoval != pass.Version)
            context.Monitor.RemovesRows(projection.Name, pass.Version, pass.Delivered + pass.Failed);
        _announcedRemoval = pass.Version;
        await projection.RunAsync((scope, cancel) => projection.Class.RemoveMissingAsync(scope, pass.Version, cancel)).ConfigureAwait(false);
        return RowRemoval.Done;
    }

    // Every fleet creates its schedules by itself.
    private async Task<bool> HasAnyRoomAsync()
    {
        foreach (var type in context.Types.All.Where(type => type.Name != RoomNames.ScheduleType))
        {
            using var timeout = projection.NewTimeout();
            var rooms = Store.ListRoomsAsync(type.Name, "", after: null, timeout.Token);
            if (await rooms.AnyAsync(room => RoomCopy.Read(room.Key, room.Value, floor: 0) is not null, timeout.Token).ConfigureAwait(false))
                return true;
        }

        return false;
    }

    private static async Task<Page> ReadPageAsync(IAsyncEnumerator<KeyValuePair<string, StoredRoom>> rooms, ProjectionPass pass)
    {
        List<RoomCopy> copies = [];
        var after = pass.After;
        for (int count = 0, bytes = 0; count < PageSize && bytes < MaxPageBytes; count++)
        {
            if (!await rooms.MoveNextAsync().ConfigureAwait(false))
                return new Page(copies, after, IsLast: true);
            after = rooms.Current.Key;
            if (RoomCopy.Read(after, rooms.Current.Value, pass.Version) is not { } copy)
                continue;

            // The requests that have saved the rooms have not caused the pass.
            copies.Add(copy with { Traces = [] });
            bytes += copy.Bytes;
        }

        return new Page(copies, after, IsLast: false);
    }

    /// <summary>Waits until each room of a page is delivered, or has failed alone while the target took others.</summary>
    /// <returns>Those that have failed; <see langword="null"/> if the fleet has changed, or another pass has begun.</returns>
    private async Task<List<RoomCopy>?> DeliverAsync(ProjectionPass pass, Page page)
    {
        var deliveredBefore = projection.Delivered;
        var unqueued = page.Rooms.ToList();
        var pending = page.Rooms.ToList();
        while (context.PeersOf(projection.Class) is { IsLeading: true } peers && peers.HasOutsiders == pass.HasOutsiders && projection.Floor <= pass.Version)
        {
            var haveAllFailed = projection.With((queue, _) =>
            {
                unqueued.RemoveAll(copy => queue.TryAdd(copy, context.Clock.Uptime));
                if (unqueued.Count == 0)
                    pending.RemoveAll(copy => queue.LaneOf(copy.Id, copy.Version) is null);
                return unqueued.Count == 0 && pending.TrueForAll(copy => queue.LaneOf(copy.Id) == Lane.Failing);
            });

            // In an outage all rooms fail, and must not each cost a marker. The pass then waits for the target.
            if (haveAllFailed && (pending.Count <= 1 || projection.Delivered > deliveredBefore))
            {
                await Task.WhenAll(pending.Select(MarkAsync)).ConfigureAwait(false);
                return pending;
            }

            await context.Clock.DelayAsync(PollInterval, projection.Stopped).ConfigureAwait(false);
        }

        return null;
    }

    private async Task MarkAsync(RoomCopy copy)
    {
        using var timeout = projection.NewTimeout();
        var marker = projection.Index.NewMarker(copy.Id, context.Clock.Now);
        await Store.AddAlarmAsync(marker, timeout.Token).ConfigureAwait(false);
        projection.With((queue, ledger) => ledger.Adopt(marker, queue.LaneOf(copy.Id, copy.Version) is null ? 0 : copy.Version));
    }

    /// <returns>False if the stored pass has changed meanwhile.</returns>
    private async Task<bool> TrySaveAsync(ProjectionPass before, ProjectionPass after)
    {
        if (after == before)
            return true;
        using var timeout = projection.NewTimeout();
        return await ProjectionPass.ChangeAsync(Store, projection.Name, last => last == before ? after : last, timeout.Token).ConfigureAwait(false) == after;
    }
}
