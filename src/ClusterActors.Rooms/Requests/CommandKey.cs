using System.Buffers;
using System.Globalization;

namespace ClusterActors.Rooms.Requests;

/// <summary>The parts of a key of the form <c>command(PAGE,NUMBER,OLDEST)</c>. All versions must agree on which keys have that form.</summary>
internal readonly ref struct CommandKey
{
    private const string Start = "command(";
    private const int MaxDigits = 16;

    private static readonly SearchValues<char> PageCharacters = SearchValues.Create("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_-");

    public ReadOnlySpan<char> Page { get; private init; }

    public long Number { get; private init; }

    public long Oldest { get; private init; }

    public static bool TryParse(ReadOnlySpan<char> key, out CommandKey command)
    {
        command = default;
        if (!key.StartsWith(Start, StringComparison.Ordinal) || !key.EndsWith(')'))
            return false;
        var text = key[Start.Length..^1];
        Span<Range> parts = stackalloc Range[3];
        if (text.Split(parts, ',') != parts.Length)
            return false;
        var page = text[parts[0]];
        if (page.Length is < 16 or > 64 || page.ContainsAnyExcept(PageCharacters))
            return false;
        if (NumberIn(text[parts[1]]) is not { } number || NumberIn(text[parts[2]]) is not { } oldest)
            return false;
        command = new CommandKey { Page = page, Number = number, Oldest = oldest };
        return true;
    }

    private static long? NumberIn(ReadOnlySpan<char> digits) =>
        digits.Length is > 0 and <= MaxDigits && !digits.ContainsAnyExceptInRange('0', '9') ? long.Parse(digits, CultureInfo.InvariantCulture) : null;
}
