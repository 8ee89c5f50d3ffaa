using System.Globalization;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Telemetry;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Frames;
using ClusterActors.Transport.Connections;
using ClusterActors.Worker.Clients;

namespace ClusterActors.Worker.Tests.Clients.Ending;

/// <summary>What can happen to a client's connection. The first eight are the common events.</summary>
internal enum Event
{
    Message,
    CloseFrame,

    /// <summary>The server leaves, with a grace period of 5 s.</summary>
    CloseRequest,
    EndOfInput,

    /// <summary>A send fails, and so do all later ones.</summary>
    FailedSend,
    CompletedCall,

    /// <summary>The client exhausts a rate limit of one frame in 3 s.</summary>
    RateLimit,

    /// <summary>Time passes until the connection's deadline or the end of the rate limit's pause.</summary>
    Deadline,

    /// <summary>A message that fills the dispatcher's queue.</summary>
    LargeMessage,
    InvalidFrame,
    FailedCall,
    HandlerClose,

    /// <summary>The server leaves, without a grace period.</summary>
    UnlimitedCloseRequest,

    /// <summary>Time passes until an idle client is pinged.</summary>
    Silence,

    /// <summary>The connection slots are full, so idle clients are probed.</summary>
    Probe,

    /// <summary>Other connections hold so much input that none may search for a close frame.</summary>
    FullMemory,
}

/// <summary>One connection of a real <see cref="ClientActor"/>, and the trace of what its client and its handler see.</summary>
internal sealed class ScriptedClient
{
    private const int EventMilliseconds = 10;
    private const int SweepMilliseconds = 500;

    private static readonly ClientCount[] CloseCounts =
        [.. Enum.GetValues<ClientCount>().Where(count => $"{count}".StartsWith("Closed", StringComparison.Ordinal))];

    private readonly List<Event> _past = [];
    private readonly ScriptedLoop _loop;
    private readonly ScriptedChannel _channel;
    private readonly ClientContext _context;
    private ReadLimits? _limits;
    private byte _nextMessage = (byte)'a';

    public ScriptedClient(ScriptedLoop loop, ClientContext shared, bool isWebSocket, Dispatcher dispatcher)
    {
        _loop = loop;
        _channel = new ScriptedChannel(loop, isWebSocket, Note);
        Calls = ScriptedCalls.Create(loop, dispatcher, Note);
        _context = shared with
        {
            Handler = Calls,
            CreateDispatcher = Calls.ChooseDispatcher(),
            Threads = Calls.Threads,
            Broadcaster = new Broadcaster(loop.Group),
            Reading = () => _limits,
        };
    }

    public ScriptedCalls Calls { get; }

    public StringBuilder Trace { get; } = new();

    public List<byte> SentBeforeCloseFrame { get; } = [];

    public bool IsClosed => _channel.IsClosed;

    public bool IsClosedAsIdle => _context.Broadcaster.Total(ClientCount.ClosedIdle) > 0;

    /// <summary>Whether an asynchronous call was still running when time had passed.</summary>
    public bool HadSlowCall { get; private set; }

    private Connection Connection => ((ClientHandle)Calls.Client!).Connection;

    private long Deadline => IsClosed ? long.MaxValue : DeadlineOf(ref ClockOf(Connection));

    private long NextTimer => Math.Min(Deadline, _loop.Clock.TimerDue);

    public bool Had(Event what) => _past.Contains(what);

    /// <summary>Whether an event is possible now, and is not the repetition of one that lasts.</summary>
    public bool Allows(Event what) => what switch
    {
        Event.CompletedCall or Event.FailedCall => Calls.IsAwaiting || Calls.IsBlocking,
        _ when IsClosed => false,
        Event.Deadline => NextTimer != long.MaxValue,
        Event.Silence => true,
        Event.Message or Event.LargeMessage => !_channel.IsInputEnded,
        Event.CloseFrame or Event.InvalidFrame or Event.RateLimit => !_channel.IsInputEnded && !Had(what),
        _ => !Had(what),
    };

    public async Task ConnectAsync(Socket socket)
    {
        // A sweep now makes the times of later ones independent of earlier clients.
        _loop.Clock.Advance(SweepMilliseconds);
        await _loop.SettleAsync();
        _loop.Channel = _channel;
        _loop.Group.Adopt(socket, new ClientFactory(_context, wantsReserved: false));
        await _loop.SettleAsync();
        await RunAsync(_channel.WriteHandshake);
        if (Calls.IsBlocking)
            await RunAsync(Calls.RunThreadWork);
    }

    public async Task ApplyAsync(Event what)
    {
        Trace.Append("  ").Append(what).Append(':');
        HadSlowCall |= what is Event.Deadline or Event.Silence && Calls.IsAwaiting;
        _loop.Clock.Advance(what switch
        {
            Event.Deadline => Math.Max(NextTimer - _loop.Clock.Now, SweepMilliseconds),
            Event.Silence => (long)_context.Settings.IdleTimeout!.Value.TotalMilliseconds / 2,
            _ => EventMilliseconds,
        });
        await RunAsync(() => Cause(what));
        _past.Add(what);
        NoteState();
    }

    /// <summary>Notes the counter of the closed connection, and gives back the memory of <see cref="Event.FullMemory"/>.</summary>
    public void End()
    {
        Trace.Append("  Counted:");
        foreach (var count in CloseCounts.Where(count => _context.Broadcaster.Total(count) > 0))
            Note($"{count}");
        Trace.Append('\n');
        if (Had(Event.FullMemory))
            _loop.Group.Input.Add(-_loop.Group.Input.Limit / 2);
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_clock")]
    private static extern ref ConnectionClock ClockOf(Connection connection);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_deadline")]
    private static extern ref long DeadlineOf(ref ConnectionClock clock);

    private void Cause(Event what)
    {
        switch (what)
        {
            case Event.Message or Event.LargeMessage:
                var payload = new byte[what == Event.Message ? 1 : ushort.MaxValue];
                payload[0] = _nextMessage++;
                if (!Had(Event.CloseFrame))
                    SentBeforeCloseFrame.Add(payload[0]);
                _channel.WriteFrame(Opcode.Binary, payload);
                break;
            case Event.CloseFrame:
                _channel.WriteFrame(Opcode.Close, [0x03, 0xe8]);
                break;
            case Event.CloseRequest or Event.UnlimitedCloseRequest:
                Connection.Tell(new FramedActor.CloseRequest(CloseCode.GoingAway, "leaving", what == Event.CloseRequest ? TimeSpan.FromSeconds(5) : null));
                break;
            case Event.EndOfInput:
                _channel.EndInput();
                break;
            case Event.FailedSend:
                _channel.FailsSends = true;
                Calls.Client!.Send(MessageKind.Text, "news"u8);
                break;
            case Event.CompletedCall or Event.FailedCall:
                Calls.Complete(fails: what == Event.FailedCall);
                break;
            case Event.RateLimit:
                _limits = new ReadLimits(new RateLimit(1, TimeSpan.Zero, 3 * _loop.Clock.TimestampFrequency), null, _loop.Clock);
                Connection.Tell(new FramedActor.SettingsChanged());
                _channel.WriteFrame(Opcode.Pong, []);
                break;
            case Event.InvalidFrame:
                _channel.WriteFrame(Opcode.Continuation, []);
                break;
            case Event.HandlerClose:
                Calls.Client!.Close("enough");
                break;
            case Event.Probe:
                Connection.Tell(new IdleConnectionProbe.Begun(_context.Clients));
                break;
            case Event.FullMemory:
                _loop.Group.Input.Add(_loop.Group.Input.Limit / 2);
                break;
        }
    }

    private async Task RunAsync(Action work)
    {
        _loop.Post(work);
        await _loop.SettleAsync();

        // The worker thread starts an asynchronous call at once.
        while (Calls is { HasThreadWork: true, IsBlocking: false })
        {
            _loop.Post(Calls.RunThreadWork);
            await _loop.SettleAsync();
        }
    }

    private void Note(string what) => Trace.Append(' ').Append(what).Append(';');

    private void NoteState()
    {
        if (Calls.IsCancelled)
            Note("call is cancelled");
        if (!IsClosed && Connection.IsPaused)
            Note("paused");
        if (_channel.Unread > 0)
            Note(string.Create(CultureInfo.InvariantCulture, $"{_channel.Unread} bytes unread"));
        if (Deadline != long.MaxValue)
            Note(string.Create(CultureInfo.InvariantCulture, $"deadline in {Deadline - _loop.Clock.Now} ms"));
        Trace.Append('\n');
    }
}
