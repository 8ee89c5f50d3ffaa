using ClusterActors.Rooms.Alarms;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.History;
using ClusterActors.Rooms.Jobs;
using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Memory;
using ClusterActors.Rooms.Projections;
using ClusterActors.Rooms.Subscribers;
using ClusterActors.Rooms.Turns;
using ClusterActors.Rooms.Watching;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Features;

/// <summary>The part of each feature that all rooms of a worker share. The features do not know each other, and meet here. Thread-safe.</summary>
internal sealed class RoomFeatures : IDisposable
{
    private int _busy;

    public RoomFeatures(RoomContext context)
    {
        Context = context;
        Memory = new MemoryGuard(context);
        Subscriptions = new LocalSubscriptions(context);
        Feeds = new RoomFeeds(context, Memory.Watches);
        Projections = new RoomProjections(context);
        Segments = new SegmentStore(context);
        Jobs = new JobRunner(context, context.Services.GetServices<JobClass>(), (type, id, attempt) => new RoomRef(this, type, id) { Attempt = attempt });
        Recovery = new JobRecovery(context, context.Clock);
        Schedules = new Schedules(context, Jobs, name => Get(typeof(ScheduleRoom), name), context.Services.GetServices<Schedule>());
    }

    public RoomContext Context { get; }

    public MemoryGuard Memory { get; }

    public OverdueAlarms Overdue { get; } = new();

    public ReleasedKeys ReleasedKeys { get; } = new();

    public LocalSubscriptions Subscriptions { get; }

    public RoomFeeds Feeds { get; }

    public RoomProjections Projections { get; }

    public SegmentStore Segments { get; }

    public JobRunner Jobs { get; }

    public JobRecovery Recovery { get; }

    public Schedules Schedules { get; }

    /// <summary>Whether a room here is delivering one-way calls or storing its history. Calls that wait after a failure do not count.</summary>
    public bool IsBusy => Volatile.Read(ref _busy) > 0;

    /// <exception cref="RoomException">The class is not registered.</exception>
    public RoomRef Get(Type room, string id) => new(this, Context.Types.Of(room), id);

    /// <summary>Returns the calls of the turn that the calling code belongs to, if that has a journal.</summary>
    public NestedCalls? CallsOfTurn() => RoomTurn.Current is { IsOver: false } turn ? turn.BeginNestedCall(ReleasedKeys) : null;

    /// <summary>Counts a room for <see cref="IsBusy"/>.</summary>
    public void CountBusy(int change) => Interlocked.Add(ref _busy, change);

    public void Dispose()
    {
        Memory.Dispose();
        Feeds.Dispose();
        Projections.Dispose();
        _ = Schedules.StopAsync();
    }
}
