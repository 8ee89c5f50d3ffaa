using System.Runtime.Versioning;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;

namespace ClusterActors.Gateway.Tests.Configuration;

public class ConfigurationSummarySpecs
{
    public class Describe
    {
        [Fact]
        public void The_summary_describes_a_node_with_default_settings() => Assert.Equal(
            [
                "Node box-9292 will be both a manager and a worker (clustersRole 3).",
                "It opens port 9090 on loopback only (127.0.0.1) for clients, and advertises 127.0.0.1.",
                "It opens port 9292 on loopback only (127.0.0.1) for other nodes and operators.",
                "It opens port 9393 on loopback only (127.0.0.1) for the other members of the Akka.Cluster.",
                "Its managers are 127.0.0.1:9292; it connects to each of them except itself.",
                "It opens port 9280 on loopback only (127.0.0.1) for the dashboard and monitoring (http).",
                "Commands can scale it up to 256 worker threads, 64 event loops and 64 client ports; a restart discards their changes.",
                "Every setting has its default.",
            ],
            ConfigurationSummary.Describe(Loading.Sets()));

        [Fact]
        public void The_summary_warns_that_other_nodes_cannot_reach_a_remote_worker_without_a_secret() => Assert.Equal(
            [
                "Node w will be a worker (clustersRole 1): it serves clients and reports to its managers.",
                "It opens any free port, port 7071 on every address of this machine for clients, and advertises 10.0.0.2.",
                "It opens port 9292 on loopback only (127.0.0.1) for other nodes and operators.",
                "It does not join the Akka.Cluster, because other members could not reach it (see the warning).",
                "Its managers are 10.0.0.1:9292; it connects to each of them except itself.",
                "It opens port 9280 on loopback only (127.0.0.1) for the dashboard and monitoring (http).",
                "Commands can scale it up to 256 worker threads, 64 event loops and 64 client ports; a restart discards their changes.",
                "Warning: Other nodes are given the address 10.0.0.2, but the cluster ports listen on loopback only and cannot be reached from other machines. "
                    + "Set security.secretFile to open them to nodes that have the secret.",
                "Settings that differ from their defaults:",
                "node = w, default \"\" (--set node=w).",
                "host = 10.0.0.2, default 127.0.0.1 (--set host=10.0.0.2).",
                "port = [0, 7071], default [9090] (--set port=[0, 7071]).",
                "clustersRole = 1, default 3 (--set clustersRole=1).",
                "clustersServer = 10.0.0.1:9292, default [127.0.0.1:9292] (--set clustersServer=10.0.0.1:9292).",
            ],
            ConfigurationSummary.Describe(Loading.Sets(
                "node=w", "host=10.0.0.2", "port=[0, 7071]", "clustersRole=1", "clustersServer=10.0.0.1:9292")));

        [Fact]
        public void The_summary_of_a_standalone_worker_shows_no_cluster_port_and_no_links() => Assert.Equal(
            [
                "Node box-9090 will be a standalone worker (clustersSwitch 0), without a fleet or a cluster port.",
                "It opens port 9090 on loopback only (127.0.0.1) for clients, and advertises 127.0.0.1.",
                "It opens no cluster port.",
                "It connects to no other node.",
            ],
            ConfigurationSummary.Describe(Loading.Sets("clustersSwitch=0")).Take(4));

        [Fact]
        public void The_summary_describes_a_single_manager_without_a_client_port() => Assert.Equal(
            [
                "Node box-9292 will be a manager (clustersRole 2): it manages the workers and runs no handler.",
                "It opens no client port.",
                "It opens port 9292 on loopback only (127.0.0.1) for other nodes and operators.",
                "It opens port 9393 on loopback only (127.0.0.1) for the other members of the Akka.Cluster.",
                "It has no other manager to connect to.",
            ],
            ConfigurationSummary.Describe(Loading.Sets("clustersRole=2", "port=[]", "clustersServer=[]")).Take(5));

        [Fact]
        public void The_summary_reports_monitoring_through_links_only_when_akkaMember_is_off() => Assert.Contains(
            "It does not join the Akka.Cluster (akkaMember off) and is monitored through its links only.",
            ConfigurationSummary.Describe(Loading.Sets("akkaMember=off")));

        [Fact]
        public void The_summary_shows_the_limits_of_commands_and_where_their_changes_are_saved() => Assert.Contains(
            "Commands can scale it up to 300 worker threads, 65 event loops and 3 client ports; "
                + $"their changes are saved in {Path.Combine("/srv/data", "a%3A1")} and survive a restart.",
            ConfigurationSummary.Describe(Loading.Sets(
                "node=a:1", "dataDirectory=/srv/data", "worker.maxThreads=300", "worker.maxReaderWriters=65", "worker.maxPorts=3", "worker.keepChanges=on")));

        [Theory]
        [InlineData("clustersSwitch=0")]
        [InlineData("clustersRole=2")]
        public void The_summary_omits_commands_for_a_standalone_worker_or_a_pure_manager(string set) => Assert.DoesNotContain(
            ConfigurationSummary.Describe(Loading.Sets(set)), line => line.StartsWith("Commands", StringComparison.Ordinal));
    }

    public class Warnings
    {
        [Fact]
        public void An_unprotected_HTTP_port_on_the_network_causes_two_warnings()
        {
            var warnings = ConfigurationSummary.Warnings(Loading.Sets("http.host=0.0.0.0"));
            Assert.Equal(2, warnings.Count);
            Assert.Contains("is open on the network (0.0.0.0) without a certificate", warnings[0], StringComparison.Ordinal);
            Assert.Contains("Anyone who can reach it can view the fleet, and commands are disabled on it", warnings[1], StringComparison.Ordinal);
        }

        [Theory]
        [InlineData("security.insecure is on", "security.insecure=on")]
        [InlineData("the cluster ports listen on loopback only", "host=10.0.0.2")]
        [InlineData("the address 127.0.0.4, but the cluster ports listen on 127.0.0.1", "host=127.0.0.4")]
        [InlineData("the address ::1, but the cluster ports listen on 127.0.0.1", "clustersHost=\"::1\"")]
        [InlineData("No client port is configured", "port=[]")]
        [InlineData("Set node to a unique id", "port=0", "clustersPort=0")]
        [InlineData("links.timeout (10s) is not longer than report.interval (1m)", "report.interval=1m")]
        [InlineData("There are only two voters", "clustersServer=127.0.0.1:9292,127.0.0.1:9293")]
        [InlineData("There are only two voters", "clustersWitness=127.0.0.1:9293")] // whatever they are
        [InlineData("4 voters tolerate no more failures than 3", "clustersServer=127.0.0.1:9292,127.0.0.1:9293,127.0.0.1:9294", "clustersWitness=127.0.0.1:9295")]
        public void A_valid_but_risky_setting_causes_a_warning(string part, params string[] sets) =>
            Assert.Contains(part, Assert.Single(ConfigurationSummary.Warnings(Loading.Sets(sets))), StringComparison.Ordinal);

        [Theory]
        [InlineData("rw-r--r--", true)]
        [InlineData("rw-r-----", false)]
        [InlineData("rw-------", false)]
        [UnsupportedOSPlatform("windows")]
        public void A_world_readable_secret_file_causes_one_warning(string mode, bool isWarnedAbout)
        {
            Requires.Linux("file modes");
            using var files = new TemporaryFiles();
            var secret = files.Write("fleet.secret", "0123456789abcdef0123456789abcdef");
            File.SetUnixFileMode(files.Root, (UnixFileMode)0b111_101_101);
            File.SetUnixFileMode(secret, (UnixFileMode)mode.Aggregate(0, (bits, letter) => (bits << 1) | (letter == '-' ? 0 : 1)));

            var warnings = ConfigurationSummary.Warnings(Loading.Sets($"security.secretFile={secret}", $"security.viewerSecretFile={secret}"));

            string[] expected = [$"Every user of this machine can read the secret in {secret}. Restrict it with 'chmod 600 {secret}'."];
            Assert.Equal(isWarnedAbout ? expected : [], warnings);
        }

        [Theory]
        [InlineData("clustersSwitch=0", "host=10.0.0.2", "security.insecure=on")] // there is no cluster port
        [InlineData("node=web-0", "port=0", "clustersPort=0")] // an id of its own that happens to end so
        [InlineData("clustersRole=2", "report.interval=1m")] // a manager reports to nobody
        [InlineData("clustersPort=0")]
        [InlineData("clustersServer=127.0.0.1:9292,127.0.0.1:9293", "clustersWitness=127.0.0.1:9294")] // two managers and a third voter
        [InlineData("clustersSwitch=0", "clustersServer=127.0.0.1:9292,127.0.0.1:9293")] // nobody votes
        public void Harmless_settings_cause_no_warning(params string[] sets) =>
            Assert.Empty(ConfigurationSummary.Warnings(Loading.Sets(sets)));
    }
}
