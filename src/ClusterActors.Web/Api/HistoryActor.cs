using Akka.Actor;
using ClusterActors.Manager.Registry;

namespace ClusterActors.Web.Api;

/// <summary>
/// Samples the fleet from the local manager every 10 s, starting with the node. Without a manager there is no reply.
/// </summary>
internal sealed class HistoryActor(HistoryRecorder history) : UntypedActor, IWithTimers
{
    private sealed record TakeSample : INoSerializationVerificationNeeded;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(HistoryRecorder history) => Akka.Actor.Props.Create(() => new HistoryActor(history));

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(TakeSample), new TakeSample(), TimeSpan.Zero, FleetHistory.Step);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case TakeSample:
                // Look it up each time, because a handover can make this node a manager.
                Context.ActorSelection("/user/manager").Tell(new ManagerQueries.ViewFleet());
                break;
            case ManagerQueries.FleetView view:
                history.Add(view.Servers);
                break;
            default:
                Unhandled(message);
                break;
        }
    }
}
