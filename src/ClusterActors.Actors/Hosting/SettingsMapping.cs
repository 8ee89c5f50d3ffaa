using System.Net;
using Akka.Actor;
using ClusterActors.Actors.Backup;
using ClusterActors.Actors.Backup.Rules;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Gateway.Certificates;
using ClusterActors.Actors.Gateway.Clients;
using ClusterActors.Actors.Gateway.Links;
using ClusterActors.Actors.Leadership;
using ClusterActors.Actors.Leadership.Files;
using ClusterActors.Actors.Metrics;
using ClusterActors.Actors.Telemetry;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Transport.Listening;
using ClusterActors.Transport.Loops;
using ClusterActors.Transport.Polling;
using ClusterActors.Transport.Tls;

namespace ClusterActors.Actors.Hosting;

/// <summary>Maps the node's settings to the options of each component.</summary>
internal static class SettingsMapping
{
    private const long MinTotal = 64 * 1024 * 1024;

    // A manager replies within twice the command timeout: once in its queue, once waiting for the worker.
    private static readonly TimeSpan CommandAnswerMargin = TimeSpan.FromSeconds(5);

    public static Manager.ManagerSettings ToManager(NodeSettings settings) => new()
    {
        Node = settings.Node,
        LeaseTime = settings.Allocation.LeaseTime,
        RebalancesSlowly = settings.Allocation.RebalancesSlowly,
        ReportInterval = settings.Report.Interval,
        CshBBrainLateAfter = settings.Compat.LateAfter,
        CshBBrainMaxClientCount = settings.Compat.MaxClientCount,
        ForgetAfter = settings.Manager.ForgetAfter,
        KeepGone = settings.Manager.KeepGone,
        MaxServers = settings.Manager.MaxServers,
        CommandTimeout = settings.Manager.CommandTimeout,
    };

    public static LeadershipOptions ToAuthority(NodeSettings settings, ManagerOnDemand manager, IActorRef? commands, LeadershipGate gate) => new()
    {
        Node = settings.Node,
        Lease = settings.Authority.Lease,
        IsWorker = settings.RunsWorker,
        Manager = manager,
        Commands = commands,
        Gate = gate,
        Ballots = new BallotFile(settings.DataDirectory, settings.Node),
        Fences = new FenceFile(settings.DataDirectory, settings.Node),
        Registers = new RegisterFile(settings.DataDirectory, settings.Node),
        Random = Random.Shared,
    };

    public static BackupActorOptions ToBackup(NodeSettings settings, OriginStores stores, OriginStatusTable origins, Startup startup, TimeProvider time) => new()
    {
        Node = settings.Node,
        Host = settings.ClustersHost,
        Directory = NodeFolder.PathOf(settings.DataDirectory, settings.Node, ""),
        SegmentBytes = settings.Store.SegmentSize,
        MemoryBytes = settings.Store.Memory,
        ReserveBytes = settings.Store.Reserve,
        StallTimeout = settings.Store.StallTimeout,
        KeepBytes = settings.Backup.Keep,
        ScrubInterval = settings.Backup.ScrubEvery,
        Rules = new BackupRules
        {
            Lease = settings.Authority.Lease,
            Replicas = settings.Backup.Copies,
            Acks = settings.Backup.Acks,
            Degrades = settings.Backup.Degrades,
            IsStandalone = !settings.ClustersSwitch,
        },
        AdoptAfter = settings.Backup.AdoptAfter,
        Stores = stores,
        Origins = origins,
        Startup = startup,
        FreeBytes = directory => new DriveInfo(directory).AvailableFreeSpace,
        Time = time,
        Clock = BootClock.Instance,
    };

    /// <param name="connection">Section <c>connection</c>.</param>
    /// <param name="memory">The bytes available to the process. In a container, this is .NET's share of the limit.</param>
    public static Transport.Connections.ConnectionSettings ToTransport(ConnectionSettings connection, long memory) => new()
    {
        OutputHighWater = connection.OutputHighWater,
        OutputLimit = connection.OutputLimit,
        TotalOutputLimit = Total(connection.TotalOutputLimit, memory, connection.OutputLimit),
        TotalInputLimit = Total(connection.TotalInputLimit, memory, connection.MaxMessageBytes),
        MessageTimeout = connection.MessageTimeout,
        SlowConsumerTimeout = connection.SlowConsumerTimeout,
        CloseTimeout = connection.CloseTimeout,
    };

    public static NodeFigures ToFigures(LoopGroup loops, BusinessTls? tls, TimeProvider time) => new()
    {
        Time = time,
        ReaderWriters = () => loops.Count,
        Output = () => loops.HeldOutput,
        Input = () => loops.HeldInput,
        OutputLimit = loops.Settings.TotalOutputLimit,
        InputLimit = loops.Settings.TotalInputLimit,
        CertificateExpiry = tls is { All.Count: > 0 } ? () => tls.All.Min(each => each.Current.End) : null,
    };

    public static ReporterSettings ToReporter(NodeSettings settings) =>
        new(settings.Node, (int)settings.ClustersRole, settings.Report.Interval) { UrlsOf = PublicAddress.Of(settings) };

    public static GatewaySettings ToGateway(NodeSettings settings) => ToGateway(settings, new LiveSettings(settings));

    public static GatewaySettings ToGateway(NodeSettings settings, LiveSettings live) => new()
    {
        Live = live,
        Node = settings.Node,
        Host = settings.Host,
        ClusterHost = settings.ClustersHost,
        ClusterEndpoint = settings.ClustersSwitch ? ListenAddress.Endpoint(settings.ClustersBindAddress, settings.ClustersPort) : null,
        PortalEndpoints = settings.RunsWorker
            ? []
            : [.. settings.Ports.Select(port => ListenAddress.Endpoint(settings.BusinessBindAddress, port))],
        Managers = settings.ClustersSwitch ? settings.ClustersServer : [],
        Witnesses = settings.ClustersSwitch ? settings.ClustersWitness : [],
        IsWorker = settings.RunsWorker,
        IsManager = settings.RunsManager,
        OtherManager = settings.ClustersServer.Count > 0 ? settings.ClustersServer[0] : null,
        Listen = new ListenSettings { Backlog = settings.Connection.Backlog, KeepAlive = settings.Connection.KeepAlive },
        HandshakeTimeout = settings.Connection.HandshakeTimeout,
        MaxHandshakeBytes = settings.Connection.MaxHandshakeBytes,
        MaxHttpHeadBytes = settings.Connection.MaxHttpHeadBytes,
        MaxMessageBytes = settings.Connection.MaxMessageBytes,
        Compresses = settings.Connection.Compression,
        PingAfter = settings.Connection.PingAfter,
        IdleTimeout = settings.Connection.IdleTimeout,
        LinkTimeout = settings.Links.Timeout,
        RedialMin = settings.Links.RedialMin,
        RedialMax = settings.Links.RedialMax,
        CommandAnswerLimit = (settings.Manager.CommandTimeout * 2) + CommandAnswerMargin,
        Page = settings.RunsWorker ? WorkerPage.Of(settings.Worker) : null,
        CurrentOrigins = live.Derive(OriginsOf),
        Proxies = TrustedProxies.Of(settings.Security),
        Access = new AccessPolicy(() => live.Current.Security, settings.Compat.Peers),
        ClusterTls = settings.Security.Secret is null ? null : new TlsRole.Listener(OwnCertificate.Create(), TakesPlain: true),
        BusinessTls = new BusinessTls(settings.Tls),
        CshBBrainAllocationReplies = settings.Compat.AllocationReply == AllocationReply.CshBBrain,
    };

    /// <summary>A public port accepts every web origin unless origins are configured.</summary>
    private static OriginPolicy? OriginsOf(NodeSettings settings)
    {
        var isPublic = !IPAddress.IsLoopback(settings.BusinessBindAddress);
        return isPublic && settings.Security.AllowedOrigins is [PageOrigin.Opaque] ? null : new OriginPolicy(settings.Security.AllowedOrigins, isPublic);
    }

    public static PollEngine ToEngine(ConnectionEngine engine) => engine switch
    {
        ConnectionEngine.Epoll => PollEngine.Epoll,
        ConnectionEngine.Sockets => PollEngine.Sockets,
        _ => PollEngine.Auto,
    };

    /// <summary>Defaults to an eighth of the memory, and to at least twice the limit of one connection.</summary>
    private static int Total(int configured, long memory, int ofOne) =>
        configured > 0 ? configured : (int)Math.Clamp(memory / 8, Math.Max(MinTotal, Math.Min(2L * ofOne, int.MaxValue)), int.MaxValue);

    public static int ReaderWriters(NodeSettings settings) => settings.Worker.ReaderWriters > 0
        ? settings.Worker.ReaderWriters
        : Math.Min(settings.Worker.MaxReaderWriters, Math.Max(1, Environment.ProcessorCount / 2));

    public static int Threads(NodeSettings settings) => settings.Worker.Threads > 0
        ? settings.Worker.Threads
        : Math.Min(settings.Worker.MaxThreads, Math.Max(2, Environment.ProcessorCount));

    /// <summary>The limits on new connections; <see langword="null"/> if there are none.</summary>
    public static NewcomerLimits? ToNewcomers(ClientLimitSettings limits, LoopGroup loops, TimeProvider time) =>
        limits is { ConnectionsPerAddress: 0, NewConnectionsPerSecond: 0 }
            ? null
            : new NewcomerLimits(limits.ConnectionsPerAddress, limits.NewConnectionsPerSecond, time) { RollCall = new RollCall(loops, time) };

    /// <summary>The read rate limits per client; <see langword="null"/> if there are none.</summary>
    public static ReadLimits? ToReading(ClientLimitSettings limits, TimeProvider time)
    {
        return limits is { MessagesPerSecond: 0, BytesPerSecond: 0 }
            ? null
            : new ReadLimits(Of(limits.MessagesPerSecond), Of(limits.BytesPerSecond), time);

        RateLimit? Of(int perSecond) => perSecond == 0 ? null : new RateLimit(perSecond, limits.Burst, time.TimestampFrequency);
    }

    public static WorkerLimits ToLimits(WorkerSettings worker) => new(worker.MaxThreads, worker.MaxReaderWriters, worker.MaxPorts);
}
