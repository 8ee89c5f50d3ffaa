using System.Globalization;
using System.Text;

namespace ClusterActors.Core.Configuration.Hocon;

/// <summary>A position in HOCON text. Scans whitespace, comments and strings, and tracks the line for error messages.</summary>
internal sealed class HoconCursor(string text, HoconOrigin begin)
{
    private const string TripleQuote = "\"\"\"";
    private const string OwnCharacters = "$\"{}[]:=,+#`^?!@*&\\.";
    private int _index;
    private int _line = begin.Line;

    public bool AtEnd => _index >= text.Length;

    /// <summary>The current character, or NUL at the end.</summary>
    public char Current => AtEnd ? '\0' : text[_index];

    public HoconOrigin Here => new(begin.Source, _line);

    public bool AtComment => Current == '#' || StartsWith("//");

    /// <summary>
    /// Whether the current character is whitespace other than LF, including zero-width spaces pasted from web pages, and the
    /// Ctrl+Z with which the Windows command <c>copy</c> ends a file.
    /// </summary>
    public bool AtBlank => !AtEnd && Current != '\n' && IsBlank(Current);

    private bool AtName => !AtEnd && !IsBlank(Current) && !OwnCharacters.Contains(Current, StringComparison.Ordinal) && !AtComment;

    public static bool IsBlank(char character) => char.IsWhiteSpace(character) || character is '\uFEFF' or '\u200B' or '\u2060' or '\u001A';

    public bool StartsWith(string expected) => string.CompareOrdinal(text, _index, expected, 0, expected.Length) == 0;

    public HoconSyntaxException Error(string message) => new(Here, message);

    /// <summary>Consumes the current character.</summary>
    /// <exception cref="HoconSyntaxException">The character comes from another encoding. Comments are not checked.</exception>
    public char Read()
    {
        var taken = text[_index];
        if (taken is '\0' or '\uFFFD')
        {
            throw Error("the text is not valid UTF-8; save the file as UTF-8");
        }

        _index++;
        if (taken == '\n')
        {
            _line++;
        }

        return taken;
    }

    public bool TryTake(string expected)
    {
        if (!StartsWith(expected))
        {
            return false;
        }

        _index += expected.Length;
        return true;
    }

    /// <summary>
    /// Consumes a word if <paramref name="follows"/> can parse what comes next. Otherwise restores the position.
    /// </summary>
    public bool TryTake(string word, Func<bool> follows)
    {
        var (index, line) = (_index, _line);
        if (TryTake(word) && follows())
        {
            return true;
        }

        (_index, _line) = (index, line);
        return false;
    }

    /// <summary>Skips blanks and a comment up to the end of the line, not past it.</summary>
    public void SkipBlanks()
    {
        while (AtBlank)
        {
            Read();
        }

        if (AtComment)
        {
            var end = text.IndexOf('\n', _index);
            _index = end < 0 ? text.Length : end;
        }
    }

    /// <summary>Skips whitespace, comments and line breaks. Returns whether it passed a line break.</summary>
    public bool SkipLines()
    {
        var ended = false;
        SkipBlanks();
        while (Current == '\n' && !AtEnd)
        {
            Read();
            ended = true;
            SkipBlanks();
        }

        return ended;
    }

    /// <summary>Reads a single-line quoted string with JSON escapes, or a verbatim triple-quoted string.</summary>
    public string TakeQuoted()
    {
        var opened = Here;
        var result = new StringBuilder();
        if (TryTake(TripleQuote))
        {
            while (!TryTake(TripleQuote))
            {
                result.Append(AtEnd ? throw new HoconSyntaxException(opened, "the \"\"\" opened here is never closed") : Read());
            }

            // The last three quotes close the string. Any quotes before them are part of it.
            while (TryTake("\""))
            {
                result.Append('"');
            }

            return result.ToString();
        }

        Read();
        while (Current != '"')
        {
            if (AtEnd || Current == '\n')
            {
                throw new HoconSyntaxException(opened, "the quote opened here is not closed on its line");
            }

            var taken = Read();
            result.Append(taken == '\\' ? TakeEscape() : taken);
        }

        Read();
        return result.ToString();
    }

    /// <summary>Reads a name, parts of which may be quoted. Leading and trailing whitespace is dropped.</summary>
    public string TakeName()
    {
        var name = new StringBuilder();
        var end = 0;
        SkipBlanks();
        var isQuoted = false;
        while (AtName || AtBlank || Current == '"')
        {
            if (Current == '"')
            {
                name.Append(TakeQuoted());
                isQuoted = true;
                end = name.Length;
                continue;
            }

            var isBlank = AtBlank;
            name.Append(Read());
            end = isBlank ? end : name.Length;
        }

        return end > 0 || isQuoted ? name.ToString(0, end) : throw Error(AtEnd ? "expected a name" : $"'{Current}' cannot start a name");
    }

    private char TakeEscape()
    {
        if (AtEnd)
        {
            throw Error("the text ends after a backslash");
        }

        var escaped = Read();
        return escaped switch
        {
            '"' or '\\' or '/' => escaped,
            'b' => '\b',
            'f' => '\f',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'u' => TakeUnicode(),
            _ => throw Error($"\\{escaped} is not an escape; write \\\\ for a backslash"),
        };
    }

    private char TakeUnicode()
    {
        if (_index + 4 <= text.Length
            && ushort.TryParse(text.AsSpan(_index, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code))
        {
            _index += 4;
            return (char)code;
        }

        throw Error("\\u needs four hexadecimal digits");
    }
}
