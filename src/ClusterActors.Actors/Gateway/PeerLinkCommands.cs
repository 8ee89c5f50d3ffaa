using System.Globalization;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Gateway.Links;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Gateway;

/// <summary>What those who keep business data tell the gateway and its links to other workers (PROTOCOL.md section 4.10).</summary>
public static class PeerLinkCommands
{
    /// <summary>
    /// To the gateway: open a link to another worker. One attempt, answered with <see cref="PeerLinkEvents.Opened"/> or
    /// <see cref="PeerLinkEvents.Failed"/>; the sender owns the link, which ends with it.
    /// </summary>
    /// <param name="Address">Cluster port of the other worker.</param>
    /// <param name="Origin">Whose data it is about: the node id of the worker at which it began.</param>
    /// <param name="Use">What for.</param>
    /// <param name="Node">Node id of this worker.</param>
    public sealed record Dial(HostAndPort Address, string Origin, StreamUse Use, string Node) : INoSerializationVerificationNeeded
    {
        /// <summary>Whether the reserved loop is to serve the link, since its owner is there.</summary>
        public bool IsForReserved { get; init; }
    }

    /// <summary>The good answer to <see cref="PeerLinkEvents.Offered"/>.</summary>
    /// <param name="Owner">Who is to own the link: gets <see cref="PeerLinkEvents.Opened"/>, unless the link has ended before.</param>
    /// <param name="Node">Node id of this worker, for the far end.</param>
    public sealed record Accept(IActorRef Owner, string Node) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The other answer to <see cref="PeerLinkEvents.Offered"/>.</summary>
    /// <param name="Code">One of <see cref="FailureCode"/>.</param>
    /// <param name="Msg">Why, in a sentence for the far end.</param>
    public sealed record Refuse(string Code, string Msg) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>To a link: send a message. What a link that is ending is told to send is lost.</summary>
    /// <param name="Message">It. The records in it must not be changed any more.</param>
    public sealed record Send(BackupMessage Message) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>To a link that reads nothing: its owner has dealt with what came (<see cref="PeerLinkEvents.Came.Taken"/>).</summary>
    internal sealed record ReadOn : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static ReadOn Instance { get; } = new();
    }

    /// <summary>To a link: end it, once what was told to send has left.</summary>
    /// <param name="Reason">Why, in words for the far end.</param>
    public sealed record Close(string Reason) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}

/// <summary>
/// What the gateway and its links to other workers tell those who keep business data (PROTOCOL.md section 4.10). The owner of a link hears
/// <see cref="Opened"/>, then <see cref="Came"/> for each message in its order, then <see cref="Ended"/> once.
/// </summary>
public static class PeerLinkEvents
{
    /// <summary>All known managers are CshBBrain (Java) servers, so there will be no leader to confirm the primary.</summary>
    internal sealed record ServeAlone : INoSerializationVerificationNeeded
    {
        public static ServeAlone Instance { get; } = new();
    }

    /// <summary>
    /// Another worker wants a link for backup messages. The sender is that link, and gets <see cref="PeerLinkCommands.Accept"/> or
    /// <see cref="PeerLinkCommands.Refuse"/> within a few seconds.
    /// </summary>
    /// <param name="Link">The link.</param>
    /// <param name="Origin">Whose data it is about: the node id of the worker at which it began.</param>
    /// <param name="Use">What for.</param>
    /// <param name="Node">Node id of the other worker, as it says.</param>
    public sealed record Offered(IActorRef Link, string Origin, StreamUse Use, string Node) : INoSerializationVerificationNeeded;

    /// <summary>A link is open, dialed or accepted.</summary>
    /// <param name="Link">The link; it takes <see cref="PeerLinkCommands.Send"/> and <see cref="PeerLinkCommands.Close"/>.</param>
    /// <param name="Node">Node id of the far end, as it says.</param>
    public sealed record Opened(IActorRef Link, string Node) : INoSerializationVerificationNeeded
    {
        /// <summary>Whether this node dialed it; otherwise the far end did, and begins to talk.</summary>
        public bool IsDialed { get; init; }
    }

    /// <summary>A link could not be opened.</summary>
    /// <param name="Address">Where it was to lead.</param>
    /// <param name="Reason">Why, in words.</param>
    public sealed record Failed(HostAndPort Address, string Reason) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>A message has come.</summary>
    /// <param name="Link">On which link.</param>
    /// <param name="Message">It.</param>
    /// <param name="Bytes">Its size.</param>
    public sealed record Came(IActorRef Link, BackupMessage Message, int Bytes) : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        internal PeerIntake? Intake { get; init; }

        /// <summary>
        /// It is dealt with; to be called once, on any thread. With more than 8 MiB that are not, the link reads nothing until half of them are.
        /// </summary>
        public void Taken() => Intake?.GiveBack(Bytes);
    }

    /// <summary>A link is over, whoever ended it: nothing comes from it any more and nothing is sent.</summary>
    /// <param name="Link">Which link.</param>
    /// <param name="Reason">Why, in words.</param>
    public sealed record Ended(IActorRef Link, string Reason) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}

/// <summary>What those who exchange business data tell the gateway and its links to other workers (PROTOCOL.md section 4.11).</summary>
internal static class ExchangeLinkCommands
{
    /// <summary>How many requests may be in flight on one link.</summary>
    public const int Window = 32;

    /// <summary>
    /// To the gateway: open a link to another worker. One attempt, answered with <see cref="ExchangeLinkEvents.Opened"/> or
    /// <see cref="ExchangeLinkEvents.Failed"/>; the sender owns the link, which ends with it.
    /// </summary>
    /// <param name="Address">Cluster port of the other worker.</param>
    /// <param name="To">How the owner calls it; every event of the link says so.</param>
    public sealed record Dial(HostAndPort Address, string To) : INoSerializationVerificationNeeded;

    /// <summary>To a dialed link: send a request. What a link that is ending is told to send is lost.</summary>
    /// <param name="Number">Given back with the answer.</param>
    /// <param name="Request">It.</param>
    public sealed record Send(long Number, ExchangeRequest Request) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>To a dialed link: nobody needs it any more.</summary>
    public sealed record Close : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <summary>The only one.</summary>
        public static Close Instance { get; } = new();
    }

    /// <summary>To an accepted link: this is the answer to one of its requests.</summary>
    /// <param name="Request">Which.</param>
    /// <param name="Reply">It.</param>
    public sealed record Answer(ExchangeRequest Request, ExchangeReply Reply) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}

/// <summary>What the gateway and its links to other workers tell those who exchange business data (PROTOCOL.md section 4.11).</summary>
internal static class ExchangeLinkEvents
{
    /// <summary>A link is open.</summary>
    /// <param name="To">As in <see cref="ExchangeLinkCommands.Dial"/>.</param>
    /// <param name="Link">The link; it takes <see cref="ExchangeLinkCommands.Send"/> and <see cref="ExchangeLinkCommands.Close"/>.</param>
    public sealed record Opened(string To, IActorRef Link) : INoSerializationVerificationNeeded;

    /// <summary>A link could not be opened.</summary>
    /// <param name="To">As in <see cref="ExchangeLinkCommands.Dial"/>.</param>
    /// <param name="Reason">Why, in words.</param>
    public sealed record Failed(string To, string Reason) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The far end has answered.</summary>
    /// <param name="To">As in <see cref="ExchangeLinkCommands.Dial"/>.</param>
    /// <param name="Number">Of the request.</param>
    /// <param name="Reply">The answer.</param>
    public sealed record Answered(string To, long Number, ExchangeReply Reply) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>A link is over: what is not answered will not be.</summary>
    /// <param name="To">As in <see cref="ExchangeLinkCommands.Dial"/>.</param>
    /// <param name="Link">Which link.</param>
    /// <param name="Reason">Why, in words.</param>
    public sealed record Ended(string To, IActorRef Link, string Reason) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Another server hands over content. The sender is its link, which gets <see cref="ExchangeLinkCommands.Answer"/>.</summary>
    /// <param name="Link">The link.</param>
    /// <param name="From">Who sends it.</param>
    /// <param name="Request">It.</param>
    public sealed record Came(IActorRef Link, string From, ExchangeRequest Request) : INoSerializationVerificationNeeded;
}

/// <summary>
/// Names one link (a connection to the cluster port after a good handshake, PROTOCOL.md section 1) for as long as the
/// process runs. Given out by the gateway, never used twice.
/// </summary>
/// <param name="Value">A number that grows with each link.</param>
public readonly record struct LinkId(long Value)
{
    /// <summary>The bare number, as it stands in a log line.</summary>
    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}

/// <summary>What the far end of a link is, known from the protocol name of its handshake (PROTOCOL.md sections 1 and 5).</summary>
public enum PeerKind
{
    /// <summary>A peer that follows PROTOCOL.md throughout.</summary>
    ClusterActors,

    /// <summary>An existing CshBBrain (Java) server: reports every 30 s and only the first row of names.</summary>
    CshBBrain,
}
