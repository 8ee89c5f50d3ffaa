using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace ClusterActors.Membership.Remote;

/// <summary>
/// Opens connections between members beside those of Akka.Remote, so that heartbeats and leases never wait behind bulk traffic.
/// They use the same port and the same secrets. Each carries messages in one direction, from the member that has dialed.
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
internal abstract record BulkEvent(Address Peer) : INoSerializationVerificationNeeded, IDeadLetterSuppression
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

/// <summary>The sending end. It holds few messages, so that the backlog stays with its owner, which can still drop it. Thread-safe.</summary>
internal sealed class BulkConnection : IBulkConnection, IHandleEventListener
{
    private const int HighWaterBytes = 128 * 1024;

    // A small message counts as this large, so that the association's queue never fills.
    private const int MinMessageBytes = 256;

    // TCP_USER_TIMEOUT and TCP_NOTSENT_LOWAT of Linux.
    private const int UserTimeout = 18;
    private const int NotSentLowWater = 25;

    // The connection has no heartbeats, and Linux would retransmit for 15 minutes. This leaves a call time for its resend.
    private const int UnacknowledgedMilliseconds = 10_000;

    private readonly FleetAssociation _association;
    private readonly IActorRef _owner;
    private int _queuedBytes;

    /// <summary>Takes over an association, and sends this member's Akka address as its first message.</summary>
    public BulkConnection(FleetAssociation association, IActorRef owner)
    {
        (_association, _owner) = (association, owner);
        association.OnDequeued = NoteDequeued;
        Send(System.Text.Encoding.UTF8.GetBytes($"akka.{association.LocalAddress}"));
        owner.Tell(new BulkEvent.Opened(association.RemoteAddress, this), ActorRefs.NoSender);
        association.ReadHandlerSource.SetResult(this);
    }

    public bool HasRoom => Volatile.Read(ref _queuedBytes) < HighWaterBytes;

    /// <summary>Keeps the backlog out of the socket, and limits how long a broken connection goes unnoticed.</summary>
    public static void Configure(Socket socket)
    {
        if (!OperatingSystem.IsLinux())
            return;
        try
        {
            socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, UserTimeout, BitConverter.GetBytes(UnacknowledgedMilliseconds));
            socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, NotSentLowWater, BitConverter.GetBytes(HighWaterBytes));
        }
        catch (SocketException)
        {
            // A sandbox such as gVisor may lack an option. The connection works without it.
        }
    }

    public void Send(byte[] message)
    {
        Interlocked.Add(ref _queuedBytes, Math.Max(message.Length, MinMessageBytes));
        _association.Write(UnsafeByteOperations.UnsafeWrap(message));
    }

    public void Close() => _association.Close();

    void IHandleEventListener.Notify(IHandleEvent ev)
    {
        if (ev is Disassociated)
            _owner.Tell(new BulkEvent.Closed(_association.RemoteAddress, this), ActorRefs.NoSender);
    }

    private void NoteDequeued(int length)
    {
        var bytes = Math.Max(length, MinMessageBytes);
        if (Interlocked.Add(ref _queuedBytes, -bytes) is < HighWaterBytes and var left && left + bytes >= HighWaterBytes)
            _owner.Tell(new BulkEvent.Drained(_association.RemoteAddress), ActorRefs.NoSender);
    }
}

/// <summary>The receiving end. Only the association's reader calls it.</summary>
internal sealed class BulkInput(FleetAssociation association, IActorRef receiver) : IHandleEventListener
{
    private Address? _peer;
    private bool _isRefused;

    public void Notify(IHandleEvent ev)
    {
        if (_peer is { } peer)
            receiver.Tell(ev is InboundPayload input ? new BulkEvent.Received(peer, input.Payload.Memory) : new BulkEvent.InputEnded(peer), ActorRefs.NoSender);
        else if (ev is InboundPayload first && !_isRefused)
            Greet(first.Payload.ToStringUtf8());
    }

    private void Greet(string address)
    {
        _isRefused = !ActorPath.TryParseAddress(address, out var peer) || peer.System != association.LocalAddress.System;
        if (_isRefused)
            association.Close();
        else
            _peer = peer;
    }
}
