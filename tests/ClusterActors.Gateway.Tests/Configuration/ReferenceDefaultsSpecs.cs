using System.Collections.Immutable;
using System.Net;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Gateway.Tests.Configuration;

public class ReferenceDefaultsSpecs
{
    private readonly NodeSettings _settings = Loading.Sets();

    [Fact]
    public void A_node_without_configuration_is_both_manager_and_worker_on_loopback()
    {
        Assert.Equal("box-9292", _settings.Node);
        Assert.Equal("127.0.0.1", _settings.Host);
        Assert.Equal(BindScope.Auto, _settings.Bind);
        Assert.Equal([9090], _settings.Ports);
        Assert.True(_settings.ClustersSwitch);
        Assert.Equal(9292, _settings.ClustersPort);
        Assert.Equal("127.0.0.1", _settings.ClustersHost);
        Assert.Equal(NodeRole.Both, _settings.ClustersRole);
        Assert.Equal([new HostAndPort("127.0.0.1", 9292)], _settings.ClustersServer);
        Assert.Empty(_settings.ClustersWitness);
        Assert.True(_settings.AkkaMember);
        Assert.Equal(9393, _settings.AkkaPort);
        Assert.True(_settings.JoinsAkkaCluster);
        Assert.Equal("data", _settings.DataDirectory);
        Assert.Equal(IPAddress.Loopback, _settings.BusinessBindAddress);
        Assert.Equal(IPAddress.Loopback, _settings.ClustersBindAddress);
        Assert.Empty(_settings.Changed);
    }

    [Fact]
    public void The_sections_have_the_documented_defaults()
    {
        Assert.Equal(new ReportSettings { Interval = TimeSpan.FromSeconds(1) }, _settings.Report);
        Assert.Equal(
            new WorkerSettings
            {
                Threads = 0,
                MaxThreads = 256,
                ReaderWriters = 0,
                MaxReaderWriters = 64,
                MaxPorts = 64,
                KeepChanges = false,
                MaxClientCount = 10_000,
                Handler = "data",
                PageFile = null,
                PageManagers = ImmutableArray<HostAndPort>.Empty,
                Execution = HandlerExecution.Auto,
                ProcessorsAwake = false,
                Limits = new ClientLimitSettings
                {
                    ConnectionsPerAddress = 0,
                    NewConnectionsPerSecond = 0,
                    MessagesPerSecond = 0,
                    BytesPerSecond = 0,
                    Burst = TimeSpan.FromSeconds(2),
                },
                Groups = new GroupSettings { PerClient = 1000, Memberships = 1_000_000, KeepMessages = 200, KeepMemory = 64 << 20 },
            },
            _settings.Worker);
        Assert.Equal(new AuthorityLeaseSettings { Lease = TimeSpan.FromSeconds(5) }, _settings.Authority);
        Assert.Equal(new StoreSettings { SegmentSize = 64 << 20, Memory = 64 << 20, Reserve = 256 << 20, StallTimeout = TimeSpan.FromSeconds(10) }, _settings.Store);
        Assert.Equal(
            _settings.Backup with { Copies = 1, Acks = AckLevel.One, Degrades = true, Keep = 1 << 30, ScrubEvery = TimeSpan.FromDays(1), AdoptAfter = null },
            _settings.Backup);
        Assert.Equal((true, true), (_settings.Backup.Grows, _settings.Backup.KeepsReplica));
        Assert.Equal(new AllocationSettings { LeaseTime = TimeSpan.FromSeconds(10) }, _settings.Allocation);
        Assert.Equal(
            new ManagerSettings
            {
                ForgetAfter = TimeSpan.FromSeconds(60),
                KeepGone = TimeSpan.FromMinutes(10),
                MaxServers = 10_000,
                CommandTimeout = TimeSpan.FromSeconds(5),
            },
            _settings.Manager);
        Assert.Equal(
            new LinkSettings
            {
                RedialMin = TimeSpan.FromMilliseconds(200),
                RedialMax = TimeSpan.FromSeconds(10),
                Timeout = TimeSpan.FromSeconds(10),
                MaxCount = 10_000,
            },
            _settings.Links);
        Assert.Equal(
            new SecuritySettings { Secret = null, OperatorSecret = null, ViewerSecret = null, AnonymousView = true, Insecure = false },
            _settings.Security with { AllowedOrigins = [] });
        Assert.Empty(_settings.Security.AllowedOrigins);
        Assert.Equal(
            new CompatSettings
            {
                AllocationReply = AllocationReply.Parameters,
                MaxClientCount = 10_000,
                LateAfter = TimeSpan.FromSeconds(90),
                Peers = ImmutableArray<IPNetwork>.Empty,
            },
            _settings.Compat);
    }

    [Fact]
    public void Connections_have_the_documented_bounds() => Assert.Equal(
        new ConnectionSettings
        {
            HandshakeTimeout = TimeSpan.FromSeconds(5),
            TotalOutputLimit = 0,
            TotalInputLimit = 0,
            MessageTimeout = TimeSpan.FromMinutes(5),
            MaxHandshakeBytes = 1024,
            MaxHttpHeadBytes = 40 * 1024,
            MaxMessageBytes = 1_052_672,
            PingAfter = TimeSpan.FromSeconds(25),
            IdleTimeout = TimeSpan.FromSeconds(120),
            OutputHighWater = 262_144,
            OutputLimit = 4_194_304,
            SlowConsumerTimeout = TimeSpan.FromSeconds(30),
            CloseTimeout = TimeSpan.FromSeconds(2),
            KeepAlive = TimeSpan.FromSeconds(60),
            Backlog = 4096,
            Engine = ConnectionEngine.Auto,
        },
        _settings.Connection);
}
