using System.Net.Sockets;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Transport.Connections;

/// <summary>
/// The actor of one connection. It runs on the connection's event loop, so it may use <see cref="Connection"/> directly. It
/// stops when the connection ends, and the connection closes when the actor stops or fails.
/// </summary>
internal abstract class ConnectionActor(Connection connection) : UntypedActor
{
    private sealed class Move(Connection connection, IRunnable mailbox) : IRoundEnd
    {
        public Lane From { get; } = connection.Lane;

        public IRunnable Mailbox => mailbox;

        public void RoundEnded()
        {
            if (!connection.IsClosing && connection.Group.Reserved is { } reserved && reserved != From)
                From.Move(connection, mailbox, reserved);
        }
    }

    private bool _isLive;
    private Move? _move;

    /// <summary>The connection this actor serves.</summary>
    protected Connection Connection { get; } = connection;

    /// <inheritdoc/>
    public sealed override void AroundPreStart()
    {
        base.AroundPreStart();
        _isLive = true;
    }

    /// <inheritdoc/>
    public sealed override void AroundPostStop()
    {
        _isLive = false;
        base.AroundPostStop();
        _move?.From.Forget(_move.Mailbox);
    }

    /// <summary>Moves the connection and this actor to the reserved loop, if there is one, at the end of this round. Call it once.</summary>
    internal void MoveToReservedLoop() => Connection.AtRoundEnd(_move = new Move(Connection, ((ActorCell)Context).Mailbox!));

    /// <inheritdoc/>
    protected override void PreStart() => Connection.Open();

    /// <inheritdoc/>
    protected override void PostStop() => Connection.Abort();

    /// <inheritdoc/>
    protected sealed override void OnReceive(object message)
    {
        if (_isLive)
            Handle(message);
    }

    /// <summary>Handles received bytes, preceded by any that were not consumed earlier.</summary>
    /// <param name="bytes">May be changed in place; valid only during the call.</param>
    /// <param name="needed">The total length of the first incomplete frame; 0 if unknown.</param>
    /// <returns>The number of bytes consumed. The rest is passed again with the next input.</returns>
    protected abstract int OnBytes(Span<byte> bytes, out int needed);

    /// <summary>Called when the connection has ended. The actor stops after this.</summary>
    protected virtual void OnDisconnected(ConnectionEvents.Disconnected disconnected)
    {
    }

    /// <summary>The deadline set with <see cref="Connection.SetDeadline"/> has passed.</summary>
    protected virtual void OnDeadline()
    {
    }

    /// <summary>Nothing has arrived for the time set with <see cref="Connection.SetIdleLimit"/>.</summary>
    protected virtual void OnIdle()
    {
    }

    /// <summary>Nothing has been sent for the time set with <see cref="Connection.SetQuietLimit"/>.</summary>
    protected virtual void OnSentNothing()
    {
    }

    /// <summary>Called when an incomplete message is abandoned. Closes the connection.</summary>
    protected virtual void OnMessageGivenUp(ConnectionEvents.MessageGivenUp givenUp) => Connection.Close();

    /// <summary>Handles any other message.</summary>
    protected virtual void OnMessage(object message) => Unhandled(message);

    private void Handle(object message)
    {
        switch (message)
        {
            case Received received:
                Take(received);
                break;
            case ConnectionEvents.Disconnected disconnected:
                OnDisconnected(disconnected);
                Context.Stop(Self);
                break;
            case ConnectionEvents.DeadlinePassed:
                OnDeadline();
                break;
            case ConnectionEvents.WentIdle:
                OnIdle();
                break;
            case ConnectionEvents.SentNothing:
                OnSentNothing();
                break;
            case ConnectionEvents.MessageGivenUp givenUp:
                OnMessageGivenUp(givenUp);
                break;
            default:
                OnMessage(message);
                break;
        }
    }

    private void Take(Received received)
    {
        // The connection has already ended and reclaimed its buffer.
        if (received.Connection != Connection)
            return;
        received.Handled = true;
        var needed = 0;
        var consumed = received.Bytes.Length;
        if (Connection.IsPaused)
            consumed = 0;
        else if (!Connection.DiscardsInput)
            consumed = OnBytes(received.Bytes, out needed);
        Connection.Delivered(received, consumed, needed);
    }
}

/// <summary>The events that a connection sends to its actor, apart from received bytes.</summary>
internal static class ConnectionEvents
{
    /// <summary>The connection has ended; nothing more can be sent.</summary>
    /// <param name="End">The reason.</param>
    /// <param name="Error">The socket error, if the operating system ended the connection.</param>
    public sealed record Disconnected(ConnectionEnd End, SocketError Error) : INoSerializationVerificationNeeded;

    /// <summary>The deadline set with <see cref="Connection.SetDeadline"/> has passed.</summary>
    public sealed record DeadlinePassed : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <summary>The singleton instance.</summary>
        public static DeadlinePassed Instance { get; } = new();
    }

    /// <summary>Nothing has arrived for the time set with <see cref="Connection.SetIdleLimit"/>.</summary>
    public sealed record WentIdle : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <summary>The singleton instance.</summary>
        public static WentIdle Instance { get; } = new();
    }

    /// <summary>Nothing has been sent for the time set with <see cref="Connection.SetQuietLimit"/>.</summary>
    public sealed record SentNothing : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <summary>The singleton instance.</summary>
        public static SentNothing Instance { get; } = new();
    }

    /// <summary>An incomplete message was abandoned, and the connection must be closed.</summary>
    /// <param name="IsLate">True if the message timed out; false if the total input limit was exceeded.</param>
    public sealed record MessageGivenUp(bool IsLate) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Pending output has dropped; requested with <see cref="Connection.TellWhenOutputIsLow"/>.</summary>
    public sealed record OutputRanLow : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <summary>The singleton instance.</summary>
        public static OutputRanLow Instance { get; } = new();
    }
}

/// <summary>Why a connection ended.</summary>
internal enum ConnectionEnd
{
    /// <summary>The peer closed cleanly.</summary>
    EndOfStream,

    /// <summary>The peer closed in the middle of a frame or handshake, which is not a clean close.</summary>
    EndOfStreamInsideFrame,

    /// <summary>The network or the peer broke the connection.</summary>
    Broken,

    /// <summary>The peer did not read its output. The protocol has no way to notify it.</summary>
    SlowConsumer,

    /// <summary>The total output limit was exceeded, and this connection had the most pending output.</summary>
    Evicted,

    /// <summary>This side closed the connection.</summary>
    ClosedHere,
}

/// <summary>Creates the actor for a new connection. Each protocol implements this interface.</summary>
internal interface IConnectionFactory
{
    /// <summary>Whether its connections go to the reserved loop, where there is one.</summary>
    bool WantsReserved => false;

    /// <summary>Props of a <see cref="ConnectionActor"/>; called on the thread of the loop that owns the connection.</summary>
    Props Props(Connection connection);
}

/// <summary>
/// Received bytes, passed to a connection's actor without copying, because the actor normally runs before the loop
/// continues. The bytes are copied only if the actor was already scheduled.
/// </summary>
internal sealed class Received : INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    private byte[] _buffer = [];
    private int _length;
    private bool _rented;

    public Connection? Connection { get; private set; }

    public bool Handled { get; set; }

    public Span<byte> Bytes => _buffer.AsSpan(0, _length);

    public void Fill(Connection connection, byte[] buffer, int length)
    {
        Connection = connection;
        _buffer = buffer;
        _length = length;
        Handled = false;
    }

    /// <summary>Copies the bytes out of the receive buffer.</summary>
    public void Detach()
    {
        var copy = Buffers.Rent(_length);
        Bytes.CopyTo(copy);
        _buffer = copy;
        _rented = true;
    }

    public void Release()
    {
        if (_rented)
            Buffers.Return(_buffer);
        _rented = false;
        _buffer = [];
        _length = 0;
        Connection = null;
    }
}
