using System.Diagnostics.Metrics;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Projections;

/// <summary>The projections of one worker. Thread-safe.</summary>
internal sealed class RoomProjections : IDisposable
{
    // How long a stopping worker waits for its last deliveries. Another worker makes them otherwise.
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(2);

    private readonly RoomContext _context;
    private readonly Dictionary<string, Projection[]> _byType;

    public RoomProjections(RoomContext context)
    {
        var timing = context.Services.GetService<ProjectionTiming>() ?? new();
        _context = context;
        All = [.. context.Services.GetServices<ProjectionClass>().Select(projection => new Projection(context, projection, timing))];
        _byType = All.GroupBy(projection => projection.Class.RoomType).ToDictionary(type => type.Key, type => type.ToArray(), StringComparer.Ordinal);
    }

    public IReadOnlyList<Projection> All { get; }

    /// <summary>Returns the link for a new actor of a room; <see langword="null"/> if its type has no projection.</summary>
    public ProjectedRoom? Connect(RoomKey room) =>
        _byType.TryGetValue(room.Type, out var projections) ? new ProjectedRoom(room.Id, projections, _context.Clock) : null;

    /// <summary>Whether an entry of the alarm index is a <see cref="IndexEntry.Canary"/> that this worker's scanners must leave alone (R17).</summary>
    public bool KeepsCanary(AlarmEntry entry)
    {
        if (IndexEntry.Of(entry) is not IndexEntry.Canary canary)
            return false;
        if (_context.Types.Find(canary.ProjectedType) is not null)
            return All.Any(projection => projection.Index.Canary == entry);

        // This worker cannot change the projected rooms, but it scans for those that can.
        return _context.Caller.Router?.HasOutsiders(canary) != true;
    }

    /// <inheritdoc cref="ProjectionKeeper.FlushAsync"/>
    public async Task FlushAsync()
    {
        if (_context.Node.Gate.IsOpen)
        {
            await _context.Clock.WaitAsync(Task.WhenAll(All.Select(projection => projection.Keeper.FlushAsync())), FlushTimeout)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Waits until this worker has nothing to deliver, for a test.</summary>
    /// <exception cref="InvalidOperationException">The delivery of a room has failed meanwhile.</exception>
    public async Task WaitUntilDeliveredAsync()
    {
        var started = _context.Clock.Uptime;
        foreach (var projection in All)
        {
            while (projection.Backlog is { Pending: > 0 } backlog)
            {
                if (projection.LastFailedStart > started && backlog.Examples is [var (id, _, error), ..])
                    throw new InvalidOperationException($"The projection {projection.Name} has failed for the room {id}. {error}");
                await _context.Clock.DelayAsync(TimeSpan.FromMilliseconds(1), projection.Stopped).ConfigureAwait(false);
            }
        }
    }

    public void AddInstrumentsTo(Meter meter)
    {
        meter.CreateObservableGauge(
            "clusteractors.rooms.projection.lag",
            () => Each(projection => projection.Backlog.Lag.TotalSeconds),
            "s",
            "The age of the oldest change that this worker has yet to deliver to a projection.");
        meter.CreateObservableGauge(
            "clusteractors.rooms.projection.pending",
            () => Each(projection => projection.Backlog.Pending),
            "{room}",
            "Rooms that this worker has yet to deliver to a projection.");
        meter.CreateObservableGauge(
            "clusteractors.rooms.projection.failing",
            () => Each(projection => projection.Backlog.Failing),
            "{room}",
            "Rooms whose delivery from this worker has failed in a batch of their own.");
        meter.CreateObservableCounter(
            "clusteractors.rooms.projection.delivered",
            () => Each(projection => projection.Delivered),
            "{room}",
            "States and deletions that this worker has delivered to a projection.");
    }

    public void Dispose()
    {
        foreach (var projection in All)
            projection.Dispose();
    }

    private IEnumerable<Measurement<T>> Each<T>(Func<Projection, T> value)
        where T : struct =>
        All.Select(projection => new Measurement<T>(value(projection), new KeyValuePair<string, object?>("clusteractors.projection", projection.Name)));
}
