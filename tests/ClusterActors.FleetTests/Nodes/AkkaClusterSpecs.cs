using Akka.Actor;
using Akka.Configuration;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Nodes;

/// <summary>Nodes as real processes find each other in one Akka.Cluster, and come back to it after every failure.</summary>
public static class AkkaClusterSpecs
{
    public class AManagerAndTwoWorkers
    {
        [Fact]
        public async Task Nodes_stay_in_one_cluster_through_a_kill_a_graceful_exit_and_a_manager_restart()
        {
            await using var fleet = new AkkaFleet("m", "w1", "w2");
            await fleet.StartAllAsync();
            await fleet.SeesAsync("m", "w1", MemberState.Up);
            await fleet.SeesAsync("m", "w2", MemberState.Up);

            // Killed, and back at the same address within a second.
            await fleet["w1"].KillAsync();
            fleet["w1"].Launch();
            await fleet.LogsAsync(fleet["w1"], $"member w1 at akka.tcp://cluster-actors@127.0.0.1:{fleet.AkkaPortOf("w1")} is Up");
            await fleet.SeesAsync("m", "w1", MemberState.Up);

            // A goodbye leaves nobody behind who cannot be reached.
            fleet["w2"].Send(Signal.Terminate);
            Assert.Equal(0, await fleet["w2"].EndAsync());
            Assert.Equal(ServerState.Gone, (await fleet.SeesAsync("m", "w2", MemberState.None)).State);
            Assert.DoesNotContain("member w2 at", Lines(fleet["m"], "cannot be reached"), StringComparison.Ordinal);

            await fleet.LogsAsync(fleet["w1"], $"member w2 at akka.tcp://cluster-actors@127.0.0.1:{fleet.AkkaPortOf("w2")} is gone");

            // The only manager comes back alone: it must hear of the cluster from its worker, and form none.
            await fleet["m"].KillAsync();
            fleet["m"].Launch();
            await fleet.SeesAsync("m", "w1", MemberState.Up);
            Assert.Equal(0, fleet.Formed);
            Assert.DoesNotContain("no longer a member of the Akka.Cluster", fleet["w1"].Output, StringComparison.Ordinal);
        }

        [Fact]
        [Trait("Category", "Soak")]
        public async Task A_killed_worker_is_marked_unreachable()
        {
            await using var fleet = new AkkaFleet("m", "w1", "w2");
            await fleet.StartAllAsync();
            await fleet.SeesAsync("m", "w1", MemberState.Up);
            await fleet.SeesAsync("m", "w2", MemberState.Up);

            await fleet["w2"].KillAsync();

            Assert.Equal(ServerState.Unreachable, (await fleet.SeesAsync("m", "w2", MemberState.Unreachable)).State);
            Assert.Equal(MemberState.Up, (await fleet.LookAsync("m", "w1"))!.Member);
        }

        private static string Lines(FleetMember node, string part) =>
            string.Join('\n', node.Output.Split('\n').Where(line => line.Contains(part, StringComparison.Ordinal)));
    }

    [Trait("Category", "Soak")]
    public class ServersThatShareASecret
    {
        [Fact]
        public async Task Nodes_form_one_cluster_over_TLS_and_a_killed_worker_rejoins()
        {
            using var files = new TemporaryFiles();
            var secret = $"security.secretFile=\"{files.Write("secret", "known to both and to nobody else")}\"";
            await using var fleet = new AkkaFleet("m", "w1");
            fleet.Settings.Add(secret);
            fleet.Settings.Add("security.anonymousView=on");
            await fleet.StartAllAsync();
            await fleet.SeesAsync("m", "w1", MemberState.Up);
            await fleet.LogsAsync(fleet["m"], $"member w1 at akka.ssl.tcp://cluster-actors@127.0.0.1:{fleet.AkkaPortOf("w1")} is Up");

            await fleet["w1"].KillAsync();
            fleet["w1"].Launch();

            await fleet.LogsAsync(fleet["w1"], $"member w1 at akka.ssl.tcp://cluster-actors@127.0.0.1:{fleet.AkkaPortOf("w1")} is Up");
            await fleet.SeesAsync("m", "w1", MemberState.Up);
            Assert.DoesNotContain("no longer a member of the Akka.Cluster", fleet["m"].Output, StringComparison.Ordinal);
        }
    }

    public class AWorkerThatRestarts
    {
        [Fact]
        public async Task A_restarted_worker_joins_although_it_and_the_manager_dial_each_other_concurrently()
        {
            await using var fleet = new AkkaFleet("m", "w1");
            using var manager = new Relay(fleet.AkkaPortOf("m"));
            using var worker = new Relay(fleet.AkkaPortOf("w1"));

            // However long the restart takes, the manager goes on dialing the member that it knew.
            fleet["m"].Settings.Add("akka.cluster.split-brain-resolver.stable-after=1h");
            fleet["m"].Settings.Add(Behind(manager));
            fleet["w1"].Settings.Add(Behind(worker));
            await fleet.StartAllAsync();
            await fleet.SeesAsync("m", "w1", MemberState.Up);

            Array.ForEach([manager.Calls, manager.Answers, worker.Calls, worker.Answers], gate => gate.Close());
            await fleet["w1"].KillAsync();
            fleet["w1"].Launch();
            await manager.Calls.ReachedAsync("the worker dials");
            worker.Calls.Open();
            await worker.Answers.ReachedAsync("the worker has taken the connection of the manager");
            manager.Calls.Open();
            await manager.Answers.ReachedAsync("the manager has taken the connection of the worker");
            manager.Answers.Open();
            worker.Answers.Open();

            await fleet.LogsAsync(fleet["w1"], $"member w1 at akka.tcp://cluster-actors@127.0.0.1:{worker.Port} is Up");
        }

        private static string Behind(Relay relay) => $"akka.remote.dot-netty.tcp.public-port={relay.Port}";
    }

    [Trait("Category", "Soak")]
    public class FiveNodes
    {
        [Fact]
        public async Task Nodes_that_are_all_killed_and_restarted_concurrently_form_one_cluster()
        {
            string[] managers = ["b1", "b2", "b3"];
            string[] all = [.. managers, "w1", "w2"];
            await using var fleet = new AkkaFleet(all);
            await fleet.StartAllAsync();
            await AreOneAsync();

            await ProcessFleet.KillAsync(fleet.Members);
            await fleet.StartAllAsync();

            await AreOneAsync();

            async Task AreOneAsync()
            {
                foreach (var manager in managers)
                {
                    foreach (var node in all)
                        await fleet.SeesAsync(manager, node, MemberState.Up);
                }

                Assert.Equal(1, fleet.Formed);
            }
        }
    }

    [Trait("Category", "Soak")]
    public class AWorkerThatWasPutOut
    {
        [Fact]
        public async Task A_downed_worker_keeps_its_clients_and_links_and_rejoins()
        {
            await using var fleet = new AkkaFleet("m", "w1");
            await fleet.StartAllAsync();
            await fleet.SeesAsync("m", "w1", MemberState.Up);
            await using var client = await TextClient.ConnectAsync(fleet["w1"].Process);
            Assert.Equal("1", await client.AskAsync("1"));

            await PutOutAsync(fleet, "w1");

            await Eventually.HoldsAsync(() => Count(fleet["w1"].Output, "member w1 at") >= 2, "it is a member a second time");
            Assert.Equal(ServerState.Up, (await fleet.SeesAsync("m", "w1", MemberState.Up)).State);
            Assert.Equal("2", await client.AskAsync("2"));
            Assert.Equal(1, Count(fleet["w1"].Output, "Reporting to the manager"));
            Assert.Equal(1, Count(fleet["w1"].Output, "ready: node w1"));

            fleet["w1"].Send(Signal.Terminate);
            Assert.Equal(0, await fleet["w1"].EndAsync());
        }

        /// <summary>A member of the test's own joins the cluster and puts the node out, which is what the members do with one that is silent for long.</summary>
        private static async Task PutOutAsync(AkkaFleet fleet, string node)
        {
            using var system = ActorSystem.Create("cluster-actors", ConfigurationFactory.ParseString(
                """
                akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
                akka.coordinated-shutdown { exit-clr = off, run-by-clr-shutdown-hook = off }
                akka.cluster.downing-provider-class = "Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster"
                """));
            var cluster = Akka.Cluster.Cluster.Get(system);
            await cluster.JoinSeedNodesAsync([AddressOf(fleet, "m")]).WaitAsync(Eventually.Limit);
            cluster.Down(AddressOf(fleet, node));
            await fleet.LogsAsync(fleet[node], "This server is no longer a member of the Akka.Cluster: the other members could not reach it");
            await cluster.LeaveAsync().WaitAsync(Eventually.Limit);
            await system.Terminate().WaitAsync(Eventually.Limit);
        }

        private static Address AddressOf(AkkaFleet fleet, string node) =>
            Address.Parse($"akka.tcp://cluster-actors@127.0.0.1:{fleet.AkkaPortOf(node)}");

        private static int Count(string text, string part) => text.Split(part).Length - 1;
    }

    public class AWorkerThatStaysOut
    {
        [Fact]
        [Trait("Category", "Soak")]
        public async Task A_worker_with_akkaMember_off_is_tracked_and_allocated_through_its_link()
        {
            await using var fleet = new AkkaFleet("m", "w1");
            fleet["w1"].Settings.Add("akkaMember=off");
            await fleet.StartAllAsync();
            Assert.Equal(0, fleet["w1"].Process.AkkaPort);

            await Fleet.SeesAsync(fleet["m"].Address, "w1", ServerState.Up);
            await fleet.LogsAsync(fleet["m"], "member m at");

            var seen = await fleet.LookAsync("m", "w1");
            Assert.Equal((ServerState.Up, MemberState.None), (seen!.State, seen.Member));
            await Eventually.HoldsAsync(async () => (await Fleet.AllocateAsync(fleet["m"].Address)).Node == "w1", () => "clients are sent to it");
        }
    }

    public class APortThatIsInUse
    {
        [Fact]
        public async Task An_Akka_port_in_use_prints_an_error_and_exits_with_3()
        {
            await using var first = await NodeProcess.RunManagerAsync();
            await using var second = NodeProcess.Start(
                "run", "--set", "node=second", "--set", "port=[0]", "--set", "clustersPort=0", "--set", $"akkaPort={first.AkkaPort}");

            Assert.Equal(3, await second.EndAsync());
            await Eventually.HoldsAsync(
                () => second.Output.Contains($"cannot listen on 127.0.0.1:{first.AkkaPort} (akkaPort): the port is in use", StringComparison.Ordinal),
                "the sentence is written");
            Assert.DoesNotContain("   at ", second.Output, StringComparison.Ordinal);
        }
    }
}
