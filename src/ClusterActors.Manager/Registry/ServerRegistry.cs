using System.Buffers.Text;
using System.Collections.Immutable;
using System.Security.Cryptography;
using ClusterActors.Core;
using ClusterActors.Gateway;
using ClusterActors.Protocol;
using static ClusterActors.Manager.Registry.ManagerEvents;

namespace ClusterActors.Manager.Registry;

/// <summary>
/// The servers by node id, with indexes for node by link, eligible and doubtful workers, and counts per standing. Immutable;
/// every change is O(log n).
/// </summary>
internal sealed record ServerRegistry
{
    public static readonly ServerRegistry Empty = new();

    private ImmutableDictionary<string, ServerEntry> Entries { get; init; } =
        ImmutableDictionary.Create<string, ServerEntry>(StringComparer.Ordinal);

    private ImmutableDictionary<LinkId, string> NodesByLink { get; init; } = ImmutableDictionary<LinkId, string>.Empty;

    private ImmutableArray<int> Counts { get; init; } = [.. new int[Enum.GetValues<Eligibility>().Length]];

    /// <summary>The workers that were eligible at their last evaluation.</summary>
    public EligibleWorkers Eligible { get; private init; } = EligibleWorkers.Empty;

    /// <summary>The workers with room that clients do not seem to reach.</summary>
    public EligibleWorkers SuspectWorkers { get; private init; } = EligibleWorkers.Empty;

    /// <summary>The number of workers that are moving their clients.</summary>
    public int MovingCount { get; private init; }

    /// <summary>The number of servers, including gone ones.</summary>
    public int Count => Entries.Count;

    /// <summary>Every server, in no particular order.</summary>
    public IEnumerable<ServerEntry> Servers => Entries.Values;

    public ServerEntry? Find(string node) => Entries.GetValueOrDefault(node);

    /// <summary>The node id that a live link reported last, or null when it has not reported.</summary>
    public string? NodeOf(LinkId link) => NodesByLink.GetValueOrDefault(link);

    /// <summary>Counts the servers that had this standing at their last evaluation.</summary>
    public int CountOf(Eligibility standing) => Counts[(int)standing];

    /// <summary>Adds or replaces an entry.</summary>
    public ServerRegistry Put(ServerEntry entry)
    {
        var old = Find(entry.Node);
        var before = old?.Eligibility;
        var next = this with { Entries = Entries.SetItem(entry.Node, entry), MovingCount = MovingCount - Moves(old) + Moves(entry) };
        if (before == entry.Eligibility)
            return next;
        return next with
        {
            Counts = Move(Counts, before, entry.Eligibility),
            Eligible = entry.Eligibility == Eligibility.Eligible
                ? Eligible.Add(entry.Node, entry.Hash)
                : Eligible.Remove(entry.Node),
            SuspectWorkers = entry.Eligibility == Eligibility.Suspect
                ? SuspectWorkers.Add(entry.Node, entry.Hash)
                : SuspectWorkers.Remove(entry.Node),
        };
    }

    /// <summary>Removes a server. A report on a live link can add it again.</summary>
    public ServerRegistry Remove(ServerEntry entry) => this with
    {
        Entries = Entries.Remove(entry.Node),
        MovingCount = MovingCount - Moves(Find(entry.Node)),
        Counts = Move(Counts, Find(entry.Node)?.Eligibility, null),
        Eligible = Eligible.Remove(entry.Node),
        SuspectWorkers = SuspectWorkers.Remove(entry.Node),
    };

    /// <summary>Records the node id that a live link reported last.</summary>
    public ServerRegistry Bind(LinkId link, string node) =>
        NodeOf(link) == node ? this : this with { NodesByLink = NodesByLink.SetItem(link, node) };

    /// <summary>Removes a closed link.</summary>
    public ServerRegistry Unbind(LinkId link) => this with { NodesByLink = NodesByLink.Remove(link) };

    private static int Moves(ServerEntry? entry) => entry is { Presence: Presence.Linked, Report.Moving: > 0 } ? 1 : 0;

    private static ImmutableArray<int> Move(ImmutableArray<int> counts, Eligibility? less, Eligibility? more)
    {
        var next = counts.ToArray();
        if (less is { } from)
            next[(int)from]--;
        if (more is { } to)
            next[(int)to]++;
        return [.. next];
    }
}

/// <summary>A connection slot on a worker, reserved until <paramref name="ExpiresAt"/> on the manager's clock.</summary>
internal readonly record struct Lease(string Token, string Node, TimeSpan ExpiresAt)
{
    private const int TokenBytes = 16;

    /// <summary>
    /// Creates an unguessable token: 128 random bits in unpadded base64url (RFC 4648 section 5), 22 characters.
    /// </summary>
    public static string NewToken()
    {
        Span<byte> bits = stackalloc byte[TokenBytes];
        RandomNumberGenerator.Fill(bits);
        return Base64Url.EncodeToString(bits);
    }

    /// <summary>Creates a token that tells the worker not to move its client in a rebalance.</summary>
    public static string NewPinnedToken() => LeaseToken.PinnedPrefix + NewToken();
}

/// <summary>The state of a server's link.</summary>
internal enum Presence
{
    /// <summary>Its link is open.</summary>
    Linked,

    /// <summary>Its link closed unexpectedly.</summary>
    Lost,

    /// <summary>It left gracefully, or was unreachable for too long.</summary>
    Left,
}

/// <summary>A worker and the cached <see cref="Rendezvous.Hash"/> of its node id.</summary>
internal readonly record struct ServerHash(string Node, ulong Hash);

/// <summary>What the gateway knows about the peer of a link, apart from its reports.</summary>
/// <param name="Link">The link on which the server reports.</param>
/// <param name="Kind">The kind of server, which determines how long it may be silent before it is late.</param>
/// <param name="Ip">The address that is advertised to other servers and clients.</param>
/// <param name="ClustersPort">Its cluster port, or 0 if it sent none (PROTOCOL.md section 5).</param>
internal sealed record LinkedServer(LinkId Link, PeerKind Kind, string Ip, int ClustersPort);

/// <summary>
/// A second server that reports under a registered node id. <paramref name="Run"/> is null if it sends no run id.
/// </summary>
internal sealed record DuplicateServer(LinkedServer Server, string? Run, TimeSpan Since, TimeSpan SeenAt)
{
    /// <summary>When the duplicate was last logged. Null until both servers are known to be alive.</summary>
    public TimeSpan? LoggedAt { get; init; }

    /// <summary>When the first server was last warned.</summary>
    public TimeSpan? WarnedAt { get; init; }
}

/// <summary>
/// Distinguishes two servers that share a node id. Reports carry a run id, which is unique to each start of a server, even if it
/// dials a manager at two addresses. A different run id therefore means a restart or a duplicate. If the first server
/// reports again
/// after the second appeared, both are alive: the first keeps its entry, and the second's reports are ignored. Otherwise the
/// second
/// takes over as soon as the first is late.
/// </summary>
/// <remarks>
/// The second server's link stays open. It may be the older server, paused while it was replaced, and it must learn over
/// that link that it is no longer the primary.
/// </remarks>
internal static class DuplicateServers
{
    private static readonly TimeSpan RememberFor = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Handles a report from a duplicate. Returns null if it comes from the registered server, or that one is late or gone.
    /// </summary>
    public static (ManagerState State, IReportReceipt Receipt)? Judge(ManagerState state, ServerEntry? known, ServerReported message, TimeSpan now)
    {
        if (known is not { Presence: Presence.Linked }
            || known.Server.Link == message.Server.Link
            || known.Report.Run == message.Report.Run
            || message.Report.Run == state.Settings.Run
            || known.Silence(now) > state.Settings.LateAfter(known.Server.Kind))
            return null;

        var namesake = known.DuplicateServer is { } seen && seen.Run == message.Report.Run && IsFresh(seen, now)
            ? seen with { Server = message.Server, SeenAt = now }
            : new DuplicateServer(message.Server, message.Report.Run, now, now);
        if (known.ReportedAt <= namesake.Since)
            return (state.Put(known with { DuplicateServer = namesake }, now), new ReportTaken(message.Server.Link));

        if (namesake.LoggedAt is { } loggedAt && now - loggedAt < ReportIntake.WarningInterval)
            return (state.Put(known with { DuplicateServer = namesake }, now), new ReportTaken(message.Server.Link) { IsSecond = true });
        return (
            state.Put(known with { DuplicateServer = namesake with { LoggedAt = now } }, now)
                .Note(new ManagerNotice.Duplicate(known.Node, known.Server, message.Server)),
            new ReportTaken(message.Server.Link)
            {
                IsSecond = true,
                Warning = $"the server at {AddressOf(known.Server)} already uses the node id {known.Node}. "
                    + "This server gets no clients and no commands: give it another id (node)",
            });
    }

    /// <summary>Creates the receipt for the registered server, with a periodic warning about the duplicate.</summary>
    public static (ServerEntry Entry, ReportTaken Receipt) CreateReceipt(ServerEntry entry, TimeSpan now)
    {
        // The duplicate has replaced the first server.
        if (entry.DuplicateServer is { } former && former.Run == entry.Report.Run)
            entry = entry with { DuplicateServer = null };
        var receipt = new ReportTaken(entry.Server.Link);
        if (entry.DuplicateServer is not { LoggedAt: not null } namesake)
            return (entry, receipt);
        if (!IsFresh(namesake, now))
            return (entry with { DuplicateServer = null }, receipt);
        return namesake.WarnedAt is { } warnedAt && now - warnedAt < ReportIntake.WarningInterval
            ? (entry, receipt)
            : (entry with { DuplicateServer = namesake with { WarnedAt = now } }, receipt with { Warning = Describe(entry) });
    }

    /// <summary>Returns the warning about a server's duplicate, or null if it has none.</summary>
    public static string? Describe(ServerEntry server) => server.DuplicateServer is { LoggedAt: not null } namesake
        ? $"the server at {AddressOf(namesake.Server)} also uses the node id {server.Node}, and gets no clients and no commands: give it another id (node)"
        : null;

    public static string AddressOf(LinkedServer server) => EligibilityReason.Address(server.Ip, server.ClustersPort);

    private static bool IsFresh(DuplicateServer namesake, TimeSpan now) => now - namesake.SeenAt < RememberFor;
}
