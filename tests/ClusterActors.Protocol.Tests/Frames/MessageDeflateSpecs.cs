using System.Buffers;
using System.IO.Compression;
using System.Text;
using ClusterActors.Protocol.Frames;
using FsCheck;
using FsCheck.Xunit;

namespace ClusterActors.Protocol.Tests.Frames;

/// <summary>Compressed messages (RFC 7692).</summary>
public class MessageDeflateSpecs
{
    private static readonly FrameRules Rules = new() { TakesCompressed = true, MaxMessageBytes = 100_000 };

    [Property(MaxTest = 200)]
    public void Any_compressed_message_round_trips_however_the_input_is_split(NonNull<byte[]> part, byte times, PositiveInt cut)
    {
        ArgumentNullException.ThrowIfNull(part);
        ArgumentNullException.ThrowIfNull(cut);
        var message = Enumerable.Repeat(part.Get, times).SelectMany(bytes => bytes).ToArray();
        var frame = Write(Opcode.Binary, message);
        using var reader = new FrameReader(Rules);

        Assert.Equal(FrameEventKind.NeedMore, reader.Read(frame.AsSpan(0, cut.Get % frame.Length), out var consumed).Kind);
        var found = reader.Read(frame.AsSpan(consumed), out _);

        Assert.Equal(FrameEventKind.Binary, found.Kind);
        Assert.Equal(message, found.Payload.ToArray());
    }

    /// <summary>The examples of RFC 7692 sections 7.2.3.1, 7.2.3.2 (fragments), 7.2.3.4 (not compressed) and 7.2.3.5 (a last block).</summary>
    [Theory]
    [InlineData("c107f248cdc9c90700")]
    [InlineData("4103f248cd8004c9c90700")]
    [InlineData("c10b000500faff48656c6c6f00")]
    [InlineData("c108f348cdc9c9070000")]
    [InlineData("c107f348cdc9c90700")] // a final block without the padding
    [InlineData("c10df24805000000ffffcac9c90700")] // two blocks
    [InlineData("c10cf248cdc9c907000000ffff01")] // the last empty block is the final one
    public void The_examples_of_the_standard_are_read(string frames)
    {
        using var reader = new FrameReader(Rules);

        var found = reader.Read(Convert.FromHexString(frames), out _);

        Assert.Equal((FrameEventKind.Text, "Hello"), (found.Kind, Encoding.UTF8.GetString(found.Payload)));
    }

    [Fact]
    public void Compressed_and_uncompressed_messages_can_alternate()
    {
        byte[] frames = [.. Write(Opcode.Text, Encoding.ASCII.GetBytes(new string('a', 1000))), .. Write(Opcode.Text, "b"u8), .. Write(Opcode.Text, Encoding.ASCII.GetBytes(new string('c', 1000)))];
        using var reader = new FrameReader(Rules);
        var lengths = new List<int>();
        for (var at = 0; at < frames.Length;)
        {
            lengths.Add(reader.Read(frames.AsSpan(at), out var consumed).Payload.Length);
            at += consumed;
        }

        Assert.Equal([1000, 1, 1000], lengths);
    }

    [Fact]
    public void A_message_that_ends_near_the_end_of_a_chunk_is_complete() => Assert.All(Enumerable.Range((16 * 1024) - 3, 520), size =>
    {
        using var reader = new FrameReader(Rules);

        Assert.Equal(size, reader.Read(Write(Opcode.Binary, new byte[size]), out _).Payload.Length);
    });

    [Fact]
    public void A_decompression_bomb_is_rejected_by_its_decompressed_size()
    {
        using var reader = new FrameReader(Rules);

        var found = reader.Read(Write(Opcode.Binary, new byte[10_000_000]), out _);

        Assert.Equal((FrameEventKind.Violation, CloseCode.TooBig), (found.Kind, found.CloseCode));
    }

    [Theory]
    [InlineData("c105ffffffffff", CloseCode.InvalidPayload)] // no deflate
    [InlineData("c103f248cd", CloseCode.InvalidPayload)] // "Hello", cut inside its block
    [InlineData("c103f348cd", CloseCode.InvalidPayload)] // the same in a final block
    [InlineData("c2080064009bff48656c", CloseCode.InvalidPayload)] // 3 of 100 stored bytes
    [InlineData("c206010500faff48", CloseCode.InvalidPayload)] // the 4 bytes that a receiver adds would complete it
    [InlineData("c10ef348cdc9c90700f248cdc9c90700", CloseCode.InvalidPayload)] // a second "Hello" after the final block
    [InlineData("e10568656c6c6f", CloseCode.ProtocolError)] // RSV2
    [InlineData("c900", CloseCode.ProtocolError)] // a compressed ping
    public void An_invalid_compressed_frame_is_rejected_with_its_close_code(string frame, int code)
    {
        using var reader = new FrameReader(Rules);

        var found = reader.Read(Convert.FromHexString(frame), out _);

        Assert.Equal((FrameEventKind.Violation, code), (found.Kind, found.CloseCode));
    }

    [Theory]
    [InlineData(CompressionLevel.NoCompression, false)]
    [InlineData(CompressionLevel.Fastest, false)]
    [InlineData(CompressionLevel.Fastest, true)]
    [InlineData(CompressionLevel.SmallestSize, false)]
    [InlineData(CompressionLevel.SmallestSize, true)]
    public void A_message_that_is_cut_anywhere_is_refused(CompressionLevel level, bool endsWithFinalBlock)
    {
        var message = Encoding.ASCII.GetBytes(string.Join(' ', Enumerable.Range(0, 300).Select(number => number * number)));
        using var compressed = new MemoryStream();
        using var deflate = new DeflateStream(compressed, level, leaveOpen: true);
        deflate.Write(message);
        if (endsWithFinalBlock)
            deflate.Close();
        else
            deflate.Flush();
        var payload = compressed.ToArray()[..^(endsWithFinalBlock ? 0 : 4)];

        Assert.Equal(message, Read(payload));
        Assert.All(Enumerable.Range(2, payload.Length - 2), length => Assert.Null(Read(payload[..length])));

        static byte[]? Read(byte[] payload)
        {
            var frame = new ArrayBufferWriter<byte>();
            FrameWriter.Write(frame, Opcode.Binary, payload);
            using var reader = new FrameReader(Rules);
            byte[] marked = [(byte)(frame.WrittenSpan[0] | 0x40), .. frame.WrittenSpan[1..]];
            var found = reader.Read(marked, out _);
            return found is { Kind: FrameEventKind.Violation, CloseCode: CloseCode.InvalidPayload } ? null : found.Payload.ToArray();
        }
    }

    [Theory]
    [InlineData("permessage-deflate", true)]
    [InlineData("permessage-deflate; client_max_window_bits", true)] // browsers
    [InlineData("x-webkit-deflate-frame, PerMessage-Deflate;client_max_window_bits=12;server_no_context_takeover", true)]
    [InlineData("permessage-deflate; server_max_window_bits=10, permessage-deflate", true)]
    [InlineData("permessage-deflate; server_max_window_bits=10", false)]
    [InlineData("permessage-deflate; unknown", false)]
    [InlineData("permessage-deflate; client_no_context_takeover; client_no_context_takeover", false)]
    [InlineData("permessage-deflate; client_max_window_bits = \"8\"", true)]
    [InlineData("permessage-deflate; client_max_window_bits=7, permessage-deflate; client_max_window_bits=15", true)]
    [InlineData("permessage-deflate; client_max_window_bits=7", false)]
    [InlineData("permessage-deflate; client_max_window_bits=16", false)]
    [InlineData("permessage-deflate; client_max_window_bits=09", false)]
    [InlineData("permessage-deflate; client_max_window_bits=", false)]
    [InlineData("permessage-deflate; client_max_window_bits=many", false)]
    [InlineData("permessage-deflate; client_max_window_bits=10; client_max_window_bits", false)]
    [InlineData("permessage-deflate; server_no_context_takeover=1", false)]
    [InlineData("permessage-bzip2", false)]
    [InlineData("", false)]
    public void Only_a_valid_and_supported_deflate_offer_is_accepted(string offers, bool isTaken) => Assert.Equal(isTaken, MessageDeflate.IsOffered(Encoding.ASCII.GetBytes(offers)));

    private static byte[] Write(Opcode opcode, ReadOnlySpan<byte> message)
    {
        var output = new ArrayBufferWriter<byte>();
        MessageDeflate.Write(output, opcode, message);
        return output.WrittenSpan.ToArray();
    }
}
