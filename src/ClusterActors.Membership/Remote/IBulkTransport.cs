using Akka.Actor;
using Akka.Event;

namespace ClusterActors.Membership.Remote;

/// <summary>
/// Opens connections between members beside those of Akka.Remote, so that heartbeats and leases never wait behind bulk traffic.
/// They use the same port and the same secrets. Each carries messages in one direction, from the member that has dialed, and
/// <see cref="Confirmations"/> in the other.
/// </summary>
internal interface IBulkTransport
{
    /// <summary>Names the actor that gets <see cref="BulkEvent.Received"/> and <see cref="BulkEvent.InputEnded"/>. Input waits until then.</summary>
    void Receive(IActorRef receiver);

    /// <summary>Dials a member. The owner gets <see cref="BulkEvent.Opened"/> or <see cref="BulkEvent.Refused"/>, and the later events.</summary>
    void Connect(Address peer, IActorRef owner);
}

/// <summary>The sending end of a connection of an <see cref="IBulkTransport"/>. Only its owner uses it.</summary>
internal interface IBulkConnection
{
    /// <summary>Whether the owner may send. After it was false, <see cref="BulkEvent.Drained"/> or <see cref="BulkEvent.Closed"/> follows.</summary>
    bool HasRoom { get; }

    /// <summary>Sends a message that is not empty, and that fits into a frame of Akka.Remote.</summary>
    void Send(byte[] message);

    /// <summary>Closes the connection after it has sent its messages, or after a short time.</summary>
    void Close();
}

/// <summary>What an <see cref="IBulkTransport"/> tells its actors.</summary>
internal closed record BulkEvent(Address Peer) : INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    public sealed record Opened(Address Peer, IBulkConnection Connection) : BulkEvent(Peer);

    public sealed record Refused(Address Peer, string Reason) : BulkEvent(Peer);

    public sealed record Drained(Address Peer) : BulkEvent(Peer);

    /// <summary>The latest messages to the peer may be lost.</summary>
    public sealed record Closed(Address Peer, IBulkConnection Connection) : BulkEvent(Peer);

    public sealed record Received(Address Peer, ReadOnlyMemory<byte> Message) : BulkEvent(Peer);

    /// <summary>The latest messages from the peer may be lost.</summary>
    public sealed record InputEnded(Address Peer) : BulkEvent(Peer);
}
