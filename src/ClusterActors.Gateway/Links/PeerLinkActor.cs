using System.Globalization;
using Akka.Actor;
using ClusterActors.Core.Hosting;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Gateway.Links;

/// <summary>
/// A replication link that this node dialed to another worker (PROTOCOL.md section 4.10). It performs the handshake and
/// requests the stream of one store. Once that is granted, it delivers messages to the actor that uses the stream.
/// </summary>
internal sealed class PeerLinkActor : DialedActor
{
    private readonly PeerLinkCommands.Dial _dial;
    private readonly IActorRef _consumer;
    private bool _granted;

    public PeerLinkActor(Connection connection, GatewaySettings settings, PeerLinkCommands.Dial dial, IActorRef consumer, IActorRef dialer)
        : base(connection, settings, settings.ToPeer(dial.Peer), "the peer", dialer)
    {
        _dial = dial;
        _consumer = consumer;
    }

    /// <summary>
    /// <paramref name="consumer"/> receives <see cref="PeerLinkEvents"/> once the link is open. <paramref name="dialer"/>
    /// receives <see cref="LinkEvents"/>.
    /// </summary>
    public static Props Props(Connection connection, GatewaySettings settings, PeerLinkCommands.Dial dial, IActorRef consumer, IActorRef dialer) =>
        Akka.Actor.Props.Create(() => new PeerLinkActor(connection, settings, dial, consumer, dialer));

    // A deadline detects a silent peer until the stream is granted, and the stream does so afterwards.
    protected override bool ProbesIdle => false;

    protected override void OnAnswered(HandshakeResponse response)
    {
        if (response.IsCshBBrain)
        {
            Refused("an existing CshBBrain server stores no replicas");
            return;
        }

        if (!TryOpen(response))
            return;
        var lease = (int?)NodeContext.In(Context.System)?.Settings.Authority.Lease.TotalMilliseconds;
        Connection.Output.WriteMessage(new BackupStreamRequest(_dial.Origin, _dial.Node, _dial.Use)
        {
            Seq = "1",
            IsShared = _dial.IsShared,
            LeaseMs = lease,
            FoundedAt = _dial.FoundedAt,
        });
        Connection.SetDeadline(Settings.HandshakeTimeout);
    }

    protected override void OnLinkFrame(FrameEventKind kind, ReadOnlySpan<byte> payload)
    {
        if (kind != FrameEventKind.Text || !MessageReader.TryRead(payload, out var message, out _) || message is not Reply reply)
            CloseWith(CloseCode.ProtocolError, "the request for a backup stream must be answered first");
        else if (!reply.IsDone)
            HandleRefusal(reply);
        else if (reply.Find("node") is not { } node || !CommandRequest.IsName(node))
            CloseWith(CloseCode.ProtocolError, "the answer to a request for a backup stream must name the node");
        else if (reply.Find("lease") is { } lease && ReadLease(lease) is null)
            CloseWith(CloseCode.ProtocolError, $"a lease must be {BackupStreamRequest.MinLeaseMs} to {BackupStreamRequest.MaxLeaseMs} ms");
        else
            OpenStream(node, reply);
    }

    protected override void OnDeadline()
    {
        if (IsOpen && !_granted)
            CloseWith(CloseCode.GoingAway, $"the request for a backup stream was not answered within {Settings.HandshakeTimeout.TotalSeconds:0.#} s");
        else
            base.OnDeadline();
    }

    private void HandleRefusal(Reply reply)
    {
        Refusal = reply;
        CloseWith(CloseCode.Normal, $"{reply.Code}: {Wording.Quote(reply.Msg ?? "", Wording.SentenceCharacters)}");
    }

    private static TimeSpan? ReadLease(string? text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds)
        && milliseconds is >= BackupStreamRequest.MinLeaseMs and <= BackupStreamRequest.MaxLeaseMs
            ? TimeSpan.FromMilliseconds(milliseconds)
            : null;

    private void OpenStream(string node, Reply reply)
    {
        _granted = true;
        BeginStream(_consumer, new PeerLinkEvents.Opened(Self, node)
        {
            IsDialed = true,
            Address = _dial.Address,
            IsShared = _dial.IsShared,
            Lease = ReadLease(reply.Find("lease")),
        });
        NotifyOpened(isCshBBrain: false, hasOwner: true);
    }
}

/// <summary>
/// Counts a link's unprocessed bytes, so that a slow consumer applies backpressure to the peer instead of filling memory.
/// The link adds bytes on its event loop. The consumer releases them on its own thread, and wakes the link only if it has
/// stopped reading.
/// </summary>
internal sealed class PeerIntake(IActorRef link)
{
    private const int MaxBytes = 8 * 1024 * 1024;

    private long _bytes;
    private int _isFull;

    /// <summary>Counts received bytes.</summary>
    /// <returns>Whether there is room for more. If not, the link receives <see cref="PeerLinkCommands.ResumeReading"/> once half is
    /// free.</returns>
    public bool TryAdd(int bytes)
    {
        if (Interlocked.Add(ref _bytes, bytes) <= MaxBytes)
            return true;

        // A release after this line sees the flag. A release before it is seen by the read below.
        Interlocked.Exchange(ref _isFull, 1);
        return TryResumeReading(Interlocked.Read(ref _bytes));
    }

    /// <summary>Releases bytes that have been processed.</summary>
    public void Release(int bytes)
    {
        if (TryResumeReading(Interlocked.Add(ref _bytes, -bytes)))
            link.Tell(new PeerLinkCommands.ResumeReading(), ActorRefs.NoSender);
    }

    private bool TryResumeReading(long bytes) => bytes <= MaxBytes / 2 && Volatile.Read(ref _isFull) == 1 && Interlocked.Exchange(ref _isFull, 0) == 1;
}

/// <summary>
/// Sends and receives the replication messages of one link (PROTOCOL.md section 4.10). <paramref name="consumer"/> receives
/// <see cref="PeerLinkEvents"/>.
/// </summary>
internal sealed class PeerStream(Connection connection, IActorRef link, IActorRef consumer, bool isShared)
{
    // A primary may have 16 MiB of records in flight. Parameters double the size of small records.
    private const int MaxPendingBytes = 2 * BackupMessage.MaxBytes;

    // A shared link carries the forwarded requests and responses, and a smaller window of each partition.
    private const int MaxSharedPendingBytes = 4 * MaxPendingBytes;

    private readonly BackupMessageReader _reader = new();
    private readonly BackupMessageWriter _writer = new();
    private readonly PeerIntake _intake = new(link);
    private bool _ended;

    /// <summary>Whether reading is paused because the consumer's backlog is full.</summary>
    public bool IsFull { get; private set; }

    /// <summary>
    /// Returns the connection limits for a stream. <paramref name="timeout"/> is how long the peer may go without reading.
    /// </summary>
    public static ConnectionSettings Bounds(ConnectionSettings usual, TimeSpan timeout, bool isShared)
    {
        var limit = isShared ? MaxSharedPendingBytes : MaxPendingBytes;
        return usual with { OutputHighWater = limit, OutputLimit = limit, SlowConsumerTimeout = timeout, CountsInTotals = false };
    }

    /// <summary>
    /// Delivers a message to the consumer. Returns an error if the message is invalid; the link must then be closed.
    /// </summary>
    public string? Deliver(FrameEventKind kind, ReadOnlySpan<byte> payload)
    {
        BackupMessage? message = null;
        var channel = 0L;
        var reason = "this link accepts only binary backup messages, not text";
        if (kind == FrameEventKind.Text || _reader.Read(payload, isShared, out message, out channel, out reason) == ReadStatus.Violation)
            return reason;

        IsFull |= !_intake.TryAdd(payload.Length);
        consumer.Tell(new PeerLinkEvents.Came(link, message!, payload.Length) { Intake = _intake, Channel = channel }, link);
        return null;
    }

    /// <summary>Resumes reading after the consumer has caught up.</summary>
    public void ResumeReading()
    {
        IsFull = false;
        connection.ResumeReading();
    }

    /// <summary>Sends a message, unless the link is closing.</summary>
    public void Send(PeerLinkCommands.Send send)
    {
        if (!_ended && !connection.IsClosing)
            _writer.Write(connection.Output, send.Message, send.Channel);
        send.BodyOwner?.Dispose();
    }

    /// <summary>Notifies the consumer, once, that the link has closed.</summary>
    public void End(string reason)
    {
        if (_ended)
            return;
        _ended = true;
        consumer.Tell(new PeerLinkEvents.Ended(link, reason), link);
    }
}
