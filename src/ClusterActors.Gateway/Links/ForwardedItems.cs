using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using ClusterActors.Protocol.Backup;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Gateway.Links;

/// <summary>Gathers the requests or responses of the next <see cref="BackupMessage.Forwarded"/> in pooled memory. Not thread-safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The link returns the memory of each message.")]
internal sealed class ForwardedItems
{
    private readonly OutputBuffer _items = new();

    public IBufferWriter<byte> Writer => _items;

    public int Length => _items.Length;

    /// <summary>Moves the items into a command for a link.</summary>
    /// <param name="received">The bytes that the message confirms.</param>
    public PeerLinkCommands.Send Take(long received)
    {
        var body = _items.MoveOut();
        return new PeerLinkCommands.Send(new BackupMessage.Forwarded(received, body.PendingMemory)) { BodyOwner = body };
    }

    public void Clear() => _items.Dispose();
}
