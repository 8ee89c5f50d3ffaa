using System.Text;

namespace ClusterActors.Protocol.Tests;

public class EncodedTextSpecs
{
    private const string Text = "# 我的服务器\nnode = w1\n";

    public static TheoryData<string, byte[]> Forms => new()
    {
        { "UTF-8", Encoding.UTF8.GetBytes(Text) },
        { "UTF-8 with a mark", [0xEF, 0xBB, 0xBF, .. Encoding.UTF8.GetBytes(Text)] },
        { "UTF-16, as PowerShell writes", [0xFF, 0xFE, .. Encoding.Unicode.GetBytes(Text)] },
        { "UTF-16, the other way round", [0xFE, 0xFF, .. Encoding.BigEndianUnicode.GetBytes(Text)] },
        { "UTF-32", [0xFF, 0xFE, 0, 0, .. Encoding.UTF32.GetBytes(Text)] },
        { "UTF-32, the other way round", [0, 0, 0xFE, 0xFF, .. new UTF32Encoding(bigEndian: true, byteOrderMark: false).GetBytes(Text)] },
        { "CR LF", Encoding.UTF8.GetBytes(Text.Replace("\n", "\r\n", StringComparison.Ordinal)) },
        { "CR", Encoding.UTF8.GetBytes(Text.Replace('\n', '\r')) },
        { "NEL", Encoding.UTF8.GetBytes(Text.Replace('\n', '\u0085')) },
        { "line separators", Encoding.UTF8.GetBytes(Text.Replace('\n', '\u2028')) },
        { "the end that DOS writes", Encoding.UTF8.GetBytes(Text + "\x1A") },
    };

    [Theory]
    [MemberData(nameof(Forms))]
    public void Every_supported_encoding_and_line_ending_yields_the_same_text(string form, byte[] bytes)
    {
        var text = EncodedText.Read(bytes);

        Assert.True(text == Text, $"{form}: {text}");
        Assert.All(Enumerable.Range(0, text.Length), index => Assert.Null(EncodedText.ProblemAt(text, index)));
    }

    [Fact]
    public void A_Unicode_line_separator_is_preserved_in_text_that_uses_line_feeds() =>
        Assert.Equal("a\u2028b\nc", EncodedText.Read("a\u2028b\nc"u8));

    [Theory]
    [InlineData(new byte[] { (byte)'a', (byte)'\n', 0xCA, 0xFD, (byte)'b' }, 2, "byte 0xCA is not valid UTF-8; save the file as UTF-8")] // GBK
    [InlineData(new byte[] { 0xEF, 0xBB, 0xBF, (byte)'\r', 0xFC }, 1, "byte 0xFC is not valid UTF-8; save the file as UTF-8")] // Windows-1252 pasted into UTF-8
    [InlineData(new byte[] { 0xFF, 0xFE, (byte)'a', 0, 0x42, 0xDC }, 1, "byte 0x42 is not valid UTF-8; save the file as UTF-8")] // half of a pair
    [InlineData(new byte[] { 0xFF, 0xFE, (byte)'a', 0, (byte)'b' }, 1, "byte 0x62 is not valid UTF-8; save the file as UTF-8")] // half of a sign
    [InlineData(new byte[] { (byte)'a', 0, (byte)'b', 0 }, 1, "there is a zero byte, so the file is damaged or not UTF-8 text; save it as UTF-8")]
    public void An_invalid_byte_is_reported_at_its_position(byte[] bytes, int index, string problem)
    {
        var text = EncodedText.Read(bytes);

        Assert.Equal(index, Enumerable.Range(0, text.Length).First(at => EncodedText.ProblemAt(text, at) is not null));
        Assert.Equal(problem, EncodedText.ProblemAt(text, index));
    }
}
