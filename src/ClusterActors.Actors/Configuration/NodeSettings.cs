using System.Net;
using Akka.Configuration;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Actors.Configuration;

/// <summary>
/// Section <c>clusterActors</c>: what a node is. Defaults are in <c>reference.hocon</c> only.
/// </summary>
public sealed record NodeSettings
{
    /// <summary>
    /// Id of this server, stable across restarts, 1-64 characters of <c>A-Z a-z 0-9 . _ : -</c>. Key <c>node</c>; empty there
    /// makes it the machine's name and <c>clustersPort</c>, or the first business port where there is no cluster port.
    /// </summary>
    public required string Node { get; init; }

    /// <summary>
    /// The id that version 0.5 would have given this server, where that is another one than <see cref="Node"/> and there is no directory of either; otherwise null.
    /// </summary>
    internal string? FormerNode { get; init; }

    /// <summary>IP address or DNS name other servers and clients are told. Key <c>host</c>.</summary>
    public required string Host { get; init; }

    /// <summary>
    /// What clients from outside are told about the business ports, where that is another address than <see cref="Host"/> and the port: a host, <c>host:port</c> or a
    /// URL. Key <c>publicAddress</c>; empty: nothing else.
    /// </summary>
    public required string PublicAddress { get; init; }

    /// <summary>Which addresses the business ports are open on. Key <c>bind</c>.</summary>
    public required BindScope Bind { get; init; }

    /// <summary>Business ports, 0 = any free one; none on a server that opens its ports by command. Key <c>port</c>.</summary>
    public required IReadOnlyList<int> Ports { get; init; }

    /// <summary>Whether this server belongs to a fleet; otherwise it is a lone business server. Key <c>clustersSwitch</c>, 0 or 1.</summary>
    public required bool ClustersSwitch { get; init; }

    /// <summary>Port on which servers talk to each other, 0 = any free one. Key <c>clustersPort</c>.</summary>
    public required int ClustersPort { get; init; }

    /// <summary>
    /// IP address or DNS name that other servers are told for <see cref="ClustersPort"/>. Key <c>clustersHost</c>; empty there makes it <see cref="Host"/>.
    /// </summary>
    public required string ClustersHost { get; init; }

    /// <summary>What this server does in its fleet. Key <c>clustersRole</c>.</summary>
    public required NodeRole ClustersRole { get; init; }

    /// <summary>The managers, which vote on who of them may command. Key <c>clustersServer</c>.</summary>
    public required IReadOnlyList<HostAndPort> ClustersServer { get; init; }

    /// <summary>Workers that vote too, for a fleet of two managers. Key <c>clustersWitness</c>.</summary>
    public required IReadOnlyList<HostAndPort> ClustersWitness { get; init; }

    /// <summary>Whether this server is to be a member of the fleet's Akka.Cluster. Key <c>akkaMember</c>, on or off.</summary>
    public required bool AkkaMember { get; init; }

    /// <summary>Port of Akka.Remote, 0 = any free one. Key <c>akkaPort</c>.</summary>
    public required int AkkaPort { get; init; }

    /// <summary>
    /// Where everything is kept that this server keeps, in a directory named after <see cref="Node"/>; created when it is needed. Relative
    /// to the directory the program is started in. Key <c>dataDirectory</c>.
    /// </summary>
    public required string DataDirectory { get; init; }

    /// <summary>Section <c>report</c>.</summary>
    public required ReportSettings Report { get; init; }

    /// <summary>Section <c>worker</c>.</summary>
    public required WorkerSettings Worker { get; init; }

    /// <summary>What it keeps for its clients.</summary>
    public required StoreSettings Store { get; init; }

    /// <summary>How workers back up each other's data. Section <c>backup</c>.</summary>
    public required BackupSettings Backup { get; init; }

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

    /// <summary>How clients are encrypted. Section <c>tls</c>.</summary>
    public required TlsSettings Tls { get; init; }

    /// <summary>Section <c>tokens</c>.</summary>
    public required TokenSettings Tokens { get; init; }

    /// <summary>The port for people and for monitoring. Section <c>http</c>.</summary>
    public required HttpSettings Http { get; init; }

    /// <summary>Section <c>log</c>.</summary>
    public required LogSettings Log { get; init; }

    /// <summary>Section <c>compat</c>.</summary>
    public required CompatSettings Compat { get; init; }

    /// <summary>Settings that differ from their defaults, in the order of reference.hocon.</summary>
    public IReadOnlyList<ChangedSetting> Changed { get; init; } = [];

    /// <summary>Names beside the sections of the configuration that no substitution refers to, each with its place.</summary>
    internal IReadOnlyList<string> Unused { get; init; } = [];

    /// <summary>Whether this node does business work: role 1 or 3, or a lone server.</summary>
    public bool RunsWorker => !ClustersSwitch || ClustersRole.HasFlag(NodeRole.Worker);

    /// <summary>Whether this node manages others: role 2 or 3 in a fleet.</summary>
    public bool RunsManager => ClustersSwitch && ClustersRole.HasFlag(NodeRole.Manager);

    /// <summary>Everyone who votes on who may command, managers first.</summary>
    public IEnumerable<HostAndPort> Voters => ClustersServer.Concat(ClustersWitness);

    /// <summary>
    /// Whether this node runs Akka.Remote and Akka.Cluster: in a fleet, unless <see cref="AkkaMember"/> is off. Nor does one whose port
    /// nobody can reach where others are told that it is: they would join it, miss it, and put each other out.
    /// </summary>
    public bool JoinsAkkaCluster => ClustersSwitch && AkkaMember && !IsOutOfReach;

    /// <summary>
    /// Address the business ports are bound to: loopback while clients are told a loopback address, else every address of
    /// the machine, IPv4 and IPv6, since <see cref="Host"/> may be one that only a router or the container's host has.
    /// </summary>
    public IPAddress BusinessBindAddress =>
        Bind == BindScope.Any || (Bind == BindScope.Auto && !IsLoopbackHost) ? IPAddress.IPv6Any : Loopback;

    /// <summary>
    /// Address the cluster port and the port of Akka.Remote are bound to: every address of the machine, IPv4 and IPv6, where others are told an address of the
    /// network and must prove who they are, or where <see cref="SecuritySettings.Insecure"/> says that this is meant without; else loopback (PROTOCOL.md section 6).
    /// </summary>
    public IPAddress ClustersBindAddress =>
        Security.Insecure || (Security.AsksForProof && !IsLoopback(ClustersHost)) ? IPAddress.IPv6Any : Loopback;

    /// <summary>Whether other servers are told an address of the network while the ports for them are open on loopback only.</summary>
    internal bool IsOutOfReach => !IsLoopback(ClustersHost) && IPAddress.IsLoopback(ClustersBindAddress);

    internal bool IsLoopbackHost => IsLoopback(Host);

    private IPAddress Loopback => HostAndPort.IsIPv6(Host) ? IPAddress.IPv6Loopback : IPAddress.Loopback;

    private static bool IsLoopback(string host) =>
        IPAddress.TryParse(host, out var ip) ? IPAddress.IsLoopback(ip) : host.Equals("localhost", StringComparison.OrdinalIgnoreCase);

    /// <summary>Reads the settings of a configuration that lies over reference.hocon.</summary>
    /// <param name="config">Sections <c>clusterActors</c> and <c>akka</c>; any other is refused.</param>
    /// <param name="source">What to call the configuration in mistakes, such as its file name.</param>
    /// <exception cref="ConfigurationException">There are mistakes; all of them are in it.</exception>
    public static NodeSettings Create(Config config, string source)
    {
        ArgumentNullException.ThrowIfNull(config);
        return ConfigurationLoader.Read(config, source);
    }
}

/// <summary>What a node does in its fleet: <c>clustersRole</c>, with the numbers of the requirements.</summary>
[Flags]
public enum NodeRole
{
    /// <summary>Not a role; no configuration gives it.</summary>
    None = 0,

    /// <summary>1: an ordinary server, which does business work only.</summary>
    Worker = 1,

    /// <summary>2: a managing server, which does no business work.</summary>
    Manager = 2,

    /// <summary>3: a managing server that does business work too.</summary>
    Both = Worker | Manager,
}

/// <summary>Section <c>allocation</c>: how a manager gives servers to clients (PROTOCOL.md section 4, action 0).</summary>
public sealed record AllocationSettings
{
    /// <summary>Time a client has to come to its server before its place is free again, 1 s - 10 min. Key <c>leaseTime</c>.</summary>
    public required TimeSpan LeaseTime { get; init; }

    internal static AllocationSettings Read(SettingsReader reader) => reader.Complete(new AllocationSettings
    {
        LeaseTime = reader.Time("leaseTime", TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(10)),
    });
}

/// <summary>Section <c>authority</c>: how long management authority is held without word of its holder.</summary>
public sealed record AuthorityLeaseSettings
{
    /// <summary>The lease, 2 s - 5 min; the same on every server of a fleet. Key <c>lease</c>.</summary>
    public required TimeSpan Lease { get; init; }

    internal static AuthorityLeaseSettings Read(SettingsReader reader) => reader.Complete(new AuthorityLeaseSettings
    {
        Lease = reader.Time("lease", LeadershipLimits.MinLease, LeadershipLimits.MaxLease),
    });
}

/// <summary>Section <c>backup</c>: how workers back up each other's data.</summary>
public sealed record BackupSettings
{
    private const int MostCopies = 7;
    private const int MinKeep = 64 << 20;
    private const int MaxKeep = int.MaxValue;

    /// <summary>Copies on other workers, 0 - 7. Key <c>copies</c>.</summary>
    public required int Copies { get; init; }

    /// <summary>Where a write must be before it is acknowledged. Key <c>acks</c>.</summary>
    public required AckLevel Acks { get; init; }

    /// <summary>Whether fewer copies are made do with where there are too few; otherwise writes are refused. Key <c>whenShort</c>.</summary>
    public required bool Degrades { get; init; }

    /// <summary>Bytes of log that are kept at most for a copy that is away, 64 MiB - 2 GiB. Key <c>keep</c>.</summary>
    public required int Keep { get; init; }

    /// <summary>Time between two comparisons of the data with its copies, 1 min - 365 d; null: only on command. Key <c>scrubEvery</c>.</summary>
    public required TimeSpan? ScrubEvery { get; init; }

    /// <summary>Time after which the data of a worker that stays away is adopted by one that has a copy, 10 s - 365 d; null: only on command. Key <c>adoptAfter</c>.</summary>
    public required TimeSpan? AdoptAfter { get; init; }

    internal static BackupSettings Read(SettingsReader reader) => reader.Complete(new BackupSettings
    {
        Copies = reader.Integer("copies", 0, MostCopies),
        Acks = reader.Choice("acks", ("local", AckLevel.Local), ("one", AckLevel.One), ("all", AckLevel.All)),
        Degrades = reader.Choice("whenShort", ("degrade", true), ("refuse", false)),
        Keep = reader.Size("keep", MinKeep, MaxKeep),
        ScrubEvery = reader.TimeOrOff("scrubEvery", TimeSpan.FromMinutes(1), TimeSpan.FromDays(365)),
        AdoptAfter = reader.TimeOrOff("adoptAfter", TimeSpan.FromSeconds(10), TimeSpan.FromDays(365)),
    });
}

/// <summary>Which addresses of the machine the business ports are open on: key <c>bind</c>.</summary>
public enum BindScope
{
    /// <summary>Loopback while clients are told a loopback address, else every address.</summary>
    Auto,

    /// <summary>Only this machine can connect.</summary>
    Loopback,

    /// <summary>Every address, IPv4 and IPv6, whatever clients are told: for a container whose ports are published.</summary>
    Any,
}

/// <summary>Section <c>compat</c>: life with existing CshBBrain servers and their clients (PROTOCOL.md section 5).</summary>
public sealed record CompatSettings
{
    /// <summary>How an allocation is answered. Key <c>allocationReply</c>.</summary>
    public required AllocationReply AllocationReply { get; init; }

    /// <summary>Clients that a CshBBrain server, which does not report it, is taken to serve at most, 1-1,000,000. Key <c>maxClientCount</c>.</summary>
    public required int MaxClientCount { get; init; }

    /// <summary>A CshBBrain server without a report for this long is late, 1 s - 1 h. Key <c>lateAfter</c>.</summary>
    public required TimeSpan LateAfter { get; init; }

    /// <summary>
    /// Where CshBBrain servers are that belong to the fleet, which cannot prove it: they may report and be commanded, and be reported to. Key <c>peers</c>.
    /// </summary>
    public required IReadOnlyList<IPNetwork> Peers { get; init; }

    internal static CompatSettings Read(SettingsReader reader) => reader.Complete(new CompatSettings
    {
        AllocationReply = reader.Choice(
            "allocationReply", ("parameters", AllocationReply.Parameters), ("cshbbrain", AllocationReply.CshBBrain)),
        MaxClientCount = reader.Integer("maxClientCount", 1, 1_000_000),
        LateAfter = reader.Time("lateAfter", TimeSpan.FromSeconds(1), TimeSpan.FromHours(1)),
        Peers = reader.List<IPNetwork>("peers", "a list of addresses and networks, as 10.0.0.7 or 10.0.0.0/24", SettingParsers.Network),
    });
}

/// <summary>Section <c>log</c>: how a node writes its log.</summary>
public sealed record LogSettings
{
    /// <summary>Whether each line is a JSON object, for programs that collect logs. Key <c>format</c>, text or json.</summary>
    public required bool IsJson { get; init; }

    internal static LogSettings Read(SettingsReader reader) => reader.Complete(new LogSettings
    {
        IsJson = reader.Choice("format", ("text", false), ("json", true)),
    });
}

/// <summary>Section <c>manager</c>: what a manager keeps about its servers.</summary>
public sealed record ManagerSettings
{
    /// <summary>A server that is unreachable for this long is gone, 1 s - 1 d. Key <c>forgetAfter</c>.</summary>
    public required TimeSpan ForgetAfter { get; init; }

    /// <summary>A server that is gone stays listed for this long, 0 s - 7 d. Key <c>keepGone</c>.</summary>
    public required TimeSpan KeepGone { get; init; }

    /// <summary>Servers the registry holds at most, 1-1,000,000. Key <c>maxServers</c>.</summary>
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

/// <summary>Section <c>report</c>: what a worker tells its managers (PROTOCOL.md section 4, action 1).</summary>
public sealed record ReportSettings
{
    /// <summary>Time between two reports to every manager, 100 ms - 1 h. Key <c>interval</c>.</summary>
    public required TimeSpan Interval { get; init; }

    internal static ReportSettings Read(SettingsReader reader) => reader.Complete(new ReportSettings
    {
        Interval = reader.Time("interval", TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1)),
    });
}

/// <summary>Section <c>store</c>: what a worker keeps for its clients.</summary>
public sealed record StoreSettings
{
    private const int MinSegment = 1 << 20;
    private const int Most = 1 << 30;
    private const int MinMemory = 8 << 20;

    /// <summary>Bytes of each file of the log, 1 MiB - 1 GiB. Key <c>segmentSize</c>.</summary>
    public required int SegmentSize { get; init; }

    /// <summary>Bytes of memory for entries that were read or written lately, 8 MiB - 1 GiB. Key <c>memory</c>.</summary>
    public required int Memory { get; init; }

    /// <summary>Free bytes on the disk below which no write is taken, 0 - 1 GiB. Key <c>reserve</c>.</summary>
    public required int Reserve { get; init; }

    /// <summary>How long a disk operation may take before the worker stops getting clients, 3 s - 1 h; null: no limit. Key <c>stallTimeout</c>.</summary>
    public TimeSpan? StallTimeout { get; init; }

    internal static StoreSettings Read(SettingsReader reader) => reader.Complete(new StoreSettings
    {
        SegmentSize = reader.Size("segmentSize", MinSegment, Most),
        Memory = reader.Size("memory", MinMemory, Most),
        Reserve = reader.Size("reserve", 0, Most),
        StallTimeout = reader.TimeOrOff("stallTimeout", TimeSpan.FromSeconds(3), TimeSpan.FromHours(1)),
    });
}
