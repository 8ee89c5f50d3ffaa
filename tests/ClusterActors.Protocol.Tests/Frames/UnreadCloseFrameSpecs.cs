using ClusterActors.Protocol.Frames;

namespace ClusterActors.Protocol.Tests.Frames;

public class UnreadCloseFrameSpecs
{
    [Theory]
    [InlineData("", false)]
    [InlineData("8800", true)]
    [InlineData("0D0A 8800", true)] // after the late line ending of a handshake
    [InlineData("010161 8900 800162 C10100 880203E8", true)] // after fragments, a ping and a compressed message
    [InlineData("82028800", false)] // the payload of a message
    [InlineData("880203", false)] // cut off
    [InlineData("8300 8800", false)] // after a violation
    [InlineData("827F7FFFFFFFFFFFFFFF 8800", false)] // within the longest frame
    public void Only_a_whole_close_frame_counts(string hex, bool isFound)
    {
        using var reader = new FrameReader(FrameRules.Link with { TakesCompressed = true });

        Assert.Equal(isFound, reader.HasCloseFrame(Convert.FromHexString(string.Concat(hex.Split(' ')))));
    }

    [Fact]
    public void The_rest_of_a_frame_that_is_delivered_in_pieces_is_skipped()
    {
        using var reader = new FrameReader(new FrameRules { MaxMessageBytes = 4, SplitsLongMessages = true });
        byte[] input = [0x82, 6, 1, 2, 3, 4, 0x88, 0, 0x88, 0];
        Assert.Equal(4, reader.Read(input, out var consumed).Payload.Length);

        Assert.False(reader.HasCloseFrame(input.AsSpan(consumed, 2)));
        Assert.True(reader.HasCloseFrame(input.AsSpan(consumed)));
    }
}
