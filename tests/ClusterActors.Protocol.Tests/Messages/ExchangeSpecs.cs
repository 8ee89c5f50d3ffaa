using System.Buffers;
using System.Text;
using ClusterActors.Protocol.Messages;
using FsCheck;
using FsCheck.Xunit;

namespace ClusterActors.Protocol.Tests.Messages;

public class ExchangeSpecs
{
    private static (bool IsBinary, byte[] Bytes) Written(Message message)
    {
        var writer = new ArrayBufferWriter<byte>();
        var isBinary = message is ExchangeRequest request ? ExchangeCodec.Write(writer, request) : ExchangeCodec.Write(writer, (ExchangeAnswer)message);
        return (isBinary, writer.WrittenSpan.ToArray());
    }

    private static (Message? Message, Reply? Refusal) Read(bool isBinary, byte[] bytes)
    {
        _ = isBinary ? ExchangeCodec.TryReadBinary(bytes, out var message, out var refusal) : MessageReader.TryRead(bytes, out message, out refusal);
        return (message, refusal);
    }

    private static ExchangeRequest Text(string text) => new(true, Encoding.UTF8.GetBytes(text));

    [Fact]
    public void Text_is_sent_as_a_parameter_and_binary_content_after_the_parameter_line()
    {
        Assert.Equal("action=31&seq=7&node=w-1&content=a%3Db %26 ü", Encoding.UTF8.GetString(Written(Text("a=b & ü") with { Seq = "7", Node = "w-1" }).Bytes));
        Assert.Equal(
            "action=31&seq=7&for=clients&text=0\n\u0001\n"u8.ToArray(),
            Written(new ExchangeRequest(false, "\u0001\n"u8.ToArray()) { Seq = "7", Use = ExchangeUse.Clients }).Bytes);
        Assert.Equal("action=1000&seq=7&content=12"u8.ToArray(), Written(new ExchangeAnswer(true, "12"u8.ToArray()) { Seq = "7" }).Bytes);
    }

    [Fact]
    public void A_resent_request_carries_its_position_and_a_use_that_older_workers_reject()
    {
        var request = new ExchangeRequest(true, default) { Seq = "7", Stream = 99, Number = 3, Age = 250, IsResent = true, Address = "a:1" };

        var bytes = Written(request).Bytes;

        Assert.Equal("action=31&seq=7&for=again-handler&stream=99&number=3&age=250&address=a:1&content=", Encoding.UTF8.GetString(bytes));
        Assert.Equal(request, (ExchangeRequest)Read(false, bytes).Message! with { Content = default });
    }

    [Fact]
    public void A_gap_notice_carries_the_age_of_a_missed_message_for_clients()
    {
        var notice = new ExchangeRequest(true, default) { Use = ExchangeUse.Gap, Stream = 99, Number = 3, MissedAge = 0 };

        var bytes = Written(notice).Bytes;

        Assert.Equal("action=31&for=gap&stream=99&number=3&missed=0&content=", Encoding.UTF8.GetString(bytes));
        Assert.Equal(notice, (ExchangeRequest)Read(false, bytes).Message! with { Content = default });
    }

    [Theory]
    [InlineData("stream=-1", "stream '-1' must be a number")]
    [InlineData("stream=1&number=9223372036854775808", "must be a number")]
    [InlineData("age=soon", "age 'soon' must be a number")]
    [InlineData("number=1", "number needs stream")]
    [InlineData("stream=1&for=gap", "need number")]
    [InlineData("stream=1&for=again-clients", "need number")]
    public void Invalid_numbering_is_refused(string parameters, string reason) =>
        Assert.Contains(reason, Read(false, Encoding.UTF8.GetBytes($"action=31&seq=1&{parameters}&content=")).Refusal!.Msg, StringComparison.Ordinal);

    [Property]
    public void Any_request_or_answer_round_trips(NonNull<byte[]> content, NonNull<string> text, bool isText, bool isAnswer, byte use)
    {
        byte[] bytes = isText ? Encoding.UTF8.GetBytes(text.Get) : content.Get;
        Message message = isAnswer
            ? new ExchangeAnswer(isText, bytes) { Seq = "1" }
            : new ExchangeRequest(isText, bytes) { Seq = "1", Node = "w & 1", Use = (ExchangeUse)(use % 4) };

        var (isBinary, written) = Written(message);
        var (read, refusal) = Read(isBinary, written);

        Assert.Null(refusal);
        if (read is ExchangeRequest request)
        {
            Assert.Equal(("1", "w & 1", (ExchangeUse)(use % 4), isText), (request.Seq, request.Node, request.Use, request.IsText));
            Assert.Equal(bytes, request.Content.ToArray());
            return;
        }

        var answer = read as ExchangeAnswer ?? ExchangeCodec.ToAnswer(Assert.IsType<Reply>(read));
        Assert.Equal(("1", isText), (answer.Seq, answer.IsText));
        Assert.Equal(bytes, answer.Content.ToArray());
    }

    [Fact]
    public void A_text_of_a_megabyte_fits_however_many_escapes_it_would_take()
    {
        var content = new byte[1024 * 1024];
        Array.Fill(content, (byte)'\n');

        var (isBinary, written) = Written(new ExchangeRequest(true, content) { Seq = "1", Node = new string('n', 128) });

        Assert.True(isBinary);
        Assert.InRange(written.Length, content.Length, content.Length + ExchangeCodec.MaxOverhead);
        Assert.True(Assert.IsType<ExchangeRequest>(Read(isBinary, written).Message).IsText);
    }

    [Theory]
    [InlineData(false, "action=31", "action 31 needs content")]
    [InlineData(false, "action=31&content=%ff", "content is not UTF-8")]
    [InlineData(false, "action=31&content=a&for=all", "for 'all' must be handler, clients, entries or groups")]
    [InlineData(false, "action=31&content=a&node=", "node '' must be 1-128 bytes")]
    [InlineData(true, "action=31&content=a\nb", "content must follow the line of parameters")]
    [InlineData(true, "action=31&text=1\n\u0080", null)] // two bytes of UTF-8
    [InlineData(true, "action=31", "only action 31 may carry content")]
    [InlineData(true, "action=9&a=b\n", "only action 31 may carry content")]
    [InlineData(true, "garbage", "only action 31 may carry content")]
    [InlineData(true, "", "only action 31 may carry content")]
    public void An_invalid_request_is_rejected_with_a_reason(bool isBinary, string text, string? words)
    {
        var (message, refusal) = Read(isBinary, Encoding.UTF8.GetBytes(text));

        Assert.Equal(words is null, message is not null);
        if (words is not null)
            Assert.Contains(words, refusal!.Msg, StringComparison.Ordinal);
    }

    [Fact]
    public void Binary_content_marked_as_text_must_be_UTF8()
    {
        var (_, refusal) = Read(true, [.. "action=31&seq=5&text=1\n"u8, 0xff]);

        Assert.Equal((FailureCode.BadRequest, "5"), (refusal!.Code, refusal.Seq));
    }

    [Property]
    public void An_entry_page_round_trips_and_truncation_is_detected(NonNull<byte[]>[] values, NonNegativeInt cut)
    {
        ArgumentNullException.ThrowIfNull(values);
        ArgumentNullException.ThrowIfNull(cut);
        PageEntry[] entries = [.. values.Select((value, i) => new PageEntry(Encoding.UTF8.GetBytes($"key/{i}"), value.Get, i))];

        var page = EntryPage.Write(entries);
        var read = EntryPage.Read(page, out var reason);

        Assert.Null(reason);
        Assert.Equal(entries.Select(entry => entry.Seconds), read.Select(entry => entry.Seconds));
        Assert.Equal(EntryPage.Checksum(entries), EntryPage.Checksum(read));
        if (page.Length == 0)
            return;

        // A cut between two entries leaves a good page.
        var part = EntryPage.Read(page.AsMemory(0, cut.Get % page.Length), out reason);
        Assert.True(reason is not null || part.Length < entries.Length);
        Assert.NotEqual(EntryPage.Checksum(entries), EntryPage.Checksum(part));
    }
}
