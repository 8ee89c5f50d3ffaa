using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Telemetry;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Ending;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;
using ClusterActors.Worker.Clients.Dispatch;

namespace ClusterActors.Worker.Clients;

/// <summary>
/// The connection of a client on a worker's client port, raw or WebSocket (PROTOCOL.md sections 1, 2 and 7). It admits the
/// client, passes its messages to a <see cref="ClientDispatcher"/>, and decides when to read. <see cref="EndState"/> decides how it ends.
/// </summary>
internal sealed class ClientActor : AcceptedActor, IPeerEndHandler
{
    /// <summary>Worker threads are being removed: their clients move to other threads.</summary>
    internal sealed record ThreadsWithdrawn : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The other workers know that the client's user is connected here.</summary>
    private sealed record Reachable : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private readonly ClientContext _context;
    private readonly ClientHandle _handle;
    private readonly ClientDispatcher _dispatcher;
    private bool _isDispatching;
    private ConnectionEnd? _ended;
    private bool _isCshBBrain;
    private bool _isWebSocket;
    private int? _heartbeatSeconds;
    private Peer? _pendingPeer;
    private ICancelable? _end;
    private ClientMemberships? _memberships;

    public ClientActor(Connection connection, ClientContext context)
        : base(connection, context.Settings, context.Clients, takesHttp: true)
    {
        _context = context;
        _handle = new ClientHandle(connection, Self, context);
        _dispatcher = context.CreateDispatcher(_handle);
        connection.Tls = context.Tls?.Role;
    }

    public static Props Props(Connection connection, ClientContext context) =>
        Akka.Actor.Props.Create(() => new ClientActor(connection, context));

    /// <summary>The index in the <see cref="ClientSet"/>; -1 if the client is not in it.</summary>
    internal int SetIndex { get; set; } = -1;

    protected override bool IsBusy => _dispatcher.IsBusy || _handle.HasDiverted;

    protected override bool ReadsWhileBusy => !Connection.IsPaused;

    protected override bool WantsInput => _isDispatching && _dispatcher.WantsInput && !State.IsCloseRequested && !(_handle.HasDiverted && _handle.HasBacklog);

    protected override EndFacts Facts => new(_dispatcher.CanCancel, _dispatcher.IsBusy, Connection.DropsOutput, Connection.IsInputEnded)
    {
        OwesMessages = _dispatcher.OwesMessages,
        IsStreaming = _dispatcher.IsStreaming,
        FailoverTime = _context.FailoverTime,
    };

    // CshBBrain clients fail on a ping (PROTOCOL.md section 5).
    protected override bool ProbesIdle => !_isCshBBrain;

    // Only WebSockets pass proxies with short idle timeouts. A raw client may be a script that mistakes a ping for its reply.
    protected override bool PingsEarly => _isWebSocket;

    /// <summary>The client as the handler sees it.</summary>
    internal ClientHandle Client => _handle;

    /// <summary>The groups that it is in.</summary>
    internal ClientMemberships Memberships => _memberships ??= new ClientMemberships(this);

    /// <summary>Whether the connection is about to end.</summary>
    internal bool IsLeaving => Connection.IsClosing;

    /// <summary>How long it has been connected.</summary>
    internal TimeSpan Age => Connection.Age;

    /// <summary>Whether output is waiting for the client to read.</summary>
    internal bool IsStuck => Connection.IsStuck;

    bool IPeerEndHandler.OutlivesOutput => State.OutlivesOutput;

    void IPeerEndHandler.OnPeerEnded()
    {
        // A raw client may close its side after a request and wait for the reply. A WebSocket that does so without a close frame is gone.
        // If calls cannot be cancelled, only a failed send ends them.
        if (_dispatcher.CanCancel ? _isWebSocket || Connection.IsBroken : Connection.DropsOutput)
            Apply(State.OnSocketGone(Facts));
    }

    /// <summary>The client as operators see it.</summary>
    internal ClientView Describe() => new(
        _handle.Id,
        _handle.Remote.ToString(),
        Connection.LocalPort,
        (long)Connection.Age.TotalMilliseconds,
        _isWebSocket,
        Connection.TlsOutcome is { IsEncrypted: true })
    { User = _handle.Admission.User };

    /// <summary>Sends frames that are shared between clients.</summary>
    internal void Deliver(SharedOutput frames, int start, int end)
    {
        if (IsOpen && !Connection.IsClosing)
            Connection.Send(frames, start, end);
    }

    /// <summary>Calls back after the event loop has tried to send its pending output.</summary>
    internal void AfterOutput(Action call) => Connection.AfterOutput(call);

    /// <summary>Has the dispatcher run again. Thread-safe.</summary>
    internal void Wake() => _dispatcher.Wake();

    /// <summary>Reads on or completes a delayed close, now that the dispatcher has made progress.</summary>
    internal void AfterDispatch()
    {
        _handle.CheckSendCapacity();
        UpdateReading();
        CloseWhenIdle();
    }

    /// <inheritdoc cref="EndState.OnCallCompleted"/>
    internal void OnCallCompleted() => Apply(State.OnCallCompleted());

    /// <summary>Logs an exception of the handler and closes the connection with code 1011.</summary>
    internal void Fail(Exception failure)
    {
        _context.Failures.Client(failure, _handle.Id, _handle.Remote);
        CloseWith(CloseCode.InternalError, "the server failed to handle a message");
    }

    /// <summary>Closes the connection because the worker threads have ended.</summary>
    internal void CloseForShutdown() => CloseWith(CloseCode.GoingAway, "this server is leaving");

    protected override void PreStart()
    {
        base.PreStart();
        if (_context.Opening.DrainCloseRequest is { } goodbye)
            Self.Tell(goodbye, ActorRefs.NoSender);
    }

    protected override void PostStop()
    {
        _handle.LaneClients.Remove(this);
        _handle.Present = null;
        _memberships?.RemoveAll();
        _handle.Gone();
        _end?.Cancel();
        if (IsOpen)
            CountEnd();
        if (_isDispatching)
            _dispatcher.Disconnect(wasExpelled: State.Request is not null || _ended is ConnectionEnd.SlowConsumer or ConnectionEnd.Evicted);
        base.PostStop();
    }

    protected override void OnRefused(ClientCount why) => _handle.LaneClients.Counters.Add(why);

    protected override void Admit(Peer peer, ReadOnlySpan<byte> opening)
    {
        // The client has reached this worker, even if it is refused below.
        if (peer.Lease is { } lease)
            _context.Worker.Tell(new WorkerEvents.LeaseClaimed(lease));
        if (peer is Peer.Negotiating && _context.Handler is not IHubRouter)
        {
            Reject(peer, Peer.Negotiating.NoHubs, ClientCount.RefusedOpening);
            return;
        }

        if (_context.Gatekeeper is not { } gatekeeper)
        {
            Accept(peer);
            return;
        }

        _pendingPeer = peer;
        Connection.PauseReading();
        gatekeeper.Ask(gatekeeper.Describe(Connection, peer, opening), Self);
    }

    protected override void OnAccepted(Peer peer)
    {
        _isCshBBrain = peer.IsCshBBrain;
        _isWebSocket = peer is Peer.Web;
        _handle.Compresses = peer is Peer.Web { Upgrade.Compresses: true };
        _heartbeatSeconds = peer.HeartbeatSeconds;
        _handle.IsMovable = peer.Lease?.StartsWith(LeaseToken.PinnedPrefix, StringComparison.Ordinal) == false;
    }

    protected override void OnSettingsChanged()
    {
        if (!IsOpen || Connection.IsClosing)
            return;
        var wasPaused = Throttle is { IsExhausted: true };
        Throttle?.Dispose();
        Throttle = _context.ThrottleOf(Self);
        if (wasPaused)
            ResumeIfReady();
    }

    protected override void OnOpened()
    {
        _handle.LaneClients.Counters.Add(ClientCount.Accepted);
        if (_handle.IsMovable)
            _handle.LaneClients.Counters.Add(ClientCount.MovableOpened);
        Throttle = _context.ThrottleOf(Self);
        _handle.LaneClients.Add(this);
        _handle.Present = this;
        if (_heartbeatSeconds is { } seconds)
        {
            WriteHeartbeat();
            Connection.SetQuietLimit(TimeSpan.FromSeconds(seconds));
        }

        // A client may close its socket right after its close frame. A failed reply must not cost it its other messages.
        Connection.PeerEndHandler = this;

        // Only the gatekeeper names a user, and reading is still paused when it has decided.
        if (_context.AddToUserGroup?.Invoke(_handle) is { IsCompleted: false } announced)
            announced.PipeTo(Self, success: static () => new Reachable());
        else
            StartDispatching();
    }

    protected override bool MayRead() => base.MayRead() && !Connection.IsPaused;

    protected override void OnFrame(FrameEventKind kind, ReadOnlySpan<byte> payload)
    {
        _handle.LaneClients.Counters.Received(payload.Length);
        if (!_dispatcher.Receive(kind == FrameEventKind.Text ? MessageKind.Text : MessageKind.Binary, payload))
            Connection.PauseReading();
    }

    protected override void OnReadEnd()
    {
        _dispatcher.EndRead();
        UpdateReading();
    }

    protected override void OnCloseDelayed() => Apply(State.OnCloseDelayed(Facts));

    protected override void OnClosing()
    {
        _handle.WritePushes();
        _handle.Gone();
    }

    protected override void Perform(EndEffect effect)
    {
        switch (effect)
        {
            case EndEffect.ReportEachCall:
                _dispatcher.BeginClose();
                break;
            case EndEffect.CancelCalls:
                _handle.Cancel();
                break;
            case EndEffect.LogBacklogCut:
                LogBacklogCut();
                break;
            case EndEffect.LogDropped:
                LogDropped();
                break;
            default:
                base.Perform(effect);
                break;
        }
    }

    protected override void OnSilent()
    {
        // A raw client that waits for a reply may be a script that mistakes a ping for it.
        if (_isWebSocket || !IsBusy)
            base.OnSilent();
        else
            Connection.ResetIdleTimer();
    }

    protected override void OnDisconnected(ConnectionEvents.Disconnected disconnected)
    {
        base.OnDisconnected(disconnected);
        _ended = disconnected.End;
        if (disconnected.End == ConnectionEnd.SlowConsumer)
            LogTooSlow();
    }

    protected override void OnSentNothing()
    {
        // Skip the heartbeat while output is pending.
        if (IsOpen && !Connection.IsClosing && Connection.PendingOutput == 0)
            WriteHeartbeat();
    }

    protected override void OnMessage(object message)
    {
        switch (message)
        {
            case Reachable when !Connection.IsClosing:
                StartDispatching();
                OnReadEnd();
                break;
            case Gatekeeper.Decided decided when !IsOpen && !Connection.IsClosing:
                HandleDecision(_pendingPeer!, decided.Admission, decided.ConnectionLifetime);
                break;
            case PortOpening.Drained drained:
                if (drained.Opening == _context.Opening)
                    LeavePort(drained.CloseWith);
                break;
            case ConnectionEvents.OutputRanLow:
                _dispatcher.Run();
                break;
            case ThreadsWithdrawn:
                _dispatcher.LeaveRetiredThread();
                break;
            case Gatekeeper.Decided or Reachable:
                // The connection is closing.
                break;
            case ClientHandle.PushesPending:
                _handle.WritePushes();
                break;
            case ClientHandle.DispatchFailed failed:
                Log.Error(failed.Failure, "Client {Client} from {Remote} is closed after an internal error", _handle.Id, _handle.Remote);
                Context.Stop(Self);
                break;
            case ClientHandle.Overrun:
                LogTooSlow();
                _ended = ConnectionEnd.SlowConsumer;
                Context.Stop(Self);
                break;
            case ClientHandle.HandlerCloseRequested asked:
                CloseWith(CloseCode.Normal, asked.Reason);
                break;
            default:
                base.OnMessage(message);
                break;
        }
    }

    private void HandleDecision(Peer peer, ClientAdmission admission, TimeSpan? stay)
    {
        _pendingPeer = null;
        if (admission.RefusedWith is not null)
        {
            Reject(peer, AdmissionRefusals.Of(admission), ClientCount.RefusedAdmission);
            return;
        }

        (_handle.Admission, _handle.State) = (admission, admission.State);
        if (stay is { } time)
        {
            var goodbye = new CloseRequest(CloseCode.PolicyViolation, "Credentials expired. Reconnect with a new token.", EndState.Grace);
            _end = Context.System.Scheduler.ScheduleTellOnceCancelable(time, Self, goodbye, Self);
        }

        if (peer is Peer.Web { Upgrade: var upgrade } web)
            peer = web with { Upgrade = upgrade with { Subprotocol = admission.Subprotocol ?? upgrade.Subprotocol }, IsByteStream = admission.IsByteStream };
        Accept(peer);

        // Run the handler's connect call without waiting for the client's first message.
        OnReadEnd();
    }

    private void LeavePort(CloseRequest? goodbye)
    {
        if (goodbye is null)
            Context.Stop(Self);
        else
            base.OnMessage(goodbye);
    }

    private void StartDispatching()
    {
        _isDispatching = true;
        _context.Work.Begin();
        _dispatcher.Connect();
    }

    // The socket is read during a call, so that pings and close frames are seen, until the dispatcher's queue is full.
    private void UpdateReading()
    {
        if (Connection.IsClosing)
            return;
        Connection.DefersEnd = IsBusy;
        if (WantsInput)
            ResumeIfReady();
        else
            Connection.PauseReading();
    }

    private void WriteHeartbeat() => Heartbeat.Write(
        Connection.Output, _isWebSocket ? Opcode.Text : Opcode.Ping, _context.ReturnTime);

    private void LogTooSlow() => LogThrottle.Of(Context.System).Log(
        Log, LogLevel.InfoLevel, nameof(LogTooSlow), "Closed client {Client} from {Remote}: it is not reading its messages", _handle.Id, _handle.Remote);

    // Input that was never read is not among the skipped messages that the dispatcher counts.
    private void LogBacklogCut() => LogThrottle.Of(Context.System).Log(
        Log,
        LogLevel.InfoLevel,
        nameof(LogBacklogCut),
        "Client {Client} from {Remote} is gone without a close frame. Its remaining messages may be skipped",
        _handle.Id,
        _handle.Remote);

    private void LogDropped() => LogThrottle.Of(Context.System).Log(
        Log,
        LogLevel.WarningLevel,
        nameof(LogDropped),
        "Client {Client} from {Remote} has closed, and the handler has not completed its last messages in time. They may be lost",
        _handle.Id,
        _handle.Remote);

    private void CountEnd()
    {
        _handle.LaneClients.Counters.Add(ClientCloseReasons.CountOf(_ended, State.Request?.Code, State.HasPeerClosed, State.Liveness == Liveness.Lost));
        if (_handle.IsMovable)
            _handle.LaneClients.Counters.Add(ClientCount.MovableClosed);
        if (_context.Metrics.ConnectionDuration.Enabled)
            _context.Metrics.ConnectionDuration.Record(Connection.Age.TotalSeconds);
    }
}
