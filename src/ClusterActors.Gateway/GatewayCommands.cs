using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway.Links;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Gateway;

/// <summary>Commands for the gateway.</summary>
internal static class GatewayCommands
{
    /// <summary>Opens the gateway's ports. All routes have been added by then.</summary>
    internal sealed record Listen(IManagerLinks Managers) : INoSerializationVerificationNeeded;

    /// <summary>Keeps a link to a server.</summary>
    /// <param name="Name">The server's cluster address. It is this node's own address after a promotion to manager.</param>
    /// <param name="Reports">Whether the server is a manager that must receive reports.</param>
    internal sealed record DialManager(string Name, bool Reports) : INoSerializationVerificationNeeded;

    /// <summary>Ends the link to a server that is no longer a voter, or no longer listed in the database.</summary>
    internal sealed record HangUp(string Name) : INoSerializationVerificationNeeded;

    /// <summary>Ends a link that is no longer needed, although both servers stay in the fleet.</summary>
    internal sealed record ReleaseLink(string Name) : INoSerializationVerificationNeeded;

    /// <summary>Ends the reports to a server that is no longer a manager, and also the link unless it votes. A configured manager keeps both.</summary>
    internal sealed record StopReporting(string Name, bool IsVoter) : INoSerializationVerificationNeeded;

    /// <summary>Sends a report to every linked manager.</summary>
    /// <param name="Report">The report.</param>
    public sealed record SendReport(ServerReport Report) : INoSerializationVerificationNeeded;

    /// <summary>Subscribes the sender to <see cref="GatewayEvents.ManagerLinked"/> for current and future links.</summary>
    public sealed record Subscribe : INoSerializationVerificationNeeded
    {
        /// <summary>The shared instance.</summary>
        public static Subscribe Instance { get; } = new();
    }

    /// <summary>
    /// Asks every linked manager for the live Akka.Cluster (action 70, PROTOCOL.md section 4.7). The sender receives
    /// <see cref="GatewayEvents.ClusterAsked"/>, then one <see cref="GatewayEvents.ClusterAnswered"/> per manager whose link
    /// stays open. It is also subscribed to <see cref="GatewayEvents.ClusterTold"/>.
    /// </summary>
    /// <param name="Known">The live members of this node's cluster, which are sent with the query.</param>
    public sealed record AskCluster(IReadOnlyList<string> Known) : INoSerializationVerificationNeeded;

    /// <summary>
    /// Ends the pause of the links to managers. A worker with data sends it while it has no leader, so that a manager which
    /// returns with an empty disk learns of that data before it creates new stores.
    /// </summary>
    internal sealed record RedialManagers : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>This node has learned of a new leader.</summary>
    internal sealed record FollowLeader : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>A request to the current leader. It gets exactly one reply, within about 2 s.</summary>
    public interface ILeaderQuestion;

    /// <summary>Reads or changes a register. The reply is <see cref="GatewayEvents.RegisterAnswered"/>.</summary>
    /// <param name="Query">The operation.</param>
    public sealed record AskRegister(RegisterQuery Query) : ILeaderQuestion, INoSerializationVerificationNeeded;

    /// <summary>
    /// Lists live workers. The reply is <see cref="GatewayEvents.WorkersAnswered"/> or
    /// <see cref="GatewayEvents.WorkersUnavailable"/>.
    /// </summary>
    /// <param name="Ticket">Returned with the reply.</param>
    /// <param name="Origin">A local store's name (1-128 bytes, no control characters). A large fleet lists the workers
    /// ranked first for it.</param>
    public sealed record AskWorkers(long Ticket, string Origin) : ILeaderQuestion, INoSerializationVerificationNeeded;

    /// <summary>Reports this worker's partitions. The reply is <see cref="GatewayEvents.PlacementAnswered"/>.</summary>
    /// <param name="Report">The report, as JSON.</param>
    public sealed record AskPlacement(string Report) : ILeaderQuestion, INoSerializationVerificationNeeded;

    /// <summary>Announces that this worker is about to stop. The reply is <see cref="GatewayEvents.LastCopiesAnswered"/>.</summary>
    internal sealed record AskLastCopies(string Node) : ILeaderQuestion, INoSerializationVerificationNeeded;

    /// <summary>Requests the leader's view of the fleet. The reply is <see cref="GatewayEvents.ViewAnswered"/>.</summary>
    internal sealed record AskView(int Events) : ILeaderQuestion, INoSerializationVerificationNeeded;

    /// <summary>
    /// Requests an allocation for a client that cannot reach the leader's cluster port, such as a browser.
    /// The reply is <see cref="GatewayEvents.AllocationAnswered"/>.
    /// </summary>
    /// <param name="Request">The client's request.</param>
    public sealed record AskAllocation(AllocateRequest Request) : ILeaderQuestion, INoSerializationVerificationNeeded
    {
        /// <summary>
        /// The client's address, if this node's own manager has not been asked yet. If this node is the leader, the reply is then
        /// <see cref="LinkEvents.Answered"/>.
        /// </summary>
        public string? From { get; init; }
    }

    /// <summary>
    /// Leaves the managers that may know no drain, such as CshBBrain servers. The reply is <see cref="GatewayEvents.Withdrawn"/>, once
    /// their links are closed and the other managers have been sent a report by which they allocate no clients here.
    /// </summary>
    /// <param name="Kept">The cluster addresses of the servers that take part in leadership, whose links the last calls need.</param>
    internal sealed record Withdraw(IEnumerable<string> Kept) : INoSerializationVerificationNeeded;

    /// <summary>Notifies the managers, then closes the gateway's ports. The reply is <see cref="GatewayEvents.Left"/>.</summary>
    public sealed record Leave : INoSerializationVerificationNeeded
    {
        /// <summary>The shared instance.</summary>
        public static Leave Instance { get; } = new();
    }

    /// <summary>Requests the gateway's <see cref="Status"/>.</summary>
    public sealed record Describe : INoSerializationVerificationNeeded
    {
        /// <summary>The shared instance.</summary>
        public static Describe Instance { get; } = new();
    }

    /// <summary>The status of the gateway.</summary>
    /// <param name="Links">Dialed and accepted links, excluding the server's link to itself.</param>
    /// <param name="ReaderWriters">The number of event loops.</param>
    /// <param name="Acceptors">Accept loops of this gateway's own ports.</param>
    public sealed record Status(int Links, int ReaderWriters, int Acceptors) : INoSerializationVerificationNeeded;
}

/// <summary>Events that the gateway sends to other actors.</summary>
internal static class GatewayEvents
{
    /// <summary>Marks an event of the gateway.</summary>
    public interface IGatewayEvent;

    /// <summary>A link to a manager has opened. The manager expects a report immediately.</summary>
    /// <param name="Manager">The manager's address.</param>
    public sealed record ManagerLinked(HostAndPort Manager) : IGatewayEvent
    {
        /// <summary>Whether it is an existing CshBBrain server.</summary>
        public bool IsCshBBrain { get; init; }
    }

    /// <summary>The link to a manager is lost.</summary>
    /// <param name="Manager">The manager's address.</param>
    public sealed record ManagerLost(HostAndPort Manager) : IGatewayEvent;

    /// <summary>The query for the live Akka.Cluster is being sent.</summary>
    /// <param name="Managers">All linked managers except this node.</param>
    public sealed record ClusterAsked(IReadOnlyList<HostAndPort> Managers) : IGatewayEvent, INoSerializationVerificationNeeded;

    /// <summary>A manager has reported the live Akka.Cluster.</summary>
    /// <param name="Manager">The manager's address.</param>
    /// <param name="Members">Akka addresses of live members, those that are up first. Empty if it knows none.</param>
    /// <param name="Forming">Whether the manager may be about to form a cluster.</param>
    public sealed record ClusterAnswered(HostAndPort Manager, IReadOnlyList<string> Members, bool Forming)
        : IGatewayEvent, INoSerializationVerificationNeeded;

    /// <summary>A server that queried this node has reported its own Akka.Cluster.</summary>
    /// <param name="Link">The link of the query. A link raises this event at most every 500 ms.</param>
    /// <param name="Members">Akka addresses of the live members.</param>
    public sealed record ClusterTold(LinkId Link, IReadOnlyList<string> Members) : IGatewayEvent, INoSerializationVerificationNeeded;

    /// <summary>The reply to <see cref="GatewayCommands.AskRegister"/>.</summary>
    /// <param name="Ticket">The ticket of the request.</param>
    /// <param name="Outcome">The result.</param>
    public sealed record RegisterAnswered(long Ticket, RegisterOutcome Outcome) : IGatewayEvent, INoSerializationVerificationNeeded;

    /// <summary>The live workers: those that are up, late or draining.</summary>
    /// <param name="Ticket">The ticket of the request.</param>
    /// <param name="Settled">Whether the leader has been active long enough for every worker to link to it.</param>
    /// <param name="Workers">At most 256 workers, excluding CshBBrain servers.</param>
    public sealed record WorkersAnswered(long Ticket, bool Settled, ImmutableArray<LivingWorker> Workers)
        : IGatewayEvent, INoSerializationVerificationNeeded;

    /// <summary>The list of live workers is unavailable.</summary>
    /// <param name="Ticket">The ticket of the request.</param>
    /// <param name="Reason">A human-readable reason.</param>
    public sealed record WorkersUnavailable(long Ticket, string Reason) : IGatewayEvent, INoSerializationVerificationNeeded;

    /// <summary>The leader's reply to <see cref="GatewayCommands.AskPlacement"/>, or a failure if there is no leader.</summary>
    internal sealed record PlacementAnswered(Reply Reply) : IGatewayEvent, INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The leader's reply to <see cref="GatewayCommands.AskLastCopies"/>, or a failure if there is no leader.</summary>
    internal sealed record LastCopiesAnswered(Reply Reply) : IGatewayEvent, INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The leader's reply to <see cref="GatewayCommands.AskView"/>, or a failure if there is no leader.</summary>
    internal sealed record ViewAnswered(Reply Reply) : IGatewayEvent, INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The leader's reply to <see cref="GatewayCommands.AskAllocation"/>.</summary>
    /// <param name="Reply">The reply; <see langword="null"/> if the leader was unreachable or did not reply.</param>
    public sealed record AllocationAnswered(Reply? Reply) : IGatewayEvent, INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The reply to <see cref="GatewayCommands.Withdraw"/>.</summary>
    internal sealed record Withdrawn : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Every manager has been notified and every port of the gateway is closed.</summary>
    public sealed record Left : IGatewayEvent
    {
        /// <summary>The shared instance.</summary>
        public static Left Instance { get; } = new();
    }
}

/// <summary>Commands for a link to a server.</summary>
internal static class LinkCommands
{
    /// <summary>
    /// Sends a command to the peer. The reply arrives as <c>Manager.ManagerEvents.CommandAnswered</c>, unless the link
    /// closes first. Only one command is in flight: a new one abandons the wait for the previous one.
    /// </summary>
    /// <param name="Request">The command. Without <c>seq</c>, the next reply belongs to it, as with a CshBBrain server.</param>
    public sealed record Send(CommandRequest Request) : INoSerializationVerificationNeeded;
}

/// <summary>The gateway's internal messages about links to managers.</summary>
internal static class LinkEvents
{
    /// <summary>The actor of a dialed connection has started. <see cref="Ended"/> eventually follows.</summary>
    public sealed record Started(IActorRef Link) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>A dialed link has completed its handshake.</summary>
    public sealed record Opened(IActorRef Link, bool IsCshBBrain) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>A dialed link has closed or failed to open.</summary>
    public sealed record Ended(string Reason, HandshakeOutcome Handshake) : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <summary>The reply with which the peer refused the link's request; null if it did not.</summary>
        internal Reply? Refusal { get; init; }

        /// <summary>Whether the peer has closed the link because it is stopping, or accepts no connections.</summary>
        internal bool IsAway { get; init; }
    }

    /// <summary>Sends a report on a dialed link.</summary>
    public sealed record SendReport(ServerReport Report) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The peer has become a manager and receives reports from now on.</summary>
    public sealed record Reports : INoSerializationVerificationNeeded;

    /// <summary>Sends a request to the peer.</summary>
    /// <param name="Request">The request, with its <c>seq</c>.</param>
    /// <param name="ReplyTo">Receives <see cref="Answered"/>, unless the link closes first.</param>
    public sealed record Ask(Message Request, IActorRef ReplyTo) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The reply to <see cref="Ask"/>. It is <see langword="null"/> if the request was not sent.</summary>
    public sealed record Answered(string Seq, Reply? Reply) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Stops dialing, closes the link gracefully, and then stops the actor.</summary>
    public sealed record Leave : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}

/// <summary>A live worker, as the leader knows it.</summary>
/// <param name="Node">Its node id.</param>
/// <param name="Address">Its advertised cluster address, <c>host:port</c>.</param>
internal sealed record LivingWorker(string Node, string Address)
{
    /// <summary>Whether it is being decommissioned, so that replicas should move off it.</summary>
    internal bool IsLeaving { get; init; }
}

/// <summary>The result of a <see cref="RegisterQuery"/>.</summary>
internal closed record RegisterOutcome
{
    private RegisterOutcome()
    {
    }

    /// <summary>The register's value. After a change, a majority of the voters has it on disk.</summary>
    /// <param name="Revision">The number of changes so far; 0 if the register does not exist.</param>
    /// <param name="Text">The value; <see langword="null"/> if the register does not exist.</param>
    public sealed record Value(long Revision, string? Text) : RegisterOutcome;

    /// <summary>The register is not at the expected revision. Nothing was changed.</summary>
    /// <param name="Revision">The actual revision; 0 if the register does not exist.</param>
    /// <param name="Text">The value; <see langword="null"/> if the register does not exist.</param>
    public sealed record Conflict(long Revision, string? Text) : RegisterOutcome;

    /// <summary>
    /// The leader did not reply. A change may have been applied, so read the register again. That value is final unless the
    /// link to the leader broke in between. To be sure, write at the revision you read, which rules out the earlier change.
    /// </summary>
    /// <param name="Reason">A human-readable reason.</param>
    public sealed record Unavailable(string Reason) : RegisterOutcome;
}

/// <summary>An operation on a register, a small named value that the voters store (PROTOCOL.md section 4.8).</summary>
/// <param name="Ticket">Returned with the reply, so that the caller can recognize a late one.</param>
/// <param name="Name">The register's name: 1-128 bytes without control characters.</param>
internal closed record RegisterQuery(long Ticket, string Name)
{
    /// <summary>Reads a register.</summary>
    /// <param name="Ticket">Returned with the reply.</param>
    /// <param name="Name">The register's name.</param>
    public sealed record Read(long Ticket, string Name) : RegisterQuery(Ticket, Name);

    /// <summary>Sets a register if it is still at the expected revision.</summary>
    /// <param name="Ticket">Returned with the reply.</param>
    /// <param name="Name">The register's name.</param>
    /// <param name="Revision">The expected revision; 0 if the register must not exist yet. A change adds 1.</param>
    /// <param name="Value">The new value, at most 4,096 bytes of UTF-8.</param>
    public sealed record CompareAndSet(long Ticket, string Name, long Revision, string Value) : RegisterQuery(Ticket, Name);
}
