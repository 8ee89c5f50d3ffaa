using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using ClusterActors.ActorTestKit;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Membership.Tests;

public sealed class RemovedMembersActorSpecs() : ActorKit(Settings, "fleet")
{
    // Akka.Remote's own failure detector never ends a watch here.
    private static Config Settings => ConfigurationFactory.ParseString("""
        akka.remote.watch-failure-detector.acceptable-heartbeat-pause = 1h
        akka.coordinated-shutdown { run-by-clr-shutdown-hook = off, run-by-actor-system-terminate = off }
        """).WithFallback(MembershipKit.ConfigOf("self"));

    [Fact]
    public async Task A_watch_that_begins_after_the_removal_of_a_downed_member_ends()
    {
        var other = ActorSystem.Create("fleet", Settings);
        var (cluster, lost, events) = (Cluster.Get(Sys), Cluster.Get(other), CreateTestProbe());
        try
        {
            Sys.ActorOf(RemovedMembersActor.Props(checkFor: Eventually.Limit));
            cluster.Subscribe(events, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberRemoved));
            await cluster.JoinAsync(cluster.SelfAddress).WaitAsync(Eventually.Limit);
            await lost.JoinAsync(cluster.SelfAddress).WaitAsync(Eventually.Limit);
            var remote = await Sys.ActorSelection(new RootActorPath(lost.SelfAddress) / "system" / "cluster").ResolveOne(Eventually.Limit);
            await other.Terminate();
            cluster.Down(lost.SelfAddress);
            await events.ExpectMsgAsync<ClusterEvent.MemberRemoved>(Eventually.Limit);

            // Akka ends the watches that it has when it handles the removal, which can be after this one has begun.
            for (var round = 0; round < 3; round++)
                await ExpectTerminatedAsync(await WatchAsync(remote), Eventually.Limit);
        }
        finally
        {
            await other.Terminate();
        }
    }
}
