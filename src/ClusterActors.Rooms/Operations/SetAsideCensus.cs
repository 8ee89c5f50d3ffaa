using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Context;

namespace ClusterActors.Rooms.Operations;

/// <summary>Counts the work that the rooms of the whole fleet have set aside, and keeps the counts for metrics and viewers. Thread-safe.</summary>
/// <remarks>It reads the store, because a room with such work is usually not in any worker's memory.</remarks>
internal sealed class SetAsideCensus(RoomContext context)
{
    private sealed record Counted(SetAsideFigures[] Figures, long At);

    /// <summary>How often one worker of the fleet counts for the metrics.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    // In milliseconds. All viewers share one count, and counts that could not be renewed are dropped.
    private const long FreshFor = 5000;
    private const long ValidFor = 120_000;

    private readonly Lock _lock = new();
    private Task _counting = Task.CompletedTask;
    private long _freshUntil;
    private volatile Counted? _counted;

    /// <summary>The room types that have set work aside, ordered by name; <see langword="null"/> if there is no recent count.</summary>
    public SetAsideFigures[]? Latest => _counted is { } counted && context.Clock.Uptime - counted.At < ValidFor ? counted.Figures : null;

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
    public async Task<SetAsideFigures[]?> ReadAsync(CancellationToken limit)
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
        using var timeout = context.Clock.NewTimeout(Interval);
        try
        {
            var counts = await WorkListing.CountSetAsideAsync(context, timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false);
            var figures = counts.Select(type => new SetAsideFigures(type.Key, type.Value.Jobs, type.Value.Calls, type.Value.Alarms));
            _counted = new Counted([.. figures.OrderBy(type => type.Type, StringComparer.Ordinal)], context.Clock.Uptime);
        }
        catch (Exception failure)
        {
            context.MonitorOrNull?.CensusFailed(failure);
        }
    }
}
