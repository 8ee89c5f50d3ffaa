using System.Security.Cryptography;

namespace ClusterActors.Core.Certificates;

/// <summary>One block of a PEM file (RFC 7468).</summary>
/// <param name="Line">The line on which the block begins, counted from 1.</param>
/// <param name="Label">What the block holds, such as <c>CERTIFICATE</c>; <see langword="null"/> if it is damaged.</param>
/// <param name="Text">The block with its BEGIN and END lines.</param>
internal sealed record PemBlock(int Line, string? Label, string Text)
{
    /// <summary>The error message for a damaged block.</summary>
    public string Damage => $"line {Line}: the PEM block is damaged or cut off, or other characters touch its BEGIN or END line, as in joined files";

    /// <summary>Finds the blocks of a text, and also the damaged ones, which .NET skips silently.</summary>
    public static IEnumerable<PemBlock> ReadAll(string text)
    {
        var line = 1;
        while (text.Length > 0)
        {
            var (start, end) = PemEncoding.TryFind(text, out var found) ? (found.Location.Start.Value, found.Location.End.Value) : (text.Length, text.Length);
            var skipped = text[..start].Split(["-----BEGIN ", "-----END "], 2, StringSplitOptions.None);
            if (skipped is [var before, _])
                yield return new PemBlock(line + before.AsSpan().Count('\n'), Label: null, "");
            if (start < end)
                yield return new PemBlock(line + text.AsSpan(0, start).Count('\n'), text[found.Label], text[start..end]);
            line += text.AsSpan(0, end).Count('\n');
            text = text[end..];
        }
    }
}
