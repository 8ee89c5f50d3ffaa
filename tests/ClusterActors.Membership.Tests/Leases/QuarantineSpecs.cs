using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;
using ClusterActors.ActorTestKit;
using ClusterActors.Membership.Leases;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Membership.Tests.Leases;

/// <summary>A cluster never accepts a system that it has quarantined, so the node needs a new one.</summary>
public sealed class QuarantineSpecs() : ActorKit(MembershipKit.ConfigOf("leader"), "fleet")
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_node_that_was_removed_before_its_welcome_ends_its_actor_system(bool isHost)
    {
        var roles = ConfigurationFactory.ParseString($"akka.cluster.roles = [\"{(isHost ? MemberRoles.Host : MemberRoles.Activity)}\"]");
        var system = ActorSystem.Create("fleet", roles.WithFallback(MembershipKit.ConfigOf("joining")));
        var (cluster, joining) = (Cluster.Get(Sys), Cluster.Get(system));
        try
        {
            var lease = system.ActorOf(LeaseActor.Props(new MemberLease(TimeProvider.System), () => new LeaderView(null, TimeSpan.FromSeconds(5))));
            await lease.Ask<ActorIdentity>(new Identify(null), Eventually.Limit);
            await cluster.JoinAsync(cluster.SelfAddress).WaitAsync(Eventually.Limit);
            await QuarantineAsync(joining);

            joining.JoinSeedNodes([cluster.SelfAddress]);

            await system.WhenTerminated.WaitAsync(Eventually.Limit);
            Assert.IsType<CoordinatedShutdown.ClusterDowningReason>(CoordinatedShutdown.Get(system).ShutdownReason);
        }
        finally
        {
            await system.Terminate();
        }
    }

    private async Task QuarantineAsync(Cluster other)
    {
        Sys.EventStream.Subscribe(TestActor, typeof(QuarantinedEvent));
        await Sys.ActorSelection(new RootActorPath(other.SelfAddress) / "system" / "cluster").ResolveOne(Eventually.Limit);
        ((IRemoteActorRefProvider)((ExtendedActorSystem)Sys).Provider).Quarantine(other.SelfAddress, other.SelfUniqueAddress.Uid);
        await ExpectMsgAsync<QuarantinedEvent>(Eventually.Limit);
    }
}
