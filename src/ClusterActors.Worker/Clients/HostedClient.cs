using System.Diagnostics;
using System.Net;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Telemetry;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker.Clients;

/// <summary>
/// A client whose connection another server of this process holds, such as Kestrel. The worker counts it, delivers the messages
/// of its groups and can close it, but calls no handler for it.
/// </summary>
/// <param name="clients">The hosted clients of the worker.</param>
/// <param name="connectionId">The id, in the form of <see cref="ConnectionIds"/>.</param>
internal abstract class HostedClient(HostedClients clients, string connectionId) : IWorkerClient
{
    private const int Open = -1;

    private readonly long _openedAt = Stopwatch.GetTimestamp();
    private ulong _buckets = DeliveryOrder.NoGroups;
    private int _diverted;
    private long _pendingBytes;
    private int _largest;
    private int _closeReason = Open;
    private volatile bool _isGone;

    public long Id { get; } = clients.NextId();

    public string ConnectionId => connectionId;

    public IMessageEncoder? Encoder { get; set; }

    public required IPEndPoint Remote { get; init; }

    public required ClientAdmission Admission { get; init; }

    public object? State { get; set; }

    public bool MoveLast { get; set; }

    public IServiceProvider Services => throw new InvalidOperationException("The handler is not called for this client, so it has no services.");

    public int Lane => HostedClients.Lane;

    public bool IsGone => _isGone;

    /// <summary>Whether the worker has asked for the connection to be closed.</summary>
    public bool IsCloseRequested => Volatile.Read(ref _closeReason) != Open;

    /// <summary>Whether a direct send would overtake a message that is still on its way to this client.</summary>
    public bool MustDivert => clients.Order.IsInFlight(Volatile.Read(ref _buckets)) || Volatile.Read(ref _diverted) != 0;

    /// <summary>The groups that it is in; null once it has left them all. On the thread of the groups actor only.</summary>
    internal List<LaneMembers>? Memberships { get; set; } = [];

    /// <summary>How long it has been connected.</summary>
    protected internal TimeSpan Age => Stopwatch.GetElapsedTime(_openedAt);

    public bool Send(MessageKind kind, ReadOnlySpan<byte> payload)
    {
        var message = new ExchangeMessage(kind, payload.ToArray());
        if (MustDivert)
            Divert(() => Deliver(message));
        else
            Deliver(message);
        return !_isGone;
    }

    /// <summary>Does not wait, because the host buffers the output.</summary>
    public ValueTask<bool> WaitToSendAsync(CancellationToken cancellation = default) => new(!_isGone);

    public void Close(string reason) => Divert(() => Dismiss(GroupLanes.CreateCloseRequest(reason)));

    public void NoteGroup(string group) => Interlocked.Or(ref _buckets, DeliveryOrder.BitOf(group));

    public ExchangeMessage? Encode(IMessageEncoder? encoder, ExchangeMessage message, string? group, bool isDirect) =>
        clients.Failures.Encode(encoder, message, group, isDirect ? this : null);

    public void Dismiss(FramedActor.CloseRequest request)
    {
        var (reason, mayReturn) = request.Code switch
        {
            CloseCode.PolicyViolation => (ClientCount.ClosedByPolicy, false),
            CloseCode.MessageGap => (ClientCount.ClosedForGap, true),
            _ => (ClientCount.ClosedLeaving, true),
        };
        if (TryBeginClose(reason))
            CloseConnection(request.Reason, mayReturn);
    }

    public abstract ClientView Describe();

    /// <summary>Writes an encoded message. It never waits: a client that falls too far behind is closed instead.</summary>
    public void Deliver(ExchangeMessage message, string? group = null)
    {
        if (_isGone || IsCloseRequested)
            return;

        // As on the worker's own connections, one large message does not count.
        if (Volatile.Read(ref _pendingBytes) <= clients.OutputLimit + (long)Volatile.Read(ref _largest))
        {
            _ = CountPendingAsync(group is null ? Write(message) : WriteFromGroup(message, group), message.Payload.Length);
        }
        else if (TryBeginClose(ClientCount.ClosedSlow))
        {
            clients.LogTooSlow(this);
            CloseConnection("it is not reading its messages", mayReturn: true);
        }
    }

    /// <summary>Runs a step after the messages that are on their way to this client. It must not block or throw.</summary>
    public void Divert(Action step)
    {
        Interlocked.Increment(ref _diverted);
        clients.Order.RunWithGroups(() =>
        {
            step();
            Interlocked.Decrement(ref _diverted);
        });
    }

    /// <summary>Notes that the connection has ended.</summary>
    /// <returns>Why.</returns>
    internal ClientCount End()
    {
        _isGone = true;
        return TryBeginClose(ClientCount.ClosedByClient) ? ClientCount.ClosedByClient : (ClientCount)_closeReason;
    }

    /// <summary>Starts to write a message after all earlier ones. It must not block or throw.</summary>
    /// <returns>A task that completes when the server has taken the message.</returns>
    protected abstract ValueTask Write(ExchangeMessage message);

    /// <summary>Like <see cref="Write"/>, for a message that was sent to a group.</summary>
    protected virtual ValueTask WriteFromGroup(ExchangeMessage message, string group) => Write(message);

    /// <summary>Has the server close the connection. Called once, on any thread. It must not block or throw.</summary>
    /// <param name="reason">What the client is told, if the protocol can.</param>
    /// <param name="mayReturn">Whether the client should reconnect.</param>
    protected abstract void CloseConnection(string reason, bool mayReturn);

    private bool TryBeginClose(ClientCount reason) => Interlocked.CompareExchange(ref _closeReason, (int)reason, Open) == Open;

    private async Task CountPendingAsync(ValueTask write, int bytes)
    {
        if (write.IsCompletedSuccessfully)
            return;

        // A waiting write costs memory of its own, which matters for small messages.
        const int Overhead = 256;
        if (bytes > _largest)
            Volatile.Write(ref _largest, bytes);
        Interlocked.Add(ref _pendingBytes, bytes + Overhead);
        await write.AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Add(ref _pendingBytes, -bytes - Overhead);
    }
}
