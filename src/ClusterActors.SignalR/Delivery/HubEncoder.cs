using System.Text;
using ClusterActors.Actors.Worker;
using ClusterActors.SignalR.Connections;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace ClusterActors.SignalR.Delivery;

/// <summary>
/// Converts a message of the fleet for the connections of one hub and protocol. The worker calls it once per group message,
/// and the members share the result. Thread-safe.
/// </summary>
/// <param name="path">The hub's path.</param>
/// <param name="protocol">The protocol; null for connections that have not chosen one yet, which receive nothing.</param>
/// <param name="results">Forwards the results of invocations from other workers.</param>
/// <param name="large">Holds the large messages of other workers.</param>
internal sealed class HubEncoder(string path, IHubProtocol? protocol, ClientResults results, LargeMessages large) : IMessageEncoder
{
    private readonly byte[] _hub = Encoding.UTF8.GetBytes(path);
    private readonly byte[] _protocolName = Encoding.UTF8.GetBytes(protocol?.Name ?? "");

    public static MessageKind KindOf(TransferFormat format) => format == TransferFormat.Text ? MessageKind.Text : MessageKind.Binary;

    public ExchangeMessage? Encode(ExchangeMessage message, string? group, IClient? recipient)
    {
        if (RoomMessages.IsRoom(group))
            return protocol is null ? null : ToClient(protocol.GetMessageBytes(RoomMessages.CreateInvocation(protocol, group, message)));
        if (!HubEnvelope.TryRead(message.Payload, out var envelope))
            throw new InvalidOperationException($"A plain message was sent to a client of the hub {path}, which cannot read it. Send through IHubContext.");
        if (envelope.Kind == EnvelopeKind.Stored)
            return Encode(new ExchangeMessage(MessageKind.Binary, TakeStored(envelope, recipient!)), group, recipient);

        // A connection id of another hub is unknown to the sender's hub, as it is in ASP.NET Core.
        var isReceived = protocol is not null && envelope.Hub.Span.SequenceEqual(_hub);
        if (envelope.Kind != EnvelopeKind.Message && !results.Relay(envelope, isReceived ? IHubSession.Of(recipient!) : null))
            return null;
        if (!isReceived)
            return null;
        return envelope.TryFind(_protocolName, out var bytes)
            ? ToClient(bytes)
            : throw new InvalidOperationException(
                $"The sending worker does not support the protocol {protocol!.Name} for the hub {path}. Add it on all workers.");
    }

    private byte[] TakeStored(HubEnvelope envelope, IClient recipient)
    {
        if (large.Take(Encoding.UTF8.GetString(envelope.InvocationId.Span)) is { } stored)
            return stored;
        IHubSession.Of(recipient).RequestClose();
        throw new IOException($"A large message for the connection {recipient.ConnectionId} was lost between workers, so the client is told to reconnect.");
    }

    private ExchangeMessage ToClient(ReadOnlyMemory<byte> bytes) => new(KindOf(protocol!.TransferFormat), bytes);
}
