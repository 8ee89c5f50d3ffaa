using Akka.Actor;
using Akka.Cluster;
using Akka.Dispatch.SysMsg;
using Akka.Event;
using Akka.Remote;
using ClusterActors.Core;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Membership;

/// <summary>Ends the watches of a downed member's actors that begin just after its removal. It has no children and one behavior.</summary>
/// <remarks>
/// Members learn of a removal at different times. A shard region that learns first asks the coordinator, is sent to the removed member
/// again, and watches it. Akka.Remote would need more than four seconds to end that watch, and the shard's rooms would wait as long.
/// </remarks>
/// <param name="checkFor">How long after a removal. Gossip must have reached all members by then.</param>
internal sealed class RemovedMembersActor(TimeSpan checkFor) : PartActor
{
    private sealed record Tick : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly IInternalActorRef _watcher = (IInternalActorRef)((IRemoteActorRefProvider)((ExtendedActorSystem)Context.System).Provider).RemoteWatcher;
    private readonly HashSet<Address> _removed = [];
    private TimeSpan _checkUntil;

    public static Props Props(TimeSpan checkFor) => Akka.Actor.Props.Create(() => new RemovedMembersActor(checkFor));

    protected override void PreStart() => _cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberRemoved));

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ClusterEvent.MemberRemoved { PreviousStatus: MemberStatus.Down } removed:
                _removed.Add(removed.Member.Address);
                _checkUntil = Context.System.Scheduler.MonotonicClock + checkFor;
                Timers.StartPeriodicTimer(nameof(Tick), new Tick(), Interval);
                break;
            case Tick when Context.System.Scheduler.MonotonicClock < _checkUntil:
                _watcher.Tell(RemoteWatcher.Stats.Empty);
                break;
            case Tick:
                _removed.Clear();
                Timers.Cancel(nameof(Tick));
                break;
            case RemoteWatcher.Stats watches:
                End(watches);
                break;
        }
    }

    private void End(RemoteWatcher.Stats watches)
    {
        // A node can return at its address, and its new actors are alive.
        var gone = _removed.Except(_cluster.State.Members.Select(member => member.Address)).ToHashSet();
        foreach (var actor in watches.WatchingRefs.Select(watch => watch.Item1).Where(actor => gone.Contains(actor.Path.Address)).Distinct())
            _watcher.SendSystemMessage(new DeathWatchNotification(actor, existenceConfirmed: false, addressTerminated: false));
    }
}
