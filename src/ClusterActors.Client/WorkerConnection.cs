using System.Text;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Client;

/// <summary>
/// A connection to an allocated worker (PROTOCOL.md sections 1 and 2). One send and one receive may run concurrently.
/// </summary>
public sealed class WorkerConnection : IAsyncDisposable
{
    private readonly FramedConnection _connection;
    private readonly SilenceWatch _watch;

    internal WorkerConnection(FramedConnection connection, WorkerAllocation allocation, SilenceWatch watch)
    {
        _connection = connection;
        _watch = watch;
        Allocation = allocation;
    }

    /// <summary>The allocation this connection claimed.</summary>
    public WorkerAllocation Allocation { get; }

    /// <summary>The window over which the worker asks its clients to spread their reconnects, or zero.</summary>
    internal TimeSpan ReturnSpread => _connection.ReturnSpread;

    /// <summary>The period within which the worker asked this client to reconnect when it closed, or null.</summary>
    internal TimeSpan? ReconnectWithin => _connection.ReconnectWithin;

    /// <summary>Sends a text message.</summary>
    /// <exception cref="ConnectionLostException">The connection has ended.</exception>
    public Task SendAsync(string text, CancellationToken cancellation = default) =>
        SendAsync(Opcode.Text, Encoding.UTF8.GetBytes(text), cancellation);

    /// <summary>Sends a binary message.</summary>
    /// <exception cref="ConnectionLostException">The connection has ended.</exception>
    public Task SendAsync(ReadOnlyMemory<byte> payload, CancellationToken cancellation = default) =>
        SendAsync(Opcode.Binary, payload, cancellation);

    /// <summary>
    /// Receives the next message, and replies to pings and a close meanwhile. A hung or unreachable worker is detected
    /// within a minute, and a connection that was lost behind a proxy after 150 s.
    /// </summary>
    /// <exception cref="ConnectionLostException">The worker closed, or the connection failed.</exception>
    public async Task<WorkerMessage> ReceiveAsync(CancellationToken cancellation = default)
    {
        try
        {
            return await _connection.ReceiveAsync(cancellation).ConfigureAwait(false);
        }
        catch (LinkException failure)
        {
            throw new ConnectionLostException(Allocation.Dialed, failure.Message);
        }
    }

    /// <summary>Closes the connection.</summary>
    public async ValueTask DisposeAsync()
    {
        await _watch.DisposeAsync().ConfigureAwait(false);
        await _connection.DisposeAsync().ConfigureAwait(false);
    }

    private async Task SendAsync(Opcode opcode, ReadOnlyMemory<byte> payload, CancellationToken cancellation)
    {
        try
        {
            await _connection.SendAsync(opcode, payload.Span, cancellation).ConfigureAwait(false);
        }
        catch (LinkException failure)
        {
            throw new ConnectionLostException(Allocation.Worker, failure.Message);
        }
    }
}

/// <summary>A message on a connection to a worker.</summary>
/// <param name="IsText">Whether the message is UTF-8 text. Otherwise it is binary.</param>
/// <param name="Payload">Its bytes.</param>
public readonly record struct WorkerMessage(bool IsText, ReadOnlyMemory<byte> Payload)
{
    /// <summary>The payload as text.</summary>
    public string Text => Encoding.UTF8.GetString(Payload.Span);
}

/// <summary>The worker that a manager allocated: the reply to action 0 (PROTOCOL.md sections 4 and 5).</summary>
public sealed record WorkerAllocation
{
    /// <summary>The worker's client port.</summary>
    public required ServerAddress Worker { get; init; }

    /// <summary>
    /// The worker's public URL, such as <c>wss://chat.example.com/worker-1</c>. If set, it is used instead of
    /// <see cref="Worker"/>.
    /// </summary>
    public Uri? Url { get; init; }

    /// <summary>The manager that made the allocation.</summary>
    public required ServerAddress Manager { get; init; }

    /// <summary>The worker's node id, or <see langword="null"/> from a CshBBrain manager.</summary>
    public string? Node { get; init; }

    /// <summary>The token to present when connecting, or <see langword="null"/> from a CshBBrain manager.</summary>
    public string? Lease { get; init; }

    /// <summary>How long the connection slot is reserved, or <see langword="null"/> without a <see cref="Lease"/>.</summary>
    public TimeSpan? ExpiresIn { get; init; }

    /// <summary>The epoch of the leader that made the allocation, or <see langword="null"/> if it was not reported.</summary>
    public long? Epoch { get; init; }

    /// <summary>The name of the requested local store, or <see langword="null"/> if none was requested.</summary>
    public string? Origin { get; init; }

    /// <summary>Why each worker was or was not chosen. Empty unless an explanation was requested.</summary>
    public IReadOnlyList<AllocationCandidate> Explanation { get; init; } = [];

    /// <summary>The host and port to dial.</summary>
    internal ServerAddress Dialed => Url is null ? Worker : new ServerAddress(Url.IdnHost.Trim('[', ']'), Url.Port);
}
