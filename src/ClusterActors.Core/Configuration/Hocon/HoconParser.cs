using System.Collections.Immutable;
using System.Text;

namespace ClusterActors.Core.Configuration.Hocon;

/// <summary>The context in which a text is parsed.</summary>
/// <param name="Within">The path of the section that includes the text; empty for the main file.</param>
/// <param name="Include">Reads an included file, given its name, its <see cref="Within"/> and the location of the
/// include.</param>
/// <param name="ReferencedRoots">Collects the first path segment of every substitution.</param>
internal sealed record HoconContext(
    ImmutableArray<string> Within, Func<string, ImmutableArray<string>, HoconOrigin, HoconSection> Include, ISet<string> ReferencedRoots)
{
    /// <summary>An empty context, which rejects includes.</summary>
    public static HoconContext None =>
        new([], (_, _, origin) => throw new HoconSyntaxException(origin, "include is not allowed here"), new HashSet<string>(StringComparer.Ordinal));
}

/// <summary>A strict HOCON parser that reports the line of each error.</summary>
/// <remarks>
/// Akka's parser, the only available library, is not used for files. It silently accepts a missing brace or quote, loses the
/// previous value at <c>+=</c>, loops forever on an unclosed list and on <c>a = ${a} [2]</c>, ignores environment variables,
/// and reports no line numbers.
/// This parser differs from the HOCON specification in four ways. A colon in a value needs no quotes. An included file must
/// exist and is always relative to the including file. An empty environment variable counts as unset. A value cannot begin with a single quote.
/// </remarks>
internal sealed class HoconParser
{
    // A configuration nests a few levels deep; the bound keeps a hostile text from exhausting the stack.
    private const int MaxDepth = 32;
    private const string OnlyInQuotes = "$\"{}[]#=`^?!@*&\\";
    private const string TypographicQuotes = "\u201C\u201D\u201E\u2018\u2019\u00AB\u00BB";

    private static readonly char[] FullWidthSigns = ['\uFF1D', '\uFF1A', '\uFF5B'];

    private readonly HoconCursor _cursor;
    private readonly HoconContext _context;
    private int _depth;

    private HoconParser(string text, HoconOrigin begin, HoconContext context)
    {
        _cursor = new HoconCursor(text, begin);
        _context = context;
    }

    /// <summary>Reads a whole text.</summary>
    /// <param name="text">The text, whose lines end with LF.</param>
    /// <param name="source">The name of the text in error messages.</param>
    /// <param name="context">The context of the text.</param>
    /// <returns>The root section, with unresolved substitutions (see <see cref="HoconResolver"/>).</returns>
    /// <exception cref="HoconSyntaxException">The text cannot be read.</exception>
    public static HoconSection Parse(string text, string source, HoconContext context)
    {
        var parser = new HoconParser(text, new HoconOrigin(source, 1), context);
        return parser.ParseRoot(new HoconOrigin(source, 0));
    }

    /// <summary>Parses a single value, such as that of a command-line option.</summary>
    /// <exception cref="HoconSyntaxException">The text is not exactly one value.</exception>
    public static HoconNode ParseValue(string text, HoconOrigin origin)
    {
        var parser = new HoconParser(text, origin, HoconContext.None);
        var value = parser.ParseValue([], inList: false);
        parser._cursor.SkipLines();
        return parser._cursor.AtEnd ? value with { Origin = origin } : throw parser._cursor.Error("expected a single value");
    }

    /// <summary>Splits a path at the dots that are outside quotes.</summary>
    public static ImmutableArray<string> SplitPath(string text)
    {
        var names = ImmutableArray.CreateBuilder<string>();
        var name = new StringBuilder();
        var isQuoted = false;
        foreach (var character in text)
        {
            if (character == '"')
            {
                isQuoted = !isQuoted;
            }
            else if (character == '.' && !isQuoted)
            {
                names.Add(name.ToString().Trim());
                name.Clear();
            }
            else
            {
                name.Append(character);
            }
        }

        names.Add(name.ToString().Trim());
        return names.ToImmutable();
    }

    private HoconSection ParseRoot(HoconOrigin origin)
    {
        _cursor.SkipLines();
        var opened = _cursor.Here;
        var root = ParseMembers(_context.Within, origin, _cursor.TryTake("{") ? opened : null);
        _cursor.SkipLines();
        return _cursor.AtEnd ? root : throw _cursor.Error($"unexpected '{_cursor.Current}' after the end of the configuration");
    }

    /// <summary>Parses members through the closing brace, or to the end of a text without outer braces.</summary>
    private HoconSection ParseMembers(ImmutableArray<string> path, HoconOrigin origin, HoconOrigin? opened)
    {
        var section = HoconSection.Empty(origin);
        _cursor.SkipLines();
        while (!_cursor.AtEnd)
        {
            if (_cursor.Current == '}' && opened is not null)
            {
                _cursor.Read();
                return section;
            }

            section = ParseMember(section, path);
            ParseSeparator('}');
        }

        return opened is { } unclosed ? throw new HoconSyntaxException(unclosed, "the '{' opened here is never closed") : section;
    }

    private void ParseSeparator(char closing)
    {
        var isSeparated = _cursor.SkipLines();
        if (_cursor.TryTake(","))
        {
            _cursor.SkipLines();
        }
        else if (!isSeparated && !_cursor.AtEnd && _cursor.Current != closing)
        {
            throw Misplaced(closing == ']' ? "a comma or ']'" : "a comma or the end of the line");
        }
    }

    private HoconSection ParseMember(HoconSection section, ImmutableArray<string> path)
    {
        var origin = _cursor.Here;
        string? file = null;
        if (_cursor.TryTake("include", () => (file = ParseFileName(depth: 0)) is not null))
        {
            return section.Under(_context.Include(file!, path, origin));
        }

        var names = ImmutableArray.CreateBuilder<string>();
        do
        {
            names.Add(_cursor.TakeName());
        }
        while (_cursor.TryTake("."));

        _cursor.SkipBlanks();
        var full = path.AddRange(names);
        if (full.Length > MaxDepth)
        {
            throw TooDeep();
        }

        if (_cursor.TryTake("+="))
        {
            return section.With(names.ToArray(), new HoconAppend(ParseValue(full, inList: false), origin));
        }

        if (_cursor.TryTake("=") || _cursor.TryTake(":"))
        {
            _cursor.SkipLines();
        }
        else if (_cursor.Current != '{')
        {
            var name = string.Join('.', names);
            var wide = name.IndexOfAny(FullWidthSigns) is >= 0 and var at
                ? $"; {name[at]} is a full-width character from a Chinese or Japanese keyboard; use the ASCII character"
                : string.Empty;
            throw _cursor.Error($"expected '=', ':' or '{{' after {SettingText.Short(name)}{wide}");
        }

        return section.With(names.ToArray(), ParseValue(full, inList: false));
    }

    /// <summary>Parses the file name after <c>include</c>. Returns null if "include" is only the name of a setting.</summary>
    private string? ParseFileName(int depth)
    {
        if (depth > MaxDepth)
        {
            throw _cursor.Error($"the parentheses after include nest deeper than {MaxDepth} levels");
        }

        _cursor.SkipLines();
        if (_cursor.Current == '"')
        {
            return _cursor.TakeQuoted();
        }

        string? file = null;
        foreach (var form in (string[])["required", "file"])
        {
            if (_cursor.TryTake(form, () => TryTakeParenthesis("(") && (file = ParseFileName(depth + 1)) is not null))
            {
                return TryTakeParenthesis(")") ? file : throw _cursor.Error($"'{form}(' is not closed");
            }
        }

        return _cursor.TryTake("url", () => TryTakeParenthesis("(")) || _cursor.TryTake("classpath", () => TryTakeParenthesis("("))
            ? throw _cursor.Error("only files can be included; use include \"name\", include file(\"name\") or include required(\"name\")")
            : null;
    }

    private bool TryTakeParenthesis(string parenthesis)
    {
        _cursor.SkipLines();
        return _cursor.TryTake(parenthesis);
    }

    /// <summary>Parses a value after <c>=</c> or in a list: a concatenation of text, lists, sections and substitutions.</summary>
    private HoconNode ParseValue(ImmutableArray<string> path, bool inList)
    {
        _cursor.SkipBlanks();
        var origin = _cursor.Here;
        if (_cursor.Current == '\'')
        {
            var owner = path.IsEmpty ? "" : $" of {SettingText.Short(string.Join('.', path))}";
            throw _cursor.Error($"single quotes would be a part of the value{owner}; write double quotes");
        }

        var pieces = ImmutableArray.CreateBuilder<HoconNode>(1);
        while (!EndsValue(inList))
        {
            if (pieces is [.., HoconList or HoconSection] && !(_cursor.Current is '{' or '[' || _cursor.StartsWith("${")))
            {
                throw Misplaced(inList ? "a comma or ']'" : "a comma or the end of the line");
            }

            if (_cursor.Current == '"')
            {
                pieces.Add(new HoconScalar(_cursor.TakeQuoted(), origin));
            }
            else if (_cursor.TryTake("${"))
            {
                pieces.Add(ParseReference(origin));
            }
            else if (_cursor.Current is '{' or '[')
            {
                pieces.Add(Deeper(() => _cursor.Current == '{' ? ParseSection(path, origin) : ParseList(path)));
                _cursor.SkipBlanks();
            }
            else if (TakePlain(inList) is { Length: > 0 } plain)
            {
                pieces.Add(plain == "null" && pieces.Count == 0 && EndsValue(inList) ? new HoconNull(origin) : new HoconScalar(plain, origin));
            }
        }

        return pieces.Count switch
        {
            0 => throw new HoconSyntaxException(origin, "expected a value; write \"\" for an empty one"),
            1 => pieces[0],
            _ => new HoconJoin(pieces.ToImmutable(), origin),
        };
    }

    private HoconSection ParseSection(ImmutableArray<string> path, HoconOrigin origin)
    {
        var opened = _cursor.Here;
        _cursor.Read();
        return ParseMembers(path, origin, opened);
    }

    private HoconList ParseList(ImmutableArray<string> path)
    {
        var opened = _cursor.Here;
        _cursor.Read();
        var items = ImmutableArray.CreateBuilder<HoconNode>();
        _cursor.SkipLines();
        while (!_cursor.TryTake("]"))
        {
            if (_cursor.AtEnd)
            {
                throw new HoconSyntaxException(opened, "the '[' opened here is never closed");
            }

            items.Add(ParseValue(path, inList: true));
            ParseSeparator(']');
        }

        return new HoconList(items.ToImmutable(), opened);
    }

    private HoconReference ParseReference(HoconOrigin origin)
    {
        var isOptional = _cursor.TryTake("?");
        var written = new StringBuilder();
        while (!_cursor.TryTake("}"))
        {
            written.Append(_cursor.Current is '\n' or '\0' ? throw _cursor.Error("'${' is not closed by '}' on its line") : _cursor.Read());
        }

        var name = written.ToString().Trim();
        var path = SplitPath(name);
        var within = _context.Within.AddRange(path);
        _context.ReferencedRoots.UnionWith([path[0], within[0]]);
        return new HoconReference(name, within.Length == path.Length ? [path] : [within, path], isOptional, origin);
    }

    private bool EndsValue(bool inList) =>
        _cursor.AtEnd || _cursor.Current is '\n' or ',' or '}' || (inList && _cursor.Current == ']') || _cursor.AtComment;

    /// <summary>Reads unquoted text. Keeps inner whitespace and drops whitespace at the end of the value.</summary>
    private string TakePlain(bool inList)
    {
        if (TypographicQuotes.Contains(_cursor.Current, StringComparison.Ordinal))
        {
            throw _cursor.Error($"{_cursor.Current} is a typographic quote from a word processor or a web page; write \"");
        }

        var plain = new StringBuilder();
        var isBlank = true;
        while (!EndsValue(inList) && _cursor.Current != '"' && !_cursor.StartsWith("${") && !(isBlank && _cursor.Current is '{' or '['))
        {
            if (OnlyInQuotes.Contains(_cursor.Current, StringComparison.Ordinal))
            {
                throw _cursor.Error($"a value with '{_cursor.Current}' needs quotes");
            }

            isBlank &= _cursor.AtBlank;
            plain.Append(_cursor.Read());
        }

        // In HOCON this starts a comment, which would silently truncate a URL.
        if (_cursor.StartsWith("//") && !isBlank && !HoconCursor.IsBlank(plain[^1]))
        {
            throw _cursor.Error("a value with '//' needs quotes");
        }

        while (EndsValue(inList) && plain.Length > 0 && HoconCursor.IsBlank(plain[^1]))
        {
            plain.Length--;
        }

        return plain.ToString();
    }

    private HoconNode Deeper(Func<HoconNode> parse)
    {
        if (++_depth > MaxDepth)
        {
            throw TooDeep();
        }

        var value = parse();
        _depth--;
        return value;
    }

    private HoconSyntaxException TooDeep() => _cursor.Error($"sections nest deeper than {MaxDepth} levels");

    private HoconSyntaxException Misplaced(string expected) => _cursor.Error($"'{_cursor.Current}' does not belong here, expected {expected}");
}

/// <summary>The text cannot be read; the message says what was expected at <paramref name="origin"/>.</summary>
internal sealed class HoconSyntaxException(HoconOrigin origin, string message) : Exception(message)
{
    public HoconOrigin Origin { get; } = origin;
}
