using System.Net;
using Akka.Configuration;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Hosting;
using ClusterActors.Manager.Hosting;
using ClusterActors.Transport.Polling;
using ClusterActors.Worker.Hosting;

namespace ClusterActors.Worker.Tests.Hosting;

public class SettingsMappingSpecs
{
    private static NodeSettings Read(string hocon) =>
        Loading.Text($"clusterActors {{ {hocon} }}").Settings;

    private static GatewaySettings ToGateway(NodeSettings settings) => GatewayFeature.ToGateway(settings, new LiveSettings(settings));

    [Fact]
    public void Every_setting_of_connections_and_links_reaches_the_gateway()
    {
        var settings = ToGateway(Read("""
            node = n-1, host = "10.0.0.7", port = [7070], clustersPort = 9393, clustersRole = 1, clustersServer = ["10.0.0.1:9292", "10.0.0.2:9292"]
            connection { handshakeTimeout = 6s, maxHandshakeBytes = 2048, maxHttpHeadBytes = 4096, maxMessageBytes = 2MiB, pingAfter = 20s, idleTimeout = 90s, keepAlive = 30s, backlog = 77 }
            links { redialMin = 300ms, redialMax = 20s, timeout = 15s }
            """));

        Assert.Equal(("n-1", "10.0.0.7"), (settings.Node, settings.Host));
        Assert.Equal(new IPEndPoint(IPAddress.Loopback, 9393), settings.ClusterEndpoint);
        Assert.Equal(["10.0.0.1:9292", "10.0.0.2:9292"], settings.Managers.Select(manager => manager.ToString()));
        Assert.Equal("10.0.0.1:9292", settings.OtherManager.ToString());
        Assert.Equal((6, 2048, 4096, 2 * 1024 * 1024), (settings.HandshakeTimeout.TotalSeconds, settings.MaxHandshakeBytes, settings.MaxHttpHeadBytes, settings.MaxMessageBytes));
        Assert.Equal((TimeSpan.FromSeconds(20), TimeSpan.FromSeconds(90)), (settings.PingAfter, settings.IdleTimeout));
        Assert.Equal((30, 77), (settings.Listen.KeepAlive.TotalSeconds, settings.Listen.Backlog));
        Assert.Equal((0.3, 20, 15), (settings.RedialMin.TotalSeconds, settings.RedialMax.TotalSeconds, settings.LinkTimeout.TotalSeconds));
        Assert.False(settings.CshBBrainAllocationReplies);
        Assert.Equal((true, false), (settings.IsWorker, settings.IsManager));
        Assert.Equal(TimeSpan.FromSeconds(15), settings.CommandAnswerLimit);
    }

    [Fact]
    public void The_gateway_waits_longer_for_a_command_reply_than_the_command_timeout() =>
        Assert.Equal(TimeSpan.FromSeconds(125), ToGateway(Read("manager.commandTimeout = 1m")).CommandAnswerLimit);

    [Fact]
    public void The_transport_gets_its_bounds()
    {
        var settings = NodeContext.ToTransport(Read(
            "connection { outputHighWater = 128KiB, outputLimit = 2MiB, slowConsumerTimeout = 5s, closeTimeout = 3s }").Connection, 1L << 30);

        Assert.Equal(
            (128 * 1024, 2 * 1024 * 1024, 5, 3),
            (settings.OutputHighWater, settings.OutputLimit, settings.SlowConsumerTimeout.TotalSeconds, settings.CloseTimeout.TotalSeconds));
    }

    [Theory]
    [InlineData("", 1L << 30, 128, 128)]
    [InlineData("", 192L << 20, 24, 24)] // a container of 256 MiB
    [InlineData("", 1L << 50, 2047, 2047)] // never more
    [InlineData("connection { maxMessageBytes = 100MiB, outputLimit = 150MiB }", 1L << 30, 300, 200)] // one may need so much
    [InlineData("connection { totalOutputLimit = 5MiB, totalInputLimit = 6MiB }", 1L << 30, 5, 6)]
    public void Total_buffer_limits_derive_from_available_memory_unless_configured(string hocon, long memory, int output, int input)
    {
        var settings = NodeContext.ToTransport(Read(hocon).Connection, memory);

        Assert.Equal((output, input), (settings.TotalOutputLimit >> 20, settings.TotalInputLimit >> 20));
        Assert.Equal(TimeSpan.FromMinutes(5), settings.MessageTimeout);
    }

    [Fact]
    public void The_manager_gets_its_times_and_bounds()
    {
        var settings = ManagerFeature.ToManager(Read("""
            node = m-1, report.interval = 2s, allocation.leaseTime = 20s
            manager { forgetAfter = 30s, keepGone = 1m, maxServers = 50, commandTimeout = 7s }
            compat { lateAfter = 100s, maxClientCount = 500 }
            """));

        Assert.Equal("m-1", settings.Node);
        Assert.Equal((2, 20), (settings.ReportInterval.TotalSeconds, settings.LeaseTime.TotalSeconds));
        Assert.Equal((30, 60, 50), (settings.ForgetAfter.TotalSeconds, settings.KeepGone.TotalSeconds, settings.MaxServers));
        Assert.Equal(TimeSpan.FromSeconds(7), settings.CommandTimeout);
        Assert.Equal((100, 500), (settings.CshBBrainLateAfter.TotalSeconds, settings.CshBBrainMaxClientCount));
    }

    [Theory]
    [InlineData("clustersRole = 1, clustersServer = [\"10.0.0.1:9292\"]", true, 0, 1, true, false)]
    [InlineData("clustersRole = 2, port = [7070, 7071]", true, 2, 1, false, true)] // its business ports are portals
    [InlineData("clustersRole = 3, clustersPort = 0, port = [0]", true, 0, 1, true, true)] // also where the port is not known yet
    [InlineData("clustersSwitch = 0", false, 0, 0, true, false)] // alone
    public void Each_role_maps_to_its_ports_and_managers_and_role_flags(string hocon, bool clusterPort, int portals, int managers, bool worker, bool manager)
    {
        var settings = ToGateway(Read(hocon));

        Assert.Equal(
            (clusterPort, portals, managers, worker, manager),
            (settings.ClusterEndpoint is not null, settings.PortalEndpoints.Count, settings.Managers.Count, settings.IsWorker, settings.IsManager));
    }

    [Fact]
    public void The_allocationReply_setting_selects_the_CshBBrain_format() =>
        Assert.True(ToGateway(Read("compat.allocationReply = cshbbrain")).CshBBrainAllocationReplies);

    [Theory]
    [InlineData("epoll", PollEngine.Epoll)]
    [InlineData("sockets", PollEngine.Sockets)]
    [InlineData("auto", PollEngine.Auto)]
    internal void The_engine_setting_selects_the_poll_engine(string word, PollEngine engine) =>
        Assert.Equal(engine, RuntimeFeature.ToEngine(Read($"connection.engine = {word}").Connection.Engine));

    [Fact]
    public void Thread_counts_use_the_settings_or_derive_from_the_core_count()
    {
        var told = Read("worker { threads = 11, readerWriters = 7 }");
        var untold = Read("worker { threads = 0, readerWriters = 0 }");

        Assert.Equal((11, 7), (WorkerFeature.Threads(told), RuntimeFeature.ReaderWriters(told)));
        Assert.Equal(
            (Math.Max(2, Environment.ProcessorCount), Math.Max(1, Environment.ProcessorCount / 2)),
            (WorkerFeature.Threads(untold), RuntimeFeature.ReaderWriters(untold)));
    }

    [Fact]
    public void Default_thread_counts_respect_the_configured_maximums()
    {
        var settings = Read("worker { maxThreads = 1, maxReaderWriters = 1, maxPorts = 3 }");

        Assert.Equal((1, 1), (WorkerFeature.Threads(settings), RuntimeFeature.ReaderWriters(settings)));
        Assert.Equal(new WorkerLimits(1, 1, 3), WorkerFeature.ToLimits(settings.Worker));
    }
}
