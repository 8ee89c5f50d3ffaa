using System.Buffers;
using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Dispatch;
using ClusterActors.Transport.Loops;
using ClusterActors.Transport.Polling;
using ClusterActors.Transport.Tls;

namespace ClusterActors.Transport.Connections;

/// <summary>
/// One TCP connection: hands what arrives to its <see cref="ConnectionActor"/>, and sends what the actor writes to
/// <see cref="Output"/> once the actor has returned. Every member is used on the thread of the loop that owns it.
/// </summary>
public sealed class Connection : IChannelHandler
{
    private readonly Lane _lane;
    private readonly Socket _socket;
    private readonly ConnectionReader _reader;
    private readonly ConnectionWriter _writer;
    private readonly long _since;
    private ConnectionClock _clock;
    private IChannel? _channel;
    private TcpProbe? _probe;
    private ConnectionStage _stage = ConnectionStage.New;
    private ConnectionEnd _end = ConnectionEnd.ClosedHere;
    private bool _farEndClosed;
    private bool _tellsOfLowOutput;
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
        var remote = (IPEndPoint)socket.RemoteEndPoint!;
        Remote = remote.Address.IsIPv4MappedToIPv6 ? new IPEndPoint(remote.Address.MapToIPv4(), remote.Port) : remote;
        LocalPort = ((IPEndPoint)socket.LocalEndPoint!).Port;
    }

    /// <summary>Number of the connection in this process, for logs.</summary>
    public ConnectionId Id { get; }

    /// <summary>
    /// Address and port of the far end; an IPv4 address is shown as one even where a dual-stack port took it. To be set where a proxy says whom it passes on.
    /// </summary>
    public IPEndPoint Remote { get; set; }

    /// <summary>Port on this side.</summary>
    public int LocalPort { get; }

    /// <summary>Bounds of its output and of its closing. Others may be set for a connection that turns out to carry more than most.</summary>
    public ConnectionSettings Settings { get; set; }

    /// <summary>Whether and how it is encrypted; to be set before it is opened. By default it is not.</summary>
    public TlsRole? Tls { get; set; }

    /// <summary>Reads what may come ahead of everything else; to be set before it is opened. By default nothing does.</summary>
    public IPreface? Preface { get; set; }

    /// <summary>What TLS has come to; <see langword="null"/> before it is opened, and where it is not to be encrypted.</summary>
    public ITlsOutcome? TlsOutcome => _channel as ITlsOutcome;

    /// <summary>Asks the operating system at the far end whether it is there.</summary>
    public TcpProbe Probe => _probe ??= new TcpProbe(_socket);

    /// <summary>Whether it serves the other connections of this node, and so is to end after them.</summary>
    public bool IsLast { get; private set; }

    /// <summary>Number of the lane it belongs to, which stays the same when the lane moves to another loop.</summary>
    public int LaneNumber => _lane.Number;

    /// <summary>
    /// Where to write what is to be sent. It goes out after the actor has handled its present message. What is written when
    /// nothing can be sent any more is dropped.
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

    /// <summary>
    /// Bytes that its actor has taken and keeps, because the message that they belong to has not arrived as a whole: fragments, for one.
    /// </summary>
    public int KeptInput { get; set; }

    /// <summary>Bytes written and not yet sent.</summary>
    public int PendingOutput => _writer.Length;

    /// <summary>Whether so little waits that more may be written for a far end that reads slowly: at most half of the high water.</summary>
    public bool IsOutputLow => _writer.IsBelowLowWater;

    /// <summary>Whether output waits for the far end to read.</summary>
    public bool IsStuck => _clock.IsStuck;

    /// <summary>Whether the connection is past the point where it takes input from the far end.</summary>
    public bool IsClosing => _stage >= ConnectionStage.Flushing;

    /// <summary>How long ago it came to its loop.</summary>
    public TimeSpan Age => Loop.Elapsed(_since);

    /// <summary>How long ago the last bytes arrived; time in which reading was paused does not count.</summary>
    public TimeSpan IdleTime => Loop.Elapsed(_clock.QuietSince);

    internal int Slot { get; set; } = -1;

    /// <summary>Where it is served now.</summary>
    internal IoLoop Loop => _lane.Loop;

    /// <summary>From now on it <see cref="IsLast"/>.</summary>
    public void EndLast()
    {
        if (!IsLast && _stage != ConnectionStage.Ended)
            _lane.CountLast();
        IsLast = true;
    }

    /// <summary>Asks for one call at the end of the loop's present round.</summary>
    public void AtRoundEnd(IRoundEnd gatherer) => Loop.AtRoundEnd(gatherer);

    /// <summary>Whether this is called on the thread that owns the socket. May be asked on any thread.</summary>
    public bool IsOnThisThread => Loop.IsCurrent;

    /// <summary>Runs something on the thread that owns the socket. Called on any thread; an exception in it would end the loop.</summary>
    public void Post(IRunnable run) => _lane.Execute(run);

    /// <summary>Tells its actor something; on the thread that owns the socket an idle actor handles it at once. Called on any thread.</summary>
    public void Tell(object message)
    {
        if (Loop is not { IsCurrent: true } loop || LiveActor is not { } actor || !loop.TryInvoke(actor, message))
            Actor.Tell(message, ActorRefs.NoSender);
    }

    /// <summary>Sends bytes that are kept once for all connections that send them, behind what was written before.</summary>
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

    /// <summary>Calls back, on the loop's thread, once everything that its connections have waiting now has had its turn to be sent.</summary>
    public void AfterOutput(Action call) => Loop.QueueBehind(call);

    /// <summary>A whole message has arrived: what is left is of another one, which has its own time to arrive.</summary>
    public void MessageArrived() => _arriving.End();

    /// <summary>Sends what was written now, so that it leaves apart from what is written after it.</summary>
    public void FlushOutput() => _writer.Flush();

    internal IActorRef Actor { get; set; } = ActorRefs.Nobody;

    /// <summary>The actor itself, from its start until it fails or stops.</summary>
    internal ConnectionActor? LiveActor { get; set; }

    /// <summary>Whose loops serve it.</summary>
    internal LoopGroup Group { get; }

    internal bool IsPaused => _reader.IsPaused;

    internal bool DiscardsInput => _reader.IsDiscarding;

    /// <summary>Asks for one <see cref="ConnectionEvents.OutputRanLow"/>, once <see cref="IsOutputLow"/> has come to hold.</summary>
    public void TellWhenOutputIsLow() => _tellsOfLowOutput = true;

    /// <summary>Reads no more until <see cref="ResumeReading"/>; what is left of the bytes at hand comes again then.</summary>
    public void PauseReading() => _reader.Pause();

    /// <summary>Reads on.</summary>
    public void ResumeReading()
    {
        if (_reader.Resume())
            ListensAgain();
    }

    /// <summary>Asks for one <see cref="ConnectionEvents.DeadlinePassed"/>; replaces an earlier deadline. <see langword="null"/> asks for none.</summary>
    public void SetDeadline(TimeSpan? after)
    {
        // A closing connection has a deadline of its own.
        if (!IsClosing)
            _clock.SetDeadline(Loop.At(after));
    }

    /// <summary>
    /// Asks for <see cref="ConnectionEvents.WentIdle"/>, once for each silence that lasts that long; set again, it is told again.
    /// <see langword="null"/> asks for none.
    /// </summary>
    public void SetIdleLimit(TimeSpan? limit) => _clock.SetIdleLimit(limit is { } value ? Loop.Ticks(value) : long.MaxValue);

    /// <summary>Asks for <see cref="ConnectionEvents.SentNothing"/>, each time that nothing has been sent for so long.</summary>
    public void SetQuietLimit(TimeSpan limit) => _clock.SetQuietLimit(Loop.Ticks(limit));

    /// <summary>
    /// Sends what waits, then closes; the far end is given a short time to see it. Input is discarded from now on. The actor gets
    /// <see cref="ConnectionEvents.Disconnected"/> when it is done.
    /// </summary>
    /// <param name="limit">How long that may take at most; <see langword="null"/>: as long as the settings say.</param>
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

    /// <summary>
    /// Closes at once, with a reset when something was still to be sent. The actor is told nothing: it is the one that asks, and
    /// stops by itself.
    /// </summary>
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

    /// <summary>
    /// Called on the loop's thread when the far end has closed its side or broken the connection, even while it is not read; what it sent before that may still
    /// have to be read. Only epoll tells.
    /// </summary>
    internal Action? WhenFarEndEnds { get; set; }

    /// <summary>
    /// Whether the end of the peer's stream only pauses reading, because a reply is still due. The connection ends when reading is
    /// resumed with this turned off.
    /// </summary>
    internal bool DefersEnd { get; set; }

    /// <summary>Whether the connection is broken, and not only closed at the far end, which may still read then.</summary>
    internal bool IsBroken => _stage == ConnectionStage.Ended || _socket.Poll(0, SelectMode.SelectError);

    /// <summary>Finds bytes that its actor is being given in the buffer they lie in; without an array when they lie elsewhere.</summary>
    internal ArraySegment<byte> Locate(ReadOnlySpan<byte> bytes) => _reader.Locate(bytes);

    /// <summary>Begins to read; called by the actor when it starts.</summary>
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

    /// <summary>Whether a loop, on whose thread this is called, serves it; what a loop has queued for it before it went is out of date.</summary>
    internal bool IsAt(IoLoop loop) => _lane.Loop == loop;

    /// <summary>Its lane goes to another loop: the socket is not watched for a moment, and nothing is lost by that.</summary>
    internal void LeaveLoop()
    {
        if (_channel is not null)
            Loop.Poller.Detach(_channel.Watched);
    }

    /// <summary>Its lane has come to another loop.</summary>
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

    /// <summary>Sends what waited for its turn behind others.</summary>
    /// <returns>How many bytes were sent.</returns>
    internal int FlushAll() => _writer.FlushAll();

    /// <summary>The actor has taken bytes: keeps the rest, and sends what it wrote.</summary>
    internal void Delivered(Received received, int consumed, int needed)
    {
        _reader.Delivered(received, consumed, needed);
        CountInput();
        if (_writer.Length > 0)
            _writer.FlushAnswers();
    }

    /// <summary>Looks at the time limits; called about twice a second.</summary>
    internal void Sweep(long now)
    {
        // TLS may hold a part of what it has shown to nobody.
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
        else if (_stage == ConnectionStage.Open && _clock.TakeQuiet(now))
            Actor.Tell(ConnectionEvents.SentNothing.Instance, ActorRefs.NoSender);
    }

    /// <summary>The far end lives: it has sent something, or could not be heard until now.</summary>
    internal void Heard() => _clock.Heard(Loop.Now);

    /// <summary>Some output has left.</summary>
    internal void Progressed()
    {
        _clock.Progressed(Loop.Now);
        if (!_writer.IsBelowLowWater)
            return;
        if (_reader.Unchoke())
            ListensAgain();
        if (!_tellsOfLowOutput)
            return;
        _tellsOfLowOutput = false;
        Actor.Tell(ConnectionEvents.OutputRanLow.Instance, ActorRefs.NoSender);
    }

    /// <summary>Output waits for the far end to read.</summary>
    internal void Stuck(bool aboveHighWater)
    {
        _clock.Stuck(Loop.Now);
        if (aboveHighWater)
            Choke();
    }

    /// <summary>So much waits that the far end is not read until half of it has left.</summary>
    internal void Choke()
    {
        if (_stage == ConnectionStage.Open)
            _reader.Choke();
    }

    /// <summary>All output has left.</summary>
    internal void Flushed()
    {
        if (_stage != ConnectionStage.Flushing)
            return;
        _stage = ConnectionStage.Lingering;
        if (_farEndClosed)
            Disconnect(_end, SocketError.Success);
        else
            _channel!.ShutdownSend();
    }

    /// <summary>The far end sends no more. What it is still owed goes out before the connection ends.</summary>
    internal void EndOfStream(bool insideFrame)
    {
        _farEndClosed = true;
        if (_stage == ConnectionStage.Open)
            _end = insideFrame ? ConnectionEnd.EndOfStreamInsideFrame : ConnectionEnd.EndOfStream;
        if (_stage == ConnectionStage.Lingering || _writer.Length == 0)
            Disconnect(_end, SocketError.Success);
        else
            _stage = ConnectionStage.Flushing;
    }

    internal void Broken(SocketError error) =>
        Disconnect(IsClosing ? _end : ConnectionEnd.Broken, _stage == ConnectionStage.Lingering ? SocketError.Success : error);

    /// <summary>What it holds of the memory that all connections use together.</summary>
    /// <param name="isOutput">Whether output is meant, or unfinished messages.</param>
    /// <returns>Without weight: nothing, or it has a bound of its own.</returns>
    internal EvictionActor.Holder Weigh(bool isOutput)
    {
        if (!Settings.CountsInTotals || _stage == ConnectionStage.Ended)
            return default;

        // Who is stuck reads slowly; what waits for others is only waiting for its turn.
        if (isOutput)
            return IsStuck ? new EvictionActor.Holder(this, _writer.OwnLength, _writer.Length - _writer.OwnLength, _writer.Length) : default;

        return IsClosing ? default : _arriving.Weigh(this, Loop);
    }

    /// <summary>Makes room for the others.</summary>
    internal void Evict(bool isOutput)
    {
        if (isOutput)
            Disconnect(ConnectionEnd.Evicted, SocketError.NoBufferSpaceAvailable);
        else
            GiveUpMessage(isLate: false);
    }

    internal void TooSlow(SocketError error) => Disconnect(ConnectionEnd.SlowConsumer, error);

    private void GiveUpMessage(bool isLate)
    {
        if (!IsClosing && _arriving.GiveUp())
            Actor.Tell(new ConnectionEvents.MessageGivenUp(isLate), ActorRefs.NoSender);
    }

    // Time in which it was not read is not the far end's.
    private void ListensAgain()
    {
        Heard();
        _arriving.BeginAgain(Loop.Now);
    }

    private void CountInput() => _arriving.Hold(
        _stage == ConnectionStage.Ended || _channel is null ? 0 : _reader.HeldLength + KeptInput + _channel.HeldInput,
        Group.Input,
        Settings.CountsInTotals,
        Loop.Now);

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

/// <summary>How far a connection is.</summary>
internal enum ConnectionStage
{
    /// <summary>Left when its actor starts.</summary>
    New,

    /// <summary>Left by Close, by the end of the stream while output waits, or by the end of it all.</summary>
    Open,

    /// <summary>The last output goes out. Left when it is sent.</summary>
    Flushing,

    /// <summary>All is sent and FIN as well. Left when the far end closes, or by the deadline.</summary>
    Lingering,

    /// <summary>The socket is closed.</summary>
    Ended,
}

/// <summary>Bounds of one connection's output and of its closing. Section <c>connection</c> of the configuration.</summary>
public sealed record ConnectionSettings
{
    /// <summary>Waiting output, in bytes, from which on the peer is not read until half of it has gone out.</summary>
    public int OutputHighWater { get; init; } = 256 * 1024;

    /// <summary>Waiting output, in bytes, above which nothing more may be written: the connection is closed as a slow consumer then.</summary>
    public int OutputLimit { get; init; } = 4 * 1024 * 1024;

    /// <summary>
    /// Output, in bytes, that may wait for all connections of the process together; above it those for which the most waits are closed.
    /// </summary>
    public int TotalOutputLimit { get; init; } = int.MaxValue;

    /// <summary>
    /// Bytes of unfinished messages that all connections of the process may hold together; above it those that have held the most for the longest are closed.
    /// </summary>
    public int TotalInputLimit { get; init; } = int.MaxValue;

    /// <summary>
    /// Whether the connection counts towards the two limits of all together. One between servers that has proven to be one has bounds of its own, and is not closed
    /// for what others send.
    /// </summary>
    public bool CountsInTotals { get; init; } = true;

    /// <summary>
    /// How long a message may take to arrive, and as long again for each MiB of it that has; <see langword="null"/>: as long as it likes.
    /// </summary>
    public TimeSpan? MessageTimeout { get; init; }

    /// <summary>How long output may wait without one byte leaving before the connection is closed as a slow consumer.</summary>
    public TimeSpan SlowConsumerTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a closing connection may take to send its last output and to see the far end close.</summary>
    public TimeSpan CloseTimeout { get; init; } = TimeSpan.FromSeconds(2);
}

/// <summary>Number of a TCP connection, unique within the process.</summary>
public readonly record struct ConnectionId(long Value)
{
    /// <inheritdoc/>
    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}
