using Akka.Actor;
using ClusterActors.Actors.Manager;

namespace ClusterActors.Web.Api;

/// <summary>
/// Samples the fleet from the local manager every 10 s, starting with the node. Without a manager there is no reply.
/// </summary>
internal sealed class HistoryActor : UntypedActor, IWithTimers
{
    private sealed record Look : INoSerializationVerificationNeeded
    {
        public static Look Instance { get; } = new();
    }

    private readonly HistoryKeeper _keeper;

    public HistoryActor(HistoryKeeper keeper) => _keeper = keeper;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(HistoryKeeper keeper) => Akka.Actor.Props.Create(() => new HistoryActor(keeper));

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Look), Look.Instance, TimeSpan.Zero, FleetHistory.Step);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Look:
                // Look it up each time, because a handover can make this node a manager.
                Context.ActorSelection("/user/manager").Tell(new ManagerQueries.ViewFleet());
                break;
            case ManagerQueries.FleetView view:
                _keeper.Add(view.Servers);
                break;
            default:
                Unhandled(message);
                break;
        }
    }
}
