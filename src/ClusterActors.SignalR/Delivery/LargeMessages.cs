using System.Collections.Concurrent;
using System.Text;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Handshake;
using ClusterActors.SignalR.Connections;
using ClusterActors.Worker.Hosting;

namespace ClusterActors.SignalR.Delivery;

/// <summary>
/// Carries a message that does not fit into one request between workers. The sender stores it at the other worker in parts, and
/// then sends its id in its place. The message therefore keeps its position among the others. Thread-safe.
/// </summary>
internal sealed class LargeMessages(BusinessHost host, HubSessions sessions)
{
    private const int MaxStoredMiB = 256;
    private const int MaxPartBytes = 256 * 1024;
    private const string NoRecipient = "no recipient";

    private static readonly TimeSpan PartTimeout = TimeSpan.FromSeconds(30);

    // Only a message whose sender or recipient was lost on the way stays this long.
    private static readonly TimeSpan StoreTimeout = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<string, ConcurrentQueue<byte[]>> _stored = new(StringComparer.Ordinal);
    private long _storedBytes;

    /// <summary>The size of the largest message that needs no parts.</summary>
    public int MaxWholeBytes { get; } = host.MaxPayloadBytes;

    /// <summary>Stores a message at another worker.</summary>
    /// <param name="node">The worker.</param>
    /// <param name="recipient">The id of a connection that must exist there, or an empty text.</param>
    /// <param name="message">The message.</param>
    /// <param name="cancellation">Stops the transfer.</param>
    /// <returns>The id for <see cref="Take"/>, or the reply that has ended the transfer.</returns>
    public async Task<(string? Id, ExchangeReply? Failure)> StoreAsync(string node, string recipient, byte[] message, CancellationToken cancellation)
    {
        var id = NegotiateRequest.CreateToken();
        foreach (var content in message.Chunk(Math.Min(MaxPartBytes, MaxWholeBytes / 2)).Prepend([]))
        {
            var part = HubEnvelope.WriteNotice(EnvelopeKind.Part, recipient, id, content);
            var reply = await host.ExchangeAsync(node, new ExchangeMessage(MessageKind.Binary, part), PartTimeout)
                .WaitAsync(cancellation).ConfigureAwait(false);
            if (!reply.IsAnswered || reply.Text == NoRecipient)
                return (null, reply);
        }

        return (id, null);
    }

    /// <summary>Stores a part that another worker has sent.</summary>
    public ExchangeReply Receive(HubEnvelope part)
    {
        var id = Encoding.UTF8.GetString(part.InvocationId.Span);
        if (!part.Hub.IsEmpty && sessions.Find(Encoding.UTF8.GetString(part.Hub.Span)) is null)
        {
            Remove(id);
            return NoRecipient;
        }

        // The first part is empty, so that the rest of an expired message cannot pass for a whole one.
        if (part.Messages.IsEmpty && _stored.TryAdd(id, []))
            _ = RemoveLaterAsync(id);
        if (!_stored.TryGetValue(id, out var parts))
            return ExchangeReply.Refuse($"the message did not arrive within {StoreTimeout.TotalMinutes} minutes, or the worker has restarted");
        parts.Enqueue(part.Messages.ToArray());
        if (Interlocked.Add(ref _storedBytes, part.Messages.Length) <= MaxStoredMiB * 1024L * 1024)
            return "";
        Remove(id);
        return ExchangeReply.Refuse($"it is already receiving {MaxStoredMiB} MiB of large messages");
    }

    /// <summary>Removes a stored message and returns it; null if there is none.</summary>
    public byte[]? Take(string id)
    {
        if (Remove(id) is not { } parts)
            return null;
        var message = new byte[parts.Sum(part => part.Length)];
        var length = 0;
        foreach (var part in parts)
        {
            part.CopyTo(message, length);
            length += part.Length;
        }

        return message;
    }

    private ConcurrentQueue<byte[]>? Remove(string id)
    {
        if (_stored.TryRemove(id, out var parts))
            Interlocked.Add(ref _storedBytes, -parts.Sum(part => (long)part.Length));
        return parts;
    }

    private async Task RemoveLaterAsync(string id)
    {
        await Task.Delay(StoreTimeout).ConfigureAwait(false);
        Remove(id);
    }
}
