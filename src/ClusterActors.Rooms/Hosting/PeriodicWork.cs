using ClusterActors.Rooms.Dispatch;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Subscribers;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Hosting;

/// <summary>Lists all periodic work of a worker's rooms.</summary>
internal static class PeriodicWork
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan OutOfTurnInterval = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan DisconnectedInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Starts the work of a runtime that has been attached and started. Dispose of the result to stop it.</summary>
    /// <param name="runtime">The worker's rooms.</param>
    /// <param name="probe">Watches their store; <see langword="null"/> if that is a part of this node.</param>
    public static PeriodicRunner Start(RoomRuntime runtime, StoreProbe? probe = null) =>
        new(runtime.Clock, TasksOf(runtime, probe), runtime.Monitor.PeriodicTaskFailed);

    /// <summary>Returns the tasks that <see cref="Start"/> repeats.</summary>
    public static IEnumerable<PeriodicTask> TasksOf(RoomRuntime runtime, StoreProbe? probe)
    {
        var gate = runtime.Node.Gate;
        if (probe is not null)
            yield return new("probe the store", probe.Interval, probe.RunAsync);
        if (runtime.Node.Store is IFailoverRoomStore store)
            yield return FindLostWrites(runtime, store);
        yield return new("recover jobs", Second, runtime.Recovery.RunAsync) { OnlyIf = () => gate.IsOpen };
        foreach (var step in runtime.Projections.All.SelectMany(projection => projection.Keeper.StepsEvery(Second)))
            yield return step with { OnlyIf = () => gate.IsOpen && runtime.Node.Shapes?.Problem is null };
        foreach (var schedule in runtime.Schedules.Own)
            yield return new($"offer the schedule {schedule.Name}", runtime.Schedules.Timing.Refresh, _ => runtime.Schedules.RefreshAsync(schedule));

        // Each worker also keeps the scanners alive out of turn, in case the one whose turn it is cannot.
        var keepScanners = new PeriodicTask("keep the alarm scanners alive", Second, _ => KeepScannersAlive(runtime));
        yield return keepScanners with { OnlyIf = () => runtime.Context.KeepsScanners };
        yield return keepScanners with { Interval = OutOfTurnInterval, FirstDelay = OutOfTurnInterval, OnlyIf = () => !runtime.Context.KeepsScanners };

        yield return Delayed("stop idle rooms", runtime.Options.IdleTimeout / 4, () => SubscribedRooms.StopIdleAsync(runtime.Context));
        var census = Delayed("count set-aside work", WorkCensus.Interval, runtime.Operations.SetAside.RefreshAsync);
        yield return census with { OnlyIf = () => runtime.Context.KeepsScanners };
        if (runtime.Types.All.Any(type => type.IsStartedBySubscribers))
            yield return Delayed("start subscribed rooms", SubscribedRooms.StartInterval, () => SubscribedRooms.StartAllAsync(runtime.Context));
        if (runtime.Types.All.Any(type => type.KnowsSubscribers))
            yield return Delayed("find disconnected subscribers", DisconnectedInterval, () => FindDisconnected(runtime));
    }

    /// <summary>Returns a task whose first pass starts after one interval.</summary>
    private static PeriodicTask Delayed(string name, TimeSpan interval, Func<Task> run) => new(name, interval, _ => run()) { FirstDelay = interval };

    // The probe reports an outage, and the check follows when that has ended.
    private static PeriodicTask FindLostWrites(RoomRuntime runtime, IFailoverRoomStore store)
    {
        var rooms = new StaleRooms(runtime.Context);
        return new("check the rooms for lost writes", Second, stopping => rooms.StopLostAsync(store, stopping))
        {
            OnlyIf = () => runtime.Hosting.State.Outage is null && runtime.Types.All.Any(type => !type.Live.IsEmpty),
        };
    }

    private static Task KeepScannersAlive(RoomRuntime runtime)
    {
        for (var shard = 0; shard < AlarmIndex.Shards; shard++)
            runtime.Send(new RoomRequest(AlarmIndex.ScannerOf(shard), new KeepAliveRequest(), default, SentAt: 0, Deadline: 0));
        return Task.CompletedTask;
    }

    // It does not wait for the replies, because one slow room would delay the news for all others.
    private static Task FindDisconnected(RoomRuntime runtime)
    {
        _ = runtime.Subscriptions.RemoveDisconnectedAsync();
        return Task.CompletedTask;
    }
}
