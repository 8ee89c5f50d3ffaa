using System.Text;

namespace ClusterActors.Protocol;

/// <summary>
/// Sanitizes untrusted text for logs, tables and messages. The result is one line without hidden characters or terminal
/// escapes, and cannot be mistaken for this program's own output.
/// </summary>
internal static class Wording
{
    /// <summary>The number of characters to show of a message from another server.</summary>
    public const int SentenceCharacters = 300;

    private const int QuotedCharacters = 40;

    /// <summary>Quotes at most 40 characters, so that a peer cannot inject line breaks or control characters into logs.</summary>
    public static string Quote(ReadOnlySpan<byte> bytes)
    {
        // A character has at most four bytes, so later bytes are never shown.
        var shown = bytes[..Math.Min(bytes.Length, (QuotedCharacters + 1) * 4)];
        return Quote(Encoding.UTF8.GetString(shown));
    }

    /// <inheritdoc cref="Quote(ReadOnlySpan{byte})"/>
    public static string Quote(string text) => Quote(text, QuotedCharacters);

    /// <summary>Wraps text in single quotes, or in double quotes if it contains single ones, so it cannot close them.</summary>
    /// <param name="text">The untrusted text.</param>
    /// <param name="most">The number of characters to show. Longer text is truncated and ends in <c>...</c></param>
    public static string Quote(string text, int most)
    {
        var plain = WithoutControls(Shortened(text, most));
        return plain.Contains('\'', StringComparison.Ordinal) ? $"\"{plain.Replace('"', '\'')}\"" : $"'{plain}'";
    }

    /// <summary>Quotes a name once, unless it is as simple as <c>worker-1</c> or <c>ann@ops-1 (10.0.0.7)</c>.</summary>
    public static string Name(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var name = text.AsSpan();
        if (name.EndsWith(")") && name.IndexOf(" (") is > 0 and var place && IsWord(name[(place + 2)..^1]))
            name = name[..place];
        return IsWord(name) || IsQuoted(text) ? text : Quote(text, SentenceCharacters);
    }

    /// <summary>Replaces controls, line breaks, bidi marks, zero-width characters and lone surrogates with <c>?</c>.</summary>
    public static string WithoutControls(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (text.AsSpan().IndexOfAnyExceptInRange(' ', '~') < 0)
            return text;
        var plain = new StringBuilder(text.Length);
        for (var i = 0; i < text.Length; i++)
        {
            if (!Rune.TryGetRuneAt(text, i, out var rune) || IsHidden(rune.Value))
                plain.Append('?');
            else
                plain.Append(text, i, rune.Utf16SequenceLength);
            i += rune.Utf16SequenceLength > 1 ? 1 : 0;
        }

        return plain.ToString();
    }

    /// <summary>Truncates text that is longer than <paramref name="most"/> characters and appends <c>...</c></summary>
    public static string Shortened(string text, int most)
    {
        ArgumentNullException.ThrowIfNull(text);
        return text.Length <= most ? text : $"{Cut(text, most)}...";
    }

    /// <summary>Returns text without controls and with at most <paramref name="most"/> characters, including the <c>...</c> of a cut.</summary>
    internal static string Fitted(string text, int most) => WithoutControls(text) is var plain && plain.Length <= most ? plain : Shortened(plain, most - 3);

    /// <summary>Returns at most <paramref name="most"/> characters, and does not split a surrogate pair.</summary>
    internal static string Cut(string text, int most) => text.Length <= most ? text : text[..(char.IsHighSurrogate(text[most - 1]) ? most - 1 : most)];

    private static bool IsQuoted(string text) =>
        text.Length > 1 && text[0] is '\'' or '"' && text.IndexOf(text[0], 1) == text.Length - 1 && WithoutControls(text) == text;

    private static bool IsWord(ReadOnlySpan<char> text)
    {
        foreach (var rune in text.EnumerateRunes())
        {
            if (IsHidden(rune.Value) || !(Rune.IsLetterOrDigit(rune) || "._:-@+/[]%?,".Contains(rune.ToString(), StringComparison.Ordinal)))
                return false;
        }

        return !text.IsEmpty;
    }

    // Unicode controls, line and paragraph separators, and "default ignorable" characters except emoji variation selectors.
    private static bool IsHidden(int character) => character switch
    {
        < 0x20 => true,
        < 0x7F => false,
        < 0xA0 or 0xAD or 0x34F or 0x61C or 0x115F or 0x1160 or 0x17B4 or 0x17B5 => true,
        >= 0x180B and <= 0x180F or >= 0x200B and <= 0x200F or >= 0x2028 and <= 0x202E or >= 0x2060 and <= 0x206F => true,
        0x3164 or 0xFEFF or 0xFFA0 or >= 0xFFF0 and <= 0xFFFB => true,
        >= 0x1BCA0 and <= 0x1BCA3 or >= 0x1D173 and <= 0x1D17A or >= 0xE0000 and <= 0xE0FFF => true,
        _ => false,
    };
}
