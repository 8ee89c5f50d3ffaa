using ClusterActors.Protocol;
using ClusterActors.Protocol.Frames;

namespace ClusterActors.Gateway.Ending;

/// <summary>Decides how a framed connection ends. Each event returns an <see cref="EndStep"/>, which <see cref="FramedActor"/> applies.</summary>
/// <remarks>
/// <code>
/// Opening --handshake--> Open --socket is gone--> Gone --deadline--> Seeking --close frame found, or no call yet--> GracePerCall
///                         |                        |                  |  |                                               |
///                         |                        |                  |  +--no close frame--> Cancelled                  |
///                         |                        |                  |                           |                      |
///                         +------------------------+------------------+---------------------------+----------------------+
///                         | a close frame is read, or this side asks to close
///                         v
///                      Draining --a grace period applies--> DrainingWithLimit
///                         |                                     |
///                         | no call is left                     | no call is left, or deadline
///                         v                                     v
///                     (closing)                             (closing)
/// </code>
/// Only a worker's clients reach Gone. Closing is a stage of the transport, which has its own deadline. It also follows a refused handshake,
/// a missed ping and the end of the input. Until then a connection has at most one deadline, and <see cref="Deadline"/> names its reason.
/// A connection that is not open has no deadline only in Draining, or while it waits for a call that it has cancelled.
/// After a client's close frame, its calls share the time of a failover on top of their grace periods, unless the running one is a stream.
/// A link also sets deadlines for its own requests, which this state does not know.
/// </remarks>
internal sealed record EndState
{
    /// <summary>How long the end of a client's connection waits for a running call before the call is cancelled.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);

    public static readonly EndState Initial = new();

    // All open connections share this instance, so an idle client holds no state of its own.
    private static readonly EndState Opened = new() { Phase = EndPhase.Open };

    public EndPhase Phase { get; private init; }

    public Liveness Liveness { get; private init; }

    /// <summary>This side's first request to close.</summary>
    public FramedActor.CloseRequest? Request { get; private init; }

    /// <summary>The code of the peer's close frame, once it has been read.</summary>
    public int? PeerCode { get; private init; }

    /// <summary>The close reason of either side, once it is known.</summary>
    public string? Reason { get; private init; }

    /// <summary>Whether the connection ends only because this node is shutting down.</summary>
    public bool IsClosedByShutdown { get; private init; }

    public bool HasPeerClosed => PeerCode is not null;

    /// <summary>Whether either side has asked to close the connection.</summary>
    public bool IsCloseRequested => Request is not null || HasPeerClosed;

    /// <summary>Whether a client's messages are still handled after a send has failed, because a close frame follows them or may do so.</summary>
    public bool OutlivesOutput => IsCloseRequested ? HasPeerClosed : !LacksCloseFrame;

    /// <summary>What the connection waits for. A deadline that is still running when this changes takes the new reason.</summary>
    public DeadlineReason Deadline => (Phase, Liveness) switch
    {
        (EndPhase.Opening, _) => DeadlineReason.Handshake,
        (EndPhase.DrainingWithLimit, _) => DeadlineReason.CloseLimit,
        (EndPhase.Gone or EndPhase.Seeking or EndPhase.Cancelled, _) => DeadlineReason.CloseFrameSearch,
        (EndPhase.GracePerCall, _) => DeadlineReason.CallGrace,
        (_, Liveness.Pinged) => DeadlineReason.Pong,
        (_, Liveness.ProbePinged) => DeadlineReason.ProbePong,
        (_, Liveness.ProbedByTcp) => DeadlineReason.TcpProbe,
        _ => DeadlineReason.None,
    };

    /// <summary>Whether a search of the unread input has found no close frame.</summary>
    private bool LacksCloseFrame { get; init; }

    /// <summary>How much of <see cref="EndFacts.FailoverTime"/> the calls have been granted.</summary>
    private TimeSpan Overtime { get; init; }

    /// <summary>Whether the reply to the peer's close frame must report an error instead of repeating its code.</summary>
    public bool FailsPeerClose(EndFacts facts) => HasPeerClosed && facts.OwesMessages;

    public EndStep OnStarted(TimeSpan handshakeTimeout) => Wait(handshakeTimeout);

    public EndStep OnOpened() => (this with { Phase = IsCloseRequested ? EndPhase.Draining : EndPhase.Open }).Shared().Do(EndEffect.CancelDeadline);

    /// <summary>The handshake has been refused, and the refusal is written.</summary>
    public EndStep OnRefused(string reason) => (this with { Reason = reason }).Do(EndEffect.CloseWithoutFrame);

    public EndStep OnHandshakeLate(string reason) => (this with { Reason = reason }).Do(EndEffect.WriteLateRefusal, EndEffect.CloseWithoutFrame);

    public EndStep OnCloseFrame(int code, string? reason) => (Drain() with
    {
        PeerCode = code,
        Reason = Reason ?? (reason is null ? "closed by the peer" : Wording.Quote(reason, Wording.SentenceCharacters)),
    }).Do();

    /// <summary>The connection's own actor closes it, for example after a violation.</summary>
    public EndStep OnOwnClose(int code, string reason) => Drain(new(code, reason)).Do();

    /// <summary>Another actor asks to close the connection.</summary>
    public EndStep OnCloseRequest(FramedActor.CloseRequest request) =>
        (Drain(request) with { IsClosedByShutdown = IsClosedByShutdown || (Reason is null && request.Code == CloseCode.GoingAway) })
            .Limit(request.GracePeriod);

    /// <summary>A client's close has to wait for its calls.</summary>
    public EndStep OnCloseDelayed(EndFacts facts)
    {
        // Shutdown and a closing port bring their own limits. A client that closes by itself waits for a blocking handler.
        var isLimited = Request is null ? facts.CanCancel : Request.Code != CloseCode.GoingAway;
        return Limit(isLimited ? Grace : null, EndEffect.PauseReading, EndEffect.ReportEachCall);
    }

    public EndStep OnCloseLate(EndFacts facts) =>
        Request is null && MayExtend(facts) ? Extend()
        : FailsPeerClose(facts) ? Do(EndEffect.LogDropped, EndEffect.Close)
        : Do(EndEffect.Close);

    /// <summary>Gives the next call its own grace period, unless this side has asked to close.</summary>
    public EndStep OnCallCompleted() => Phase == EndPhase.GracePerCall || (Phase == EndPhase.DrainingWithLimit && Request is null) ? Wait(Grace) : Do();

    /// <summary>A client's socket is gone. Its unread input may still end with a close frame.</summary>
    public EndStep OnSocketGone(EndFacts facts) => this switch
    {
        { HasPeerClosed: true } => Do(),
        _ when facts.IsInputEnded || IsCloseRequested => facts.IsInCall ? Do(EndEffect.CancelCalls) : Do(),

        // The calls share this deadline, because a late OnDisconnected could overwrite what the user's next connection has saved.
        { Phase: EndPhase.Open } => In(EndPhase.Gone).Wait(Grace),
        _ => Do(),
    };

    /// <summary>The unread input has been searched. <paramref name="hasCloseFrame"/> is null if its end has not been reached.</summary>
    public EndStep OnSearched(bool? hasCloseFrame, EndFacts facts)
    {
        if (hasCloseFrame is null)
            return In(EndPhase.Seeking).Wait(TimeSpan.Zero);
        if (hasCloseFrame is true)
            return In(EndPhase.GracePerCall).Wait(Grace, EndEffect.ReportEachCall);

        var next = this with { LacksCloseFrame = true };
        EndEffect[] log = facts.IsInputEnded ? [] : [EndEffect.LogBacklogCut];

        // A rate limit can hold all messages back. Their calls start later, and still need a deadline.
        return facts.DropsOutput || facts.IsInCall
            ? next.In(EndPhase.Cancelled).Do([.. log, CancellationOf(facts)])
            : next.In(EndPhase.GracePerCall).Wait(Grace, [.. log, EndEffect.ReportEachCall]);
    }

    public EndStep OnCallLate(EndFacts facts) => facts switch
    {
        not { CanCancel: true, IsInCall: true } => Wait(Grace),
        _ when LacksCloseFrame => Do(CancellationOf(facts)),
        _ when MayExtend(facts) => Extend(),
        _ => Do(EndEffect.LogDropped, CancellationOf(facts)),
    };

    /// <summary>Bytes have arrived, so the peer is alive.</summary>
    public EndStep OnInput() => Liveness switch
    {
        Liveness.Pinged => In(Liveness.Active).Do(),
        Liveness.Probed or Liveness.ProbePinged => In(Liveness.Active).Do(EndEffect.RestoreIdleLimit),
        Liveness.ProbedByTcp => In(Liveness.Active).Do(EndEffect.EndTcpProbe),
        _ => Do(),
    };

    /// <summary>Nothing has arrived within the idle limit.</summary>
    public EndStep OnSilent(TimeSpan? pongTimeout) => Liveness switch
    {
        // These phases have a deadline of their own, which the wait for a pong would replace.
        _ when Phase is EndPhase.DrainingWithLimit or EndPhase.Gone or EndPhase.Seeking => Do(),
        Liveness.Active => In(Liveness.Pinged).Wait(pongTimeout, EndEffect.Ping),
        Liveness.Probed => In(Liveness.ProbePinged).Wait(IdleConnectionProbe.ProbeTimeout, EndEffect.Ping),
        _ => Do(),
    };

    /// <summary>The connection's slot is needed, so an idle peer is checked early.</summary>
    public EndStep OnProbe(bool mayPing) => (Phase, Liveness) switch
    {
        (EndPhase.Opening or EndPhase.DrainingWithLimit, _) => Do(),
        (_, Liveness.Active) when mayPing => In(Liveness.Probed).Do(EndEffect.ShortenIdleLimit),
        (_, Liveness.Active) => In(Liveness.ProbedByTcp).Wait(IdleConnectionProbe.ProbeTimeout, EndEffect.BeginTcpProbe),
        (_, Liveness.Pinged) => In(Liveness.ProbePinged).Wait(IdleConnectionProbe.ProbeTimeout),
        _ => Do(),
    };

    /// <summary>No pong has arrived. That proves nothing unless this side <paramref name="isReading"/>.</summary>
    public EndStep OnPongLate(bool isReading, string reason) => isReading ? GiveUp(reason) : Do();

    /// <summary>A probe waits while its ping is behind undelivered output. A peer that reads nothing is closed as a slow consumer.</summary>
    public EndStep OnProbePongLate(bool isPingQueued, bool isReading, string reason) =>
        isPingQueued ? Wait(IdleConnectionProbe.ProbeTimeout) : OnPongLate(isReading, reason);

    public EndStep OnTcpProbeEnded(bool isSilent, string reason) => isSilent ? GiveUp(reason, EndEffect.EndTcpProbe) : OnInput();

    // After a failed send, no reply of a cancelled call could be delivered.
    private static EndEffect CancellationOf(EndFacts facts) => facts.DropsOutput ? EndEffect.Disconnect : EndEffect.CancelCalls;

    private bool MayExtend(EndFacts facts) => facts is { OwesMessages: true, IsStreaming: false } && Overtime < facts.FailoverTime;

    // One grace period at a time, because a call can turn out to be a stream later.
    private EndStep Extend() => (this with { Overtime = Overtime + Grace }).Wait(Grace);

    // Do not wait for pending replies when the peer is dead.
    private EndStep GiveUp(string reason, params EndEffect[] first) =>
        Drain(new(CloseCode.GoingAway, reason)).In(Liveness.Lost).Do([.. first, EndEffect.ReportLost, EndEffect.Close]);

    // A connection that is still opening has no calls to wait for.
    private EndState Drain() => Phase is EndPhase.Opening or EndPhase.DrainingWithLimit ? this : In(EndPhase.Draining);

    private EndState Drain(FramedActor.CloseRequest request) => Drain() with { Request = Request ?? request, Reason = Reason ?? request.Reason };

    // The first limit holds.
    private EndStep Limit(TimeSpan? limit, params EndEffect[] effects) =>
        Phase == EndPhase.Draining && limit is not null ? In(EndPhase.DrainingWithLimit).Wait(limit, effects) : Do(effects);

    private EndState In(EndPhase phase) => this with { Phase = phase };

    private EndState In(Liveness liveness) => (this with { Liveness = liveness }).Shared();

    private EndState Shared() => this == Opened ? Opened : this;

    private EndStep Do(params EndEffect[] effects) => new(this, null, effects);

    private EndStep Wait(TimeSpan? deadline, params EndEffect[] effects) => new(this, deadline, effects);
}
