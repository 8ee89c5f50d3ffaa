using Akka.Event;
using ClusterActors.Core.Logs;
using ClusterActors.Gateway;
using ClusterActors.Manager.Commands;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Manager.Registry.ManagerQueries;

namespace ClusterActors.Manager.Registry;

/// <summary>Every line that the manager logs.</summary>
internal static class ManagerLog
{
    public static void Write(ILoggingAdapter log, ManagerNotice notice, LogThrottle throttle)
    {
        switch (notice)
        {
            case ManagerNotice.StateChanged { From: null } added:
                log.Info("Node {Node} reports to this manager, and is {State}: {Reason}", added.Node, added.After.ToName(), added.Reason);
                break;
            case ManagerNotice.StateChanged changed:
                log.Info("Node {Node} is {State} (was {From}): {Reason}", changed.Node, changed.After.ToName(), changed.Before?.ToName(), ReasonOf(changed));
                break;
            case ManagerNotice.TakenOver taken:
                log.Info("Node {Node} reports on link {Link} now, while link {Other} is still open", taken.Node, taken.Link, taken.Before);
                break;
            case ManagerNotice.Contested contested:
                log.Warning(
                    "two servers report as {Node}, on link {Link} and on link {Other}: give each its own node id; their client counts are mixed up until then",
                    contested.Node, contested.Link, contested.Other);
                break;
            case ManagerNotice.UnreachableByClients unreached:
                log.Warning(
                    "clients do not seem to reach server {Node} at {Address}: none of its last leases was claimed, while others were. "
                        + "It gets only a few clients until one connects; "
                    + "check its host and port, firewalls and published ports",
                    unreached.Node, EligibilityReason.Address(unreached.Ip, unreached.Port));
                break;
            case ManagerNotice.ReachableByClients reached:
                log.Info("clients reach server {Node} on link {Link} again", reached.Node, reached.Link);
                break;
            case ManagerNotice.Duplicate two:
                log.Warning(
                    "two servers use the node id {Node}, at {First} and at {Second}: "
                        + "the second gets no clients and no commands until you give it another id (node)",
                    two.Node, DuplicateServers.AddressOf(two.First), DuplicateServers.AddressOf(two.Second));
                break;
            case ManagerNotice.Dropped dropped:
                log.Info("Node {Node} is gone and no longer listed", dropped.Node);
                break;
            case ManagerNotice.InstanceLost lost:
                log.Info("Node {Node} is gone without a shutdown, and no longer listed: {Reason}", lost.Node, lost.Cause);
                break;
            case ManagerNotice.RegistryFull full:
                log.Warning("Node {Node} on link {Link} is refused: the registry is full", full.Node, full.Link);
                break;
            case ManagerNotice.CommandSent sent:
                CommandLog.Write(log, sent);
                break;
            case ManagerNotice.CommandEnded ended:
                CommandLog.Write(log, ended, throttle);
                break;
            case ManagerNotice.CannotFollow stays:
                log.Warning(
                    "{Node} on link {Link} is a CshBBrain (Java) server and reports only to this manager, which is not the leader: "
                        + "it gets no clients and no commands. "
                    + "Configure the address of the leader, {Holder}, as its manager and restart it",
                    stays.Node, stays.Link, stays.Leader ?? "not known yet");
                break;
            case ManagerNotice.SilentLinked silent:
                log.Info(
                    "a CshBBrain (Java) server at {Ip} connected on link {Link}; it gets clients after its first report, which takes a minute",
                    silent.Server.Ip,
                    silent.Server.Link);
                break;
            case ManagerNotice.ReplyDropped dropped:
                log.Debug("a reply on link {Link} with seq {Seq} matches no command in flight", dropped.Link, Uri.EscapeDataString(dropped.Seq ?? ""));
                break;
            case ManagerNotice.EventOccurred:
                // It belongs to the events of the fleet.
                break;
        }
    }

    /// <summary>Logs an allocation. The key comes from a client and is escaped, because it could contain a line break.</summary>
    public static void Write(ILoggingAdapter log, Allocate request, AllocationDecision decision)
    {
        var key = request.Key is { Length: <= Allocation.MaxKeyLength } text ? Uri.EscapeDataString(text) : "";
        switch (decision.Answer)
        {
            case AllocationGranted granted when decision.Choice is { } choice:
                log.Debug("allocated {Node} port {Port} under lease {Lease} for key {Key}, against {Other}: {Reason}",
                    granted.Node, granted.Port, granted.Lease, key, choice.Other?.Node ?? "none",
                    AllocationExplanation.ExplainChoice(choice, decision.State.Settings));
                break;
            case AllocationRefused refused:
                log.Debug("allocated nothing for key {Key}: {Code}, {Reason}", key, refused.Code, refused.Message);
                break;
        }
    }

    private static string ReasonOf(ManagerNotice.StateChanged changed) => changed switch
    {
        { HasLeft: true } => "it has left the fleet",
        { After: Eligibility.Unreachable or Eligibility.Gone } => changed.Cause,
        _ => changed.Reason,
    };
}

/// <summary>An occurrence during a decision, to be logged or listed as a fleet event.</summary>
internal closed record ManagerNotice
{
    private ManagerNotice()
    {
    }

    /// <summary>A server changed its state. <paramref name="Before"/> is null for a new server.</summary>
    public sealed record StateChanged(string Node, LinkId Link, Eligibility? Before, Eligibility After, string Reason) : ManagerNotice
    {
        /// <summary>The previous state on the wire.</summary>
        public ServerState? From => Before?.ToState();

        /// <summary>The new state on the wire.</summary>
        public ServerState State => After.ToState();

        /// <summary>Why the server is unreachable, without the duration.</summary>
        public string Cause { get; init; } = "";

        /// <summary>Whether the server has announced its departure.</summary>
        public bool HasLeft { get; init; }
    }

    /// <summary>A fleet event that the manager does not log, because another component does.</summary>
    public sealed record EventOccurred(FleetEventKind Kind, string Node, string Text) : ManagerNotice
    {
        /// <summary>The operator who caused the event, if any.</summary>
        public string? By { get; init; }
    }

    /// <summary>A node id reported on a new link, which now owns its entry, while the previous link is still open.</summary>
    public sealed record TakenOver(string Node, LinkId Link, LinkId Before) : ManagerNotice;

    /// <summary>Two live links report the same node id in turn, so two servers are configured with that id.</summary>
    public sealed record Contested(string Node, LinkId Link, LinkId Other) : ManagerNotice;

    /// <summary>
    /// Clients do not seem to reach a worker: its leases stay unclaimed while those of other workers are claimed.
    /// </summary>
    public sealed record UnreachableByClients(string Node, LinkId Link, string Ip, int Port) : ManagerNotice;

    /// <summary>A client has connected to a doubtful worker.</summary>
    public sealed record ReachableByClients(string Node, LinkId Link) : ManagerNotice;

    /// <summary>Two live servers share a node id. The reports of the second are ignored.</summary>
    public sealed record Duplicate(string Node, LinkedServer First, LinkedServer Second) : ManagerNotice;

    /// <summary>A gone server was removed from the registry.</summary>
    public sealed record Dropped(string Node, LinkId Link) : ManagerNotice;

    /// <summary>One of the <see cref="LostInstances"/> was removed from the registry.</summary>
    public sealed record InstanceLost(string Node, LinkId Link, string Cause) : ManagerNotice;

    /// <summary>A server was rejected because the registry is full.</summary>
    public sealed record RegistryFull(string Node, LinkId Link) : ManagerNotice;

    /// <summary>A command was sent to its worker.</summary>
    public sealed record CommandSent(OrderedCommand Command, LinkId Link) : ManagerNotice;

    /// <summary>A command completed. <paramref name="IsWorkerReply"/> is true if the reply's text comes from the worker.</summary>
    public sealed record CommandEnded(OrderedCommand Command, Reply Reply, TimeSpan Elapsed, bool IsWorkerReply = false) : ManagerNotice;

    /// <summary>
    /// A CshBBrain server reports to this manager and cannot follow the leader, whose address is null if unknown.
    /// </summary>
    public sealed record CannotFollow(string Node, LinkId Link, string? Leader) : ManagerNotice;

    /// <summary>A CshBBrain server has connected, and will report in a minute.</summary>
    public sealed record SilentLinked(LinkedServer Server) : ManagerNotice;

    /// <summary>A worker's reply matches no command in flight.</summary>
    public sealed record ReplyDropped(LinkId Link, string? Seq) : ManagerNotice;
}
