using System.Text;
using ClusterActors.Protocol.Frames;

namespace ClusterActors.Protocol.Tests.Frames;

/// <summary>Messages over the limit, for a reader that splits them.</summary>
public class LongMessageSpecs
{
    private const uint Key = 0x3d21fa37;

    private static readonly FrameRules Rules = FrameRules.WebSocketServer with { MaxMessageBytes = 50, SplitsLongMessages = true };

    // Characters of one to four bytes, so that pieces end inside each kind.
    private static readonly string Text = string.Concat(Enumerable.Repeat("aß€🎉b", 40));

    [Theory]
    [InlineData(1000, 1000)] // one frame in one segment
    [InlineData(1000, 1)]
    [InlineData(1, 7)] // each byte is a fragment
    [InlineData(50, 13)] // fragments that fill a piece exactly
    [InlineData(131, 64)]
    public void A_long_text_arrives_whole_in_valid_pieces_and_the_next_message_follows(int frameBytes, int segmentBytes)
    {
        var fragments = Encoding.UTF8.GetBytes(Text).Chunk(frameBytes).ToList();
        var stream = Bytes.Written(writer =>
        {
            foreach (var (index, fragment) in fragments.Index())
            {
                FrameWriter.WriteMasked(writer, index == 0 ? Opcode.Text : Opcode.Continuation, fragment, Key, fin: index == fragments.Count - 1);
                FrameWriter.WriteMasked(writer, Opcode.Ping, [], Key);
            }

            FrameWriter.WriteMasked(writer, Opcode.Text, "next"u8, Key);
        });

        var events = FrameFeed.Run(Rules, stream.Chunk(segmentBytes));

        var pieces = events.Where(each => each != "ping ").Select(each => each["text ".Length..]).ToList();
        Assert.Equal(fragments.Count, events.Count - pieces.Count);
        Assert.Equal((Text, "next"), (string.Concat(pieces[..^1]), pieces[^1]));
        Assert.All(pieces, piece => Assert.InRange(Encoding.UTF8.GetByteCount(piece), 1, Rules.MaxMessageBytes + 4));
    }

    [Fact]
    public void A_message_within_the_limit_stays_whole() => Assert.Equal(
        [$"text {new string('x', 50)}"], FrameFeed.Run(Rules, Frame(Opcode.Text, [.. Enumerable.Repeat((byte)'x', 50)])));

    [Fact]
    public void A_huge_frame_needs_only_one_piece_of_memory()
    {
        using var feed = new FrameFeed(Rules);

        feed.Receive([0x82, 0xff, 0x7f, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0, .. new byte[60]]);

        Assert.Equal([$"binary {new string('0', 2 * 48)}"], feed.Events);
        Assert.Equal((12, 48, 0), (feed.Held, feed.NeededBytes, feed.Reader.KeptBytes));
    }

    [Theory]
    [InlineData(10)] // inside a piece
    [InlineData(47)] // at the end of a piece
    [InlineData(119)] // at the end of the message
    public void A_broken_character_is_a_violation(int at)
    {
        var text = FrameStreams.Letters(120);
        text[at] = 0xe2;

        Assert.Equal("violation 1007 a text message is not UTF-8", FrameFeed.Run(Rules, Frame(Opcode.Text, text))[^1]);
    }

    [Fact]
    public void A_long_compressed_message_is_refused()
    {
        var frame = Frame(Opcode.Binary, new byte[60]);
        frame[0] |= 0x40;

        Assert.StartsWith("violation 1009 ", Assert.Single(FrameFeed.Run(Rules with { TakesCompressed = true }, frame)), StringComparison.Ordinal);
    }

    private static byte[] Frame(Opcode opcode, byte[] payload) => Bytes.Written(writer => FrameWriter.WriteMasked(writer, opcode, payload, Key));
}
