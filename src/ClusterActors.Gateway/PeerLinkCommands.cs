using System.Globalization;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway.Links;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Gateway;

/// <summary>Commands for the gateway and its replication links (PROTOCOL.md section 4.10).</summary>
internal static class PeerLinkCommands
{
    /// <summary>
    /// Asks the gateway for one attempt to link to another worker. The reply is <see cref="PeerLinkEvents.Opened"/> or
    /// <see cref="PeerLinkEvents.Failed"/>. The sender owns the link, which closes when the sender stops.
    /// </summary>
    /// <param name="Address">Cluster port of the other worker.</param>
    /// <param name="Origin">The local store: the node id of the worker that created it.</param>
    /// <param name="Use">The purpose of the link.</param>
    /// <param name="Node">Node id of this worker.</param>
    public sealed record Dial(HostAndPort Address, string Origin, StreamUse Use, string Node) : INoSerializationVerificationNeeded
    {
        /// <summary>Whether the link belongs on the reserved event loop, where the actor that owns it runs.</summary>
        public bool IsForReserved { get; init; }

        /// <summary>Whether to ask for a shared link (PROTOCOL.md section 4.19).</summary>
        internal bool IsShared { get; init; }

        /// <summary>Node id of the other worker. Its shared link may carry the stream, and any other node refuses the link.</summary>
        internal string? Peer { get; init; }

        /// <inheritdoc cref="BackupStreamRequest.FoundedAt"/>
        internal long? FoundedAt { get; init; }
    }

    /// <summary>Accepts a <see cref="PeerLinkEvents.Offered"/> link.</summary>
    /// <param name="Owner">The actor that will own the link. It receives <see cref="PeerLinkEvents.Opened"/>, unless the
    /// link closed.</param>
    /// <param name="Node">Node id of this worker, which is sent to the peer.</param>
    public sealed record Accept(IActorRef Owner, string Node) : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <summary>Whether it becomes a shared link, which moves to the reserved event loop.</summary>
        internal bool IsShared { get; init; }

        /// <summary>This worker's <c>authority.lease</c>, if its own primaries will use the link too.</summary>
        internal TimeSpan? Lease { get; init; }
    }

    /// <summary>Refuses a <see cref="PeerLinkEvents.Offered"/> link.</summary>
    /// <param name="Code">One of <see cref="FailureCode"/>.</param>
    /// <param name="Msg">A human-readable reason for the peer.</param>
    public sealed record Refuse(string Code, string Msg) : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <summary>The workers that may have a store that this one lacks; null if that is not the reason.</summary>
        internal IReadOnlyList<string>? Workers { get; init; }
    }

    /// <summary>Sends a message on a link. A closing link drops it.</summary>
    /// <param name="Message">The message. Its records must not be changed afterwards.</param>
    public sealed record Send(BackupMessage Message) : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <summary>The channel, on a shared link.</summary>
        internal long Channel { get; init; }

        /// <summary>Holds the pooled memory of the message's body, if it has any. The link disposes of it when it has copied the body.</summary>
        internal IDisposable? BodyOwner { get; init; }
    }

    /// <summary>Resumes a paused link after its input was processed (<see cref="PeerLinkEvents.Came.Taken"/>).</summary>
    internal sealed record ResumeReading : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Closes a link after its pending messages are sent.</summary>
    /// <param name="Reason">A human-readable reason for the peer.</param>
    public sealed record Close(string Reason) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}

/// <summary>
/// Events of replication links (PROTOCOL.md section 4.10). The actor that owns a link receives <see cref="Opened"/>,
/// then <see cref="Came"/> for each message in order, then <see cref="Ended"/> once.
/// </summary>
internal static class PeerLinkEvents
{
    /// <summary>All known managers are CshBBrain (Java) servers, so there will be no leader to confirm the primary.</summary>
    internal sealed record ServeAlone : INoSerializationVerificationNeeded;

    /// <summary>
    /// Another worker requests a replication link. The sender is the link. Reply within a few seconds with
    /// <see cref="PeerLinkCommands.Accept"/> or <see cref="PeerLinkCommands.Refuse"/>.
    /// </summary>
    /// <param name="Link">The link.</param>
    /// <param name="Origin">The local store: the node id of the worker that created it.</param>
    /// <param name="Use">The purpose of the link.</param>
    /// <param name="Node">The node id that the other worker claims.</param>
    public sealed record Offered(IActorRef Link, string Origin, StreamUse Use, string Node) : INoSerializationVerificationNeeded
    {
        /// <inheritdoc cref="BackupStreamRequest.FoundedAt"/>
        internal long? FoundedAt { get; init; }
    }

    /// <summary>A link is open, dialed or accepted.</summary>
    /// <param name="Link">The link; it accepts <see cref="PeerLinkCommands.Send"/> and <see cref="PeerLinkCommands.Close"/>.</param>
    /// <param name="Node">The node id that the peer claims.</param>
    public sealed record Opened(IActorRef Link, string Node) : INoSerializationVerificationNeeded
    {
        /// <summary>Whether this node dialed the link. Otherwise the peer dialed it and sends first.</summary>
        public bool IsDialed { get; init; }

        /// <summary>The address that the gateway has dialed.</summary>
        internal HostAndPort? Address { get; init; }

        /// <summary>Whether it is a shared link, or a channel of one.</summary>
        internal bool IsShared { get; init; }

        /// <summary>The <c>authority.lease</c> that a dialed peer has named in its reply.</summary>
        internal TimeSpan? Lease { get; init; }
    }

    /// <summary>A link could not be opened.</summary>
    /// <param name="Address">The dialed address.</param>
    /// <param name="Reason">A human-readable reason.</param>
    public sealed record Failed(HostAndPort Address, string Reason) : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <inheritdoc cref="LinkEvents.Ended.Refusal"/>
        internal Reply? Refusal { get; init; }

        /// <summary>The node that was dialed, if the failure may not apply to another node at that address.</summary>
        internal string? Peer { get; init; }

        /// <summary>Whether this ends the dial of a node. A node and its predecessor can be dialed at one address at the same time.</summary>
        internal bool Ends(string node, HostAndPort? dialing) => dialing == Address && (Peer ?? node) == node;
    }

    /// <summary>A message has arrived.</summary>
    /// <param name="Link">The link.</param>
    /// <param name="Message">The message.</param>
    /// <param name="Bytes">Its size in bytes.</param>
    public sealed record Came(IActorRef Link, BackupMessage Message, int Bytes) : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        internal PeerIntake? Intake { get; init; }

        /// <inheritdoc cref="PeerLinkCommands.Send.Channel"/>
        internal long Channel { get; init; }

        /// <summary>
        /// Marks the message as processed. Call it once, on any thread. With more than 8 MiB unprocessed, the link pauses
        /// until half of that is processed.
        /// </summary>
        public void Taken() => Intake?.Release(Bytes);
    }

    /// <summary>Either side has closed a link. It receives and sends nothing more.</summary>
    /// <param name="Link">The link.</param>
    /// <param name="Reason">A human-readable reason.</param>
    public sealed record Ended(IActorRef Link, string Reason) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}

/// <summary>Commands for the gateway and its exchange links (PROTOCOL.md section 4.11).</summary>
internal static class ExchangeLinkCommands
{
    /// <summary>How many requests may be in flight on one link.</summary>
    public const int Window = 32;

    /// <summary>
    /// Asks the gateway for one attempt to link to another worker. The reply is <see cref="ExchangeLinkEvents.Opened"/> or
    /// <see cref="ExchangeLinkEvents.Failed"/>. The sender owns the link, which closes when the sender stops.
    /// </summary>
    /// <param name="Address">Cluster port of the other worker.</param>
    /// <param name="To">Its node id, so that any other node refuses the link, or its address. Every event of the link carries it.</param>
    public sealed record Dial(HostAndPort Address, string To) : INoSerializationVerificationNeeded;

    /// <summary>Sends a request on a dialed link. The reply has the same number. A closing link drops the request.</summary>
    public sealed record Send(long Number, ExchangeRequest Request) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Sends an action without parameters on a dialed link. The reply has the number 0, and the parameter <c>content</c> as its text.</summary>
    public sealed record Ask(int Action) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Closes a dialed link that is no longer needed.</summary>
    public sealed record Close : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Sends the reply to a request on an accepted link.</summary>
    public sealed record Answer(ExchangeRequest Request, ExchangeReply Reply) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}

/// <summary>
/// Events of exchange links (PROTOCOL.md section 4.11). <c>To</c> comes from <see cref="ExchangeLinkCommands.Dial"/>.
/// </summary>
internal static class ExchangeLinkEvents
{
    /// <summary>
    /// A link is open. It accepts <see cref="ExchangeLinkCommands.Send"/> and <see cref="ExchangeLinkCommands.Close"/>.
    /// </summary>
    public sealed record Opened(string To, IActorRef Link) : INoSerializationVerificationNeeded;

    /// <summary>A link could not be opened.</summary>
    public sealed record Failed(string To, string Reason) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The peer has replied to the request with this number.</summary>
    public sealed record Answered(string To, long Number, ExchangeReply Reply) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>A link has closed. Its pending requests get no reply.</summary>
    public sealed record Ended(string To, IActorRef Link, string Reason) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>A request has arrived from another server. Its link expects <see cref="ExchangeLinkCommands.Answer"/>.</summary>
    public sealed record RequestReceived(IActorRef Link, string From, ExchangeRequest Request) : INoSerializationVerificationNeeded;
}

/// <summary>
/// Identifies a link: a connection to the cluster port after a valid handshake (PROTOCOL.md section 1). The gateway
/// never reuses an id within a process.
/// </summary>
/// <param name="Value">A number that grows with each link.</param>
internal readonly record struct LinkId(long Value)
{
    /// <summary>Returns the number as it appears in the log.</summary>
    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}

/// <summary>The kind of peer on a link, from the protocol name in its handshake (PROTOCOL.md sections 1 and 5).</summary>
internal enum PeerKind
{
    /// <summary>A peer that follows PROTOCOL.md throughout.</summary>
    ClusterActors,

    /// <summary>An existing CshBBrain (Java) server: reports every 30 s and only the first row of names.</summary>
    CshBBrain,
}
