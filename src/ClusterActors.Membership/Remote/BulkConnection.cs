using System.Buffers.Binary;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace ClusterActors.Membership.Remote;

/// <summary>The sending end. It holds few messages, so that the backlog stays with its owner, which can still drop it. Thread-safe.</summary>
internal sealed class BulkConnection : IBulkConnection, IHandleEventListener
{
    private const int HighWaterBytes = 128 * 1024;

    // A small message counts as this large, so that the association's queue never fills.
    private const int MinMessageBytes = 256;

    // TCP_USER_TIMEOUT and TCP_NOTSENT_LOWAT of Linux.
    private const int UserTimeout = 18;
    private const int NotSentLowWater = 25;

    // Linux would retransmit for 15 minutes.
    private const int LostInputMilliseconds = 60_000;

    private readonly FleetAssociation _association;
    private readonly IActorRef _owner;
    private readonly ILoggingAdapter _log;
    private int _queuedBytes;
    private long _sentBytes;
    private long _confirmedBytes;
    private bool _hasConfirmation;

    // Only the thread of the ticks uses it.
    private Confirmations.Sender _silence;

    /// <summary>Takes over an association, and sends this member's Akka address as its first message.</summary>
    public BulkConnection(FleetAssociation association, IActorRef owner, ILoggingAdapter log)
    {
        (_association, _owner, _log) = (association, owner, log);
        association.OnDequeued = NoteDequeued;
        association.OnTick = CheckConfirmations;
        Send(System.Text.Encoding.UTF8.GetBytes($"akka.{association.LocalAddress}"));
        owner.Tell(new BulkEvent.Opened(association.RemoteAddress, this), ActorRefs.NoSender);
        association.ReadHandlerSource.SetResult(this);
    }

    public bool HasRoom => Volatile.Read(ref _queuedBytes) < HighWaterBytes;

    /// <summary>Keeps the backlog out of a dialed socket.</summary>
    public static void ConfigureSender(Socket socket) => TrySet(socket, NotSentLowWater, HighWaterBytes);

    /// <summary>Limits how long an accepted socket outlives its loss. Its unacknowledged confirmations suspend TCP's keep-alive.</summary>
    public static void ConfigureReceiver(Socket socket) => TrySet(socket, UserTimeout, LostInputMilliseconds);

    public void Send(byte[] message)
    {
        Interlocked.Add(ref _queuedBytes, Math.Max(message.Length, MinMessageBytes));
        Interlocked.Add(ref _sentBytes, message.Length);
        _association.Write(UnsafeByteOperations.UnsafeWrap(message));
    }

    public void Close() => _association.Close();

    void IHandleEventListener.Notify(IHandleEvent ev)
    {
        if (ev is Disassociated)
        {
            _owner.Tell(new BulkEvent.Closed(_association.RemoteAddress, this), ActorRefs.NoSender);
        }
        else if (ev is InboundPayload confirmation && BinaryPrimitives.TryReadInt64LittleEndian(confirmation.Payload.Span, out var bytes))
        {
            Volatile.Write(ref _confirmedBytes, bytes);
            Volatile.Write(ref _hasConfirmation, true);
        }
    }

    private static void TrySet(Socket socket, int option, int value)
    {
        try
        {
            if (OperatingSystem.IsLinux())
                socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, option, BitConverter.GetBytes(value));
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            // A sandbox such as gVisor may lack an option. The connection works without it.
        }
    }

    private void CheckConfirmations()
    {
        _silence = _silence.Tick(Interlocked.Exchange(ref _hasConfirmation, false), Volatile.Read(ref _sentBytes) > Volatile.Read(ref _confirmedBytes));
        if (!_silence.IsLost)
            return;
        _association.Abort();
        _log.Warning(
            "Replacing the connection for calls to {Remote}, which has confirmed nothing for {Seconds} s. Check that node, and firewalls or proxies",
            _association.RemoteAddress,
            (int)(_silence.SilentTicks * Confirmations.Interval).TotalSeconds);
    }

    private void NoteDequeued(int length)
    {
        var bytes = Math.Max(length, MinMessageBytes);
        if (Interlocked.Add(ref _queuedBytes, -bytes) is < HighWaterBytes and var left && left + bytes >= HighWaterBytes)
            _owner.Tell(new BulkEvent.Drained(_association.RemoteAddress), ActorRefs.NoSender);
    }
}

/// <summary>The receiving end. Only the association's reader calls <see cref="Notify"/>.</summary>
internal sealed class BulkInput(FleetAssociation association, IActorRef receiver) : IHandleEventListener
{
    private Address? _peer;
    private bool _isRefused;

    // Only the thread of the ticks uses it.
    private Confirmations.Receiver _confirmed;

    public void Start()
    {
        association.OnTick = Confirm;
        association.ReadHandlerSource.SetResult(this);
    }

    public void Notify(IHandleEvent ev)
    {
        if (_peer is { } peer)
            receiver.Tell(ev is InboundPayload input ? new BulkEvent.Received(peer, input.Payload.Memory) : new BulkEvent.InputEnded(peer), ActorRefs.NoSender);
        else if (ev is InboundPayload first && !_isRefused)
            Greet(first.Payload.ToStringUtf8());
    }

    private void Confirm()
    {
        var (received, now) = (association.ReceivedBytes, TimeSpan.FromMilliseconds(Environment.TickCount64));
        if (!_confirmed.IsOutdated(received, now))
            return;
        _confirmed = new(received, now);
        var message = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(message, received);
        association.Write(UnsafeByteOperations.UnsafeWrap(message));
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
