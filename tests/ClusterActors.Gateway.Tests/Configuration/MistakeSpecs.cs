using ClusterActors.Actors.Configuration;
using ClusterActors.ActorTestKit;

namespace ClusterActors.Gateway.Tests.Configuration;

public class MistakeSpecs
{
    public class OneValue
    {
        [Theory]
        [InlineData("node=a b", "the format is invalid; expected 1 to 64 of the characters A-Z a-z 0-9 . _ : -.")]
        [InlineData("node=a2345678901234567890123456789012345678901234567890123456789012345", "the format is invalid; expected 1 to 64 of the characters A-Z a-z 0-9 . _ : -.")]
        [InlineData("host=two words", "the format is invalid; expected an IP address or DNS name that others can reach.")]
        [InlineData("host=0.0.0.0", "the format is invalid; expected an IP address or DNS name that others can reach.")]
        [InlineData("host=256.1.1.1", "the format is invalid; expected an IP address or DNS name that others can reach.")]
        [InlineData("port=65536", "it is out of range; expected a list of ports from 0 to 65535.")]
        [InlineData("port=[1, x]", "x: it is not a whole number; expected a list of ports from 0 to 65535.")]
        [InlineData("port=[7070, 7070]", "7070 is listed twice; expected each port once.")]
        [InlineData("clustersSwitch=2", "it is not a valid option; expected 0 or 1.")]
        [InlineData("http.host=web", "the format is invalid; expected an IP address of this machine: 0.0.0.0 or \"::\" for all, 127.0.0.1 for loopback only.")]
        [InlineData("http.port=70000", "it is out of range; expected a whole number from 0 to 65535.")]
        [InlineData("http.key=x", "TLS is off because no certificate is set; expected empty, or certificate to be set too.")]
        [InlineData("clustersPort=-1", "it is out of range; expected a whole number from 0 to 65535.")]
        [InlineData("clustersPort=9090", "it is also a client port; expected a different port.")]
        [InlineData("clustersRole=4", "it is not a valid option; expected 1, 2 or 3.")]
        [InlineData("clustersServer=10.0.0.1", "it is not host:port with a port from 1 to 65535; expected a list of host:port, IPv6 as [::1]:9292.")]
        [InlineData("clustersServer=a:1,a:1", "a:1 is listed twice; expected each manager once.")]
        [InlineData("clustersWitness=10.0.0.1", "it is not host:port with a port from 1 to 65535; expected a list of host:port, IPv6 as [::1]:9292.")]
        [InlineData("clustersWitness=a:1,a:1", "a:1 is listed twice; expected each witness once.")]
        [InlineData("clustersWitness=127.0.0.1:9292", "127.0.0.1:9292 is a manager and already votes; expected workers that are not in clustersServer.")]
        [InlineData("clustersWitness=a:1,a:2,a:3,a:4,a:5,a:6,a:7", "together with clustersServer there are 8 voters; expected at most 7, preferably 1, 3 or 5.")]
        [InlineData("clustersServer=a:1,a:2,a:3,a:4,a:5,a:6,a:7,a:8", "together with clustersWitness there are 8 voters; expected at most 7, preferably 1, 3 or 5.")]
        [InlineData("authority.lease=999ms", "it is out of range; expected a duration from 1s to 5m.")]
        [InlineData("authority.lease=301s", "it is out of range; expected a duration from 1s to 5m.")]
        [InlineData("authority.lease=5", "a duration needs a unit, as in 5ms or 5s; expected a duration from 1s to 5m.")]
        [InlineData("report.interval=5", "a duration needs a unit, as in 5ms or 5s; expected a duration from 100ms to 1h.")]
        [InlineData("report.interval=99ms", "it is out of range; expected a duration from 100ms to 1h.")]
        [InlineData("report.interval=2 fortnights", "'fortnights' is not a time unit (ms, s, m, h or d); expected a duration from 100ms to 1h.")]
        [InlineData("report.interval=soon", "it is not a duration; expected a duration from 100ms to 1h.")]
        [InlineData("report=5", "it is a section, not a single value; expected report { ... }.")]
        [InlineData("worker.threads=1025", "it is out of range; expected a whole number from 0 to 1024.")]
        [InlineData("worker.threads=1.5", "it is not a whole number; expected a whole number from 0 to 1024.")]
        [InlineData("worker.threads=[1]", "it is not a single number; expected a whole number from 0 to 1024.")]
        [InlineData("worker.readerWriters=257", "it is out of range; expected a whole number from 0 to 256.")]
        [InlineData("worker.maxClientCount=0", "it is out of range; expected a whole number from 1 to 1000000.")]
        [InlineData("worker.limits=5", "it is a section, not a single value; expected limits { ... }.")]
        [InlineData("worker.limits.messagesPerSecond=-1", "it is out of range; expected a whole number from 0 to 1000000.")]
        [InlineData(
            "worker.limits.bytesPerSecond=35089",
            "a message of 1028KiB (connection.maxMessageBytes) would take more than 30s; expected 0 for no limit, or at least 35090.")]
        [InlineData("worker.page=on", "only the chat handler has a built-in page; expected off, the path of an HTML file, or handler = chat.")]
        [InlineData("worker.handler=ecko", "the format is invalid; expected data, store, chat, echo, broadcast or an assembly-qualified type name such as \"Shop.Orders, Shop\".")]
        [InlineData("worker.execution=fast", "it is not a valid option; expected auto or threads.")]
        [InlineData("allocation.leaseTime=11m", "it is out of range; expected a duration from 1s to 10m.")]
        [InlineData("manager.forgetAfter=0s", "it is out of range; expected a duration from 1s to 1d.")]
        [InlineData("manager.keepGone=8d", "it is out of range; expected a duration from 0s to 7d.")]
        [InlineData("manager.commandTimeout=99ms", "it is out of range; expected a duration from 100ms to 1m.")]
        [InlineData("manager.commandTimeout=61s", "it is out of range; expected a duration from 100ms to 1m.")]
        [InlineData("manager.maxServers=0", "it is out of range; expected a whole number from 1 to 1000000.")]
        [InlineData("connection.handshakeTimeout=off", "it is not a duration; expected a duration from 100ms to 5m.")]
        [InlineData("connection.maxHandshakeBytes=64MB", "it is out of range; expected a size from 128 to 64KiB.")]
        [InlineData("connection.maxHandshakeBytes=64Mbit", "'Mbit' is not a size unit (KiB, MiB, GiB, or none for bytes); expected a size from 128 to 64KiB.")]
        [InlineData("connection.maxHttpHeadBytes=2MiB", "it is out of range; expected a size from 512 to 1MiB.")]
        [InlineData("connection.maxMessageBytes=1", "it is out of range; expected a size from 1KiB to 1GiB.")]
        [InlineData("connection.pingAfter=0s", "it is out of range; expected a duration from 1s to 1d, or off.")]
        [InlineData("security.allowedOrigins=chat.example.com", "it is not an origin; expected a list of origins such as https://chat.example.com, null for local files, or * for all.")]
        [InlineData("security.allowedOrigins=https://chat.example.com:443", "a browser omits the default port, so write https://chat.example.com; expected a list of origins such as https://chat.example.com, null for local files, or * for all.")]
        [InlineData("security.allowedOrigins=wss://chat.example.com", "an origin is the address of the page, not of its WebSocket, so it begins with https://; expected a list of origins such as https://chat.example.com, null for local files, or * for all.")]
        [InlineData("connection.idleTimeout=never", "it is not a duration; expected a duration from 1s to 1d, or off.")]
        [InlineData("connection.outputHighWater=5MiB", "it is above outputLimit; expected at most outputLimit, 4MiB.")]
        [InlineData("connection.totalOutputLimit=1MiB", "it is below outputLimit; expected 0, or at least outputLimit, 4MiB.")]
        [InlineData("connection.totalInputLimit=2MiB", "one message could use more than half of it; expected 0, or at least twice maxMessageBytes, 1028KiB.")]
        [InlineData("connection.outputLimit=512KiB", "one message could exceed it and close its receiver; expected at least maxMessageBytes, 1028KiB.")]
        [InlineData("connection.slowConsumerTimeout=2h", "it is out of range; expected a duration from 100ms to 1h.")]
        [InlineData("connection.closeTimeout=1ms", "it is out of range; expected a duration from 10ms to 1m.")]
        [InlineData("connection.keepAlive=0.5s", "it is out of range; expected a duration from 1s to 1d.")]
        [InlineData("connection.backlog=65536", "it is out of range; expected a whole number from 1 to 65535.")]
        [InlineData("connection.engine=kqueue", "it is not a valid option; expected auto, epoll or sockets.")]
        [InlineData("links.redialMin=1m", "it is above redialMax; expected at most redialMax, 10s.")]
        [InlineData("links.redialMax=2h", "it is out of range; expected a duration from 10ms to 1h.")]
        [InlineData("links.timeout=999ms", "it is out of range; expected a duration from 1s to 1h.")]
        [InlineData("links.maxCount=0", "it is out of range; expected a whole number from 1 to 1000000.")]
        [InlineData("security.insecure=maybe", "it is not a valid option; expected off or on.")]
        [InlineData("security.secretFile=/nowhere/fleet.secret", "Could not find a part of the path '/nowhere/fleet.secret'; expected a file with 16 to 1024 random bytes, such as the output of 'head -c 32 /dev/urandom | base64', or empty.")]
        [InlineData("security.secretFile=a\tb", "it contains a control character (inside quotes, write a backslash as \\\\); expected a file with 16 to 1024 random bytes, such as the output of 'head -c 32 /dev/urandom | base64', or empty.")]
        [InlineData("compat.peers=[10.0.0.0/8, lan]", "lan: it is not an IP address or network; expected a list of addresses and networks, such as 10.0.0.7 or 10.0.0.0/24.")]
        [InlineData("compat.allocationReply=json", "it is not a valid option; expected parameters or cshbbrain.")]
        [InlineData("compat.maxClientCount=-5", "it is out of range; expected a whole number from 1 to 1000000.")]
        [InlineData("compat.lateAfter=90", "a duration needs a unit, as in 90ms or 90s; expected a duration from 1s to 1h.")]
        public void An_invalid_value_is_reported_with_its_source_key_and_allowed_values(string set, string problem)
        {
            var error = Assert.Single(Loading.Errors(() => Loading.Sets(set)));

            var equals = set.IndexOf('=', StringComparison.Ordinal);
            Assert.Equal($"--set {set}: clusterActors.{set[..equals]} = {set[(equals + 1)..]}: {problem}", error.Sentence);
        }
    }

    public class A_secret_of_operators
    {
        [Theory]
        [InlineData("operatorSecretFile")]
        [InlineData("viewerSecretFile")]
        [InlineData("pushSecretFile")]
        public void An_operator_viewer_or_push_secret_requires_the_fleet_secret(string key)
        {
            using var files = new TemporaryFiles();
            var file = files.Write("some.secret", "0123456789abcdef");

            Assert.Equal(
                $"--set security.{key}={file}: clusterActors.security.{key} = {file}: authentication is off because secretFile is not set; expected empty, or secretFile to be set too.",
                Assert.Single(Loading.Errors(() => Loading.Sets($"security.{key}={file}"))).Sentence);
        }

        [Fact]
        public void Turning_anonymousView_off_requires_the_fleet_secret()
        {
            Assert.Equal(
                "--set security.anonymousView=off: clusterActors.security.anonymousView = off: without secretFile, anyone who can reach the port can view the fleet; expected on, or secretFile to be set too.",
                Assert.Single(Loading.Errors(() => Loading.Sets("security.anonymousView=off"))).Sentence);

            using var files = new TemporaryFiles();
            var file = files.Write("some.secret", "0123456789abcdef");
            Assert.False(Loading.Sets("security.anonymousView=off", $"security.secretFile={file}").Security.AnonymousView);
        }
    }

    public class AnUnknownKey
    {
        [Theory]
        [InlineData("clusterActors.akka.loglevel=DEBUG", "Akka's settings go into the top-level section akka")]
        [InlineData("worker.Akka.loglevel=DEBUG", "Akka's settings go into the top-level section akka")]
        [InlineData("clusterActors.ClusterActors.node=a", "the section is nested in itself")]
        public void A_misplaced_top_level_section_is_refused_with_its_place_and_not_with_its_own_name(string set, string hint)
        {
            var sentence = Assert.Single(Loading.Errors(() => Loading.Sets(set))).Sentence;

            Assert.Contains(hint, sentence, StringComparison.Ordinal);
            Assert.DoesNotContain("did you mean", sentence, StringComparison.Ordinal);
        }

        [Theory]
        [InlineData("worker.thread=4", "clusterActors.worker.threads")] // a letter short
        [InlineData("worker.Threads=4", "clusterActors.worker.threads")] // names are case-sensitive
        [InlineData("threads=4", "clusterActors.worker.threads")] // the right name in the wrong section
        [InlineData("clusterPort=1", "clusterActors.clustersPort")] // as most would spell it
        [InlineData("links.forgetAfters=1", "clusterActors.manager.forgetAfter")] // both
        [InlineData("security.tls.certificate=x", "clusterActors.tls")] // a whole section
        public void A_misspelled_key_is_refused_with_a_suggestion(string set, string meant) =>
            Assert.Contains(
                $"this key is unknown (did you mean {meant}?);",
                Assert.Single(Loading.Errors(() => Loading.Sets(set))).Sentence,
                StringComparison.Ordinal);

        [Theory]
        [InlineData("security.quota=x", "clusterActors.security", "secretFile, operatorSecretFile, viewerSecretFile, pushSecretFile, anonymousView, insecure, openData, allowedOrigins, secondSecretFile, secondOperatorSecretFile, secondViewerSecretFile, secondPushSecretFile, trustedProxies")]
        [InlineData("report.zzzz=1", "clusterActors.report", "interval")]
        public void An_unknown_key_without_a_close_match_is_refused_with_the_keys_of_its_section(string set, string section, string known) =>
            Assert.EndsWith(
                $": this key is unknown; expected a key of {section}: {known}.",
                Assert.Single(Loading.Errors(() => Loading.Sets(set))).Sentence,
                StringComparison.Ordinal);

        [Theory]
        [InlineData("dashboard { port = 1 }")]
        [InlineData("http.rate = 1")]
        public void A_key_of_a_later_version_is_refused_as_unknown(string hocon) =>
            Assert.Contains(
                "this key is unknown",
                Assert.Single(Loading.Errors(() => Loading.Text($"clusterActors {{ {hocon} }}"))).Sentence,
                StringComparison.Ordinal);
    }

    public class SeveralMistakes
    {
        [Fact]
        public void All_errors_are_reported_together_with_their_lines()
        {
            using var files = new TemporaryFiles();
            var file = files.Write("bad.hocon", """
                clusterActors {
                  clustersRole = 7
                  worker {
                    threads = many
                    therads = 4
                  }
                  connection.outputHighWater = 8MiB
                }
                clusteractors { }
                """);

            var errors = Loading.Errors(() => Loading.File(file, [], "port=9292", "nonsense"));

            var defaultLine = Array.IndexOf(File.ReadAllLines(Repository.PathOf("src/ClusterActors.Core/reference.hocon")), "  clustersPort = 9292") + 1;
            Assert.Equal(
                [
                    "--set nonsense: it has no key before an equals sign; expected key=value, as in worker.threads=4.",
                    $"{file} line 9: clusteractors: this section is unknown (did you mean clusterActors?); expected clusterActors {{ ... }}, akka {{ ... }} or a variable that a ${{...}} refers to.",
                    $"{file} line 2: clusterActors.clustersRole = 7: it is not a valid option; expected 1, 2 or 3.",
                    $"{file} line 4: clusterActors.worker.threads = many: it is not a whole number; expected a whole number from 0 to 1024.",
                    $"{file} line 5: clusterActors.worker.therads = 4: this key is unknown (did you mean clusterActors.worker.threads?); expected a key of clusterActors.worker: threads, maxThreads, readerWriters, maxReaderWriters, maxPorts, keepChanges, holdBackgroundWork, acceptShapes, maxClientCount, handler, page, pageManagers, execution, processors, limits, groups.",
                    $"{file} line 7: clusterActors.connection.outputHighWater = 8MiB: it is above outputLimit; expected at most outputLimit, 4MiB.",
                    $"reference.hocon line {defaultLine}: clusterActors.clustersPort = 9292: it is also a client port (with port = 9292 from --set port=9292); expected a different port.",
                ],
                errors.Select(error => error.Sentence));
        }

        [Fact]
        [Trait("Category", "Slow")]
        [Trait("Category", "Gate")]
        public void The_first_fifty_errors_are_listed_and_the_rest_are_counted()
        {
            var errors = Loading.Errors(() => Loading.Text($"clusterActors {{\n{string.Concat(Enumerable.Range(0, 60_000).Select(key => $"k{key} = 1\n"))}}}"));

            Assert.Equal(51, errors.Count);
            Assert.EndsWith("line 2: clusterActors.k0 = 1: this key is unknown; expected a key of clusterActors: ", errors[0].Sentence[..(errors[0].Sentence.IndexOf("node, ", StringComparison.Ordinal))], StringComparison.Ordinal);
            Assert.Equal("configuration: there are 59950 more errors.", errors[^1].Sentence);
        }

        [Fact]
        public void An_error_truncates_a_long_value()
        {
            var error = Assert.Single(Loading.Errors(() => Loading.Text($"clusterActors.worker.threads = {new string('x', 500_000)}")));

            Assert.Equal($"{new string('x', 200)}...", error.Value);
        }

        [Fact]
        public void The_exception_message_lists_all_errors()
        {
            var exception = Assert.Throws<ConfigurationException>(() => Loading.Sets("clustersRole=7", "worker.threads=x"));

            Assert.Equal(string.Join(Environment.NewLine, exception.Errors.Select(error => error.Sentence)), exception.Message);
            Assert.Equal(2, exception.Errors.Count);
        }
    }

    public class ACombination
    {
        [Theory]
        [InlineData("a worker (clustersRole 1) needs a manager to report to", "clustersRole=1", "clustersServer=[]")]
        [InlineData("it lists only this node, which is not a manager (clustersRole 1)", "clustersRole=1")]
        [InlineData("a standalone node (clustersSwitch 0) cannot be only a manager", "clustersRole=2", "clustersSwitch=0")]
        [InlineData("a standalone node (clustersSwitch 0) is unreachable without a port", "clustersSwitch=0", "port=[]")]
        [InlineData("it is above maxThreads", "worker.threads=5", "worker.maxThreads=4")]
        [InlineData("it is above maxThreads", "worker.threads=257")]
        [InlineData("it is above maxReaderWriters", "worker.readerWriters=65")]
        [InlineData("2 ports are listed", "port=[0, 0]", "worker.maxPorts=1")]
        public void An_invalid_combination_of_settings_is_refused(string problem, params string[] sets) =>
            Assert.StartsWith(problem, Assert.Single(Loading.Errors(() => Loading.Sets(sets))).Problem, StringComparison.Ordinal);

        [Theory]
        [InlineData("clustersSwitch=0", "clustersServer=[]", "clustersRole=1")] // a lone server needs no manager
        [InlineData("clustersSwitch=0", "clustersPort=9090")] // the cluster port is not opened
        [InlineData("port=[0, 0]", "clustersPort=0")] // each is another free port
        [InlineData("port=[]", "clustersRole=2")] // a manager need not talk to clients
        [InlineData("clustersRole=1", "clustersPort=9301")] // a manager on the same machine
        [InlineData("worker.threads=300", "worker.maxThreads=300")]
        [InlineData("worker.threads=0", "worker.maxThreads=1")] // fewer than there are cores
        public void A_valid_combination_of_settings_is_accepted(params string[] sets) => Assert.NotNull(Loading.Sets(sets));
    }
}
