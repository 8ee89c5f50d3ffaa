using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Gateway.Links;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Frames;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Actors.Gateway;

/// <summary>
/// A connection that speaks frames after an opening. States: Opening (left when the opening is done or refused, or at the
/// handshake timeout), Open (left by a close frame of either side, a violation, idleness, or the end of the connection) and
/// Closing (left when the last bytes are out and the far end has closed, or at the close timeout).
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "PostStop gives the reader's buffer back.")]
internal abstract class FramedActor(Connection connection, GatewaySettings settings) : ConnectionActor(connection)
{
    /// <summary>Close the connection politely: the far end is told this code and these words.</summary>
    /// <param name="Code">Status code of the close frame (RFC 6455 section 7.4.1).</param>
    /// <param name="Reason">For the far end, in words.</param>
    /// <param name="Patience">How long to wait for the answer to a message that is being worked on; <see langword="null"/>: until it comes.</param>
    /// <param name="Linger">How long the far end has to close its side then; <see langword="null"/>: <c>connection.closeTimeout</c>.</param>
    /// <param name="SparesStreams">Whether links that carry replication and exchanges stay open, because the last calls of the handler need them.</param>
    internal sealed record SayGoodbye(int Code, string Reason, TimeSpan? Patience = null, TimeSpan? Linger = null, bool SparesStreams = false)
        : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private FrameReader? _frames;
    private PeerStream? _stream;
    private TimeSpan? _idleTimeout = settings.IdleTimeout;
    private SayGoodbye? _goodbye;
    private int? _farCode;
    private TimeSpan? _patience;
    private bool _pinged;
    private bool _impatient;
    private bool _reading;

    protected GatewaySettings Settings { get; } = settings;

    /// <summary>Keeps the far end to how fast it may send; <see langword="null"/>: as fast as it likes.</summary>
    protected ReadThrottle? Throttle { get; set; }

    /// <summary>Whether the opening is done.</summary>
    protected bool IsOpen => _frames is not null;

    /// <summary>Why the connection ends, as far as it is known before the end: the far end's close frame, or this side's reason.</summary>
    protected string? EndReason { get; private set; }

    /// <summary>Status code of the close frame that this side closes with; <see langword="null"/> before that, and when the far end was first.</summary>
    protected int? OwnCode => _goodbye?.Code;

    /// <summary>Whether the far end has sent a close frame.</summary>
    protected bool HasFarEndClosed => _farCode is not null;

    /// <summary>Whether the far end closed with a frame that says that it is leaving (RFC 6455 section 7.4.1, code 1001).</summary>
    protected bool FarEndLeft { get; private set; }

    /// <summary>Whether a message is being worked on elsewhere, so that a close has to wait for its answer.</summary>
    protected virtual bool IsBusy => false;

    /// <summary>Whether the far end is read while <see cref="IsBusy"/>, so that its silence is its own.</summary>
    protected virtual bool ReadsWhileBusy => false;

    /// <summary>Whether the subclass can take more input.</summary>
    protected virtual bool WantsInput => !IsBusy;

    /// <summary>Whether either side has asked to close the connection.</summary>
    protected bool IsCloseRequested => _goodbye is not null || _farCode is not null;

    /// <summary>Whether a silent far end is pinged and closed.</summary>
    protected virtual bool ProbesIdle => true;

    /// <summary>Whether a silent far end is pinged after <c>connection.pingAfter</c>, and not only at half of the idle timeout.</summary>
    protected virtual bool PingsEarly => true;

    // Whoever turns the limit off may do so for clients that do not understand a ping.
    private bool MayPing => ProbesIdle && _idleTimeout is not null;

    // The answer to a ping must have time to come before the connection counts as dead.
    private TimeSpan? PingAfter => PingsEarly && _idleTimeout is { } limit && Settings.PingAfter is { } wanted && wanted < limit / 2 ? wanted : _idleTimeout / 2;

    protected override void PreStart()
    {
        base.PreStart();
        Connection.SetDeadline(Settings.HandshakeTimeout);
    }

    protected override void PostStop()
    {
        _frames?.Dispose();
        _stream?.End(EndReason ?? "the link failed");
        Throttle?.Dispose();
        base.PostStop();
    }

    /// <summary>Most bytes of a message that the far end may send now.</summary>
    protected virtual int MaxMessageBytes => Settings.MaxMessageBytes;

    /// <summary>Reads the opening; calls <see cref="BeginFrames"/> or <see cref="Refused"/> once it can tell.</summary>
    /// <returns>Bytes consumed.</returns>
    protected abstract int OnOpening(ReadOnlySpan<byte> bytes);

    /// <summary>The opening is done and its answer is on its way; frames may be written.</summary>
    protected virtual void OnOpened()
    {
    }

    /// <summary>A whole message has arrived; <paramref name="payload"/> is valid during the call.</summary>
    protected abstract void OnFrame(FrameEventKind kind, ReadOnlySpan<byte> payload);

    /// <summary>All complete frames of one read have been seen.</summary>
    protected virtual void OnReadEnd()
    {
    }

    /// <summary>The far end has sent a close frame: nothing more comes from it, though the connection lives until the close is answered.</summary>
    protected virtual void OnFarEndClosed()
    {
    }

    /// <summary>The opening will not be done: writes the refusal, where there is one. The connection is closed after it.</summary>
    /// <param name="late">Whether it took too long; otherwise this side wants the end.</param>
    /// <param name="reason">Why, in words.</param>
    protected abstract void OnOpeningRefused(bool late, string reason);

    /// <summary>The opening is done and answered: frames follow.</summary>
    protected void BeginFrames(FrameRules rules)
    {
        _frames = new FrameReader(rules);
        Connection.MessageArrived();

        // Existing CshBBrain servers lose a frame that comes in the same segment as the response (PROTOCOL.md section 5).
        Connection.FlushOutput();
        Connection.SetDeadline(null);
        OnOpened();
        if (ProbesIdle)
            Connection.SetIdleLimit(PingAfter);
    }

    /// <summary><see cref="MaxMessageBytes"/> has changed; it holds for the next message.</summary>
    protected void AllowMessages() => _frames!.Allow(MaxMessageBytes);

    /// <summary>From now on the connection carries backup messages and nothing else (PROTOCOL.md section 4.10).</summary>
    /// <param name="owner">Whose link it is; it ends with him.</param>
    /// <param name="node">Node id of the far end.</param>
    /// <param name="isDialed">Whether this side dialed.</param>
    protected void BeginStream(IActorRef owner, string node, bool isDialed = false)
    {
        _stream = new PeerStream(Connection, Self, owner);
        _frames!.Allow(BackupMessage.MaxBytes);
        _idleTimeout = Settings.LinkTimeout;
        Connection.Settings = PeerStream.Bounds(Connection.Settings, Settings.LinkTimeout);
        Connection.EndLast();
        Connection.SetDeadline(null);
        Connection.SetIdleLimit(PingAfter);
        Context.WatchWith(owner, new SayGoodbye(CloseCode.GoingAway, "nobody is left here whom this link is for"));
        owner.Tell(new PeerLinkEvents.Opened(Self, node) { IsDialed = isDialed });
    }

    /// <summary>The opening is refused, and the refusal written: closes.</summary>
    protected void Refused(string reason)
    {
        EndReason = reason;
        Connection.Close();
    }

    /// <summary>Closes with a frame, after the answers to what is being worked on.</summary>
    protected void CloseWith(int code, string reason)
    {
        _goodbye ??= new SayGoodbye(code, reason);
        EndReason ??= reason;
        CloseWhenIdle();
    }

    /// <summary>Reads on, unless a message is being worked on or the far end has sent too much lately: then that does it when it is over.</summary>
    protected void ReadOn()
    {
        if (WantsInput && Throttle is not { IsSpent: true })
            Connection.ResumeReading();
    }

    /// <summary>To be called when <see cref="IsBusy"/> has become false.</summary>
    protected void CloseWhenIdle()
    {
        // In the middle of a read it may turn out at its end that there is something to wait for.
        if (_reading || !IsCloseRequested || Connection.IsClosing)
            return;
        if (IsBusy)
            OnCloseDelayed();
        else
            CloseNow();
    }

    /// <summary>A requested close has to wait until <see cref="IsBusy"/> is false.</summary>
    protected virtual void OnCloseDelayed()
    {
    }

    /// <summary>The close frame is about to be written. Nothing may be sent after this call.</summary>
    protected virtual void OnClosing()
    {
    }

    /// <summary>Completes a delayed close after a timeout even if the connection is still busy. The first limit holds.</summary>
    protected void LimitClose(TimeSpan timeout)
    {
        if (_impatient)
            return;
        _impatient = true;
        Connection.SetDeadline(timeout);
    }

    /// <summary>Restarts the timeout of <see cref="LimitClose"/>.</summary>
    protected void ExtendClose(TimeSpan timeout)
    {
        if (_impatient)
            Connection.SetDeadline(timeout);
    }

    /// <summary>The far end has not answered a ping in time; its connection is closed after this.</summary>
    protected virtual void OnLost()
    {
    }

    /// <summary>
    /// Asks a far end that is silent now, or soon, whether it is still there, without waiting for its usual time, and gives it up if it does not answer. Where it
    /// must not be pinged its operating system is asked.
    /// </summary>
    /// <param name="silence">How long it may be silent until then.</param>
    /// <param name="patience">How long it has to answer.</param>
    protected void AskSoon(TimeSpan silence, TimeSpan patience)
    {
        if (!IsOpen || Connection.IsClosing || IsBusy || _stream is not null || _impatient || _patience is not null)
            return;
        _patience = patience;
        if (MayPing && !_pinged)
        {
            Connection.SetIdleLimit(silence);
            return;
        }

        if (!MayPing)
            Connection.Probe.Begin();
        Connection.SetDeadline(patience);
    }

    protected sealed override int OnBytes(Span<byte> bytes, out int needed)
    {
        _pinged = false;
        if (_patience is not null)
            StopAsking();
        _reading = true;
        var consumed = ReadFrames(bytes, out needed);
        _reading = false;
        CloseWhenIdle();
        return consumed;
    }

    protected sealed override void OnIdle()
    {
        if (IsOpen && !Connection.IsClosing)
            OnSilent();
    }

    /// <summary>The far end has been silent for a while: pings it, and closes if that is not answered.</summary>
    protected virtual void OnSilent()
    {
        if (_pinged)
            return;
        _pinged = true;
        FrameWriter.WritePing(Connection.Output);
        Connection.SetDeadline(_patience ?? (_idleTimeout - PingAfter));
    }

    protected override void OnDeadline()
    {
        if (!IsOpen)
        {
            var reason = $"the opening was not complete within {Settings.HandshakeTimeout.TotalSeconds:0.#} s";
            OnOpeningRefused(late: true, reason);
            Refused(reason);
        }
        else if (_impatient)
        {
            if (!Connection.IsClosing)
                CloseNow();
        }
        else if (_patience is { } patience && !MayPing)
        {
            var isLost = Connection.Probe.IsSilentFor(patience);
            StopAsking();
            if (isLost)
                GiveUp("nothing heard", Connection.IdleTime);
        }
        else if (_patience is { } time && _pinged && (Connection.PendingOutput > 0 || Connection.Probe.IsReceiving(time)))
        {
            // The ping is behind what the far end has not received yet. One that takes nothing is closed for that.
            Connection.SetDeadline(time);
        }
        else if (_pinged && (!IsBusy || ReadsWhileBusy))
        {
            // What reads nothing does not see the ping either.
            var what = _stream is not null && Connection.PendingOutput > 0 ? "the far end read nothing" : "nothing heard";
            GiveUp(what, _patience is null ? _idleTimeout!.Value : Connection.IdleTime);
        }
    }

    protected override void OnMessageGivenUp(ConnectionEvents.MessageGivenUp givenUp)
    {
        if (givenUp.IsLate)
            CloseWith(CloseCode.PolicyViolation, $"a message was not complete within {Connection.Settings.MessageTimeout!.Value.TotalSeconds:0.#} s for each MiB of it");
        else
            CloseWith(CloseCode.TryAgainLater, "this server waits for the rest of too many messages; come back later");
    }

    protected override void OnMessage(object message)
    {
        switch (message)
        {
            case SayGoodbye { SparesStreams: true } when Connection.IsLast:
                break;
            case SayGoodbye goodbye:
                Leave(goodbye);
                break;
            case ReadThrottle.Refilled:
                Throttle!.Refill();
                ReadOn();
                break;
            case PeerLinkCommands.Send send when _stream is not null:
                _stream.Send(send.Message);
                break;
            case PeerLinkCommands.ReadOn when _stream is not null:
                _stream.ReadOn();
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
        _stream?.End(EndReason ?? EndWords.Of(disconnected.End, "the far end") ?? "the connection was lost");

    /// <summary>Whether the next frame of a read may be looked at; a subclass that waits for an answer says no and pauses reading.</summary>
    protected virtual bool MayRead() => !Connection.IsClosing && _goodbye is null && _farCode is null && _stream is not { IsFull: true } && Throttle is not { IsSpent: true };

    private void StopAsking()
    {
        _patience = null;
        if (MayPing)
            Connection.SetIdleLimit(PingAfter);
        else
            Connection.Probe.End();
    }

    private void GiveUp(string what, TimeSpan silence)
    {
        OnLost();
        CloseWith(CloseCode.GoingAway, $"{what} for {silence.TotalSeconds:0} s");

        // Nobody waits for answers of the dead.
        if (!Connection.IsClosing)
            CloseNow();
    }

    private void Leave(SayGoodbye goodbye)
    {
        _goodbye ??= goodbye;
        EndReason ??= goodbye.Reason;
        if (goodbye.Patience is { } patience)
            LimitClose(patience);
        CloseWhenIdle();
    }

    private void CloseNow()
    {
        OnClosing();
        if (!IsOpen)
            OnOpeningRefused(late: false, _goodbye!.Reason);
        else if (_farCode is not { } code)
            FrameWriter.WriteClose(Connection.Output, _goodbye!.Code, _goodbye.Reason);
        else if (code == CloseCode.None)
            FrameWriter.WriteClose(Connection.Output);
        else
            FrameWriter.WriteClose(Connection.Output, code);

        // Nobody waits for the rest of a message any more.
        _frames?.Dispose();
        Connection.KeptInput = 0;
        Connection.Close(_goodbye?.Linger);
        _stream?.End(EndReason!);
    }

    private string Explain(in FrameEvent violation) => violation.CloseCode == CloseCode.TooBig && MaxMessageBytes < Settings.MaxMessageBytes
        ? $"a message may have {MaxMessageBytes} bytes before it is proven by a secret who sends it"
        : violation.Reason!;

    // Compiled by itself, so that the way of a message fits into it as a whole.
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
        if (_stream is { IsFull: true } || Throttle is { IsSpent: true })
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
                FrameWriter.WritePong(Connection.Output, found.Payload);
                break;
            case FrameEventKind.Close:
                FarEndLeft = found.CloseCode == CloseCode.GoingAway;
                EndReason ??= found.Reason is { } reason ? Wording.Quote(reason, Wording.SentenceCharacters) : "closed by the far end";
                _farCode = found.CloseCode;
                OnFarEndClosed();
                break;
            case FrameEventKind.Violation:
                _goodbye = new SayGoodbye(found.CloseCode, Explain(found));
                EndReason ??= _goodbye.Reason;
                break;
        }
    }
}
