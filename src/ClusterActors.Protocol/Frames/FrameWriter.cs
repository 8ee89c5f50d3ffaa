using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Unicode;

namespace ClusterActors.Protocol.Frames;

/// <summary>Writes frames (PROTOCOL.md section 2, RFC 6455 section 5.2), lengths always in their shortest form.</summary>
internal static class FrameWriter
{
    private const int MaxCloseReasonBytes = 123;

    /// <summary>Writes one unmasked frame, as links and WebSocket servers do.</summary>
    /// <param name="writer">The destination.</param>
    /// <param name="opcode">The frame type.</param>
    /// <param name="payload">Its payload; at most 125 bytes in a control frame.</param>
    /// <param name="fin">False for a fragment that others follow.</param>
    public static void Write(IBufferWriter<byte> writer, Opcode opcode, ReadOnlySpan<byte> payload, bool fin = true)
    {
        ArgumentNullException.ThrowIfNull(writer);
        if (payload.Length > 125 || !fin)
        {
            WriteAny(writer, opcode, payload, fin);
            return;
        }

        // Fast path: most replies are this short.
        var frame = writer.GetSpan(2 + payload.Length);
        frame[1] = (byte)payload.Length;
        frame[0] = (byte)(0x80 | (int)opcode);
        payload.CopyTo(frame[2..]);
        writer.Advance(2 + payload.Length);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void WriteAny(IBufferWriter<byte> writer, Opcode opcode, ReadOnlySpan<byte> payload, bool fin)
    {
        var header = new FrameHeader(opcode, fin, payload.Length, null);
        var span = writer.GetSpan(header.Length + payload.Length);
        var length = WriteHeader(span, header);
        payload.CopyTo(span[length..]);
        writer.Advance(length + payload.Length);
    }

    /// <summary>Writes one masked frame with a fresh random key, as WebSocket clients do (RFC 6455 section 5.3).</summary>
    public static void WriteMasked(IBufferWriter<byte> writer, Opcode opcode, ReadOnlySpan<byte> payload, bool fin = true)
    {
        var key = 0u;
        RandomNumberGenerator.Fill(MemoryMarshal.AsBytes(new Span<uint>(ref key)));
        WriteMasked(writer, opcode, payload, key, fin);
    }

    /// <summary>Writes one masked frame with a given key.</summary>
    /// <param name="writer">The destination.</param>
    /// <param name="opcode">The frame type.</param>
    /// <param name="payload">The unmasked payload. It is not modified.</param>
    /// <param name="maskingKey">The four bytes of the key in memory order.</param>
    /// <param name="fin">False for a fragment that others follow.</param>
    public static void WriteMasked(
        IBufferWriter<byte> writer, Opcode opcode, ReadOnlySpan<byte> payload, uint maskingKey, bool fin = true)
    {
        ArgumentNullException.ThrowIfNull(writer);
        var header = new FrameHeader(opcode, fin, payload.Length, maskingKey);
        var span = writer.GetSpan(header.Length + payload.Length);
        var length = WriteHeader(span, header);
        var body = span.Slice(length, payload.Length);
        payload.CopyTo(body);
        FrameMask.Apply(body, maskingKey);
        writer.Advance(length + payload.Length);
    }

    /// <summary>Writes an unmasked close frame: <c>88 00</c> when no code is given.</summary>
    /// <param name="writer">The destination.</param>
    /// <param name="code">A code that <see cref="CloseCode.MayBeSent"/>.</param>
    /// <param name="reason">The close reason, truncated to 123 bytes of UTF-8. Sent only with a code.</param>
    public static void WriteClose(IBufferWriter<byte> writer, int? code = null, string? reason = null)
    {
        Span<byte> payload = stackalloc byte[2 + MaxCloseReasonBytes];
        Write(writer, Opcode.Close, payload[..FillClose(payload, code, reason)]);
    }

    /// <summary>Writes an unmasked ping.</summary>
    public static void WritePing(IBufferWriter<byte> writer, ReadOnlySpan<byte> payload = default) => Write(writer, Opcode.Ping, payload);

    /// <summary>Writes an unmasked pong. To reply to a ping, pass the ping's payload.</summary>
    public static void WritePong(IBufferWriter<byte> writer, ReadOnlySpan<byte> payload = default) => Write(writer, Opcode.Pong, payload);

    /// <summary>Writes only a header. The caller appends the payload.</summary>
    /// <param name="destination">At least <see cref="FrameHeader.Length"/> bytes.</param>
    /// <param name="header">What to write.</param>
    /// <returns>Bytes written.</returns>
    /// <exception cref="ArgumentException">A control frame is fragmented or carries more than 125 bytes.</exception>
    public static int WriteHeader(Span<byte> destination, in FrameHeader header)
    {
        if (header.IsControl && (!header.Fin || header.PayloadLength > 125))
            throw new ArgumentException(
                $"A {header.Opcode} frame must be unfragmented and have at most 125 bytes; this one has {header.PayloadLength}.", nameof(header));

        destination[0] = (byte)((header.Fin ? 0x80 : 0) | (int)header.Opcode);
        var mask = header.MaskingKey.HasValue ? 0x80 : 0;
        switch (header.PayloadLength)
        {
            case <= 125:
                destination[1] = (byte)(mask | (int)header.PayloadLength);
                break;
            case <= ushort.MaxValue:
                destination[1] = (byte)(mask | 126);
                BinaryPrimitives.WriteUInt16BigEndian(destination[2..], (ushort)header.PayloadLength);
                break;
            default:
                destination[1] = (byte)(mask | 127);
                BinaryPrimitives.WriteInt64BigEndian(destination[2..], header.PayloadLength);
                break;
        }

        if (header.MaskingKey is { } key)
            MemoryMarshal.Write(destination[(header.Length - 4)..], key);
        return header.Length;
    }

    private static int FillClose(Span<byte> payload, int? code, string? reason)
    {
        if (code is not { } sent)
            return 0;
        if (!CloseCode.MayBeSent(sent))
            throw new ArgumentOutOfRangeException(nameof(code), sent, "This close code must not be sent.");
        BinaryPrimitives.WriteUInt16BigEndian(payload, (ushort)sent);

        // Stops before the first character that does not fit, so what is sent stays UTF-8.
        Utf8.FromUtf16(reason, payload[2..], out _, out var written);
        return 2 + written;
    }
}

/// <summary>Masks and unmasks: byte i of the payload XOR byte i mod 4 of the key (RFC 6455 section 5.3).</summary>
internal static class FrameMask
{
    /// <summary>Applies the key in place. Applying it twice restores the payload.</summary>
    /// <param name="payload">The whole payload, from its first byte.</param>
    /// <param name="key">The four bytes of the key in memory order.</param>
    public static void Apply(Span<byte> payload, uint key)
    {
        var rest = payload;
        if (Vector.IsHardwareAccelerated)
        {
            var keys = Vector.AsVectorByte(new Vector<uint>(key));
            while (rest.Length >= Vector<byte>.Count)
            {
                (new Vector<byte>(rest) ^ keys).CopyTo(rest);
                rest = rest[Vector<byte>.Count..];
            }
        }

        // A vector is a multiple of four bytes, so what is left starts at byte 0 of the key again.
        for (; rest.Length >= sizeof(uint); rest = rest[sizeof(uint)..])
            MemoryMarshal.Write(rest, MemoryMarshal.Read<uint>(rest) ^ key);
        var keyBytes = MemoryMarshal.AsBytes(new ReadOnlySpan<uint>(in key));
        for (var i = 0; i < rest.Length; i++)
            rest[i] ^= keyBytes[i];
    }
}

/// <summary>Status codes of close frames (RFC 6455 section 7.4.1 and the IANA registry).</summary>
internal static class CloseCode
{
    /// <summary>Normal closure.</summary>
    public const int Normal = 1000;

    /// <summary>The server is stopping, or the browser left the page.</summary>
    public const int GoingAway = 1001;

    /// <summary>A frame violated the protocol.</summary>
    public const int ProtocolError = 1002;

    /// <summary>Never sent: stands for a close frame without a code.</summary>
    public const int None = 1005;

    /// <summary>Text that is not UTF-8.</summary>
    public const int InvalidPayload = 1007;

    /// <summary>The message is well formed but not allowed.</summary>
    public const int PolicyViolation = 1008;

    /// <summary>A frame or message over the limit.</summary>
    public const int TooBig = 1009;

    /// <summary>The server failed.</summary>
    public const int InternalError = 1011;

    /// <summary>The server is overloaded. Reconnect later.</summary>
    public const int TryAgainLater = 1013;

    /// <summary>Messages for the client were lost between servers. Reconnect and catch up.</summary>
    public const int MessageGap = 3010;

    /// <summary>Returns whether the code is allowed in a close frame (RFC 6455 section 7.4).</summary>
    public static bool MayBeSent(int code) => code is (>= 1000 and <= 1003) or (>= 1007 and <= 1014) or (>= 3000 and <= 4999);
}

/// <summary>The frame type (PROTOCOL.md section 2, RFC 6455 section 5.2). All other values are reserved.</summary>
[SuppressMessage("Design", "CA1028:Enum Storage should be Int32", Justification = "It is four bits of the first byte of a frame.")]
internal enum Opcode : byte
{
    /// <summary>A later fragment of a text or binary message.</summary>
    Continuation = 0x0,

    /// <summary>A text message, UTF-8, or its first fragment.</summary>
    Text = 0x1,

    /// <summary>A binary message or its first fragment.</summary>
    Binary = 0x2,

    /// <summary>Requests that the peer close the connection.</summary>
    Close = 0x8,

    /// <summary>Requests a <see cref="Pong"/> with the same payload.</summary>
    Ping = 0x9,

    /// <summary>The reply to a <see cref="Ping"/>, or an unsolicited heartbeat.</summary>
    Pong = 0xA,
}
