using System.Net.Sockets;
using System.Runtime.ExceptionServices;
using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Event;

namespace ClusterActors.Transport.Connections;

/// <summary>
/// The actor of one connection. It runs on the loop that owns the socket, so it may use <see cref="Connection"/> directly, and
/// ends with it: when the connection is over the actor stops, and when the actor stops or fails the connection is closed.
/// </summary>
public abstract class ConnectionActor(Connection connection) : UntypedActor
{
    /// <summary>Brings what was thrown past the mailbox to where the supervisor hears of it.</summary>
    private sealed record Thrown(ExceptionDispatchInfo Failure) : INoSerializationVerificationNeeded;

    private readonly ActorCell _cell = (ActorCell)Context;

    /// <summary>The connection this actor serves.</summary>
    protected Connection Connection { get; } = connection;

    /// <inheritdoc/>
    public sealed override void AroundPreStart()
    {
        base.AroundPreStart();
        Connection.LiveActor = this;
    }

    /// <inheritdoc/>
    public sealed override void AroundPostStop()
    {
        Connection.LiveActor = null;
        base.AroundPostStop();
    }

    /// <summary>
    /// Handles a message as its mailbox would, if that is empty and no other actor runs on this thread. The mailbox is made for senders on any thread, and costs
    /// as much as all the rest of a short message. Called on the loop's thread; never throws.
    /// </summary>
    /// <returns>Whether it did.</returns>
    internal bool TryInvoke(object message)
    {
        if (InternalCurrentActorCellKeeper.Current is not null || _cell.HasMessages)
            return false;
        InternalCurrentActorCellKeeper.Current = _cell;
        try
        {
            Handle(message);
        }
        catch (Exception failure)
        {
            Connection.LiveActor = null;
            Self.Tell(new Thrown(ExceptionDispatchInfo.Capture(failure)), ActorRefs.NoSender);
        }

        InternalCurrentActorCellKeeper.Current = null;
        return true;
    }

    /// <inheritdoc/>
    protected override void PreStart() => Connection.Open();

    /// <inheritdoc/>
    protected override void PostStop() => Connection.Abort();

    /// <inheritdoc/>
    protected sealed override void OnReceive(object message)
    {
        if (message is Thrown thrown)
            thrown.Failure.Throw();

        // An actor that has failed handles nothing more, on either way.
        if (Connection.LiveActor is null)
            return;
        try
        {
            Handle(message);
        }
        catch
        {
            Connection.LiveActor = null;
            throw;
        }
    }

    /// <summary>Takes bytes that have arrived, together with what was left of earlier ones.</summary>
    /// <param name="bytes">May be changed in place; valid only during the call.</param>
    /// <param name="needed">Bytes the first unfinished frame needs in all, 0 when that is not known.</param>
    /// <returns>How many bytes were consumed; the rest comes again in front of the next ones.</returns>
    protected abstract int OnBytes(Span<byte> bytes, out int needed);

    /// <summary>The connection is over. The actor stops after this.</summary>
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

    /// <summary>The message that is arriving is not waited for any longer. Closes the connection.</summary>
    protected virtual void OnMessageGivenUp(ConnectionEvents.MessageGivenUp givenUp) => Connection.Close();

    /// <summary>Any other message.</summary>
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
        // The connection has ended in the meantime and has taken its buffer back.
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

/// <summary>What a connection tells its actor, besides the bytes that arrive.</summary>
public static class ConnectionEvents
{
    /// <summary>The connection is over; nothing can be sent any more.</summary>
    /// <param name="End">Why.</param>
    /// <param name="Error">What the system said, where it was the system that ended it.</param>
    public sealed record Disconnected(ConnectionEnd End, SocketError Error) : INoSerializationVerificationNeeded;

    /// <summary>The time set with <see cref="Connection.SetDeadline"/> has come.</summary>
    public sealed record DeadlinePassed : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <summary>The only one.</summary>
        public static DeadlinePassed Instance { get; } = new();
    }

    /// <summary>Nothing has arrived for the time set with <see cref="Connection.SetIdleLimit"/>.</summary>
    public sealed record WentIdle : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <summary>The only one.</summary>
        public static WentIdle Instance { get; } = new();
    }

    /// <summary>Nothing has been sent for the time set with <see cref="Connection.SetQuietLimit"/>.</summary>
    public sealed record SentNothing : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <summary>The only one.</summary>
        public static SentNothing Instance { get; } = new();
    }

    /// <summary>The message that is arriving is not to be waited for any longer: the connection is to be closed.</summary>
    /// <param name="IsLate">Whether it was not complete in time; otherwise all connections together hold too much of unfinished messages.</param>
    public sealed record MessageGivenUp(bool IsLate) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>What <see cref="Connection.TellWhenOutputIsLow"/> asked for: most of the waiting output has left.</summary>
    public sealed record OutputRanLow : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <summary>The only one.</summary>
        public static OutputRanLow Instance { get; } = new();
    }
}

/// <summary>Why a connection is over.</summary>
public enum ConnectionEnd
{
    /// <summary>The far end sent everything it had and closed.</summary>
    EndOfStream,

    /// <summary>The far end closed with a part of a frame or handshake still missing: a broken link, not a clean close.</summary>
    EndOfStreamInsideFrame,

    /// <summary>The network or the far end broke the connection.</summary>
    Broken,

    /// <summary>The far end did not read what it was sent (PROTOCOL.md knows no way to tell it so).</summary>
    SlowConsumer,

    /// <summary>More waited for all connections together than may, and the most for this one.</summary>
    Evicted,

    /// <summary>This side closed it, and that is done.</summary>
    ClosedHere,
}

/// <summary>Says which actor serves a new connection: the protocol's side of the transport.</summary>
public interface IConnectionFactory
{
    /// <summary>Whether its connections go to the reserved loop, where there is one.</summary>
    bool WantsReserved => false;

    /// <summary>Props of a <see cref="ConnectionActor"/>; called on the thread of the loop that owns the connection.</summary>
    Props Props(Connection connection);
}

/// <summary>
/// Bytes that have arrived, handed to a connection's actor in place: on the loop's thread the actor runs before the loop goes
/// on, so the bytes need no copy. Only when the actor was already scheduled does the loop copy them and let go.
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

    /// <summary>Makes the bytes independent of the buffer they arrived in.</summary>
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
