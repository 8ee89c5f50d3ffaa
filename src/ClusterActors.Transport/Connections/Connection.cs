using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Dispatch;
using ClusterActors.Transport.Loops;
using ClusterActors.Transport.Polling;
using ClusterActors.Transport.Tls;

namespace ClusterActors.Transport.Connections;

/// <summary>
/// A TCP connection. It passes received bytes to its <see cref="ConnectionActor"/>, and sends what the actor wrote to
/// <see cref="Output"/> after the actor returns. Use its members only on the thread of its event loop, unless stated
/// otherwise.
/// </summary>
internal sealed class Connection : IChannelHandler
{
    private readonly Socket _socket;
    private readonly ConnectionReader _reader;
    private readonly ConnectionWriter _writer;
    private readonly long _since;
    private volatile Lane _lane;
    private ConnectionClock _clock;
    private IChannel? _channel;
    private TcpProbe? _probe;
    private ConnectionStage _stage = ConnectionStage.New;
    private ConnectionEnd _end = ConnectionEnd.ClosedHere;
    private bool _peerClosed;
    private volatile bool _dropsOutput;
    private bool _notifyOnLowOutput;
    private ArrivingMessage _arriving;

    internal Connection(ConnectionId id, Lane lane, Socket socket, LoopGroup group)
    {
        Id = id;
        _lane = lane;
        _socket = socket;
        Group = group;
        Settings = group.Settings;
        _reader = new ConnectionReader(this);
        _writer = new ConnectionWriter(this);
        _since = lane.Loop.Now;
        _clock = new ConnectionClock(_since);
        Remote = WithoutMapping((IPEndPoint)socket.RemoteEndPoint!);
        LocalPort = ((IPEndPoint)socket.LocalEndPoint!).Port;
    }

    /// <summary>The connection id within this process, for logs.</summary>
    public ConnectionId Id { get; }

    /// <summary>
    /// The peer's address and port. IPv4-mapped addresses appear as IPv4. Set it when a proxy reports the original client.
    /// </summary>
    public IPEndPoint Remote { get; set; }

    /// <summary>The local port.</summary>
    public int LocalPort { get; }

    /// <summary>The output and close limits. Replace them for a connection that carries more traffic than usual.</summary>
    public ConnectionSettings Settings { get; set; }

    /// <summary>The TLS role; by default none. Set it before the connection opens.</summary>
    public TlsRole? Tls { get; set; }

    /// <summary>Reads a preface that precedes all other input; by default none. Set it before the connection opens.</summary>
    public IPreface? Preface { get; set; }

    /// <summary>The TLS handshake result; <see langword="null"/> before the connection opens, or without TLS.</summary>
    public ITlsOutcome? TlsOutcome => _channel as ITlsOutcome;

    /// <summary>Checks with TCP keep-alive whether the peer's host is reachable.</summary>
    public TcpProbe Probe => _probe ??= new TcpProbe(_socket);

    /// <summary>Whether this node's other connections depend on this one, so that it must close after them.</summary>
    public bool IsLast { get; private set; }

    /// <summary>The number of its lane, which stays the same when the lane moves to another loop.</summary>
    public int LaneNumber => _lane.Number;

    /// <summary>
    /// The output buffer. It is sent after the actor has handled its current message. Bytes written after the sending side
    /// has closed are dropped.
    /// </summary>
    public IBufferWriter<byte> Output
    {
        get
        {
            if (_stage >= ConnectionStage.Lingering)
                _writer.Forget();
            else
                _writer.Queue();
            return _writer.Buffer;
        }
    }

    /// <summary>The number of bytes that the actor has consumed but buffers for an incomplete message, such as fragments.</summary>
    public int KeptInput { get; set; }

    /// <summary>Bytes written and not yet sent.</summary>
    public int PendingOutput => _writer.Length;

    /// <summary>Whether pending output is at most half the high-water mark, so that more can be written to a slow peer.</summary>
    public bool IsOutputLow => _writer.IsBelowLowWater;

    /// <summary>Whether output is blocked because the peer is not reading.</summary>
    public bool IsStuck => _clock.IsStuck;

    /// <summary>Whether the connection is closing and accepts no more input.</summary>
    public bool IsClosing => _stage >= ConnectionStage.Flushing;

    /// <summary>The time since an event loop accepted the connection.</summary>
    public TimeSpan Age => Loop.Elapsed(_since);

    /// <summary>The time since bytes last arrived, excluding time in which reading was paused.</summary>
    public TimeSpan IdleTime => Loop.Elapsed(_clock.QuietSince);

    internal int Slot { get; set; } = -1;

    internal Lane Lane
    {
        get => _lane;
        set => _lane = value;
    }

    internal IoLoop Loop => _lane.Loop;

    /// <summary>The address at which the peer has reached this machine. Valid until the connection ends.</summary>
    internal IPAddress LocalAddress => WithoutMapping((IPEndPoint)_socket.LocalEndPoint!).Address;

    /// <summary>Sets <see cref="IsLast"/>.</summary>
    public void EndLast()
    {
        if (!IsLast && _stage != ConnectionStage.Ended)
            _lane.CountLast();
        IsLast = true;
    }

    /// <summary>Requests one callback at the end of the loop's current round.</summary>
    public void AtRoundEnd(IRoundEnd gatherer) => Loop.AtRoundEnd(gatherer);

    /// <summary>Whether the caller is on the connection's event loop. Thread-safe.</summary>
    public bool IsOnThisThread => Loop.IsCurrent;

    /// <summary>Runs work on the connection's event loop. Thread-safe. The work must not throw, or the loop terminates.</summary>
    public void Post(IRunnable run) => _lane.Execute(run);

    /// <summary>Sends a message to the actor. On the event loop, an idle actor handles it immediately. Thread-safe.</summary>
    public void Tell(object message) => Actor.Tell(message, ActorRefs.NoSender);

    /// <summary>Sends a range of a shared buffer after any earlier output.</summary>
    public void Send(SharedOutput shared, int start, int end)
    {
        ArgumentNullException.ThrowIfNull(shared);
        if (_stage < ConnectionStage.Flushing)
            _writer.Write(shared, start, end);
    }

    /// <summary>Sends the bytes of a source after what was written before, fetching them only as fast as the peer reads.</summary>
    internal void Send(IOutputSource source)
    {
        if (_stage < ConnectionStage.Flushing)
            _writer.Write(source);
    }

    /// <summary>Calls back on the event loop after all currently queued output of that loop has had its turn to be sent.</summary>
    public void AfterOutput(Action call) => Loop.QueueAfterDeferred(call);

    /// <summary>Reports that a message is complete, which restarts the message timeout for the remaining bytes.</summary>
    public void MessageArrived() => _arriving.End();

    /// <summary>Sends pending output now, separately from later writes.</summary>
    public void FlushOutput() => _writer.Flush();

    internal IActorRef Actor { get; set; } = ActorRefs.Nobody;

    internal LoopGroup Group { get; }

    internal bool IsPaused => _reader.IsPaused;

    internal bool DiscardsInput => _reader.IsDiscarding;

    /// <summary>Requests one <see cref="ConnectionEvents.OutputRanLow"/> when <see cref="IsOutputLow"/> becomes true.</summary>
    public void TellWhenOutputIsLow() => _notifyOnLowOutput = true;

    /// <summary>Stops reading until <see cref="ResumeReading"/>, which redelivers any unconsumed bytes.</summary>
    public void PauseReading() => _reader.Pause();

    /// <summary>Resumes reading.</summary>
    public void ResumeReading()
    {
        if (_reader.Resume())
            OnReadingResumed();
    }

    /// <summary>
    /// Schedules one <see cref="ConnectionEvents.DeadlinePassed"/>, replacing any earlier deadline. <see langword="null"/>
    /// cancels it.
    /// </summary>
    public void SetDeadline(TimeSpan? after)
    {
        // A closing connection has a deadline of its own.
        if (!IsClosing)
            _clock.SetDeadline(Loop.At(after));
    }

    /// <summary>
    /// Requests one <see cref="ConnectionEvents.WentIdle"/> for each period without input that reaches the limit. Setting
    /// the limit again rearms the event; <see langword="null"/> disables it.
    /// </summary>
    public void SetIdleLimit(TimeSpan? limit) => _clock.SetIdleLimit(limit is { } value ? Loop.Ticks(value) : long.MaxValue);

    /// <summary>Requests <see cref="ConnectionEvents.SentNothing"/> each time the limit passes without output.</summary>
    public void SetQuietLimit(TimeSpan limit) => _clock.SetQuietLimit(Loop.Ticks(limit));

    /// <summary>
    /// Sends pending output, then closes, waiting briefly for the peer to close too. Further input is discarded. The actor
    /// receives
    /// <see cref="ConnectionEvents.Disconnected"/> at the end.
    /// </summary>
    /// <param name="limit">The timeout; <see langword="null"/> for the configured one.</param>
    public void Close(TimeSpan? limit = null)
    {
        if (_stage == ConnectionStage.New)
            Abort();
        if (_stage == ConnectionStage.Ended || _reader.IsDiscarding)
            return;
        _stage = ConnectionStage.Flushing;
        _end = ConnectionEnd.ClosedHere;
        _clock.SetDeadline(Loop.At(limit ?? Settings.CloseTimeout));
        _reader.Discard();
        CountInput();
        _writer.Queue();
    }

    /// <summary>Closes immediately, with a reset if output is pending. The calling actor is not notified and must stop itself.</summary>
    public void Abort()
    {
        _reader.Discard();
        Release(reset: _stage < ConnectionStage.Lingering && _writer.Length > 0);
    }

    /// <inheritdoc/>
    bool IChannelHandler.WantsInput => _reader.IsListening;

    /// <inheritdoc/>
    void IChannelHandler.OnReadable(bool ending) => _reader.OnReadable(ending);

    /// <inheritdoc/>
    void IChannelHandler.OnWritable(int sent) => _writer.OnWritable(sent);

    /// <summary>Decides what happens when the peer's side ends. Without it, a failed send ends the connection.</summary>
    internal IPeerEndHandler? PeerEndHandler { get; set; }

    /// <summary>
    /// Whether the end of the peer's stream only pauses reading, because a reply is still due. The connection ends when reading is
    /// resumed with this turned off.
    /// </summary>
    internal bool DefersEnd { get; set; }

    /// <summary>Whether output is dropped, because of <see cref="IPeerEndHandler.OutlivesOutput"/>. Thread-safe.</summary>
    internal bool DropsOutput => _dropsOutput;

    /// <summary>Whether all of the peer's input has been read.</summary>
    internal bool IsInputEnded => _reader.IsAtEnd;

    /// <summary>Whether the connection is broken, as opposed to half-closed by a peer that may still read.</summary>
    internal bool IsBroken => _stage == ConnectionStage.Ended || DropsOutput || _socket.Poll(0, SelectMode.SelectError);

    /// <summary>The bytes that <see cref="PeekToEnd"/> may still buffer. It stays far below the total at which connections are closed.</summary>
    internal long RoomToPeek => (Group.Input.Limit / 4) - Group.Input.Held;

    /// <summary>Locates bytes being delivered to the actor in their buffer. The segment has no array if they are elsewhere.</summary>
    internal ArraySegment<byte> Locate(ReadOnlySpan<byte> bytes) => _reader.Locate(bytes);

    /// <inheritdoc cref="ConnectionReader.PeekToEnd"/>
    internal byte[]? PeekToEnd() => _reader.PeekToEnd();

    /// <summary>Starts reading; called by the actor when it starts.</summary>
    internal void Open()
    {
        if (_stage == ConnectionStage.Ended)
            Actor.Tell(new ConnectionEvents.Disconnected(_end, SocketError.Success), ActorRefs.NoSender);
        if (_stage != ConnectionStage.New)
            return;
        var tls = Tls is null ? null : new TlsChannel(Tls, this);
        var preface = Preface is null ? null : new PrefaceChannel(Preface, tls ?? (IChannelHandler)this);
        var watched = Loop.Poller.Register(_socket, preface ?? tls ?? (IChannelHandler)this);
        preface?.Begin(watched);
        var plain = preface ?? watched;
        _channel = tls ?? plain;
        _stage = ConnectionStage.Open;
        _reader.Start(_channel);
        _writer.Start(_channel);
        tls?.Begin(plain);
        if (_writer.Length > 0)
            _writer.Queue();
    }

    /// <summary>Whether the calling loop still serves this connection. Work queued before a move is stale.</summary>
    internal bool IsAt(IoLoop loop) => _lane.Loop == loop;

    /// <summary>Detaches the socket while its lane moves to another loop. No events are lost.</summary>
    internal void LeaveLoop()
    {
        if (_channel is not null)
            Loop.Poller.Detach(_channel.Watched);
    }

    /// <summary>Attaches the socket to its lane's new loop.</summary>
    internal void ArriveAtLoop()
    {
        if (_channel is null || _stage == ConnectionStage.Ended)
            return;
        try
        {
            Loop.Poller.Attach(_channel.Watched);
        }
        catch (Win32Exception failure)
        {
            Broken(failure is SocketException socket ? socket.SocketErrorCode : SocketError.NoBufferSpaceAvailable);
            return;
        }

        _reader.QueueAgain();
        _writer.QueueAgain();
    }

    internal void Read() => _reader.Read();

    internal void Flush() => _writer.Flush();

    /// <summary>Sends deferred output and returns the number of bytes sent.</summary>
    internal int FlushAll() => _writer.FlushAll();

    /// <summary>Buffers the bytes that the actor did not consume, and sends its output.</summary>
    internal void Delivered(Received received, int consumed, int needed)
    {
        _reader.Delivered(received, consumed, needed);
        CountInput();
        if (_writer.Length > 0)
            _writer.FlushReplies();
    }

    /// <summary>Checks the timeouts; called about twice a second.</summary>
    internal void Sweep(long now)
    {
        // TLS may be buffering input that it has not delivered yet.
        CountInput();
        if (_stage == ConnectionStage.New && Loop.Elapsed(_clock.QuietSince) > Settings.CloseTimeout)
            Abort();
        else if (_clock.IsStuckLongerThan(Loop.Ticks(Settings.SlowConsumerTimeout), now))
            TooSlow(SocketError.TimedOut);
        else if (_clock.TakeDeadline(now))
            PassDeadline();
        else if (_reader.IsListening && _arriving.IsLate(Settings.MessageTimeout, Loop, now))
            GiveUpMessage(isLate: true);
        else if (_stage == ConnectionStage.Open && _reader.IsListening && _clock.TakeIdle(now))
            Actor.Tell(ConnectionEvents.WentIdle.Instance, ActorRefs.NoSender);
        else if (_stage == ConnectionStage.Open && _clock.TryConsumeQuietTimeout(now))
            Actor.Tell(ConnectionEvents.SentNothing.Instance, ActorRefs.NoSender);
    }

    /// <summary>Restarts the idle timer, after input arrived or reading resumed.</summary>
    internal void ResetIdleTimer() => _clock.ResetIdleTimer(Loop.Now);

    /// <summary>Called when some output has been sent.</summary>
    internal void Progressed()
    {
        _clock.Progressed(Loop.Now);
        if (!_writer.IsBelowLowWater)
            return;
        if (_reader.ReleaseBackpressure())
            OnReadingResumed();
        if (!_notifyOnLowOutput)
            return;
        _notifyOnLowOutput = false;
        Actor.Tell(ConnectionEvents.OutputRanLow.Instance, ActorRefs.NoSender);
    }

    /// <summary>Called when output is blocked because the peer is not reading.</summary>
    internal void Stuck(bool aboveHighWater)
    {
        _clock.Stuck(Loop.Now);
        if (aboveHighWater)
            ApplyBackpressure();
    }

    /// <summary>Applies backpressure: stops reading until output drops to half the high-water mark.</summary>
    internal void ApplyBackpressure()
    {
        if (_stage == ConnectionStage.Open)
            _reader.ApplyBackpressure();
    }

    /// <summary>Called when all output has been sent.</summary>
    internal void Flushed()
    {
        if (_stage != ConnectionStage.Flushing)
            return;
        _stage = ConnectionStage.Lingering;
        if (_peerClosed)
            Disconnect(_end, SocketError.Success);
        else
            _channel!.ShutdownSend();
    }

    /// <summary>Handles the end of the peer's stream. Pending output is still sent before the connection closes.</summary>
    internal void EndOfStream(bool insideFrame)
    {
        _peerClosed = true;
        if (_stage == ConnectionStage.Open)
            _end = insideFrame ? ConnectionEnd.EndOfStreamInsideFrame : ConnectionEnd.EndOfStream;
        if (_stage == ConnectionStage.Lingering || _writer.Length == 0)
            Disconnect(_end, SocketError.Success);
        else
            _stage = ConnectionStage.Flushing;
    }

    /// <summary>Handles a failed send. Returns whether the connection stays open without its output.</summary>
    internal bool SendFailed(SocketError error)
    {
        var isPeerGone = error is SocketError.ConnectionReset or SocketError.ConnectionAborted or SocketError.Shutdown && TlsOutcome?.Failure is null;
        if (PeerEndHandler is not { OutlivesOutput: true } handler || !isPeerGone || IsClosing || IsInputEnded)
        {
            Broken(error);
            return false;
        }

        _dropsOutput = true;
        handler.OnPeerEnded();
        return true;
    }

    internal void Broken(SocketError error) =>
        Disconnect(IsClosing ? _end : ConnectionEnd.Broken, _stage == ConnectionStage.Lingering ? SocketError.Success : error);

    /// <summary>Measures its share of total output or input memory. The weight is 0 if it uses none or has its own limit.</summary>
    internal EvictionActor.Candidate MeasureMemory(bool isOutput)
    {
        if (!Settings.CountsInTotals || _stage == ConnectionStage.Ended)
            return default;

        // Only blocked connections are slow readers. The others are just waiting for their turn to send.
        if (isOutput)
            return IsStuck ? new EvictionActor.Candidate(this, _writer.OwnLength, _writer.Length - _writer.OwnLength, _writer.Length) : default;

        return IsClosing ? default : _arriving.MeasureMemory(this, Loop);
    }

    /// <summary>Closes the connection to free memory.</summary>
    internal void Evict(bool isOutput)
    {
        if (isOutput)
            Disconnect(ConnectionEnd.Evicted, SocketError.NoBufferSpaceAvailable);
        else
            GiveUpMessage(isLate: false);
    }

    internal void TooSlow(SocketError error) => Disconnect(ConnectionEnd.SlowConsumer, error);

    internal void CountInput() => _arriving.Hold(
        _stage == ConnectionStage.Ended || _channel is null ? 0 : _reader.HeldLength + KeptInput + _channel.HeldInput,
        Group.Input,
        Settings.CountsInTotals,
        Loop.Now);

    private static IPEndPoint WithoutMapping(IPEndPoint end) => end.Address.IsIPv4MappedToIPv6 ? new(end.Address.MapToIPv4(), end.Port) : end;

    private void GiveUpMessage(bool isLate)
    {
        if (!IsClosing && _arriving.GiveUp())
            Actor.Tell(new ConnectionEvents.MessageGivenUp(isLate), ActorRefs.NoSender);
    }

    // Time in which reading was paused does not count against the peer.
    private void OnReadingResumed()
    {
        ResetIdleTimer();
        _arriving.RestartTimeout(Loop.Now);
    }

    private void PassDeadline()
    {
        if (IsClosing)
            Disconnect(_end, SocketError.TimedOut);
        else
            Actor.Tell(ConnectionEvents.DeadlinePassed.Instance, ActorRefs.NoSender);
    }

    private void Disconnect(ConnectionEnd end, SocketError error)
    {
        if (_stage == ConnectionStage.Ended)
            return;
        Release(reset: end is ConnectionEnd.SlowConsumer or ConnectionEnd.Evicted);
        Actor.Tell(new ConnectionEvents.Disconnected(end, error), ActorRefs.NoSender);
    }

    private void Release(bool reset)
    {
        if (_stage == ConnectionStage.Ended)
            return;
        _stage = ConnectionStage.Ended;
        if (_channel is not null)
            _channel.Close(reset);
        else
            _socket.Dispose();
        _reader.Release();
        CountInput();
        _writer.Forget();
        _lane.Remove(this);
    }
}

internal enum ConnectionStage
{
    /// <summary>The actor has not started yet.</summary>
    New,

    /// <summary>Lasts until Close, the end of the stream, or a disconnect.</summary>
    Open,

    /// <summary>Sending the remaining output.</summary>
    Flushing,

    /// <summary>All output and FIN are sent. Lasts until the peer closes or the deadline passes.</summary>
    Lingering,

    /// <summary>The socket is closed.</summary>
    Ended,
}

/// <summary>The output and close limits of a connection. Section <c>connection</c> of the configuration.</summary>
internal sealed record ConnectionSettings
{
    /// <summary>Pending output, in bytes, above which reading pauses until the output drops to half this value.</summary>
    public int OutputHighWater { get; init; } = 256 * 1024;

    /// <summary>
    /// Pending output, in bytes, above which a further write closes the connection as a slow consumer. The largest pending write
    /// does not count.
    /// </summary>
    public int OutputLimit { get; init; } = 4 * 1024 * 1024;

    /// <summary>
    /// The limit on pending output across all connections, in bytes. Above it, the connections with the most output are closed.
    /// </summary>
    public int TotalOutputLimit { get; init; } = int.MaxValue;

    /// <summary>
    /// The limit on incomplete input across all connections, in bytes. Above it, those that buffered the most for longest
    /// are closed.
    /// </summary>
    public int TotalInputLimit { get; init; } = int.MaxValue;

    /// <summary>
    /// Whether the connection counts towards the two total limits. An authenticated link between servers has its own limits
    /// and is not closed because of other traffic.
    /// </summary>
    public bool CountsInTotals { get; init; } = true;

    /// <summary>The time allowed to receive a message, plus the same again per MiB received; <see langword="null"/> for no limit.</summary>
    public TimeSpan? MessageTimeout { get; init; }

    /// <summary>How long output may be blocked without progress before the connection is closed as a slow consumer.</summary>
    public TimeSpan SlowConsumerTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a closing connection may take to send its remaining output and see the peer close.</summary>
    public TimeSpan CloseTimeout { get; init; } = TimeSpan.FromSeconds(2);
}

/// <summary>The id of a TCP connection, unique within the process.</summary>
internal readonly record struct ConnectionId(long Value)
{
    /// <inheritdoc/>
    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}
