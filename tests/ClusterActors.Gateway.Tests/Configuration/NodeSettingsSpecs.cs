using System.Net;
using Akka.Configuration;
using ClusterActors.Actors.Configuration;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;

namespace ClusterActors.Gateway.Tests.Configuration;

public class NodeSettingsSpecs
{
    public class TheDefaultId
    {
        [Theory]
        [InlineData("box", "box-9292")]
        [InlineData("ws1.east", "ws1.east-9292")] // to the end: ws1.west is another machine
        [InlineData("my box's", "my-box-s-05113aa2-9292")] // only characters an id may have, and a hash for what they stood for
        [InlineData("сервер1", "1-8b9d4577-9292")] // and no dashes ahead, which would make it an option on the command line
        [InlineData("сервис1", "1-714081c7-9292")]
        [InlineData("电脑", "d48f1dcf-9292")]
        [InlineData("a234567890123456789012345678901234567890123456789012345678901234", "a2345678901234567890123456789012345678901234567890-d882fd43-9292")] // 64 at most
        public void The_default_id_consists_of_the_machine_name_and_the_cluster_port(string machine, string node) =>
            Assert.Equal(node, ConfigurationLoader.Load(null, [], _ => null, machine).Settings.Node);

        [Theory]
        [InlineData("ws1.east", "ws1-9292")]
        [InlineData("my box's", "my-box-s-9292")]
        [InlineData("电脑", "---9292")]
        public void An_upgraded_node_keeps_the_old_default_id_of_its_data_directory(string machine, string before)
        {
            using var files = new TemporaryFiles();
            string[] sets = [$"dataDirectory={files.Root}"];
            var fresh = ConfigurationLoader.Load(null, sets, _ => null, machine).Settings;
            Assert.NotEqual(before, fresh.Node);

            Directory.CreateDirectory(Path.Combine(files.Root, before, "origin"));
            Assert.Equal(before, ConfigurationLoader.Load(null, sets, _ => null, machine).Settings.Node);

            // Both are there: somebody gave it the new one already.
            Directory.CreateDirectory(Path.Combine(files.Root, fresh.Node));
            Assert.Equal(fresh.Node, ConfigurationLoader.Load(null, sets, _ => null, machine).Settings.Node);
        }

        [Fact]
        public void The_default_id_uses_the_client_port_when_the_cluster_port_is_0() =>
            Assert.Equal("box-9090", Loading.Sets("clustersPort=0").Node);
    }

    public class BindAddresses
    {
        [Theory]
        [InlineData("127.0.0.1", "off", "127.0.0.1", "127.0.0.1")]
        [InlineData("localhost", "off", "127.0.0.1", "127.0.0.1")]
        [InlineData("::1", "off", "::1", "::1")]
        [InlineData("192.168.1.5", "off", "::", "127.0.0.1")] // clients come in, servers of other machines do not
        [InlineData("192.168.1.5", "on", "::", "::")]
        [InlineData("fd00::5", "on", "::", "::")]
        [InlineData("server.example", "on", "::", "::")]
        [InlineData("127.0.0.1", "on", "127.0.0.1", "::")] // said in so many words
        public void Bind_addresses_depend_on_the_host_and_the_insecure_setting(string host, string insecure, string business, string clusters)
        {
            var settings = Loading.Sets($"host={host}", $"security.insecure={insecure}");

            Assert.Equal(IPAddress.Parse(business), settings.BusinessBindAddress);
            Assert.Equal(IPAddress.Parse(clusters), settings.ClustersBindAddress);
        }

        [Theory]
        [InlineData("192.168.1.5", "::")]
        [InlineData("127.0.0.1", "127.0.0.1")] // nobody on another machine is told of it
        public void With_a_secret_the_cluster_port_binds_to_all_addresses_unless_the_host_is_loopback(string host, string clusters)
        {
            using var files = new TemporaryFiles();

            var settings = Loading.Sets($"host={host}", $"security.secretFile={files.Write("fleet.secret", "0123456789abcdef")}");

            Assert.Equal(IPAddress.Parse(clusters), settings.ClustersBindAddress);
            Assert.True(settings.JoinsAkkaCluster);
        }

        [Theory]
        [InlineData("127.0.0.1", "any", "::")]
        [InlineData("192.168.1.5", "loopback", "127.0.0.1")]
        public void Client_ports_follow_the_bind_setting_regardless_of_the_host(string host, string bind, string business) =>
            Assert.Equal(IPAddress.Parse(business), Loading.Sets($"host={host}", $"bind={bind}").BusinessBindAddress);

        [Theory]
        [InlineData("192.168.1.5", "192.168.1.5")]
        [InlineData("fd00::5", "fd00::5")]
        [InlineData("localhost", "127.0.0.1")]
        public void Client_ports_can_listen_on_the_host_alone(string host, string business) =>
            Assert.Equal(IPAddress.Parse(business), Loading.Sets($"host=\"{host}\"", "bind=host").BusinessBindAddress);

        [Fact]
        public void Client_ports_cannot_listen_on_a_name() => Assert.Contains(
            "host is the name worker-1", Assert.Single(Loading.Errors(() => Loading.Sets("host=worker-1", "bind=host"))).Sentence, StringComparison.Ordinal);
    }
}
