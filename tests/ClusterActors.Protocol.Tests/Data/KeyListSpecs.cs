using System.Text;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;
using FsCheck;
using FsCheck.Xunit;

namespace ClusterActors.Protocol.Tests.Data;

public class KeyListSpecs
{
    private static readonly string Longest = new('k', DataLimits.MaxKeyBytes);

    [Property]
    public void Any_key_list_round_trips_and_has_the_format_of_a_list_reply(NonEmptyArray<NonEmptyString> given)
    {
        ArgumentNullException.ThrowIfNull(given);
        var keys = given.Get.Select(key => new string([.. key.Get.Where(c => !char.IsSurrogate(c)).Take(300)]) + ",%").Distinct().ToList();
        var list = KeyList.Create(keys);

        Assert.True(KeyList.TryParse(list.Text, out var read, out var reason), reason);
        Assert.Equal((list, list.GetHashCode()), (read, read.GetHashCode()));
        Assert.Equal(keys, read.Keys);

        var reply = Bytes.Written(w => DataReplyWriter.WriteKeys(w, default, [.. keys.Select(key => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(key))], false));
        Assert.Equal(reply, Bytes.Written(w =>
        {
            var parameters = new ParameterWriter(w);
            parameters.Add("ok"u8, 1);
            parameters.Add("keys"u8, list.Text);
            parameters.Add("count"u8, keys.Count);
            parameters.Add("more"u8, 0);
        }));
    }

    public static TheoryData<string, string> Mistakes => new()
    {
        { "", "contains ''; a key must have 1-1024 bytes of UTF-8" },
        { "a,,b", "contains ''; a key must have 1-1024 bytes of UTF-8" },
        { "a,k" + Longest, "contains 'kkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkk...'; a key must have 1-1024 bytes of UTF-8" },
        { "a,100%", "contains '100%'; in a key % must be written %25, and a comma %2C" },
        { "a%ff", "contains 'a%ff'; in a key % must be written %25, and a comma %2C" },                                         // not UTF-8
        { string.Join(',', Enumerable.Range(0, 1001)), "contains more than 1000 keys" },
        { string.Join(',', Enumerable.Range(1000, 600).Select(i => i + Longest[4..])), "has 614999 bytes when escaped; it must have at most 524288" },
    };

    [Theory]
    [MemberData(nameof(Mistakes))]
    public void An_invalid_key_list_is_rejected_with_the_expected_format_in_the_error(string text, string words)
    {
        Assert.False(KeyList.TryParse(text, out _, out var reason));
        Assert.Equal(words, reason);
    }

    [Fact]
    public void Creating_a_list_with_no_keys_or_more_than_1000_throws()
    {
        Assert.Contains("contains 0 keys; it must contain 1-1000", Assert.Throws<ArgumentException>(() => KeyList.Create([])).Message, StringComparison.Ordinal);
        Assert.Contains("contains 1001 keys", Assert.Throws<ArgumentException>(() => KeyList.Create(Enumerable.Range(0, 1001).Select(i => $"{i}"))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Duplicate_keys_are_dropped_and_Behind_returns_the_keys_after_a_given_key()
    {
        var list = KeyList.Create(["c", "a", "c", "b"]);

        Assert.Equal<string>(["c", "a", "b"], list.Keys);
        Assert.Equal<string>(["b"], list.Behind("a"));
        Assert.Empty(list.Behind("b"));
        Assert.Equal<string>(["c", "a", "b"], list.Behind(""));
    }
}
