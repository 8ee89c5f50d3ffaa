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
        using var decoder = new DeflateDecoder();
        var chunk = ArrayPool<byte>.Shared.Rent(ChunkSize);
        try
        {
            OperationStatus status;
            do
            {
                status = decoder.Decompress(payload, chunk, out var read, out var written);
                if (written > maxBytes - message.Length)
                {
                    code = CloseCode.TooBig;
                    return $"a decompressed message exceeds the limit of {maxBytes} bytes";
                }

                message.Append(chunk.AsSpan(0, written));
                payload = payload[read..];
            }
            while (status == OperationStatus.DestinationTooSmall);

            return status switch
            {
                // A final block ends the stream within the payload, and one byte of padding may follow it (section 7.2.3.4).
                OperationStatus.Done => payload.Length > 1 ? "a compressed message has data after its final block" : null,
                OperationStatus.NeedMoreData => EndsWithEmptyBlocks(decoder, chunk) ? null : "a compressed message is truncated",
                _ => "a compressed message cannot be decompressed",
            };
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(chunk);
        }
    }

    // In a complete message the added bytes belong to empty blocks.
    private static bool EndsWithEmptyBlocks(DeflateDecoder decoder, Span<byte> scratch) =>
        decoder.Decompress(End, scratch, out var read, out var written) == OperationStatus.Done
        && written == 0 && (read == Flushed.Length || read == End.Length);

    // The window has 8 to 15 bits, written without leading zeros and optionally in quotes (section 7.1.2.2).
    private static bool IsAcceptable(string[] parameter) => parameter switch
    {
        ["server_no_context_takeover" or "client_no_context_takeover" or "client_max_window_bits"] => true,
        ["client_max_window_bits", var value] =>
            (value is ['"', .. var quoted, '"'] ? quoted : value) is "8" or "9" or "10" or "11" or "12" or "13" or "14" or "15",
        _ => false,
    };
}
