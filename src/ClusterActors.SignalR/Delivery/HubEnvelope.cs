using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using ClusterActors.Transport.Connections;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace ClusterActors.SignalR.Delivery;

/// <summary>What an envelope asks of the worker that holds the recipient.</summary>
internal enum EnvelopeKind : byte
{
    /// <summary>Send the message. UTF-8 never contains this byte or the next ones, so no text is mistaken for an envelope.</summary>
    Message = 0xF8,

    /// <summary>Send the invocation, and forward the client's result.</summary>
    Invocation,

    /// <summary>Forget an invocation whose caller no longer waits.</summary>
    Cancellation,

    /// <summary>Store a part of a large message. The invocation id names the message, and the rest of the envelope is the part.</summary>
    Part,

    /// <summary>Handle the large envelope that was stored under the invocation id.</summary>
    Stored,
}

/// <summary>
/// A hub message between workers, serialized once for each protocol of its hub, because the sender does not know which
/// protocols the recipients use.
/// </summary>
/// <remarks>
/// The first byte is the kind. Fields follow, each with its length in 4 bytes, little-endian: the hub's path, the invocation
/// id, the caller's node, and then the name and the message of each protocol.
/// </remarks>
internal readonly record struct HubEnvelope(
    EnvelopeKind Kind, ReadOnlyMemory<byte> Hub, ReadOnlyMemory<byte> InvocationId, ReadOnlyMemory<byte> Caller, ReadOnlyMemory<byte> Messages)
{
    /// <summary>Writes an envelope.</summary>
    /// <param name="kind">The kind.</param>
    /// <param name="hub">The hub's path.</param>
    /// <param name="protocols">The hub's protocols.</param>
    /// <param name="message">Returns the message for a protocol.</param>
    /// <param name="invocationId">The id of an invocation with a result.</param>
    /// <param name="caller">The node that waits for the result.</param>
    public static byte[] Write(
        EnvelopeKind kind,
        string hub,
        ReadOnlySpan<IHubProtocol> protocols,
        Func<IHubProtocol, HubMessage> message,
        string invocationId = "",
        string caller = "")
    {
        using var envelope = new OutputBuffer();
        using var serialized = new OutputBuffer();
        envelope.Write([(byte)kind]);
        WriteField(envelope, hub);
        WriteField(envelope, invocationId);
        WriteField(envelope, caller);
        foreach (var protocol in protocols)
        {
            WriteField(envelope, protocol.Name);
            protocol.WriteMessage(message(protocol), serialized);
            WriteLength(envelope, serialized.Length);
            envelope.Write(serialized.Pending);
            serialized.Dispose();
        }

        return envelope.Pending.ToArray();
    }

    /// <summary>Writes an envelope that has no messages for protocols.</summary>
    /// <param name="kind">The kind.</param>
    /// <param name="hub">The hub's path, or the recipient of a part.</param>
    /// <param name="id">The id of an invocation or of a large message.</param>
    /// <param name="part">The content of a part.</param>
    public static byte[] WriteNotice(EnvelopeKind kind, string hub, string id, ReadOnlySpan<byte> part = default) =>
        [.. Write(kind, hub, [], _ => PingMessage.Instance, id), .. part];

    /// <summary>Adds the hub's path to an envelope that was written without one.</summary>
    public static byte[] WithHub(byte[] envelope, string hub)
    {
        const int HubStart = 1 + sizeof(int);
        if (BinaryPrimitives.ReadInt32LittleEndian(envelope.AsSpan(1)) != 0)
            return envelope;
        byte[] whole = [.. envelope.AsSpan(0, HubStart), .. Encoding.UTF8.GetBytes(hub), .. envelope.AsSpan(HubStart)];
        BinaryPrimitives.WriteInt32LittleEndian(whole.AsSpan(1), whole.Length - envelope.Length);
        return whole;
    }

    /// <summary>Reads an envelope without copying it. Returns false for any other message.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> bytes, out HubEnvelope envelope)
    {
        envelope = default;
        if (bytes.Span is not [>= (byte)EnvelopeKind.Message and <= (byte)EnvelopeKind.Stored and var kind, ..])
            return false;
        var rest = bytes[1..];
        if (!TryReadField(ref rest, out var hub) || !TryReadField(ref rest, out var id) || !TryReadField(ref rest, out var caller))
            return false;
        envelope = new HubEnvelope((EnvelopeKind)kind, hub, id, caller, rest);
        return true;
    }

    /// <summary>Finds the message for a protocol, whose name is given in UTF-8.</summary>
    public bool TryFind(ReadOnlySpan<byte> protocol, out ReadOnlyMemory<byte> message)
    {
        var rest = Messages;
        while (TryReadField(ref rest, out var name) && TryReadField(ref rest, out message))
        {
            if (name.Span.SequenceEqual(protocol))
                return true;
        }

        message = default;
        return false;
    }

    private static void WriteField(OutputBuffer output, string text)
    {
        WriteLength(output, Encoding.UTF8.GetByteCount(text));
        Encoding.UTF8.GetBytes(text, output);
    }

    private static void WriteLength(OutputBuffer output, int length)
    {
        BinaryPrimitives.WriteInt32LittleEndian(output.GetSpan(sizeof(int)), length);
        output.Advance(sizeof(int));
    }

    private static bool TryReadField(ref ReadOnlyMemory<byte> rest, out ReadOnlyMemory<byte> field)
    {
        field = default;
        if (!BinaryPrimitives.TryReadInt32LittleEndian(rest.Span, out var length) || length < 0 || length > rest.Length - sizeof(int))
            return false;
        field = rest.Slice(sizeof(int), length);
        rest = rest[(sizeof(int) + length)..];
        return true;
    }
}
