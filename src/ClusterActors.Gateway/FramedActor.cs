using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Logs;
using ClusterActors.Gateway.Ending;
using ClusterActors.Gateway.Links;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Frames;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Gateway;

/// <summary>A connection that carries frames after a handshake. <see cref="EndState"/> decides how it ends.</summary>
[SuppressMessage("Design", "CA1001", Justification = "PostStop releases the reader's buffer.")]
internal abstract partial class FramedActor(Connection connection, GatewaySettings settings) : ConnectionActor(connection)
{
    /// <summary>Closes the connection gracefully.</summary>
    /// <param name="Code">Status code of the close frame (RFC 6455 section 7.4.1).</param>
    /// <param name="Reason">A human-readable reason for the peer.</param>
    /// <param name="GracePeriod">How long to wait for the reply to a message in progress; null for no limit.</param>
    /// <param name="Linger">How long the peer then has to close its side; null for <c>connection.closeTimeout</c>.</param>
    /// <param name="KeepsStreamsOpen">Whether links that carry replication and exchanges stay open, because requests in progress may need them.</param>
    internal sealed record CloseRequest(int Code, string Reason, TimeSpan? GracePeriod = null, TimeSpan? Linger = null, bool KeepsStreamsOpen = false)
        : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <summary>Whether only a worker's clients are closed, and no link of a server or an operator.</summary>
        public bool KeepsLinksOpen { get; init; }
    }

    /// <summary>The node's settings or secrets have been reloaded.</summary>
    internal sealed record SettingsChanged : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private static readonly CloseRequest SecretWithdrawn =
        new(CloseCode.PolicyViolation, "the secret that authenticated this link has been withdrawn", TimeSpan.FromSeconds(2));

    private ProvenLink? _proven;
    private FrameReader? _frames;
    private PeerStream? _stream;
    private TimeSpan? _idleTimeout = settings.IdleTimeout;
    private bool _reading;

    protected GatewaySettings Settings { get; } = settings;

    /// <summary>Limits the rate at which the peer may send; null for no limit.</summary>
    protected ReadThrottle? Throttle { get; set; }

    /// <summary>Whether the handshake is complete.</summary>
    protected bool IsOpen => State.Phase != EndPhase.Opening;

    /// <summary>Whether a message is being processed elsewhere, so that a close must wait for its reply.</summary>
    protected virtual bool IsBusy => false;

    /// <summary>Whether reading continues while <see cref="IsBusy"/>, so that the idle timeout still applies.</summary>
    protected virtual bool ReadsWhileBusy => false;

    /// <summary>Whether the subclass can take more input.</summary>
    protected virtual bool WantsInput => !IsBusy;

    /// <summary>Whether an idle peer is pinged and disconnected.</summary>
    protected virtual bool ProbesIdle => true;

    /// <summary>Whether an idle peer is pinged after <c>connection.pingAfter</c> rather than at half the idle timeout.</summary>
    protected virtual bool PingsEarly => true;

    // The idle timeout may be disabled because the clients do not understand pings.
    private bool MayPing => ProbesIdle && _idleTimeout is not null;

    // The pong needs time to arrive before the idle timeout.
    private TimeSpan? PingAfter =>
        PingsEarly && _idleTimeout is { } limit && Settings.PingAfter is { } wanted && wanted < limit / 2 ? wanted : _idleTimeout / 2;

    protected override void PreStart()
    {
        base.PreStart();
        Apply(State.OnStarted(Settings.HandshakeTimeout));
    }

    protected override void PostStop()
    {
        _frames?.Dispose();
        _stream?.End(EndReason ?? "the link failed");
        Throttle?.Dispose();
        base.PostStop();
    }

    /// <summary>The current size limit for the peer's messages.</summary>
    protected virtual int MaxMessageBytes => Settings.MaxMessageBytes;

    /// <summary>Reads the handshake. Calls <see cref="BeginFrames"/> or <see cref="Refused"/> once enough has arrived.</summary>
    /// <returns>Bytes consumed.</returns>
    protected abstract int OnOpening(ReadOnlySpan<byte> bytes);

    /// <summary>Called after the handshake. Frames may be written from now on.</summary>
    protected virtual void OnOpened()
    {
    }

    /// <summary>A whole message has arrived; <paramref name="payload"/> is valid during the call.</summary>
    protected abstract void OnFrame(FrameEventKind kind, ReadOnlySpan<byte> payload);

    /// <summary>Called after the last complete frame of a read.</summary>
    protected virtual void OnReadEnd()
    {
    }

    /// <summary>Called for the peer's close frame. The connection stays open until this side replies to it.</summary>
    protected virtual void OnPeerClosed()
    {
    }

    /// <summary>Writes the refusal, if any, for an aborted handshake. The connection is closed afterwards.</summary>
    /// <remarks><paramref name="late"/> is true after a timeout, and false if this side is closing.</remarks>
    protected abstract void OnOpeningRefused(bool late, string reason);

    /// <summary>Switches to frames after the handshake.</summary>
    protected void BeginFrames(FrameRules rules)
    {
        _frames = new FrameReader(rules);
        Apply(State.OnOpened());
        Connection.MessageArrived();

        // Existing CshBBrain servers lose a frame that comes in the same segment as the response (PROTOCOL.md section 5).
        Connection.FlushOutput();
        OnOpened();
        if (ProbesIdle)
            Connection.SetIdleLimit(PingAfter);
    }

    /// <summary>Keeps the link open only while the peer has proven a secret that this node accepts. Null does nothing.</summary>
    protected void Track(ProvenLink? proven)
    {
        _proven = proven;
        _proven?.Announce(Connection.Output);
    }

    /// <summary>Called after a reload.</summary>
    protected virtual void OnSettingsChanged()
    {
        if (_proven is null || Connection.IsClosing)
            return;
        if (!_proven.IsWithdrawn)
        {
            _proven.Announce(Connection.Output);
            return;
        }

        const string Line = "Closing the link with {Remote}, because its secret has been withdrawn";
        LogThrottle.Of(Context.System).Log(Context.GetPartLogger(), LogLevel.WarningLevel, $"withdrawn {Connection.Remote.Address}", Line, Connection.Remote);
        Leave(SecretWithdrawn);
    }

    /// <summary>Applies a changed <see cref="MaxMessageBytes"/> from the next message on.</summary>
    protected void AllowMessages() => _frames!.Allow(MaxMessageBytes);

    /// <summary>
    /// Dedicates the connection to replication until <paramref name="owner"/> stops (PROTOCOL.md section 4.10).
    /// </summary>
    protected void BeginStream(IActorRef owner, PeerLinkEvents.Opened opened)
    {
        _stream = new PeerStream(Connection, Self, owner, opened.IsShared);
        _frames!.Allow(BackupMessage.MaxBytes);
        _idleTimeout = Settings.LinkTimeout;
        Connection.Settings = PeerStream.Bounds(Connection.Settings, Settings.LinkTimeout, opened.IsShared);
        Connection.EndLast();
        Connection.SetDeadline(null);
        Connection.SetIdleLimit(PingAfter);
        Context.WatchWith(owner, new CloseRequest(CloseCode.GoingAway, "this server no longer uses the link"));
        if (opened.IsShared)
            MoveToReservedLoop();
        owner.Tell(opened);
    }

    /// <summary>Resumes reading, unless the connection is busy or throttled. Both call this again when they end.</summary>
    protected void ResumeIfReady()
    {
        if (WantsInput && Throttle is not { IsExhausted: true })
            Connection.ResumeReading();
    }

    protected sealed override int OnBytes(Span<byte> bytes, out int needed)
    {
        if (State.Liveness != Liveness.Active)
            Apply(State.OnInput());
        _reading = true;
        var consumed = ReadFrames(bytes, out needed);
        _reading = false;
        CloseWhenIdle();
        return consumed;
    }

    protected override void OnMessageGivenUp(ConnectionEvents.MessageGivenUp givenUp)
    {
        if (givenUp.IsLate)
            CloseWith(
                CloseCode.PolicyViolation,
                $"a message was not complete within {Connection.Settings.MessageTimeout!.Value.TotalSeconds:0.#} s for each MiB of it");
        else
            CloseWith(CloseCode.TryAgainLater, "this server is buffering too many incomplete messages; try again later");
    }

    protected override void OnMessage(object message)
    {
        switch (message)
        {
            case CloseRequest { KeepsStreamsOpen: true } when Connection.IsLast:
            case CloseRequest { KeepsLinksOpen: true } when this is DialedActor or RequestActor:
                break;
            case CloseRequest closeRequest:
                Leave(closeRequest);
                break;
            case SettingsChanged:
                OnSettingsChanged();
                break;
            case ReadThrottle.Refilled:
                Throttle?.Refill();
                ResumeIfReady();
                break;
            case PeerLinkCommands.Send send when _stream is not null:
                _stream.Send(send);
                break;
            case PeerLinkCommands.ResumeReading when _stream is not null:
                _stream.ResumeReading();
                break;
            case PeerLinkCommands.Close close when _stream is not null:
                CloseWith(CloseCode.Normal, close.Reason);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    protected override void OnDisconnected(ConnectionEvents.Disconnected disconnected) =>
        _stream?.End(EndReason ?? DisconnectDescription.Of(disconnected.End, "the peer") ?? "the connection was lost");

    /// <summary>Whether to read the next frame. A subclass that waits for a reply returns false and pauses reading.</summary>
    protected virtual bool MayRead() =>
        !Connection.IsClosing && !State.IsCloseRequested && _stream is not { IsFull: true } && Throttle is not { IsExhausted: true };

    private string Explain(in FrameEvent violation) => violation.CloseCode == CloseCode.TooBig && MaxMessageBytes < Settings.MaxMessageBytes
        ? $"a message is limited to {MaxMessageBytes} bytes until the sender authenticates with a secret"
        : violation.Reason!;

    // Compiled separately, so that the JIT can inline the whole path of a message into it.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private int ReadFrames(Span<byte> bytes, out int needed)
    {
        needed = 0;
        var consumed = 0;
        if (_frames is null)
        {
            consumed = OnOpening(bytes);
            if (_frames is null)
                return Connection.IsClosing ? bytes.Length : consumed;
        }

        while (MayRead())
        {
            var found = _frames.Read(bytes[consumed..], out var count);
            consumed += count;
            needed = found.NeededBytes;
            Throttle?.Count(found.Kind, count, found.Payload.Length);
            if (found.Kind == FrameEventKind.NeedMore)
                break;
            HandleFrame(found);
        }

        Connection.KeptInput = _frames.KeptBytes;
        if (_stream is { IsFull: true } || Throttle is { IsExhausted: true })
            Connection.PauseReading();
        OnReadEnd();
        return consumed;
    }

    private void HandleFrame(in FrameEvent found)
    {
        if (found.Kind is FrameEventKind.Text or FrameEventKind.Binary)
            Connection.MessageArrived();
        switch (found.Kind)
        {
            case FrameEventKind.Text or FrameEventKind.Binary when _stream is not null:
                if (_stream.Deliver(found.Kind, found.Payload) is { } wrong)
                    CloseWith(CloseCode.ProtocolError, wrong);
                break;
            case FrameEventKind.Text or FrameEventKind.Binary:
                OnFrame(found.Kind, found.Payload);
                break;
            case FrameEventKind.Ping:
                _proven?.Receive(found.Payload);
                FrameWriter.WritePong(Connection.Output, found.Payload);
                break;
            case FrameEventKind.Close:
                Apply(State.OnCloseFrame(found.CloseCode, found.Reason));
                OnPeerClosed();
                break;
            case FrameEventKind.Violation:
                Apply(State.OnOwnClose(found.CloseCode, Explain(found)));
                break;
        }
    }
}
