using Akka.Actor;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway;
using static ClusterActors.Manager.Registry.ManagerEvents;

namespace ClusterActors.Membership.Tests;

public static class MembershipActorSpecs
{
    public class A_node_in_no_cluster : MembershipKit
    {
        [Fact]
        public async Task Queries_repeatedly_and_publishes_no_members()
        {
            for (var i = 0; i < 2; i++)
                Assert.Empty((await Gateway.ExpectMsgAsync<GatewayCommands.AskCluster>(Eventually.Limit)).Known);
            Assert.Empty(Published.Current.Members);
            Assert.False(Published.Current.Forming);
        }

        [Fact]
        public async Task Queries_again_soon_after_a_manager_has_replied_that_it_knows_no_cluster()
        {
            const int Rounds = 15;
            var manager = new HostAndPort("10.0.0.1", 9292);
            await Gateway.ExpectMsgAsync<GatewayCommands.AskCluster>(Eventually.Limit);

            // The regular ticks alone would need a second for each round.
            await WithinAsync(TimeSpan.FromSeconds(Rounds - 3), async () =>
            {
                for (var round = 0; round < Rounds; round++)
                {
                    Advance(0.05);
                    Membership.Tell(new GatewayEvents.ClusterAsked([manager]));
                    Membership.Tell(new GatewayEvents.ClusterAnswered(manager, [], Forming: false));
                    await Gateway.ExpectMsgAsync<GatewayCommands.AskCluster>(Eventually.Limit);
                }
            });
        }

        [Fact]
        public async Task The_leader_forms_a_cluster_and_notifies_its_manager()
        {
            Duty.Begin();

            await Form();

            await Hears(new MemberReachable("self"));
            Assert.Equal([Self], Published.Current.Members);
        }

        [Fact]
        public async Task The_leader_publishes_Forming_while_it_waits_to_form_a_cluster()
        {
            Hold();

            await Eventually.HoldsAsync(() => Published.Current.Forming, "it says so");
        }

        [Fact]
        public async Task Joins_a_cluster_that_a_manager_reports()
        {
            var other = Akka.Cluster.Cluster.Get(Another("other"));
            other.Join(other.SelfAddress);
            Duty.Begin();

            Membership.Tell(new GatewayEvents.ClusterAnswered(new HostAndPort("10.0.0.1", 9292), [other.SelfAddress.ToString()], Forming: false));

            await Hears(new MemberReachable("self"));
            Assert.Equal(2, Published.Current.Members.Count);
        }

        [Fact]
        public async Task Joins_a_cluster_that_a_linked_server_reports()
        {
            var other = Akka.Cluster.Cluster.Get(Another("other"));
            other.Join(other.SelfAddress);

            Membership.Tell(new GatewayEvents.ClusterTold(new LinkId(7), [other.SelfAddress.ToString()]));

            await Eventually.HoldsAsync(() => Published.Current.Members.Count == 2, "it is in the other's cluster");
        }

        [Fact]
        public async Task Warns_once_that_it_cannot_join_a_cluster_with_a_secured_transport() =>
            await EventFilter.Warning(start: "link 7 is in an Akka.Cluster with akka.ssl.tcp://fleet@127.0.0.1:1, which akka.tcp://fleet@").ExpectOneAsync(async () =>
            {
                for (var i = 0; i < 3; i++)
                    Membership.Tell(new GatewayEvents.ClusterTold(new LinkId(7), ["akka.ssl.tcp://fleet@127.0.0.1:1"]));
                await Membership.Ask<ActorIdentity>(new Identify(null), Eventually.Limit);
            });
    }

    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public class A_member : MembershipKit
    {
        [Fact]
        public async Task Notifies_the_manager_when_a_member_joins_and_leaves()
        {
            Duty.Begin();
            await Form();
            var other = Akka.Cluster.Cluster.Get(Another("other"));

            other.Join(Akka.Cluster.Cluster.Get(Sys).SelfAddress);
            await Hears(new MemberReachable("other"));

            // A member that has not yet received its welcome ignores the request to leave.
            await Eventually.HoldsAsync(() => other.SelfMember.Status == Akka.Cluster.MemberStatus.Up, "the other member knows that it is up");
            other.Leave(other.SelfAddress);

            await Hears(new MemberLeaving("other"));
            await Hears(new MemberGone("other"));
            Assert.Equal([Self], Published.Current.Members);
        }

        [Fact]
        public async Task A_silent_member_is_reported_as_unreachable_and_no_longer_published()
        {
            Duty.Begin();
            await Form();
            var system = Another("other");
            Akka.Cluster.Cluster.Get(system).Join(Akka.Cluster.Cluster.Get(Sys).SelfAddress);
            await Hears(new MemberReachable("other"));

            await system.Terminate();

            await Hears(new MemberUnreachable("other"));
            Assert.Equal([Self], Published.Current.Members);
        }

        [Fact]
        public async Task A_manager_that_starts_later_is_notified_of_existing_members()
        {
            await Form();
            Akka.Cluster.Cluster.Get(Another("other")).Join(Akka.Cluster.Cluster.Get(Sys).SelfAddress);
            await Eventually.HoldsAsync(() => Published.Current.Members.Count == 2, "both are members");

            Duty.Begin();

            await Hears(new MemberReachable("other"));
        }

        [Fact]
        public async Task Includes_its_cluster_members_in_its_queries()
        {
            await Form();

            await Gateway.FishForMessageAsync(
                message => message is GatewayCommands.AskCluster { Known: [var known] } && known == Self, Eventually.Limit);
        }

        [Fact]
        public async Task Terminates_its_actor_system_when_its_cluster_yields_to_a_larger_one()
        {
            await Form();
            string[] larger = ["akka.tcp://fleet@127.0.0.1:1", "akka.tcp://fleet@127.0.0.1:2"];

            await EventFilter.Warning(contains: "the fleet has two Akka.Clusters").ExpectOneAsync(async () =>
            {
                for (var i = 0; i <= 30; i++)
                {
                    Membership.Tell(new GatewayEvents.ClusterTold(new LinkId(7), larger));
                    Membership.Tell(new Identify(i), TestActor);
                    await ExpectMsgAsync<ActorIdentity>();
                    Advance(1);
                }
            });

            await Sys.WhenTerminated.WaitAsync(Eventually.Limit);
        }
    }
}
