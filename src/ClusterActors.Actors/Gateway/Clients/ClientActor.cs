using System.Buffers;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Logs;
using ClusterActors.Actors.Metrics;
using ClusterActors.Actors.Worker;
using ClusterActors.Actors.Worker.Threads;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Actors.Gateway.Clients;

/// <summary>
/// A client of a worker's business port, raw or WebSocket (PROTOCOL.md sections 1, 2 and 7). Its messages go to business code
/// in batches of one read each: in place as far as the handler does not block, otherwise to the worker thread of the connection.
/// </summary>
internal sealed class ClientActor : AcceptedActor
{
    /// <summary>Everything the handler wrote to all clients has reached them.</summary>
    private sealed record SentToAll : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static SentToAll Instance { get; } = new();
    }

    /// <summary>Worker threads retire: whoever is on one of them moves to another.</summary>
    internal sealed record ThreadsWithdrawn : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static ThreadsWithdrawn Instance { get; } = new();
    }

    private readonly ClientContext _context;
    private readonly ClientSet _hub;
    private readonly ClientHandle _handle;
    private ThreadAffinity _seat;
    private HandlerScope? _scope;
    private ClientBatch? _batch;
    private Func<Action>? _oweToAll;
    private Action? _sentToAll;
    private int _publishing;
    private bool _busy;
    private bool _awaitsOutput;
    private bool _wasOpen;
    private bool _isLost;
    private ConnectionEnd? _ended;
    private bool _isCshBBrain;
    private bool _isWebSocket;
    private int? _heartbeatSeconds;
    private Peer? _asking;
    private ICancelable? _end;
    private ClientMemberships? _memberships;

    public ClientActor(Connection connection, ClientContext context)
        : base(connection, context.Settings, context.Clients, takesHttp: true)
    {
        _context = context;
        _hub = context.Hubs.Of(connection.LaneNumber);
        _handle = new ClientHandle(connection, Self, context.OutputLimit);
        _seat = new ThreadAffinity(context.Threads);
        connection.Tls = context.Tls?.Role;
    }

    public static Props Props(Connection connection, ClientContext context) =>
        Akka.Actor.Props.Create(() => new ClientActor(connection, context));

    /// <summary>Place in the <see cref="ClientSet"/>, -1 when not in it.</summary>
    internal int HubSlot { get; set; } = -1;

    protected override bool IsBusy => _busy || _publishing > 0;

    // Clients of that kind choke on a ping (PROTOCOL.md section 5).
    protected override bool ProbesIdle => !_isCshBBrain;

    // Only a WebSocket passes the proxies that close soon. A raw client may be a short script that takes the next frame for its answer.
    protected override bool PingsEarly => _isWebSocket;

    /// <summary>The client as business code sees it.</summary>
    internal ClientHandle Client => _handle;

    /// <summary>The groups that it is in.</summary>
    internal ClientMemberships Memberships => _memberships ??= new ClientMemberships(this);

    /// <summary>Whether the connection is about to end.</summary>
    internal bool IsLeaving => Connection.IsClosing;

    /// <summary>Whether something waits for the client to read.</summary>
    internal bool IsStuck => Connection.IsStuck;

    /// <summary>The client as operators see it.</summary>
    internal ClientView Describe() => new(
        _handle.Id, _handle.Remote.ToString(), Connection.LocalPort, (long)Connection.Age.TotalMilliseconds, _isWebSocket, Connection.TlsOutcome is { IsEncrypted: true })
    { User = _handle.Admission.User };

    /// <summary>Sends frames that are for many clients.</summary>
    internal void Deliver(SharedOutput frames, int start, int end)
    {
        if (IsOpen && !Connection.IsClosing)
            Connection.Send(frames, start, end);
    }

    /// <summary>What business code has sent the client by now goes in front of what is delivered next.</summary>
    internal void CatchUp()
    {
        if (_handle.HasPushes)
            WritePushes();
    }

    /// <summary>Calls back when what its loop has to send has had its turn.</summary>
    internal void AfterOutput(Action call) => Connection.AfterOutput(call);

    protected override void PreStart()
    {
        base.PreStart();
        if (_context.Opening.Goodbye is { } goodbye)
            Self.Tell(goodbye, ActorRefs.NoSender);
    }

    protected override void PostStop()
    {
        _hub.Remove(this);
        _handle.Present = null;
        _memberships?.RemoveAll();
        _handle.Gone();
        _end?.Cancel();
        if (_wasOpen)
            End();
        base.PostStop();
    }

    protected override void OnRefused(ClientCount why) => _hub.Counters.Add(why);

    protected override void OnLost()
    {
        _isLost = true;
        base.OnLost();
    }

    protected override void Judge(Peer peer, ReadOnlySpan<byte> opening)
    {
        if (_context.Gatekeeper is not { } gatekeeper)
        {
            Accept(peer);
            return;
        }

        _asking = peer;
        Connection.PauseReading();
        gatekeeper.Ask(gatekeeper.Describe(Connection, peer, opening), Self);
    }

    protected override void OnAccepted(Peer peer)
    {
        _isCshBBrain = peer.IsCshBBrain;
        _isWebSocket = peer is Peer.Web;
        _handle.Compresses = peer is Peer.Web { Upgrade.Compresses: true };
        _heartbeatSeconds = peer.HeartbeatSeconds;
        if (peer.Lease is { } lease)
            _context.Worker.Tell(new WorkerEvents.LeaseClaimed(lease));
    }

    protected override void OnOpened()
    {
        _wasOpen = true;
        _hub.Counters.Add(ClientCount.Accepted);
        Throttle = _context.Reading is { } limits ? new ReadThrottle(limits, Self) : null;
        _hub.Add(this);
        _handle.Present = this;
        _context.Groups?.AddToOwn(_handle);
        if (_heartbeatSeconds is { } seconds)
        {
            WriteHeartbeat();
            Connection.SetQuietLimit(TimeSpan.FromSeconds(seconds));
        }

        if (_context.Asynchronous is not null)
        {
            _handle.BeginLife();
            Connection.WhenFarEndEnds = CancelCall;
        }

        if (!_context.RunsOnLoop)
            Batch().IsFirst = true;
        else if (_context.Asynchronous is not null)
            BeginCall(null);
        else
            OnLoop(static (handler, client) => handler.OnConnected(client));
    }

    protected override void OnFrame(FrameEventKind kind, ReadOnlySpan<byte> payload)
    {
        var messageKind = kind == FrameEventKind.Text ? MessageKind.Text : MessageKind.Binary;
        _hub.Counters.Received(payload.Length);
        if (!_context.RunsOnLoop || _batch is { HasBegun: true })
        {
            var batch = Batch();
            if (Connection.PendingOutput > _context.OutputHighWater || !batch.TryHandleInPlace(new ClientMessage(messageKind, payload), Connection.Output))
                batch.Add(messageKind, payload);
            return;
        }

        if (!_hub.IsHandling)
            _hub.BeginHandling(_context.Metrics.HandlerDuration.Begin());
        if (_context.Asynchronous is null)
            Handle(new ClientMessage(messageKind, payload));
        else
            BeginCall(ToMessage(messageKind, payload));
    }

    protected override void OnReadEnd()
    {
        if (_context.RunsOnLoop)
            EndHandling();
        if (_batch is { IsInPlace: true } handled)
            EndInPlace(handled);
        else if (_batch is { } batch && !_busy && (batch.Count > 0 || batch.IsFirst || batch.HasBegun))
            HandOver(batch);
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
        // Behind what the client does not read it would only add to it.
        if (IsOpen && !Connection.IsClosing && Connection.PendingOutput == 0)
            WriteHeartbeat();
    }

    protected override void OnMessage(object message)
    {
        switch (message)
        {
            case ClientBatch batch:
                HandleBatchDone(batch);
                break;
            case SentToAll:
                _publishing--;
                ReadOn();
                CloseWhenIdle();
                break;
            case Gatekeeper.Decided decided when !IsOpen && !Connection.IsClosing:
                HandleDecision(_asking!, decided.Admission, decided.Stay);
                break;
            case PortOpening.Drained drained:
                if (drained.Opening == _context.Opening)
                    LeavePort(drained.Goodbye);
                break;
            case ConnectionEvents.OutputRanLow when _awaitsOutput:
                GoOnWith(_batch!);
                break;
            case ThreadsWithdrawn when _seat.Thread is not null && (!_busy || _awaitsOutput):
                _seat.Join();
                break;
            case Gatekeeper.Decided or ConnectionEvents.OutputRanLow or ThreadsWithdrawn:
                // Nobody waits for it any more, or the client settles when its batch is back.
                break;
            case ClientHandle.PushesWait:
                WritePushes();
                break;
            case ClientHandle.Overrun:
                LogTooSlow();
                _ended = ConnectionEnd.SlowConsumer;
                Context.Stop(Self);
                break;
            case ClientHandle.CloseAsked asked:
                WritePushes();
                CloseWith(CloseCode.Normal, asked.Reason);
                break;
            default:
                base.OnMessage(message);
                break;
        }
    }

    private void HandleDecision(Peer peer, ClientAdmission admission, TimeSpan? stay)
    {
        _asking = null;
        if (admission.RefusedWith is not null)
        {
            TurnAway(peer, AdmissionRefusals.Of(admission), ClientCount.RefusedAdmission);
            return;
        }

        _handle.Admission = admission;
        if (stay is { } time)
        {
            var goodbye = new SayGoodbye(CloseCode.PolicyViolation, "what proves who you are has expired; come back with a new one");
            _end = Context.System.Scheduler.ScheduleTellOnceCancelable(time, Self, goodbye, Self);
        }

        Accept(peer is Peer.Web web && admission.Subprotocol is { } chosen ? new Peer.Web(web.Upgrade with { Subprotocol = chosen }) : peer);

        // What the handler is to do first does not wait for the client's first message.
        OnReadEnd();
        ReadOn();
    }

    private void LeavePort(SayGoodbye? goodbye)
    {
        if (goodbye is null)
            Context.Stop(Self);
        else
            base.OnMessage(goodbye);
    }

    private void Handle(in ClientMessage message)
    {
        EnterScope();
        try
        {
            _context.Handler.OnMessage(_handle, message);
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    // One for all messages of a read. The output is asked for before each, since that is when it is seen whether too much waits.
    private void EnterScope()
    {
        var output = Connection.Output;
        if (_scope is null)
            EnterScope(output);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void EnterScope(IBufferWriter<byte> output)
    {
        _scope = HandlerScope.OfThisThread;
        _scope.Enter(_handle, output, owe: _oweToAll ??= OweToAll, sendsAtOnce: _context.Asynchronous is not null);
        if (_handle.Context is { } context)
            SynchronizationContext.SetSynchronizationContext(context);
    }

    /// <summary>Calls an asynchronous handler where the message was read. If it does not return at once, the rest of the read waits for it in the batch.</summary>
    /// <param name="message">The message; null: the client has connected.</param>
    private void BeginCall(ReceivedMessage? message)
    {
        EnterScope();
        var yielded = _scope!.Yielded ??= new YieldedCalls(Connection.Loop);
        var before = yielded.Added;
        var call = ValueTask.CompletedTask;
        try
        {
            call = message is null
                ? _context.Asynchronous!.OnConnectedAsync(_handle, _handle.Cancellation)
                : _context.Asynchronous!.OnMessageAsync(_handle, message, _handle.Cancellation);
        }
        catch (Exception failure)
        {
            Fail(failure);
        }

        if (call.IsCompletedSuccessfully)
        {
            // The call may have been completed by another thread by now, and what it sent there comes before the next answer.
            CatchUp();
            message?.End();
            return;
        }

        message?.Keep();
        Batch().GoOnBehind(call, hasYielded: yielded.Added != before);
    }

    // A raw client may close its side behind a question and wait for the answer; a WebSocket that does so is gone.
    private void CancelCall()
    {
        if (_batch is { IsUnderWay: true } && (_isWebSocket || Connection.IsBroken))
            _handle.EndLife();
    }

    private ReceivedMessage ToMessage(MessageKind kind, ReadOnlySpan<byte> payload) =>
        Connection.Locate(payload) is { Array: not null } received ? new ReceivedMessage(kind, received) : new ReceivedMessage(kind, payload.ToArray());

    private Action OweToAll()
    {
        _publishing++;
        Connection.PauseReading();
        var self = Self;
        return _sentToAll ??= () => self.Tell(SentToAll.Instance, ActorRefs.NoSender);
    }

    private void OnLoop(Action<IBusinessHandler, IClient> call)
    {
        var scope = HandlerScope.OfThisThread;
        scope.Enter(_handle, Connection.Output);
        try
        {
            call(_context.Handler, _handle);
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
        finally
        {
            scope.Leave();
        }
    }

    private void EndHandling()
    {
        _scope?.Leave();
        _scope = null;
        if (_context.Asynchronous is not null)
            SynchronizationContext.SetSynchronizationContext(null);
        if (_hub.IsHandling)
        {
            _context.Metrics.HandlerDuration.End(_hub.HandlingSince);
            if (_hub.EndHandling() is { } held)
                _context.Failures.HeldLoop(held);
        }

        _handle.CountSent(_hub.Counters);
        PublishWhatWasWritten();
    }

    private void PublishWhatWasWritten()
    {
        var toAll = HandlerScope.OfThisThread.ToAll;
        if (toAll.Length > 0)
            _context.Hubs.Publish(toAll, OweToAll());
    }

    private ClientBatch Batch() => _batch ??= new ClientBatch(_context, _handle);

    private void HandOver(ClientBatch batch)
    {
        if (batch.IsOnLoop)
        {
            HandleHere(batch);
            return;
        }

        if (_seat.Join() is not { } thread)
        {
            CloseWith(CloseCode.GoingAway, "this server is leaving");
            return;
        }

        _busy = true;
        Connection.PauseReading();
        batch.IsUnderWay = true;
        batch.BeginToWait();
        WorkerOutbox.OfThisThread.Add(thread, batch, Connection);
    }

    private void EndInPlace(ClientBatch batch)
    {
        HandlerRound.OfThisThread.Include(_context, Connection);
        _busy = batch.IsUnderWay = true;
        if (!batch.EndInPlace())
        {
            Connection.PauseReading();
            return;
        }

        _busy = batch.IsUnderWay = false;
        _handle.CountSent(_hub.Counters);
        if (batch.Failure is { } failure)
            Fail(failure);
        if (batch.IsUnfinished)
        {
            batch.Continue();
            HandOver(batch);
        }
        else
        {
            batch.Reset();
        }
    }

    private void HandleHere(ClientBatch batch)
    {
        _busy = true;
        Connection.PauseReading();
        batch.IsUnderWay = true;
        if (_context.Asynchronous is null)
            HandlerRound.OfThisThread.Include(_context, Connection);

        // What is done at once comes back as a message too: a call would go as deep as the batch is long.
        if (batch.Handle())
            batch.Run();
    }

    private void WritePushes() => _handle.WritePushes(IsOpen, _hub.Counters, _context.OutputHighWater);

    private void HandleBatchDone(ClientBatch batch)
    {
        WritePushes();
        if (batch.Answers.Length > 0 && !Connection.IsClosing)
            Connection.Output.Write(batch.Answers.Pending);
        if (batch.IsDeferred)
            batch.TellSettled(Connection.IsClosing ? batch.Answers : Connection.Output);
        _handle.CountSent(_hub.Counters);
        if (batch.Failure is { } failure)
            Fail(failure);
        batch.Continue();
        GoOnWith(batch);
    }

    // What is left of a batch waits until the client has taken most of the answers so far: they may be many times as long as the questions.
    private void GoOnWith(ClientBatch batch)
    {
        var unfinished = batch.IsUnfinished && !Connection.IsClosing;
        _awaitsOutput = unfinished && !Connection.IsOutputLow;
        if (_awaitsOutput)
        {
            Connection.TellWhenOutputIsLow();
        }
        else if (unfinished)
        {
            _handle.HasRoom();
            _busy = false;
            HandOver(batch);
        }
        else
        {
            batch.Reset();
            if (_seat.Thread is not null)
                _seat.Join();
            GoOn();
        }
    }

    private void GoOn()
    {
        _busy = false;
        ReadOn();
        CloseWhenIdle();
    }

    private void Fail(Exception failure)
    {
        _context.Failures.Client(failure, _handle.Id, _handle.Remote);
        CloseWith(CloseCode.InternalError, "the server failed to handle a message");
    }

    private void WriteHeartbeat() => Heartbeat.Write(
        Connection.Output, _isWebSocket ? Opcode.Text : Opcode.Ping, _context.ReturnTime);

    private void LogTooSlow() => LogThrottle.Of(Context.System).Log(
        Log, LogLevel.InfoLevel, nameof(LogTooSlow), "Closed client {Client} from {Remote}: it does not take what is sent to it", _handle.Id, _handle.Remote);

    private void End()
    {
        _hub.Counters.Add(ClientEnding.CountOf(_ended, OwnCode, HasFarEndClosed, _isLost));
        if (_context.Metrics.ConnectionDuration.Enabled)
            _context.Metrics.ConnectionDuration.Record(Connection.Age.TotalSeconds);
        SayDisconnected();
    }

    private void SayDisconnected()
    {
        if (_context.Asynchronous is not null && _batch is { IsUnderWay: true } present)
        {
            // Behind the call that is not done yet: its end comes to this thread too.
            present.WhenOver = SayLast;
            return;
        }

        SayLast();
    }

    private void SayLast()
    {
        if (_context is { RunsOnLoop: true, Asynchronous: not null })
        {
            new ClientBatch(_context, _handle) { IsLast = true }.Handle();
            return;
        }

        if (_context.RunsOnLoop)
        {
            OnLoop(static (handler, client) => handler.OnDisconnected(client));
            _context.Hubs.Publish(HandlerScope.OfThisThread.ToAll, static () => { });
            return;
        }

        // Its own batch, since the client's last one may still be under way; the thread takes it after that one.
        if ((_seat.Thread ?? _seat.Join()) is { } thread)
            WorkerOutbox.OfThisThread.Add(thread, new ClientBatch(_context, _handle) { IsLast = true }, Connection);
    }
}
