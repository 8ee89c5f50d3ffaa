using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.IO.Compression;
using System.Text;

namespace ClusterActors.Protocol.Frames;

/// <summary>Compresses each message independently: permessage-deflate without context takeover (RFC 7692).</summary>
internal static class MessageDeflate
{
    /// <summary>The server's response to an accepted offer.</summary>
    public const string Accepted = "permessage-deflate; server_no_context_takeover; client_no_context_takeover";

    // Shorter messages barely shrink, but cost as much to compress.
    private const int MinCompressedPayload = 128;
    private const int ChunkSize = 16 * 1024;
    private const byte CompressedBit = 0x40;
    private const string Truncated = "a compressed message is truncated";

    // The end of each message, which the sender omits (section 7.2.1).
    private static ReadOnlySpan<byte> Flushed => [0x00, 0x00, 0xff, 0xff];

    // The same followed by an empty final block, which ends the stream.
    private static ReadOnlySpan<byte> End => [0x00, 0x00, 0xff, 0xff, 0x03, 0x00];

    /// <summary>
    /// Returns whether any of a client's offers is acceptable. An offer is declined if it limits the server's window, or has
    /// an invalid or repeated parameter (section 5).
    /// </summary>
    /// <param name="offers">Header <c>Sec-WebSocket-Extensions</c>.</param>
    public static bool IsOffered(ReadOnlySpan<byte> offers)
    {
        foreach (var offer in Encoding.ASCII.GetString(offers).Split(','))
        {
            var parts = offer.Split(';', StringSplitOptions.TrimEntries);
            var parameters = parts[1..].Select(part => part.ToLowerInvariant().Split('=', 2, StringSplitOptions.TrimEntries)).ToList();
            var isRepeated = parameters.DistinctBy(parameter => parameter[0]).Count() < parameters.Count;
            if (parts[0].Equals("permessage-deflate", StringComparison.OrdinalIgnoreCase) && parameters.TrueForAll(IsAcceptable) && !isRepeated)
                return true;
        }

        return false;
    }

    /// <summary>Writes a message in one unmasked frame, compressed if that makes it smaller.</summary>
    /// <param name="writer">The destination.</param>
    /// <param name="opcode"><see cref="Opcode.Text"/> or <see cref="Opcode.Binary"/>.</param>
    /// <param name="payload">The message.</param>
    public static void Write(IBufferWriter<byte> writer, Opcode opcode, ReadOnlySpan<byte> payload)
    {
        ArgumentNullException.ThrowIfNull(writer);
        if (payload.Length < MinCompressedPayload)
        {
            FrameWriter.Write(writer, opcode, payload);
            return;
        }

        using var compressed = new MemoryStream(payload.Length / 2);
        using var deflate = new DeflateStream(compressed, CompressionLevel.Fastest, leaveOpen: true);
        deflate.Write(payload);
        deflate.Flush();
        var body = compressed.GetBuffer().AsSpan(0, (int)compressed.Length);
        if (!body.EndsWith(Flushed) || body.Length - Flushed.Length >= payload.Length)
        {
            FrameWriter.Write(writer, opcode, payload);
            return;
        }

        body = body[..^Flushed.Length];
        var header = new FrameHeader(opcode, Fin: true, body.Length, MaskingKey: null);
        var span = writer.GetSpan(header.Length + body.Length);
        _ = FrameWriter.WriteHeader(span, header);
        span[0] |= CompressedBit;
        body.CopyTo(span[header.Length..]);
        writer.Advance(header.Length + body.Length);
    }

    /// <summary>Decompresses a message of at most <paramref name="maxBytes"/> bytes into <paramref name="message"/>.</summary>
    /// <returns><see langword="null"/> on success, or the reason to send with the close code <paramref name="code"/>.</returns>
    [SuppressMessage("Design", "CA1045", Justification = "The buffer is a value that the caller keeps.")]
    internal static string? Inflate(ReadOnlySpan<byte> payload, int maxBytes, ref FragmentBuffer message, out int code)
    {
        code = CloseCode.InvalidPayload;
        var input = ArrayPool<byte>.Shared.Rent(payload.Length + End.Length);
        var chunk = ArrayPool<byte>.Shared.Rent(ChunkSize);
        try
        {
            payload.CopyTo(input);
            End.CopyTo(input.AsSpan(payload.Length));
            using var stream = new CompressedInput(input, payload.Length);
            using var inflate = new DeflateStream(stream, CompressionMode.Decompress);
            while (inflate.Read(chunk, 0, ChunkSize) is > 0 and var count)
            {
                // In a complete message the added bytes belong to empty blocks.
                if (stream.ReadPastPayload > 0)
                    return Truncated;
                if (count > maxBytes - message.Length)
                {
                    code = CloseCode.TooBig;
                    return $"a decompressed message exceeds the limit of {maxBytes} bytes";
                }

                message.Append(chunk.AsSpan(0, count));
            }

            return stream.ReadPastPayload switch
            {
                // A final block ends the stream within the payload, and one byte of padding may follow it (section 7.2.3.4).
                < -1 => "a compressed message has data after its final block",
                <= 0 => null,
                var added => !stream.IsExhausted && (added == Flushed.Length || added == End.Length) ? null : Truncated,
            };
        }
        catch (InvalidDataException)
        {
            return "a compressed message cannot be decompressed";
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(input);
            ArrayPool<byte>.Shared.Return(chunk);
        }
    }

    // The window has 8 to 15 bits, written without leading zeros and optionally in quotes (section 7.1.2.2).
    private static bool IsAcceptable(string[] parameter) => parameter switch
    {
        ["server_no_context_takeover" or "client_no_context_takeover" or "client_max_window_bits"] => true,
        ["client_max_window_bits", var value] =>
            (value is ['"', .. var quoted, '"'] ? quoted : value) is "8" or "9" or "10" or "11" or "12" or "13" or "14" or "15",
        _ => false,
    };

    /// <summary>
    /// A payload followed by <see cref="End"/>. <see cref="DeflateStream"/> does not report whether or where its input ended properly,
    /// so the last bytes are handed over one at a time and counted.
    /// </summary>
    private sealed class CompressedInput(byte[] input, int payloadLength) : MemoryStream(input, 0, payloadLength + End.Length, writable: false)
    {
        /// <summary>How many bytes were read after the payload; negative while some of the payload is unread.</summary>
        public int ReadPastPayload => (int)Position - payloadLength;

        /// <summary>Whether the decompressor has requested more than there is.</summary>
        public bool IsExhausted { get; private set; }

        public override int Read(byte[] buffer, int offset, int count)
        {
            IsExhausted = Position == Length;
            return base.Read(buffer, offset, Math.Min(count, Math.Max(1, -ReadPastPayload - 2)));
        }
    }
}
