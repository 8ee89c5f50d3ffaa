using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport;
using ClusterActors.Protocol.Access;
using Google.Protobuf;

namespace ClusterActors.Membership.Remote;

/// <summary>
/// A connection between two members, for Akka.Remote or a <see cref="BulkConnection"/>. Each message has a four-byte little-endian
/// length prefix. A negative length marks an announcement of <see cref="LinkProofs"/>, which Akka does not see.
/// </summary>
internal sealed class FleetAssociation : AssociationHandle
{
    private const int LengthBytes = 4;
    private const int MaxAnnouncementBytes = 125;

    /// <summary>The capacity of the send queue. Akka buffers further messages until there is room.</summary>
    private const int MaxQueued = 1000;

    /// <summary>Queued messages are batched into one write until it reaches this size in bytes.</summary>
    private const int MaxBatchBytes = 16 * 1024;

    /// <summary>Akka attaches its listener to a new connection immediately, or never if it has given up meanwhile.</summary>
    private static readonly TimeSpan ListenerTimeout = TimeSpan.FromSeconds(15);

    /// <summary>The time allowed for both sides to close after one has started.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2);

    private readonly LoopStream _socket;
    private readonly SslStream _stream;
    private readonly int _maxBytes;
    private readonly Channel<ByteString> _output = Channel.CreateBounded<ByteString>(
        new BoundedChannelOptions(MaxQueued) { SingleReader = true, AllowSynchronousContinuations = true });
    private readonly TaskCompletionSource _leaving = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly LinkProofs _proofs;
    private readonly bool _canAnnounce;
    private byte[]? _announcement;
    private long _receivedBytes;

    public FleetAssociation(LoopStream socket, SslStream stream, FleetIdentity identity, Address local, Address remote, int maxBytes)
        : base(local, remote)
    {
        (_proofs, _canAnnounce) = identity.Track(stream);
        socket.IsAuthenticated = true;
        _socket = socket;
        _stream = stream;
        _maxBytes = maxBytes;
    }

    /// <summary>Gets the length of each message that leaves the send queue. Set it before the first write.</summary>
    public Action<int>? OnDequeued { get; set; }

    /// <summary>Runs once per <see cref="Confirmations.Interval"/> on the thread of the timers.</summary>
    public Action? OnTick { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The total length of the messages that have arrived, including the start of an incomplete one.</summary>
    public long ReceivedBytes => Volatile.Read(ref _receivedBytes);

    public override bool Write(ByteString payload) => _output.Writer.TryWrite(payload);

    /// <summary>Announces the secrets that this node accepts, or drops the connection if the peer has proven none of them.</summary>
    /// <returns>Whether the connection stays open.</returns>
    public bool CheckSecrets(IReadOnlyList<SharedSecret> accepted)
    {
        if (!_proofs.ProvesAny(accepted))
        {
            Abort();
            return false;
        }

        if (_canAnnounce && accepted.Count > 1)
        {
            // The empty message only wakes the sender. If the queue is full, the sender is awake anyway.
            Volatile.Write(ref _announcement, _proofs.Announce(accepted));
            _output.Writer.TryWrite(ByteString.Empty);
        }

        return true;
    }

    /// <inheritdoc cref="Close"/>
    [Obsolete("Akka calls the one that takes a reason, which calls this one.")]
    public override void Disassociate() => Close();

    /// <summary>Closes the connection after sending the queued messages.</summary>
    public void Close()
    {
        _output.Writer.TryComplete();
        _leaving.TrySetResult();
    }

    /// <summary>Closes the connection without sending the queued messages.</summary>
    public void Abort()
    {
        OnTick = null;
        _socket.Dispose();
    }

    /// <summary>Sends and receives messages until one side closes.</summary>
    public async Task RunAsync()
    {
        var (sending, receiving) = (SendAsync(), ReceiveAsync());
        await Task.WhenAny(sending, receiving, _leaving.Task).ConfigureAwait(false);
        _output.Writer.TryComplete();
        try
        {
            await Task.WhenAll(sending, receiving).WaitAsync(CloseTimeout).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The peer has stopped reading or does not close.
        }
        finally
        {
            await _stream.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static bool IsEnd(Exception failure) =>
        failure is IOException or ObjectDisposedException or TimeoutException;

    private static void WriteFrame(ArrayBufferWriter<byte> buffer, int length, ReadOnlySpan<byte> content)
    {
        BinaryPrimitives.WriteInt32LittleEndian(buffer.GetSpan(LengthBytes), length);
        buffer.Advance(LengthBytes);
        buffer.Write(content);
    }

    private async Task SendAsync()
    {
        var buffer = new ArrayBufferWriter<byte>();
        try
        {
            while (await _output.Reader.WaitToReadAsync().ConfigureAwait(false))
            {
                // The messages that are queued until the loop's next round share a write.
                await _socket.Loop;
                buffer.ResetWrittenCount();
                while (buffer.WrittenCount < MaxBatchBytes && _output.Reader.TryRead(out var message))
                {
                    if (message.IsEmpty)
                        continue;
                    WriteFrame(buffer, message.Length, message.Span);
                    OnDequeued?.Invoke(message.Length);
                }

                if (Interlocked.Exchange(ref _announcement, null) is { } announcement)
                    WriteFrame(buffer, -announcement.Length, announcement);
                await _stream.WriteAsync(buffer.WrittenMemory).ConfigureAwait(false);
            }

            // Only half-close. After a full close, further data from the peer would reset the connection and lose data in flight.
            _socket.ShutdownSend();
        }
        catch (Exception failure) when (IsEnd(failure))
        {
            _socket.Dispose();
        }
    }

    private async Task ReceiveAsync()
    {
        IHandleEventListener? listener = null;
        try
        {
            listener = await ReadHandlerSource.Task.WaitAsync(ListenerTimeout).ConfigureAwait(false);
            while (await ReadAsync().ConfigureAwait(false) is { } message)
                listener.Notify(new InboundPayload(message));
        }
        catch (Exception failure) when (IsEnd(failure))
        {
            // Akka detects a clean close itself, by its final disassociate message.
        }
        finally
        {
            listener?.Notify(new Disassociated(DisassociateInfo.Unknown));
        }
    }

    private async Task<ByteString?> ReadAsync()
    {
        var length = new byte[LengthBytes];
        while (await _stream.ReadAtLeastAsync(length, LengthBytes, throwOnEndOfStream: false).ConfigureAwait(false) == LengthBytes)
        {
            var count = BinaryPrimitives.ReadInt32LittleEndian(length);
            if (count < -MaxAnnouncementBytes || count > _maxBytes)
                throw new IOException($"a message of {count} bytes");
            var message = new byte[Math.Abs(count)];
            for (var rest = message.AsMemory(); !rest.IsEmpty;)
            {
                var read = await _stream.ReadAtLeastAsync(rest, minimumBytes: 1).ConfigureAwait(false);
                rest = rest[read..];
                if (count > 0)
                    Volatile.Write(ref _receivedBytes, _receivedBytes + read);
            }

            if (count >= 0)
                return UnsafeByteOperations.UnsafeWrap(message);
            if (_canAnnounce)
                _proofs.Receive(message);
        }

        return null;
    }
}

/// <summary>
/// Logs connections refused on the Akka.Remote port: each address once a minute, for a limited number of addresses.
/// </summary>
internal sealed class Refusals(ILoggingAdapter log, TimeProvider time)
{
    /// <summary>The maximum number of lines per minute.</summary>
    public const int MaxLines = 100;

    /// <summary>The minimum interval between two lines for one address.</summary>
    public static readonly TimeSpan Silence = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<IPAddress, long> _named = [];

    /// <summary>Logs a refusal. <paramref name="reason"/> is a human-readable fragment that follows "it".</summary>
    public void Add(IPAddress from, string reason)
    {
        var now = time.GetTimestamp();
        foreach (var named in _named.Where(named => time.GetElapsedTime(named.Value, now) >= Silence))
            _named.TryRemove(named);
        if (_named.Count < MaxLines && _named.TryAdd(from, now))
            log.Warning("refused {Remote} on the port of Akka.Remote: it {Reason}", from, reason);
    }
}
