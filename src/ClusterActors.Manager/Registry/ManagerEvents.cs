using System.Collections.Immutable;
using Akka.Actor;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Registry;

/// <summary>Events about servers and links that the gateway sends to the manager, and the manager's receipts.</summary>
internal static class ManagerEvents
{
    /// <summary>Marks an event that is sent to the manager.</summary>
    public interface IManagerEvent;

    /// <summary>Marks the receipt for a report. The gateway has at most one unacknowledged report per link.</summary>
    public interface IReportReceipt;

    /// <summary>A server reported (action 1, PROTOCOL.md section 4). Answered with an <see cref="IReportReceipt"/>.</summary>
    /// <param name="Server">The server, as the gateway knows it.</param>
    /// <param name="Report">The report.</param>
    public sealed record ServerReported(LinkedServer Server, ServerReport Report) : IManagerEvent;

    /// <summary>A report and the actor that gets its receipt.</summary>
    internal readonly record struct ReportFrom(ServerReported Reported, IActorRef Link);

    /// <summary>A batch of reports in order. Each is answered with an <see cref="IReportReceipt"/>.</summary>
    internal sealed record ReportsGathered(ImmutableArray<ReportFrom> Reports) : IManagerEvent, INoSerializationVerificationNeeded;

    /// <summary>A server is connected but has not reported yet, as CshBBrain servers do for a minute. Not answered.</summary>
    /// <param name="Server">The server, as the gateway knows it.</param>
    public sealed record ServerLinked(LinkedServer Server) : IManagerEvent;

    /// <summary>A link is closed; no report follows on it. Not answered.</summary>
    /// <param name="Link">The closed link.</param>
    /// <param name="Left">True if the server left gracefully and is gone immediately. Otherwise it is unreachable.</param>
    /// <param name="Reason">A human-readable reason, for the log and for explanations.</param>
    public sealed record LinkClosed(LinkId Link, bool Left, string Reason) : IManagerEvent
    {
        /// <summary>Whether the server stays in the fleet: it needs this link no longer (D11), or this manager is shutting down.</summary>
        internal bool IsReleased { get; init; }
    }

    /// <summary>A server replied to the command it was sent last (<see cref="Gateway.LinkCommands.Send"/>). Not answered.</summary>
    /// <param name="Link">The link on which the reply arrived.</param>
    /// <param name="Reply">The reply.</param>
    public sealed record CommandAnswered(LinkId Link, Reply Reply) : IManagerEvent, INoSerializationVerificationNeeded;

    /// <summary>Marks an Akka.Cluster membership event. The server may not have reported yet. Not answered.</summary>
    public interface IMemberEvent : IManagerEvent
    {
        /// <summary>Its node id.</summary>
        string Node { get; }
    }

    /// <summary>A server is a member and can be reached, for the first time or again.</summary>
    /// <param name="Node">Its node id.</param>
    public sealed record MemberReachable(string Node) : IMemberEvent;

    /// <summary>The other members cannot reach a server.</summary>
    /// <param name="Node">Its node id.</param>
    public sealed record MemberUnreachable(string Node) : IMemberEvent;

    /// <summary>A server is about to leave the Akka.Cluster.</summary>
    /// <param name="Node">Its node id.</param>
    public sealed record MemberLeaving(string Node) : IMemberEvent;

    /// <summary>A server is no longer a member. Only its link now determines its state.</summary>
    /// <param name="Node">Its node id.</param>
    public sealed record MemberGone(string Node) : IMemberEvent;

    /// <summary>The report is in the registry.</summary>
    /// <param name="Link">The link on which the report arrived.</param>
    public sealed record ReportTaken(LinkId Link) : IReportReceipt
    {
        /// <summary>A warning for the server's own log, or null.</summary>
        public string? Warning { get; init; }

        /// <summary>
        /// Whether another live server registered the same node id first. If so, this server is primary for no store.
        /// </summary>
        public bool IsSecond { get; init; }
    }

    /// <summary>The report was rejected and changed nothing.</summary>
    /// <param name="Link">The link on which the report arrived.</param>
    /// <param name="Code"><c>no-capacity</c> if the registry is full, or <c>bad-request</c> for an invalid node id.</param>
    /// <param name="Reason">A sentence for the peer and the log.</param>
    public sealed record ReportRefused(LinkId Link, string Code, string Reason) : IReportReceipt;
}
