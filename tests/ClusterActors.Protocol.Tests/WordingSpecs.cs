namespace ClusterActors.Protocol.Tests;

public class WordingSpecs
{
    public static TheoryData<string, string> Texts => new()
    {
        { "worker-1 is away", "worker-1 is away" },
        { "Jürgen 木 😀 ❤️", "Jürgen 木 😀 ❤️" },
        { "a\nb\r\nc\td", "a?b??c?d" }, // line ends and tabs
        { "\u001b[31mred\u009b0m\u007f", "?[31mred?0m?" }, // ESC, CSI, DEL
        { "a\u0085b\u2028c\u2029d", "a?b?c?d" }, // line ends of Unicode
        { "\u202Eedoc\u2066x\u2069\u200F\u061C", "?edoc?x???" }, // directions of writing
        { "a\u200Bb\u200Dc\u2060d\uFEFFe\u00ADf", "a?b?c?d?e?f" }, // without width
        { "a\U000E0041\U000E007Fb", "a??b" }, // tags: one mark for each, though they take two places
        { "a\uD83Db\uDE00", "a?b?" }, // halves of characters
    };

    [Theory]
    [MemberData(nameof(Texts), DisableDiscoveryEnumeration = true)] // The runner would replace the halves.
    public void Control_and_invisible_characters_are_replaced_with_question_marks(string text, string plain) => Assert.Equal(plain, Wording.WithoutControls(text));

    public static TheoryData<string, string> Quotes => new()
    {
        { "", "''" },
        { "going away", "'going away'" },
        { "no server 'x'", "\"no server 'x'\"" },
        { "x' by \"root\"", "\"x' by 'root'\"" },
        { new string('a', 41), $"'{new string('a', 40)}...'" },
        { new string('a', 39) + "😀😀", $"'{new string('a', 39)}...'" },
    };

    [Theory]
    [MemberData(nameof(Quotes))]
    public void Quote_truncates_long_text_and_picks_quotes_that_the_text_cannot_close(string text, string quoted) => Assert.Equal(quoted, Wording.Quote(text));

    [Theory]
    [InlineData("worker-1", "worker-1")]
    [InlineData("ann@ops-1 (10.0.0.7)", "ann@ops-1 (10.0.0.7)")]
    [InlineData("Jürgen", "Jürgen")]
    [InlineData("", "''")]
    [InlineData("ann from 10.0.0.1, seq 1: 2 -> 4", "'ann from 10.0.0.1, seq 1: 2 -> 4'")]
    [InlineData("ann (x) from (y)", "'ann (x) from (y)'")]
    [InlineData("ann\n", "'ann?'")]
    public void An_empty_or_free_text_name_is_quoted_exactly_once(string name, string shown)
    {
        Assert.Equal(shown, Wording.Name(name));
        Assert.Equal(shown, Wording.Name(Wording.Name(name)));
    }
}
