using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Context;

namespace ClusterActors.Rooms.Operations;

/// <summary>Counts the work of the whole fleet that needs attention.</summary>
/// <remarks>It reads the store, because a room with such work is usually not in any worker's memory.</remarks>
internal static class WorkCensus
{
    /// <summary>How often one worker of the fleet counts for the metrics.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    /// <summary>Returns the room types that have set work aside, ordered by name.</summary>
    public static async Task<SetAsideFigures[]> CountSetAsideAsync(RoomContext context, CancellationToken cancellation)
    {
        var counts = await WorkListing.CountSetAsideAsync(context, cancellation).ConfigureAwait(false);
        var figures = counts.Select(type => new SetAsideFigures(type.Key, type.Value.Jobs, type.Value.Calls, type.Value.Alarms));
        return [.. figures.OrderBy(type => type.Type, StringComparer.Ordinal)];
    }

    /// <summary>Counts the failing jobs. Only a room's record tells them from others, so it reads no more than one page of rooms.</summary>
    public static async Task<FailingJobs> CountFailingAsync(RoomContext context, CancellationToken cancellation)
    {
        var page = await new WorkListing(WorkPhase.Failing, Limit: int.MaxValue).ReadAsync(context, cancellation).ConfigureAwait(false);
        return new FailingJobs(page.Items.CountBy(job => job.Room.Type).ToDictionary(), IsPartial: page.Next is not null);
    }
}

/// <summary>Keeps one count of <see cref="WorkCensus"/> for metrics and viewers. Thread-safe.</summary>
internal sealed class WorkCensus<T>(RoomContext context, Func<RoomContext, CancellationToken, Task<T>> count)
    where T : class
{
    private sealed record Counted(T Figures, long At);

    // In milliseconds. All viewers share one count, and counts that could not be renewed are dropped.
    private const long FreshFor = 5000;
    private const long ValidFor = 120_000;

    private readonly Lock _lock = new();
    private Task _counting = Task.CompletedTask;
    private long _freshUntil;
    private volatile Counted? _counted;

    /// <summary>The last count; <see langword="null"/> if there is no recent one.</summary>
    public T? Latest => _counted is { } counted && context.Clock.Uptime - counted.At < ValidFor ? counted.Figures : null;

    /// <summary>Counts again, unless that has just been done. It never throws.</summary>
    public Task RefreshAsync()
    {
        lock (_lock)
        {
            if (_counting.IsCompleted && context.Clock.Uptime >= _freshUntil)
            {
                _freshUntil = context.Clock.Uptime + FreshFor;
                _counting = CountAsync();
            }

            return _counting;
        }
    }

    /// <summary>Returns fresh counts, or the <see cref="Latest"/> when <paramref name="limit"/> is cancelled.</summary>
    public async Task<T?> ReadAsync(CancellationToken limit)
    {
        await RefreshAsync().WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return Latest;
    }

    /// <summary>Makes the next refresh count again, so that an operator sees the effect of an order.</summary>
    public void Expire()
    {
        lock (_lock)
            _freshUntil = 0;
    }

    private async Task CountAsync()
    {
        // The caller holds the lock.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        using var timeout = context.Clock.NewTimeout(WorkCensus.Interval);
        try
        {
            _counted = new Counted(await count(context, timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false), context.Clock.Uptime);
        }
        catch (Exception failure)
        {
            context.MonitorOrNull?.CensusFailed(failure);
        }
    }
}
