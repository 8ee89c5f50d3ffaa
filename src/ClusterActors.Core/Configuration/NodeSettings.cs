using System.Net;
using Akka.Configuration;
using ClusterActors.Actors.Configuration;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Core.Configuration;

/// <summary>Section <c>clusterActors</c>: the settings of a node. The defaults are in <c>reference.hocon</c> only.</summary>
internal sealed record NodeSettings
{
    /// <summary>
    /// The node id, stable across restarts: 1-64 characters of <c>A-Z a-z 0-9 . _ : -</c>. Key <c>node</c>. The default is the
    /// machine name with <c>clustersPort</c>, or with the first client port if there is no cluster port. A node that has run
    /// before keeps the id of its folder in <see cref="DataDirectory"/>.
    /// </summary>
    public required string Node { get; init; }

    /// <summary>For a new node without the setting <c>node</c>, the ids in its data directory that may be its own.</summary>
    internal IReadOnlyList<string> DoubtfulNodes { get; init; } = [];

    /// <summary>The IP address or DNS name that is advertised to other nodes and to clients. Key <c>host</c>.</summary>
    public required string Host { get; init; }

    /// <summary>
    /// The address that is advertised to external clients: a host, <c>host:port</c> or a URL. If it is empty, they get
    /// <see cref="Host"/> and the port. Key <c>publicAddress</c>.
    /// </summary>
    public required string PublicAddress { get; init; }

    /// <summary>The addresses that the client ports listen on. Key <c>bind</c>.</summary>
    public required BindScope Bind { get; init; }

    /// <summary>The client ports; 0 is any free port. May be empty if commands open the ports. Key <c>port</c>.</summary>
    public required IReadOnlyList<int> Ports { get; init; }

    /// <summary>Whether this node belongs to a fleet; otherwise it is standalone. Key <c>clustersSwitch</c>, 0 or 1.</summary>
    public required bool ClustersSwitch { get; init; }

    /// <summary>The port for connections between nodes; 0 is any free port. Key <c>clustersPort</c>.</summary>
    public required int ClustersPort { get; init; }

    /// <summary>
    /// The IP address or DNS name advertised for <see cref="ClustersPort"/>. Key <c>clustersHost</c>; defaults to
    /// <see cref="Host"/>.
    /// </summary>
    public required string ClustersHost { get; init; }

    /// <summary>The node's role in the fleet. Key <c>clustersRole</c>.</summary>
    public required NodeRole ClustersRole { get; init; }

    /// <summary>The managers, which elect the leader. Key <c>clustersServer</c>.</summary>
    public required IReadOnlyList<HostAndPort> ClustersServer { get; init; }

    /// <summary>Workers that also vote, as in a fleet with two managers. Key <c>clustersWitness</c>.</summary>
    public required IReadOnlyList<HostAndPort> ClustersWitness { get; init; }

    /// <summary>Whether this node should join the fleet's Akka.Cluster. Key <c>akkaMember</c>, on or off.</summary>
    public required bool AkkaMember { get; init; }

    /// <summary>The Akka.Remote port; 0 is any free port. Key <c>akkaPort</c>.</summary>
    public required int AkkaPort { get; init; }

    /// <summary>
    /// The node stores all its files here, in a subdirectory named after <see cref="Node"/> that is created on demand.
    /// Key <c>dataDirectory</c>.
    /// </summary>
    public required string DataDirectory { get; init; }

    /// <summary>What a relative <c>dataDirectory</c> means when the node is started in another way. The node's data must not be there.</summary>
    internal IReadOnlyList<string> OtherDataDirectories { get; init; } = [];

    /// <summary>Whether the node must store nothing, because <see cref="DataDirectory"/> is a default that a deployment would replace.</summary>
    internal bool NeedsDataDirectory { get; init; }

    /// <summary>Section <c>report</c>.</summary>
    public required ReportSettings Report { get; init; }

    /// <summary>Section <c>worker</c>.</summary>
    public required WorkerSettings Worker { get; init; }

    /// <summary>Section <c>store</c>.</summary>
    public required StoreSettings Store { get; init; }

    /// <summary>Section <c>backup</c>.</summary>
    public required BackupSettings Backup { get; init; }

    /// <summary>Section <c>fleetStore</c>.</summary>
    internal FleetStoreSettings FleetStore
    {
        get => field ?? FleetStoreSettings.Default;
        init;
    }

    /// <summary>Section <c>postgreSql</c>.</summary>
    internal PostgreSqlSettings PostgreSql
    {
        get => field ?? PostgreSqlSettings.Default;
        init;
    }

    /// <summary>Section <c>allocation</c>.</summary>
    public required AllocationSettings Allocation { get; init; }

    /// <summary>Section <c>authority</c>.</summary>
    public required AuthorityLeaseSettings Authority { get; init; }

    /// <summary>Section <c>manager</c>.</summary>
    public required ManagerSettings Manager { get; init; }

    /// <summary>Section <c>connection</c>.</summary>
    public required ConnectionSettings Connection { get; init; }

    /// <summary>Section <c>links</c>.</summary>
    public required LinkSettings Links { get; init; }

    /// <summary>Section <c>security</c>.</summary>
    public required SecuritySettings Security { get; init; }

    /// <summary>Section <c>tls</c>.</summary>
    public required TlsSettings Tls { get; init; }

    /// <summary>Section <c>tokens</c>.</summary>
    public required TokenSettings Tokens { get; init; }

    /// <summary>Section <c>http</c>.</summary>
    public required HttpSettings Http { get; init; }

    /// <summary>Section <c>log</c>.</summary>
    public required LogSettings Log { get; init; }

    /// <summary>Section <c>compat</c>.</summary>
    public required CompatSettings Compat { get; init; }

    /// <summary>Settings that differ from their defaults, in the order of reference.hocon.</summary>
    public IReadOnlyList<ChangedSetting> Changed { get; init; } = [];

    /// <summary>Top-level variables that no substitution uses, each with its location.</summary>
    internal IReadOnlyList<string> Unused { get; init; } = [];

    /// <summary>The section <c>akka</c> inside a root, with the location of each value; null if there is none.</summary>
    internal Core.Configuration.Hocon.HoconSection? AkkaSection { get; init; }

    /// <summary>Why other nodes cannot reach the detected address; null if nothing is known against it.</summary>
    internal string? AddressWarning { get; init; }

    /// <summary>Reads the configuration again for a reload; <see langword="null"/> if it cannot be.</summary>
    internal ConfigurationSource? Source { get; init; }

    /// <summary>Whether this node serves clients: it has role 1 or 3, or is standalone.</summary>
    public bool RunsWorker => !ClustersSwitch || ClustersRole.HasFlag(NodeRole.Worker);

    /// <summary>Whether this node manages others: role 2 or 3 in a fleet.</summary>
    public bool RunsManager => ClustersSwitch && ClustersRole.HasFlag(NodeRole.Manager);

    /// <summary>The nodes that elect the leader, managers first.</summary>
    public IEnumerable<HostAndPort> Voters => ClustersServer.Concat(ClustersWitness);

    /// <summary>
    /// Whether this node runs Akka.Remote and Akka.Cluster. A fleet member does, unless <see cref="AkkaMember"/> is off or its
    /// advertised address is unreachable. In that case members would join it, lose it and remove each other from the cluster.
    /// </summary>
    public bool JoinsAkkaCluster => ClustersSwitch && AkkaMember && !IsAdvertisedButLoopbackOnly;

    /// <summary>
    /// The address that client ports bind to. By default it is loopback if <see cref="Host"/> is. Otherwise it is all IPv4 and
    /// IPv6 addresses, because <see cref="Host"/> may belong to a router or to the container's host.
    /// </summary>
    public IPAddress BusinessBindAddress => Bind switch
    {
        BindScope.Any => IPAddress.IPv6Any,
        BindScope.Auto when !IsLoopbackHost => IPAddress.IPv6Any,
        BindScope.Host when IPAddress.TryParse(Host, out var address) => address,
        _ => Loopback,
    };

    /// <summary>
    /// The address that the cluster port and Akka.Remote bind to (PROTOCOL.md section 6). It is loopback unless the node
    /// advertises
    /// a network address and requires authentication, or <see cref="SecuritySettings.Insecure"/> is on. Then it is all addresses.
    /// </summary>
    public IPAddress ClustersBindAddress =>
        Security.Insecure || (Security.AsksForProof && !IsLoopback(ClustersHost)) ? IPAddress.IPv6Any : Loopback;

    /// <summary>Whether the node advertises a network address although its cluster ports listen on loopback only.</summary>
    internal bool IsAdvertisedButLoopbackOnly => !IsLoopback(ClustersHost) && IPAddress.IsLoopback(ClustersBindAddress);

    internal bool IsLoopbackHost => IsLoopback(Host);

    private IPAddress Loopback => HostAndPort.IsIPv6(Host) ? IPAddress.IPv6Loopback : IPAddress.Loopback;

    internal static bool IsLoopback(string host) =>
        IPAddress.TryParse(host, out var ip) ? IPAddress.IsLoopback(ip) : host.Equals("localhost", StringComparison.OrdinalIgnoreCase);
}

/// <summary>A node's role in the fleet. The numbers are the values of <c>clustersRole</c>.</summary>
[Flags]
internal enum NodeRole
{
    /// <summary>No role. It cannot be configured.</summary>
    None = 0,

    /// <summary>1: a worker, which only serves clients.</summary>
    Worker = 1,

    /// <summary>2: a manager, which runs no handler.</summary>
    Manager = 2,

    /// <summary>3: both a manager and a worker.</summary>
    Both = Worker | Manager,
}

/// <summary>Section <c>allocation</c>: how a manager assigns clients to workers (PROTOCOL.md section 4, action 0).</summary>
internal sealed record AllocationSettings
{
    /// <summary>How long a connection slot stays reserved for a client, 1 s - 10 min. Key <c>leaseTime</c>.</summary>
    public required TimeSpan LeaseTime { get; init; }

    /// <summary>Whether the leader evens the load without a command. Key <c>rebalance</c>, off or slowly.</summary>
    internal bool RebalancesSlowly { get; init; }

    internal static AllocationSettings Read(SettingsReader reader) => reader.Complete(new AllocationSettings
    {
        LeaseTime = reader.Time("leaseTime", TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(10)),
        RebalancesSlowly = reader.Choice("rebalance", ("off", false), ("slowly", true)),
    });
}

/// <summary>Section <c>authority</c>: leader election.</summary>
internal sealed record AuthorityLeaseSettings
{
    /// <summary>
    /// How long the voters wait for a silent leader, 2 s - 5 min. Use the same value on every node. Key <c>lease</c>.
    /// </summary>
    public required TimeSpan Lease { get; init; }

    internal static AuthorityLeaseSettings Read(SettingsReader reader) => reader.Complete(new AuthorityLeaseSettings
    {
        Lease = reader.Time("lease", LeadershipLimits.MinLease, LeadershipLimits.MaxLease),
    });
}

/// <summary>Section <c>backup</c>: how workers replicate each other's data.</summary>
internal sealed record BackupSettings
{
    private const int MaxReplicas = 7;
    private const int MinKeep = 64 << 20;
    private const int MaxKeep = int.MaxValue;

    /// <summary>The number of replicas on other workers, 0 - 7. Key <c>copies</c>.</summary>
    public required int Copies { get; init; }

    /// <summary>Where a write must be stored before it is acknowledged. Key <c>acks</c>.</summary>
    public required AckLevel Acks { get; init; }

    /// <summary>
    /// Whether writes continue when too few replicas are available; otherwise they are rejected. Key <c>whenShort</c>.
    /// </summary>
    public required bool Degrades { get; init; }

    /// <summary>The most bytes of log retained for an offline replica, 64 MiB - 2 GiB. Key <c>keep</c>.</summary>
    public required int Keep { get; init; }

    /// <summary>How often replicas are compared, 1 min - 365 d; null: only on command. Key <c>scrubEvery</c>.</summary>
    public required TimeSpan? ScrubEvery { get; init; }

    /// <summary>
    /// How long a primary may be offline before failover, 10 s - 365 d; null: only on command. Key <c>adoptAfter</c>.
    /// </summary>
    public required TimeSpan? AdoptAfter { get; init; }

    /// <summary>Whether partitions get a second replica in a fleet of three workers, because <c>copies</c> is not set.</summary>
    internal bool Grows => IsCopiesUnset && Copies == 1 && Acks == AckLevel.One;

    /// <summary>Whether a write to a partition needs two disks in a fleet of three workers, because <c>whenShort</c> is not set.</summary>
    internal bool KeepsReplica => IsWhenShortUnset && Copies > 0 && Acks != AckLevel.Local;

    private bool IsCopiesUnset { get; init; }

    private bool IsWhenShortUnset { get; init; }

    internal static BackupSettings Read(SettingsReader reader) => reader.Complete(new BackupSettings
    {
        Copies = reader.Integer("copies", 0, MaxReplicas),
        Acks = reader.Choice("acks", ("local", AckLevel.Local), ("one", AckLevel.One), ("all", AckLevel.All)),
        Degrades = reader.Choice("whenShort", ("degrade", true), ("refuse", false)),
        IsCopiesUnset = reader.IsUnset("copies"),
        IsWhenShortUnset = reader.IsUnset("whenShort"),
        Keep = reader.Size("keep", MinKeep, MaxKeep),
        ScrubEvery = reader.TimeOrOff("scrubEvery", TimeSpan.FromMinutes(1), TimeSpan.FromDays(365)),
        AdoptAfter = reader.TimeOrOff("adoptAfter", TimeSpan.FromSeconds(10), TimeSpan.FromDays(365)),
    });
}

/// <summary>The addresses that the client ports listen on. Key <c>bind</c>.</summary>
internal enum BindScope
{
    /// <summary>Loopback if the advertised address is a loopback address; otherwise all addresses.</summary>
    Auto,

    /// <summary>Only this machine can connect.</summary>
    Loopback,

    /// <summary>
    /// All IPv4 and IPv6 addresses, regardless of the advertised one. Use it in a container with published ports.
    /// </summary>
    Any,

    /// <summary>Only the advertised address, which must be an IP address of this machine.</summary>
    Host,
}

/// <summary>Section <c>compat</c>: compatibility with CshBBrain servers and their clients (PROTOCOL.md section 5).</summary>
internal sealed record CompatSettings
{
    /// <summary>The format of an allocation reply. Key <c>allocationReply</c>.</summary>
    public required AllocationReply AllocationReply { get; init; }

    /// <summary>The assumed capacity of a CshBBrain server, which reports none, 1-1,000,000. Key <c>maxClientCount</c>.</summary>
    public required int MaxClientCount { get; init; }

    /// <summary>A CshBBrain server without a report for this long is late, 1 s - 1 h. Key <c>lateAfter</c>.</summary>
    public required TimeSpan LateAfter { get; init; }

    /// <summary>
    /// The networks of the fleet's CshBBrain servers, which may exchange reports and commands without authentication. Key
    /// <c>peers</c>.
    /// </summary>
    public required IReadOnlyList<IPNetwork> Peers { get; init; }

    internal static CompatSettings Read(SettingsReader reader) => reader.Complete(new CompatSettings
    {
        AllocationReply = reader.Choice(
            "allocationReply", ("parameters", AllocationReply.Parameters), ("cshbbrain", AllocationReply.CshBBrain)),
        MaxClientCount = reader.Integer("maxClientCount", 1, 1_000_000),
        LateAfter = reader.Time("lateAfter", TimeSpan.FromSeconds(1), TimeSpan.FromHours(1)),
        Peers = reader.List<IPNetwork>("peers", "a list of addresses and networks, such as 10.0.0.7 or 10.0.0.0/24", SettingParsers.Network),
    });
}

/// <summary>Section <c>log</c>: how a node writes its log.</summary>
internal sealed record LogSettings
{
    /// <summary>Whether each line is a JSON object, for programs that collect logs. Key <c>format</c>, text or json.</summary>
    public required bool IsJson { get; init; }

    internal static LogSettings Read(SettingsReader reader) => reader.Complete(new LogSettings
    {
        IsJson = reader.Choice("format", ("text", false), ("json", true)),
    });
}

/// <summary>Section <c>manager</c>: a manager's registry of nodes.</summary>
internal sealed record ManagerSettings
{
    /// <summary>How long a node may be unreachable before it is marked as gone, 1 s - 1 d. Key <c>forgetAfter</c>.</summary>
    public required TimeSpan ForgetAfter { get; init; }

    /// <summary>A server that is gone stays listed for this long, 0 s - 7 d. Key <c>keepGone</c>.</summary>
    public required TimeSpan KeepGone { get; init; }

    /// <summary>The maximum number of nodes in the registry, 1-1,000,000. Key <c>maxServers</c>.</summary>
    public required int MaxServers { get; init; }

    /// <summary>How long a worker may take to answer a command, 100 ms - 1 min. Key <c>commandTimeout</c>.</summary>
    public required TimeSpan CommandTimeout { get; init; }

    internal static ManagerSettings Read(SettingsReader reader) => reader.Complete(new ManagerSettings
    {
        ForgetAfter = reader.Time("forgetAfter", TimeSpan.FromSeconds(1), TimeSpan.FromDays(1)),
        KeepGone = reader.Time("keepGone", TimeSpan.Zero, TimeSpan.FromDays(7)),
        MaxServers = reader.Integer("maxServers", 1, 1_000_000),
        CommandTimeout = reader.Time("commandTimeout", TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(1)),
    });
}

/// <summary>Section <c>report</c>: a worker's reports to its managers (PROTOCOL.md section 4, action 1).</summary>
internal sealed record ReportSettings
{
    /// <summary>Time between two reports to every manager, 100 ms - 1 h. Key <c>interval</c>.</summary>
    public required TimeSpan Interval { get; init; }

    internal static ReportSettings Read(SettingsReader reader) => reader.Complete(new ReportSettings
    {
        Interval = reader.Time("interval", TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1)),
    });
}

/// <summary>Section <c>store</c>: a worker's local store.</summary>
internal sealed record StoreSettings
{
    private const int MinSegment = 1 << 20;
    private const int MaxBytes = 1 << 30;
    private const int MinMemory = 8 << 20;

    /// <summary>The size of each log file in bytes, 1 MiB - 1 GiB. Key <c>segmentSize</c>.</summary>
    public required int SegmentSize { get; init; }

    /// <summary>Bytes of memory for recently used entries, 8 MiB - 1 GiB. Key <c>memory</c>.</summary>
    public required int Memory { get; init; }

    /// <summary>Free disk space in bytes below which puts are rejected, 0 - 1 GiB. Key <c>reserve</c>.</summary>
    public required int Reserve { get; init; }

    /// <summary>How long a disk operation may take before the worker stops getting clients, 3 s - 1 h; null: no limit. Key <c>stallTimeout</c>.</summary>
    public TimeSpan? StallTimeout { get; init; }

    internal static StoreSettings Read(SettingsReader reader) => reader.Complete(new StoreSettings
    {
        SegmentSize = reader.Size("segmentSize", MinSegment, MaxBytes),
        Memory = reader.MemorySize("memory", MinMemory, MaxBytes),
        Reserve = reader.Size("reserve", 0, MaxBytes),
        StallTimeout = reader.TimeOrOff("stallTimeout", TimeSpan.FromSeconds(3), TimeSpan.FromHours(1)),
    });
}
