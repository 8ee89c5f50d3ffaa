using System.Buffers;
using System.Text.RegularExpressions;
using ClusterActors.Protocol;

namespace ClusterActors.Core.Certificates;

/// <summary>One block of a PEM file (RFC 7468). Unlike .NET's reader, this one reports damaged blocks and their lines.</summary>
/// <param name="Label">What the block holds, such as <c>CERTIFICATE</c>.</param>
/// <param name="Line">The line on which the block begins, counted from 1.</param>
internal sealed partial record PemBlock(string Label, int Line)
{
    /// <summary>The text with which a block begins.</summary>
    public const string Begin = "-----BEGIN ";

    private const string Dashes = "-----";

    // OpenSSL writes this header into keys that are encrypted in the format before PKCS #8 (RFC 1421).
    private const string OldEncryption = "Proc-Type: 4,ENCRYPTED";

    private static readonly SearchValues<char> Base64 =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/= \t\n");

    /// <summary>The decoded content; empty if there is a <see cref="Problem"/>.</summary>
    public byte[] Content { get; private init; } = [];

    /// <summary>Why the block cannot be decoded, beginning with the line; <see langword="null"/> if it can.</summary>
    public string? Problem { get; private init; }

    /// <summary>Whether the block has only its END line, so that other programs take it for a comment.</summary>
    public bool IsBeginLineMissing { get; private init; }

    /// <summary>Whether other text touches the BEGIN line, as a comment sign does.</summary>
    public bool HasPrefix { get; private init; }

    /// <summary>Finds all blocks of a text, including the damaged ones.</summary>
    /// <param name="text">A text from <see cref="EncodedText.Read"/>.</param>
    public static IReadOnlyList<PemBlock> ReadAll(string text)
    {
        var blocks = new List<PemBlock>();
        var marks = Marks().Matches(text);
        var (line, counted) = (1, 0);
        for (var i = 0; i < marks.Count; i++)
        {
            var mark = marks[i];
            line += text.AsSpan(counted, mark.Index - counted).Count('\n');
            counted = mark.Index;
            var block = new PemBlock(mark.Groups["label"].Value.Trim(), line);
            if (IsEnd(mark))
            {
                blocks.Add(block.Fail(line, $"END {block.Label} has no line {Begin}{block.Label}{Dashes} before it") with { IsBeginLineMissing = true });
                continue;
            }

            var end = i + 1 < marks.Count && IsEnd(marks[i + 1]) ? marks[++i] : null;
            var before = text.AsSpan(0, mark.Index);
            blocks.Add(block.Decode(text, mark, end) with { HasPrefix = before is [.., var last] && !char.IsWhiteSpace(last) && !before.EndsWith(Dashes) });
        }

        return blocks;
    }

    /// <summary>Says what a text without any block holds instead; <see langword="null"/> if that is not known.</summary>
    public static string? ExplainAbsence(string text)
    {
        var content = text.TrimStart();
        var line = text.AsSpan(0, text.Length - content.Length).Count('\n') + 1;
        return content switch
        {
            "" => "it is empty",
            ['-' or '\u2013' or '\u2014', ..] when content.Contains("BEGIN", StringComparison.Ordinal) =>
                $"line {line}: the BEGIN line needs five plain hyphens on each side",
            _ when content.StartsWith("LS0tLS1CRUdJTi", StringComparison.Ordinal) =>
                $"line {line}: it is a PEM file in base64, as in a Kubernetes manifest; decode it with 'base64 -d'",
            _ when content.StartsWith("MI", StringComparison.Ordinal) || content.StartsWith("MFk", StringComparison.Ordinal) =>
                $"line {line}: it holds base64 without the BEGIN and END lines of a PEM file",
            _ when content.StartsWith("ssh-", StringComparison.Ordinal) || content.StartsWith("ecdsa-sha2-", StringComparison.Ordinal) =>
                $"line {line}: it holds a key for SSH, not a PEM block",
            _ when content.Replace("\0", "", StringComparison.Ordinal).Contains(Begin, StringComparison.Ordinal) =>
                $"line {line}: it is UTF-16 without a byte-order mark; save it as UTF-8",
            _ => null,
        };
    }

    private static bool IsEnd(Match mark) => mark.Groups["kind"].ValueSpan is "END";

    [GeneratedRegex(@"-----(?<kind>BEGIN|END) (?<label>[^\n-]{0,64})(?<close>-----)?")]
    private static partial Regex Marks();

    private PemBlock Decode(string text, Match begin, Match? end)
    {
        if (!begin.Groups["close"].Success)
            return Fail(Line, "the BEGIN line does not end with five hyphens");
        if (end is null)
            return Fail(Line, $"the {Label} has no line -----END {Label}-----; the file may be cut off");
        var start = begin.Index + begin.Length;
        var body = text[start..end.Index];
        if (!end.Groups["close"].Success)
            return Fail(LineAt(body.Length), "the END line does not end with five hyphens");
        if (end.Groups["label"].Value.Trim() is var label && label != Label)
            return Fail(LineAt(body.Length), $"END {label} does not match BEGIN {Label} in line {Line}");
        if (body.Contains(OldEncryption, StringComparison.Ordinal))
            return Fail(Line, "the key is encrypted in a form that is no longer in use; 'openssl pkcs8 -topk8 -in OLD -out NEW' converts it");
        if (body.AsSpan().IndexOfAnyExcept(Base64) is var wrong and >= 0)
            return Fail(LineAt(wrong), ExplainCharacter(body, wrong));
        var content = new byte[body.Length];
        return Convert.TryFromBase64String(body, content, out var length) && length > 0
            ? this with { Content = content[..length] }
            : Fail(Line, $"the {Label} is damaged: characters are missing or were added before line {LineAt(body.Length)}");

        int LineAt(int index) => Line + body.AsSpan(0, index).Count('\n');
    }

    private string ExplainCharacter(string body, int index) =>
        body.AsSpan(index) is ['\\', 'n' or 'r', ..] ? @"line breaks are written as \n, as in JSON; replace them with real line breaks"
        : EncodedText.ProblemAt(body, index)
        ?? $"the {Label} contains {(body[index] is > ' ' and <= '~' ? $"'{body[index]}'" : $"U+{(int)body[index]:X4}")}, which is not a base64 character";

    private PemBlock Fail(int line, string problem) => this with { Problem = $"line {line}: {problem}" };
}
