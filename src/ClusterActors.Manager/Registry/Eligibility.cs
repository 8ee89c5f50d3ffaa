using System.Globalization;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Registry;

/// <summary>Whether a server can be allocated to and, if not, the first reason against it.</summary>
internal enum Eligibility
{
    /// <summary>Up, with an open client port and room for at least one more client.</summary>
    Eligible,

    /// <summary>Like <see cref="Eligible"/>, but clients do not seem to reach it. It gets only a few, as probes.</summary>
    Suspect,

    /// <summary>Up; its clients and outstanding leases reach its limit.</summary>
    Full,

    /// <summary>Up; no client port is open.</summary>
    NoPort,

    /// <summary>Up; a dedicated manager, which accepts no clients.</summary>
    ManagerOnly,

    /// <summary>It reports that it is still starting.</summary>
    Starting,

    /// <summary>It is stopping or cannot write.</summary>
    NotReady,

    /// <summary>An operator has drained it.</summary>
    Draining,

    /// <summary>Linked, but silent for too long.</summary>
    Late,

    /// <summary>Its link is lost.</summary>
    Unreachable,

    /// <summary>It left, or was unreachable for too long.</summary>
    Gone,
}

/// <summary>Converts a <see cref="Eligibility"/> to its wire state and to text.</summary>
internal static class EligibilityExtensions
{
    /// <summary>The state that views show (PROTOCOL.md section 4, action 9).</summary>
    public static ServerState ToState(this Eligibility standing) => standing switch
    {
        Eligibility.Gone => ServerState.Gone,
        Eligibility.Unreachable => ServerState.Unreachable,
        Eligibility.Late => ServerState.Late,
        Eligibility.Starting or Eligibility.NotReady or Eligibility.Draining => ServerState.Draining,
        _ => ServerState.Up,
    };

    /// <summary>The state that the log shows. It tells apart the reasons that the wire sums up as <see cref="ServerState.Draining"/>.</summary>
    public static string ToName(this Eligibility standing) => standing.ToState() switch
    {
        ServerState.Draining => standing.ToString(),
        var state => state.ToString(),
    };

    /// <summary>Completes "two of them are ...".</summary>
    public static string ToWords(this Eligibility standing) => standing switch
    {
        Eligibility.Eligible => "free",
        Eligibility.Suspect => "not reached by clients",
        Eligibility.Full => "full",
        Eligibility.NoPort => "without an open port",
        Eligibility.ManagerOnly => "managers only",
        Eligibility.Starting => "starting",
        Eligibility.NotReady => "not ready",
        Eligibility.Draining => "draining",
        Eligibility.Late => "late",
        Eligibility.Unreachable => "unreachable",
        Eligibility.Gone => "gone",
        _ => throw new ArgumentOutOfRangeException(nameof(standing), standing, "not a standing"),
    };
}

/// <summary>Explains a server's standing, for the log and for allocation explanations.</summary>
internal static class EligibilityReason
{
    /// <summary>Returns the reason at <paramref name="now"/>, with the relevant numbers.</summary>
    public static string Of(ServerEntry server, ManagerSettings settings, TimeSpan now) =>
        server.Judge(settings, now) switch
        {
            Eligibility.Eligible => "reports on time and has room",
            Eligibility.Suspect => OfSuspect(server),
            Eligibility.Full => string.Create(CultureInfo.InvariantCulture, $"full ({server.UsedSlots} of {server.Capacity(settings)})"),
            Eligibility.NoPort when server.Report.Hosted => "it gets its clients from a load balancer, through the port of its application",
            Eligibility.NoPort => "no client port is open",
            Eligibility.ManagerOnly => "dedicated manager: accepts no clients",
            Eligibility.Starting when server.Report.LastResort => "starting: gets clients only if no other worker can take them",
            Eligibility.Starting => "starting: accepts no clients yet",
            Eligibility.NotReady when server.Report.LastResort => "not ready, so it gets clients only if no other worker can take them",
            Eligibility.NotReady => "not ready, because it cannot write: accepts no new clients",
            Eligibility.Draining => "draining: accepts no new clients",
            Eligibility.Late => $"late: last report {Seconds(server.Silence(now))} ago",
            Eligibility.Unreachable when server.Presence == Presence.Linked =>
                $"unreachable for {Seconds(now - server.Membership.Since)}: {OfAbsence(server)}",
            Eligibility.Unreachable => $"unreachable for {Seconds(now - server.DisconnectedSince)}: {server.DisconnectReason}",
            _ => $"gone, link closed {Seconds(now - server.DisconnectedSince)} ago: {server.DisconnectReason}",
        };

    public static string OfAbsence(ServerEntry server) =>
        server.Presence == Presence.Linked ? "the other members of the Akka.Cluster cannot reach it" : server.DisconnectReason;

    public static string OfSuspect(ServerEntry server) => string.Create(
        CultureInfo.InvariantCulture,
        $"none of its last {server.Unclaimed} leases was claimed, so it gets only a few clients: can they reach {Address(server)}?");

    /// <summary>Returns the address that clients are sent to.</summary>
    public static string Address(ServerEntry server) => Address(server.Server.Ip, server.NextPort);

    public static string Address(string ip, int port) =>
        string.Create(CultureInfo.InvariantCulture, $"{(ip.Contains(':', StringComparison.Ordinal) ? $"[{ip}]" : ip)}:{port}");

    private static string Seconds(TimeSpan time) =>
        string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.0} s");
}

/// <summary>A server that is connected but has not reported. <paramref name="Since"/> is on the manager's clock.</summary>
internal sealed record SilentServer(LinkedServer Server, TimeSpan Since);

/// <summary>
/// CshBBrain servers first report a minute after they connect (PROTOCOL.md section 5). Until then they have no node id and get
/// no clients, but an operator who has just started one wants to see it.
/// </summary>
internal static class SilentServers
{
    public static ManagerState Add(ManagerState state, LinkedServer server, TimeSpan now) =>
        state.Silent.Count >= state.Settings.MaxServers || state.Registry.NodeOf(server.Link) is not null
            ? state
            : (state with { Silent = state.Silent.SetItem(server.Link, new SilentServer(server, now)) }).Note(new ManagerNotice.SilentLinked(server));

    /// <summary>Removes a server that has reported or disconnected.</summary>
    public static ManagerState Remove(ManagerState state, LinkId link) =>
        state.Silent.ContainsKey(link) ? state with { Silent = state.Silent.Remove(link) } : state;

    /// <summary>Shows each server as late, named by its address and link.</summary>
    public static IEnumerable<ServerView> Views(ManagerState state, TimeSpan now) => state.Silent.Values.Select(silent =>
    {
        var age = now - silent.Since;

        // The first CshBBrain version with cluster support connects and never reports.
        var outlook = age > state.Settings.LateAfter(PeerKind.CshBBrain)
            ? "It should have reported after a minute, and gets no clients until it does; version 2.0.0 never does"
            : "It gets clients after its first report, which takes a minute";
        return new ServerView(
            string.Create(CultureInfo.InvariantCulture, $"{silent.Server.Ip} link {silent.Server.Link}"),
            ServerState.Late,
            silent.Server.Ip,
            silent.Server.ClustersPort,
            Role: ServerRole.Worker,
            (long)age.TotalMilliseconds,
            new ServerReport())
        {
            Notes = [string.Create(CultureInfo.InvariantCulture, $"no report yet: a CshBBrain (Java) server, linked for {age.TotalSeconds:0} s. {outlook}")],
        };
    });
}
