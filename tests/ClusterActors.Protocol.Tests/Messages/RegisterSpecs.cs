using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Tests.Messages;

public class RegisterSpecs
{
    private static string? RefusalOf(string text)
    {
        Assert.False(MessageReader.TryRead(Bytes.Of(text), out _, out var refusal));
        Assert.Equal((FailureCode.BadRequest, "5"), (refusal!.Code, refusal.Seq));
        return refusal.Msg;
    }

    [Theory]
    [InlineData("action=48", "action 48 needs name (the register)")]
    [InlineData("action=48&name=", "name '' must be 1-128 bytes of UTF-8 without control characters")]
    [InlineData("action=48&name=a%0Ab", "name 'a%0Ab' must be 1-128 bytes")]
    [InlineData("action=48&name=a&revision=1", "needs both revision and value to change a register")]
    [InlineData("action=48&name=a&value=1", "needs both revision and value to change a register")]
    [InlineData("action=48&name=a&value=x&revision=-1", "revision '-1' must be a whole number from 0 to 9007199254740992")]
    [InlineData("action=48&name=a&value=x&revision=9007199254740993", "must be a whole number from 0 to 9007199254740992")]
    [InlineData("action=48&name=a&revision=1&value=%ff", "value '%ff' must be at most 4096 bytes of UTF-8")]
    [InlineData("action=73", "action 73 needs origin (the local store)")]
    [InlineData("action=73&origin=", "origin '' must be 1-128 bytes")]
    public void An_invalid_request_is_rejected_with_a_reason(string text, string words) => Assert.Contains(words, RefusalOf($"{text}&seq=5"), StringComparison.Ordinal);

    [Fact]
    public void A_value_is_limited_to_4096_bytes_before_escaping()
    {
        var longest = new string('\n', 4095) + "a";
        var written = Bytes.Written(w => MessageWriter.Write(w, new RegisterRequest("a") { Revision = 1, Value = longest }));

        Assert.True(MessageReader.TryRead(written, out var read, out var refusal), refusal?.Msg);
        Assert.Equal(longest, Assert.IsType<RegisterRequest>(read).Value);
        Assert.Contains("at most 4096 bytes", RefusalOf($"action=48&name=a&seq=5&revision=1&value={new string('a', 4097)}"), StringComparison.Ordinal);
        Assert.Contains("at most 4096 bytes", RefusalOf($"action=48&name=a&seq=5&revision=1&value={new string('é', 2049)}"), StringComparison.Ordinal);
    }

    public static IEnumerable<object[]> Answers => new TheoryData<RegisterReply>([new(0, null), new(3, ""), new(3, "v", true), new(0, null, true)]);

    [Theory]
    [MemberData(nameof(Answers))]
    internal void A_register_reply_round_trips(RegisterReply answer)
    {
        ArgumentNullException.ThrowIfNull(answer);
        Assert.True(RegisterReply.TryRead(answer.ToReply(), out var read, out var reason), reason);
        Assert.Equal(answer, read);
    }

    [Theory]
    [InlineData("action=1000", "the reply has no revision")]
    [InlineData("action=1000&revision=x", "revision 'x' must be a whole number")]
    [InlineData("action=1000&revision=1", "revision 1 must have a value of at most 4096 bytes")]
    [InlineData("action=1000&revision=0&value=a", "revision 0 must have no value")]
    [InlineData("action=2000&code=timeout&msg=late&revision=1&value=a", "the reply is timeout: late")]
    public void An_invalid_or_failed_reply_is_rejected_with_a_reason(string text, string words)
    {
        Assert.True(MessageReader.TryRead(Bytes.Of(text), out var reply, out _));

        Assert.False(RegisterReply.TryRead((Reply)reply!, out _, out var reason));
        Assert.StartsWith(words, reason, StringComparison.Ordinal);
    }
}
