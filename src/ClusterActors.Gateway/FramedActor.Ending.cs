using System.Net.Sockets;
using ClusterActors.Gateway.Ending;
using ClusterActors.Protocol.Frames;

namespace ClusterActors.Gateway;

// Passes events to the EndState, and applies its decisions.
internal abstract partial class FramedActor
{
    protected EndState State { get; private set; } = EndState.Initial;

    /// <summary>The facts about a client's calls. Links have none.</summary>
    protected virtual EndFacts Facts => default;

    /// <inheritdoc cref="EndState.Reason"/>
    protected string? EndReason => State.Reason;

    /// <summary>Whether the peer closed with code 1001, "going away" (RFC 6455 section 7.4.1).</summary>
    protected bool HasPeerLeft => State.PeerCode == CloseCode.GoingAway;

    /// <inheritdoc cref="EndState.IsClosedByShutdown"/>
    protected bool IsClosedByShutdown => State.IsClosedByShutdown;

    private bool IsReading => !IsBusy || ReadsWhileBusy;

    protected void Apply(EndStep step)
    {
        State = step.Next;
        if (step.Deadline is { } deadline)
            Connection.SetDeadline(deadline);
        foreach (var effect in step.Effects)
            Perform(effect);
    }

    protected virtual void Perform(EndEffect effect)
    {
        switch (effect)
        {
            case EndEffect.CancelDeadline:
                Connection.SetDeadline(null);
                break;
            case EndEffect.WriteLateRefusal:
                OnOpeningRefused(late: true, State.Reason!);
                break;
            case EndEffect.CloseWithoutFrame:
                Connection.Close();
                break;
            case EndEffect.Close when !Connection.IsClosing:
                CloseNow();
                break;
            case EndEffect.Disconnect:
                Connection.Broken(SocketError.ConnectionReset);
                break;
            case EndEffect.PauseReading:
                Connection.PauseReading();
                break;
            case EndEffect.Ping:
                FrameWriter.WritePing(Connection.Output);
                break;
            case EndEffect.ShortenIdleLimit:
                Connection.SetIdleLimit(IdleConnectionProbe.ProbeAfter);
                break;
            case EndEffect.RestoreIdleLimit:
                Connection.SetIdleLimit(PingAfter);
                break;
            case EndEffect.BeginTcpProbe:
                Connection.Probe.Begin();
                break;
            case EndEffect.EndTcpProbe:
                Connection.Probe.End();
                break;
            case EndEffect.ReportLost:
                OnLost();
                break;
        }
    }

    protected override void OnDeadline() => Apply(State.Deadline switch
    {
        DeadlineReason.Handshake => State.OnHandshakeLate($"the handshake was not complete within {Settings.HandshakeTimeout.TotalSeconds:0.#} s"),
        DeadlineReason.Pong => State.OnPongLate(IsReading, DescribeSilence(_idleTimeout!.Value)),
        DeadlineReason.ProbePong => State.OnProbePongLate(IsPingQueued(), IsReading, DescribeSilence(Connection.IdleTime)),
        DeadlineReason.TcpProbe => State.OnTcpProbeEnded(Connection.Probe.IsSilentFor(IdleConnectionProbe.ProbeTimeout), DescribeSilence(Connection.IdleTime)),
        DeadlineReason.CloseLimit => State.OnCloseLate(Facts),
        DeadlineReason.CloseFrameSearch => State.OnSearched(HasUnreadCloseFrame(), Facts),
        DeadlineReason.CallGrace => State.OnCallLate(Facts),
        _ => new EndStep(State, null, []),
    });

    protected sealed override void OnIdle()
    {
        if (IsOpen && !Connection.IsClosing)
            OnSilent();
    }

    /// <summary>Pings an idle peer, and closes the connection if there is no response.</summary>
    protected virtual void OnSilent() => Apply(State.OnSilent(_idleTimeout - PingAfter));

    /// <summary>Called when the peer has not answered a ping in time. The connection is closed afterwards.</summary>
    protected virtual void OnLost()
    {
    }

    /// <summary>A requested close has to wait until <see cref="IsBusy"/> is false.</summary>
    protected virtual void OnCloseDelayed()
    {
    }

    /// <summary>The close frame is about to be written. Nothing may be sent after this call.</summary>
    protected virtual void OnClosing()
    {
    }

    /// <summary>Checks early whether an idle peer is alive, and disconnects it if not.</summary>
    protected void ProbeSoon()
    {
        if (!Connection.IsClosing && !IsBusy && _stream is null)
            Apply(State.OnProbe(MayPing));
    }

    /// <summary>Closes the connection after a refusal was written.</summary>
    protected void Refused(string reason) => Apply(State.OnRefused(reason));

    /// <summary>Sends a close frame after the replies to the messages in progress.</summary>
    protected void CloseWith(int code, string reason)
    {
        Apply(State.OnOwnClose(code, reason));
        CloseWhenIdle();
    }

    /// <summary>To be called when <see cref="IsBusy"/> has become false.</summary>
    protected void CloseWhenIdle()
    {
        // During a read, it is not yet known whether there will be a reply to wait for.
        if (_reading || !State.IsCloseRequested || Connection.IsClosing)
            return;
        if (IsBusy)
            OnCloseDelayed();
        else
            CloseNow();
    }

    private void Leave(CloseRequest request)
    {
        Apply(State.OnCloseRequest(request));
        CloseWhenIdle();
    }

    private void CloseNow()
    {
        // OnClosing cancels a running stream, which must not count as a failed call.
        var hasDropped = State.FailsPeerClose(Facts);
        OnClosing();
        var request = State.Request;
        if (!IsOpen)
            OnOpeningRefused(late: false, request!.Reason);
        else if (hasDropped)
            FrameWriter.WriteClose(Connection.Output, CloseCode.InternalError, "the server has not handled all messages");
        else if (State.PeerCode is not { } code)
            FrameWriter.WriteClose(Connection.Output, request!.Code, request.Reason);
        else if (code == CloseCode.None)
            FrameWriter.WriteClose(Connection.Output);
        else
            FrameWriter.WriteClose(Connection.Output, code);

        // Release the buffers of any incomplete message.
        _frames?.Dispose();
        Connection.KeptInput = 0;
        Connection.Close(request?.Linger);
        _stream?.End(EndReason!);
    }

    /// <summary>Whether a peer that has gone has left a close frame in the unread input; null if that is not known yet.</summary>
    /// <remarks>Without the memory to find out, it assumes a close frame, so that no message is lost.</remarks>
    private bool? HasUnreadCloseFrame() => Connection.PeekToEnd() is { } input ? _frames!.HasCloseFrame(input) : Connection.RoomToPeek > 0 ? null : true;

    private bool IsPingQueued() => Connection.PendingOutput > 0 || Connection.Probe.IsReceiving(IdleConnectionProbe.ProbeTimeout);

    // A peer that reads nothing does not see the ping either.
    private string DescribeSilence(TimeSpan time) =>
        $"{(_stream is not null && Connection.PendingOutput > 0 ? "the peer read nothing" : "nothing received")} for {time.TotalSeconds:0} s";
}
