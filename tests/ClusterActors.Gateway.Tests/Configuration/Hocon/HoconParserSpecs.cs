using System.Globalization;
using ClusterActors.Core.Configuration.Hocon;
using FsCheck.Xunit;

namespace ClusterActors.Gateway.Tests.Configuration.Hocon;

public class HoconParserSpecs
{
    private static HoconSection Parse(string text) => HoconResolver.Resolve(
        HoconParser.Parse(text, "text", HoconContext.None),
        name => name switch { "SET" => "from outside", "EMPTY" => string.Empty, _ => null });

    private static string? Value(string text, params string[] path) => Parse(text).Find(path)?.Display;

    public class Values
    {
        [Theory]
        [InlineData("a = 1", "1")]
        [InlineData("a: 1", "1")]
        [InlineData("a=1", "1")]
        [InlineData("a = 1 # comment", "1")]
        [InlineData("a = 1 // comment", "1")]
        [InlineData("a = 10 s  ", "10 s")] // blanks inside stay, blanks after go
        [InlineData("a = \"x # y\"", "x # y")]
        [InlineData("a = \"\\\"\\\\\\n\\u0041\"", "\"\\\nA")]
        [InlineData("a = \"\"\"as \"it\" \\ stands\"\"\"", "as \"it\" \\ stands")]
        [InlineData("a = \"\"", "\"\"")]
        [InlineData("a = b\"c\" d", "bc d")] // pieces are joined
        [InlineData("a = 127.0.0.1:9292", "127.0.0.1:9292")]
        [InlineData("a = one\na = two", "two")]
        [InlineData("a = [1, 2]", "[1, 2]")]
        [InlineData("a = [\n  1 # one\n  2\n]", "[1, 2]")]
        [InlineData("a = [1, 2,]", "[1, 2]")]
        [InlineData("a = []", "[]")]
        [InlineData("a = [1]\na += 2", "[1, 2]")]
        [InlineData("a += 1", "[1]")]
        [InlineData("a = 1\na += 2", "[1, 2]")] // one alone is a list of one
        [InlineData("a = null\na += 2", "[2]")]
        [InlineData("a = [1] [2, 3]", "[1, 2, 3]")]
        [InlineData("a = [[1], { b = 1 }]", "[[1], { ... }]")]
        [InlineData("a = [1 2]", "[1 2]")] // blanks part no elements
        [InlineData("a = null", "null")]
        [InlineData("a = \"null\"", "null")]
        [InlineData("a = null and void", "null and void")]
        [InlineData("a = \"\"\"one\ntwo\"\"\"\"", "one\ntwo\"")] // the last three quotes end it
        [InlineData("a\u200B = 1\u00A0", "1")] // blanks that are not seen, as web pages have them
        [InlineData("{ a = 1 }", "1")]
        [InlineData("{ \"a\": 1, \"b\": 2 }", "1")] // JSON
        [InlineData("\uFEFFa = 1\n", "1")]
        public void Scalars_and_lists_are_parsed(string text, string value) => Assert.Equal(value, Value(text, "a"));

        [Theory]
        [InlineData("a.b = 1")]
        [InlineData("a { b = 1 }")]
        [InlineData("a = { b = 1 }")]
        [InlineData("a { c = 2 }, a { b = 1 }")]
        [InlineData("a {\n c = 2\n}\na.b = 1\na.d = 3")]
        [InlineData("a = 5\na { b = 1 }")]
        [InlineData("\"a\".\"b\" = 1")]
        [InlineData("a . b = 1")]
        [InlineData("a = { c = 2 } { b = 1 }")]
        [InlineData("a = { b = 1 }\na = ${a} { c = 2 }")]
        [InlineData("base = { b = 1, c = 2 }\na = ${base} { c = 3 }")]
        public void Sections_with_the_same_name_are_merged(string text) => Assert.Equal("1", Value(text, "a", "b"));

        [Fact]
        public void A_value_records_its_source_line() =>
            Assert.Equal("text line 4", Parse("# one\na {\n  x = 1\n  b = 2\n}").Find(["a", "b"])!.Origin.ToString());

        [Fact]
        public void A_dot_in_a_quoted_key_creates_no_section() => Assert.Equal("1", Value("\"a.b\" = 1", "a.b"));

        [Fact]
        public void Spaces_inside_a_key_are_preserved() => Assert.Equal("1", Value("a \"b\" c = 1", "a b c"));

        [Theory]
        [InlineData("a { b = 1 }\na = null\na { c = 2 }")]
        [InlineData("a { b = 1 }\na = null, a.c = 2")]
        public void A_section_cleared_with_null_is_not_merged_with_a_later_one(string text) =>
            Assert.Equal(["c"], ((HoconSection)Parse(text).Find(["a"])!).Members.Keys);
    }

    public class Substitutions
    {
        [Theory]
        [InlineData("a = ${SET}", "from outside")]
        [InlineData("a = ${?SET}", "from outside")]
        [InlineData("a = x\na = ${?SET}", "from outside")]
        [InlineData("a = x\na = ${?UNSET}", "x")] // what stands above stays
        [InlineData("a = x\na = ${?EMPTY}", "x")] // compose files pass empty variables on
        [InlineData("a = x\na = ${?UNSET}${?EMPTY}", "x")]
        [InlineData("a = [1, ${?UNSET}, ${?SET}]", "[1, from outside]")]
        [InlineData("a = \"is \"${SET}\", \"${?UNSET}really", "is from outside, really")]
        [InlineData("a = ${b}\nb = 1", "1")] // what is configured below
        [InlineData("b = 1\na = ${b}\nb = 2", "2")] // the last value, wherever it stands
        [InlineData("b = [1]\na = ${b}", "[1]")]
        [InlineData("b = [1]\na = ${b} ${b} [2]", "[1, 1, 2]")]
        [InlineData("b.c = 2\na = ${b.c}", "2")]
        [InlineData("b.\"c.d\" = 2\na = ${b.\"c.d\"}", "2")]
        [InlineData("b { c = 1, d = ${b.c} }\na = ${b.d}\nb.c = 3", "3")] // a section may refer to itself
        [InlineData("a = [1]\na = ${a} [2]\na = ${a} [3]", "[1, 2, 3]")] // its own name: what that had before
        [InlineData("a = x\na = ${a}y", "xy")]
        [InlineData("a = ${?a}y", "y")]
        [InlineData("a = 1\na = [${a}, 2]", "[1, 2]")]
        [InlineData("a = 1\na = ${b}\nb = ${a}", "1")] // in a circle too
        [InlineData("a = ${NOWHERE}\na = 1", "1")] // what is replaced is never looked for
        [InlineData("SET = null\na = x\na = ${SET}", "null")] // and null hides the environment
        [InlineData("a = \"${SET}\"", "${SET}")] // quoted text is as it stands
        public void A_substitution_resolves_to_the_last_value_or_an_environment_variable(string text, string value) => Assert.Equal(value, Value(text, "a"));

        [Fact]
        public void An_unresolved_optional_substitution_leaves_the_key_unset() => Assert.Null(Value("a = ${?UNSET}", "a"));

        [Theory]
        [InlineData("worker-1\r", "worker-1")] // a file of variables that was saved on Windows
        [InlineData("\"worker-1\"", "worker-1")] // Docker keeps the quotes of such a file
        [InlineData("null", "null")]
        public void Quotes_and_carriage_returns_are_stripped_from_an_environment_variable(string variable, string value)
        {
            var written = HoconParser.Parse("a = ${X}", "text", HoconContext.None);

            Assert.Equal(new HoconScalar(value, new HoconOrigin("text", 1)), HoconResolver.Resolve(written, _ => variable).Find(["a"]));
        }

        [Theory]
        [InlineData("a0 = xxxxxxxxxx", "a{0} = ${{a{1}}}${{a{1}}}")] // text
        [InlineData("a0 = [x]", "a{0} = ${{a{1}}} ${{a{1}}}")] // lists
        [InlineData("a0 = [x]", "a{0} = [${{a{1}}}, ${{a{1}}}]")] // lists of lists
        [InlineData("a0 {{ x = 1 }}", "a{0} {{ x = ${{a{1}}}, y = ${{a{1}}} }}")] // sections
        [Trait("Category", "Slow")]
        [Trait("Category", "Gate")]
        public void Exponentially_growing_substitutions_are_refused_before_they_exhaust_memory(string first, string next)
        {
            var lines = Enumerable.Range(1, 40).Select(line => string.Format(CultureInfo.InvariantCulture, next, line, line - 1));
            var before = GC.GetAllocatedBytesForCurrentThread();

            var mistake = Assert.Throws<HoconSyntaxException>(() => Parse(string.Join('\n', lines.Prepend(first.Replace("{{", "{", StringComparison.Ordinal).Replace("}}", "}", StringComparison.Ordinal)))));

            Assert.Equal("substitutions expand the configuration to more than 1048576 values and characters; check for one that repeats itself", mistake.Message);
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 500_000_000);
        }
    }

    public class Mistakes
    {
        [Theory]
        [InlineData("a = 1\nb {\n c = 1", 2, "the '{' opened here is never closed")]
        [InlineData("a = 1\n}\nb = 2", 2, "'}' cannot start a name")]
        [InlineData("{ a = 1 }\nb = 2", 2, "unexpected 'b' after the end of the configuration")]
        [InlineData("a = [1,\n2\n", 1, "the '[' opened here is never closed")]
        [InlineData("a = [1\nb = 2 }", 2, "a value with '=' needs quotes")]
        [InlineData("a = \"x\nb = 1", 1, "the quote opened here is not closed on its line")]
        [InlineData("\na = \"\"\"x\nb", 2, "the \"\"\" opened here is never closed")]
        [InlineData("a", 1, "expected '=', ':' or '{' after a")]
        [InlineData("= 3", 1, "'=' cannot start a name")]
        [InlineData("a. = 3", 1, "'=' cannot start a name")]
        [InlineData("a 1", 1, "expected '=', ':' or '{' after a 1")]
        [InlineData("a \uFF1D 1", 1, "expected '=', ':' or '{' after a \uFF1D 1; \uFF1D is a full-width character from a Chinese or Japanese keyboard; use the ASCII character")]
        [InlineData("a = [1,,2]", 1, "expected a value; write \"\" for an empty one")]
        [InlineData("a = [1] [2] x", 1, "'x' does not belong here, expected a comma or the end of the line")]
        [InlineData("a = \u201Cx\u201D", 1, "\u201C is a typographic quote from a word processor or a web page; write \"")]
        [InlineData("a { b = 1 }\na += 2", 2, "'+=' appends to a list, but the current value is a section")]
        [InlineData("b = 1\na = ${a}", 2, "a refers to itself")]
        [InlineData("a = ${b}\nb = ${a}", 2, "a refers to itself")]
        [InlineData("a = [${a}]", 1, "a refers to itself")]
        [InlineData("a = 1\na { b = ${a} }", 2, "substitutions nest more than 200 levels deep; check for one that contains itself")]
        [InlineData("include \"x\"", 1, "include is not allowed here")]
        [InlineData("include file(\"x\"", 1, "'file(' is not closed")]
        [InlineData("include url(\"http://127.0.0.1/x\")", 1, "only files can be included; use include \"name\", include file(\"name\") or include required(\"name\")")]
        [InlineData("a =\n\nb = 1", 3, "a value with '=' needs quotes")]
        [InlineData("a = # nothing\n", 2, "expected a value; write \"\" for an empty one")]
        [InlineData("a { b = }", 1, "expected a value; write \"\" for an empty one")]
        [InlineData("a = 1]", 1, "a value with ']' needs quotes")]
        [InlineData("a = http://x", 1, "a value with '//' needs quotes")]
        [InlineData("a = [1] 2", 1, "'2' does not belong here, expected a comma or the end of the line")]
        [InlineData("a { b = 1 } c = 2", 1, "'c' does not belong here, expected a comma or the end of the line")]
        [InlineData("a = ${NOWHERE}", 1, "NOWHERE is neither configured nor an environment variable")]
        [InlineData("a = ${NOWHERE", 1, "'${' is not closed by '}' on its line")]
        [InlineData("b = [1]\na = x${b}", 2, "a list or a section cannot be joined with text")]
        [InlineData("a = \"\\q\"", 1, "\\q is not an escape; write \\\\ for a backslash")]
        [InlineData("a = \"\\u00g0\"", 1, "\\u needs four hexadecimal digits")]
        public void Syntax_errors_are_reported_with_their_line(string text, int line, string message)
        {
            var mistake = Assert.Throws<HoconSyntaxException>(() => Parse(text));

            Assert.Equal((message, line), (mistake.Message, mistake.Origin.Line));
        }

        [Fact]
        public void Very_deep_nesting_is_an_error_and_does_not_overflow_the_stack() =>
            Assert.Throws<HoconSyntaxException>(() => Parse(string.Concat(Enumerable.Repeat("a{", 100_000))));

        [Theory]
        [InlineData("file(")]
        [InlineData("required(")]
        public void A_very_deep_include_is_an_error_and_does_not_overflow_the_stack(string form) => Assert.Equal(
            "the parentheses after include nest deeper than 32 levels",
            Assert.Throws<HoconSyntaxException>(() => Parse("include " + string.Concat(Enumerable.Repeat(form, 1_000_000)))).Message);

        [Fact]
        [Trait("Category", "Slow")]
        public void A_large_section_can_extend_itself_many_times()
        {
            var values = string.Join(',', Enumerable.Range(0, 1000).Select(number => $"v{number} = 1"));
            var extensions = string.Concat(Enumerable.Repeat("\na = ${a} { c = 2 }", 50));

            Assert.Equal("1", Value($"a.b {{ {values} }}{extensions}", "a", "b", "v999"));
        }

        [Theory]
        [InlineData("a { b = ${a} }", 2)]
        [InlineData("a { b = ${a} }", 1000)]
        [InlineData("a { b { c = ${a} } }", 1000)]
        [Trait("Category", "Slow")]
        [Trait("Category", "Gate")]
        public async Task A_section_that_contains_itself_several_times_is_refused(string line, int count)
        {
            var parsing = Task.Run(() => Parse(string.Join('\n', Enumerable.Repeat(line, count))));

            var mistake = await Assert.ThrowsAsync<HoconSyntaxException>(() => parsing.WaitAsync(Eventually.Limit));

            Assert.EndsWith("check for one that repeats itself", mistake.Message, StringComparison.Ordinal);
        }
    }

    [Property(MaxTest = 500)]
    public void Any_text_is_read_or_refused_and_never_hangs(string? text) => ReadOrRefuse(text ?? string.Empty);

    [Property(MaxTest = 500)]
    public void Any_sequence_of_HOCON_syntax_characters_is_parsed_or_refused(byte[] choices)
    {
        const string signs = "{}[]=,:\"\\\n $?#/.+a1";
        ReadOrRefuse(string.Concat(choices.Select(choice => signs[choice % signs.Length])));
    }

    private static void ReadOrRefuse(string text)
    {
        try
        {
            Assert.NotNull(Parse(text));
        }
        catch (HoconSyntaxException mistake)
        {
            Assert.NotEmpty(mistake.Message);
        }
    }
}
