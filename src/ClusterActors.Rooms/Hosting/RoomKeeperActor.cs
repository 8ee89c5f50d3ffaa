using Akka.Actor;
using Akka.Event;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Subscribers;

namespace ClusterActors.Rooms.Hosting;

/// <summary>Does a worker's periodic work for rooms.</summary>
/// <remarks>
/// It keeps the alarm scanners, jobs, schedules and subscribed rooms running, stops idle rooms, finds disconnected subscribers, and
/// counts set-aside work.
/// </remarks>
internal sealed class RoomKeeperActor(RoomRuntime runtime) : UntypedActor, IWithTimers, IDisposable
{
    private sealed record KeepScannersAlive : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record StopIdleRooms : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record CountSetAside : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record StartSubscribed : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record FindDisconnected : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record RefreshSchedules : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    // A worker also keeps the scanners alive out of turn, in case the one whose turn it is cannot.
    private const int KeepAlivesOutOfTurn = 20;

    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DisconnectedInterval = TimeSpan.FromMilliseconds(200);

    private readonly CancellationTokenSource _stopped = new();

    // A pass does not start while the previous one is running.
    private Task _stopping = Task.CompletedTask;
    private Task _starting = Task.CompletedTask;
    private Task _recovering = Task.CompletedTask;
    private int _keepAlives;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(RoomRuntime runtime) => Akka.Actor.Props.Create(() => new RoomKeeperActor(runtime));

    public void Dispose() => _ = _stopped.CancelAsync();

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(nameof(KeepScannersAlive), new KeepScannersAlive(), TimeSpan.Zero, KeepAliveInterval);
        Timers.StartPeriodicTimer(nameof(StopIdleRooms), new StopIdleRooms(), runtime.Options.IdleTimeout / 4);
        Timers.StartPeriodicTimer(nameof(CountSetAside), new CountSetAside(), SetAsideCensus.Interval);
        if (runtime.Types.Any(type => type.IsStartedBySubscribers))
            Timers.StartPeriodicTimer(nameof(StartSubscribed), new StartSubscribed(), SubscribedRooms.StartInterval);
        if (runtime.Types.Any(type => type.KnowsSubscribers))
            Timers.StartPeriodicTimer(nameof(FindDisconnected), new FindDisconnected(), DisconnectedInterval);
        if (runtime.Schedules.HasOwn)
            Timers.StartPeriodicTimer(nameof(RefreshSchedules), new RefreshSchedules(), TimeSpan.Zero, runtime.Schedules.Timing.Refresh);
    }

    protected override void PostStop() => Dispose();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case KeepScannersAlive:
                if (_recovering.IsCompleted && runtime.Node.Gate.IsOpen)
                    _recovering = runtime.Recovery.RunAsync(_stopped.Token);
                if (runtime.Node.Gate.IsOpen)
                    _ = runtime.Projections.TickAsync();
                if (++_keepAlives % KeepAlivesOutOfTurn != 0 && !runtime.KeepsScanners)
                    break;
                for (var shard = 0; shard < AlarmIndex.Shards; shard++)
                    runtime.Send(new RoomRequest(AlarmIndex.ScannerOf(shard), new KeepAliveRequest(), default, SentAt: 0, Deadline: 0));
                break;
            case StopIdleRooms:
                _stopping = _stopping.IsCompleted ? SubscribedRooms.StopIdleAsync(runtime) : _stopping;
                break;
            case CountSetAside:
                if (runtime.KeepsScanners)
                    _ = runtime.SetAside.RefreshAsync();
                break;
            case StartSubscribed:
                _starting = _starting.IsCompleted ? SubscribedRooms.StartAllAsync(runtime) : _starting;
                break;
            case RefreshSchedules:
                _ = runtime.Schedules.RefreshAsync();
                break;
            case FindDisconnected:
                _ = runtime.Subscriptions.RemoveDisconnectedAsync();
                break;
            default:
                Unhandled(message);
                break;
        }
    }
}
