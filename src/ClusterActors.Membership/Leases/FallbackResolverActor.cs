using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.SBR;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Core.Hosting;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Membership.Leases;

/// <summary>Runs Akka's split-brain resolver as its only child, and replaces it when <see cref="ResolverDelay"/> decides so.</summary>
/// <remarks>
/// The resolver knows no leases. If a lost member has last reported the others as unreachable, as one does after a stall, it downs them
/// too. A new child waits for the whole <c>stable-after</c>, in which the leader can down the lost member alone (<see cref="Downing"/>).
/// </remarks>
internal sealed class FallbackResolverActor(MemberLease lease, SplitBrainResolverProvider resolver) : PartActor
{
    /// <summary>Named as the <c>downing-provider-class</c>. Akka creates it by reflection.</summary>
    internal sealed class Provider(ActorSystem system, Cluster cluster) : IDowningProvider
    {
        private readonly SplitBrainResolverProvider _resolver = new(system, cluster);

        public TimeSpan DownRemovalMargin => _resolver.DownRemovalMargin;

        public Props DowningActorProps => FallbackResolverActor.Props(MemberLease.Of(system), _resolver).WithDispatcher(SleepingDispatcher.Name);
    }

    private sealed record Tick : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private IActorRef _running = ActorRefs.Nobody;
    private ResolverDelay _delay;

    public static Props Props(MemberLease lease, SplitBrainResolverProvider resolver) =>
        Akka.Actor.Props.Create(() => new FallbackResolverActor(lease, resolver));

    protected override void PreStart()
    {
        _running = Context.ActorOf(resolver.DowningActorProps);
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), Interval);
    }

    protected override void OnReceive(object message)
    {
        if (message is not Tick)
        {
            Unhandled(message);
            return;
        }

        (_delay, var restarts) = _delay.Tick(lease.IsGranted, FindUnreachable());

        // A resolver that has not seen its own member up never acts.
        if (!restarts || _cluster.SelfMember.Status is not (MemberStatus.Up or MemberStatus.WeaklyUp))
            return;
        Context.Stop(_running);
        _running = Context.ActorOf(resolver.DowningActorProps);
    }

    private Unreachable FindUnreachable()
    {
        var (members, heartbeats) = (_cluster.State.Unreachable, _cluster.FailureDetector);
        if (members.Count == 0)
            return Unreachable.None;
        return members.Any(member => heartbeats.IsMonitoring(member.Address) && heartbeats.IsAvailable(member.Address))
            ? Unreachable.Disputed
            : Unreachable.Silent;
    }
}
