using System.Collections.Immutable;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Registry;

/// <summary>A registered server: its latest report, its link and its leases. Times are on the manager's clock.</summary>
internal sealed record ServerEntry
{
    /// <summary>Node id: from the report, or address and port for a server that reports none.</summary>
    public required string Node { get; init; }

    /// <summary>The server's own part of the rendezvous score.</summary>
    public required ulong Hash { get; init; }

    /// <summary>The link of the latest report, and its peer.</summary>
    public required LinkedServer Server { get; init; }

    public required ServerReport Report { get; init; }

    public required TimeSpan ReportedAt { get; init; }

    public Presence Presence { get; init; } = Presence.Linked;

    public Membership Membership { get; init; } = Membership.None;

    /// <summary>When the current unbroken series of on-time reports began.</summary>
    public TimeSpan OnTimeSince { get; init; }

    /// <summary>When the link was lost or the server left. Meaningless while it is linked.</summary>
    public TimeSpan DisconnectedSince { get; init; }

    /// <summary>Why the link closed. Empty while it is linked.</summary>
    public string DisconnectReason { get; init; } = "";

    /// <summary>Tokens given out for this server, neither claimed nor expired.</summary>
    public ImmutableHashSet<string> Leases { get; init; } = [];

    /// <summary>Consecutive unclaimed leases while other workers were reached. A new client resets it.</summary>
    public int Unclaimed { get; init; }

    /// <summary>When the first of the unclaimed leases since the last new client was granted, or null.</summary>
    public TimeSpan? UnclaimedSince { get; init; }

    /// <summary>The number of allocations so far, used to rotate through the ports.</summary>
    public int Rotation { get; init; }

    /// <summary>The result of <see cref="Judge"/> when the entry was last stored.</summary>
    public Eligibility Eligibility { get; init; }

    /// <summary>Another server that reports under this node id; null when there is none.</summary>
    public DuplicateServer? DuplicateServer { get; init; }

    /// <summary>When it was last logged that two live links report this node id.</summary>
    public TimeSpan? ContestLoggedAt { get; init; }

    /// <summary>Whether clients do not seem to reach it.</summary>
    public bool IsSuspect => Unclaimed >= ClaimWatch.SuspectThreshold;

    /// <summary>Its <see cref="ServerRole"/>. A server that reports no role is a worker.</summary>
    public int Role => Report.Role ?? ServerRole.Worker;

    /// <summary>Connected clients plus reserved slots.</summary>
    public int UsedSlots => Math.Max(0, Report.ClientCount) + Leases.Count;

    public int Capacity(ManagerSettings settings) =>
        Math.Max(0, Report.MaxClientCount ?? settings.CshBBrainMaxClientCount);

    /// <summary>The used share of the capacity. 1 or more means full.</summary>
    public double Load(ManagerSettings settings) =>
        Capacity(settings) is > 0 and var capacity ? (double)UsedSlots / capacity : 1;

    /// <summary>The port for the next client, or 0 if none is open.</summary>
    public int NextPort =>
        Report.Ports.Count > 0 ? Report.Ports[Rotation % Report.Ports.Count] : Report.Port;

    /// <summary>Whether clients can reach one of its ports over TLS.</summary>
    public bool IsSecure => Report.Urls.Any(ClientUrl.IsEncrypted);

    /// <summary>Returns the port for the next client and its public URL, if it has one.</summary>
    /// <param name="isSecure">Whether TLS is required. If so, the server must have a TLS port.</param>
    public (int Port, string? Url) NextEndpoint(bool isSecure)
    {
        if (Report.Urls.Count == 0 || Report.Urls.Count != Report.Ports.Count)
            return (NextPort, null);
        var endpoints = Report.Ports.Zip(Report.Urls).Where(endpoint => !isSecure || ClientUrl.IsEncrypted(endpoint.Second)).ToArray();
        return endpoints[Rotation % endpoints.Length];
    }

    /// <summary>Age of the newest report.</summary>
    public TimeSpan Silence(TimeSpan now) => now - ReportedAt;

    /// <summary>Returns when the server became gone, or when it will if it does not return.</summary>
    public TimeSpan GoneSince(ManagerSettings settings) =>
        Presence == Presence.Left ? DisconnectedSince : DisconnectedSince + settings.ForgetAfter;

    /// <summary>
    /// Returns whether Akka.Cluster's "unreachable" overrides the open link. The link to a partitioned machine stays open
    /// for a while,
    /// and a last report may still arrive. But if reports stay on time for the whole late threshold, the server works and
    /// only its
    /// Akka.Remote port is unreachable, so it keeps getting clients.
    /// </summary>
    public bool IsDoubted(ManagerSettings settings)
    {
        if (Membership.State != MemberState.Unreachable)
            return false;
        var since = OnTimeSince > Membership.Since ? OnTimeSince : Membership.Since;
        return ReportedAt - since <= settings.LateAfter(Server.Kind);
    }

    /// <summary>Whether it would have room for a client if it did not report that it is draining.</summary>
    public bool HasCapacityDespiteDraining(ManagerSettings settings, TimeSpan now) =>
        (this with { Report = Report with { Draining = false } }).Judge(settings, now) is Eligibility.Eligible or Eligibility.Suspect;

    /// <summary>Whether the server can be allocated to at <paramref name="now"/>, and otherwise why not.</summary>
    public Eligibility Judge(ManagerSettings settings, TimeSpan now) => Presence switch
    {
        Presence.Left => Eligibility.Gone,
        Presence.Lost => now - DisconnectedSince > settings.ForgetAfter ? Eligibility.Gone : Eligibility.Unreachable,
        _ when IsDoubted(settings) => Eligibility.Unreachable,
        _ when Silence(now) > settings.LateAfter(Server.Kind) => Eligibility.Late,
        _ when Report is { Draining: true, Starting: true } => Eligibility.Starting,
        _ when Report is { Draining: true, NotReady: true } => Eligibility.NotReady,
        _ when Report.Draining => Eligibility.Draining,
        _ when Role == ServerRole.Manager => Eligibility.ManagerOnly,
        _ when NextPort == 0 => Eligibility.NoPort,
        _ when UsedSlots >= Capacity(settings) => Eligibility.Full,
        _ when IsSuspect => Eligibility.Suspect,
        _ => Eligibility.Eligible,
    };
}
