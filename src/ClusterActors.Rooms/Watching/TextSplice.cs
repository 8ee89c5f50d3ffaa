using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace ClusterActors.Rooms.Watching;

/// <summary>Replaces the middle of a text. It counts in UTF-16 units, as JavaScript does, and never divides a surrogate pair.</summary>
/// <param name="At">The length of the unchanged start.</param>
/// <param name="Remove">The length of the old middle.</param>
/// <param name="Text">The new middle.</param>
internal sealed record TextSplice(int At, int Remove, string Text)
{
    // The numbers take more space than a shorter common part saves.
    private const int MinKept = 64;

    /// <summary>Returns the difference of two JSON texts; <see langword="null"/> if most of the later one is new.</summary>
    public static TextSplice? Between(JsonSlice before, JsonSlice after)
    {
        if (!before.IsText || !after.IsText || Math.Min(before.Bytes.Length, after.Bytes.Length) < MinKept)
            return null;
        var buffer = ArrayPool<char>.Shared.Rent(before.Bytes.Length + after.Bytes.Length);
        try
        {
            return Between(Read(before, buffer), Read(after, buffer.AsSpan(before.Bytes.Length)));
        }
        catch (InvalidOperationException)
        {
            // A converter has written half of a surrogate pair.
            return null;
        }
        finally
        {
            ArrayPool<char>.Shared.Return(buffer);
        }
    }

    private static TextSplice? Between(ReadOnlySpan<char> before, ReadOnlySpan<char> after)
    {
        var start = before.CommonPrefixLength(after);
        if (start > 0 && char.IsHighSurrogate(after[start - 1]))
            start--;
        var end = CommonBytes.SuffixLength(MemoryMarshal.AsBytes(before[start..]), MemoryMarshal.AsBytes(after[start..])) / sizeof(char);
        if (end > 0 && char.IsLowSurrogate(after[^end]))
            end--;
        return start + end >= Math.Max(MinKept, after.Length / 2) ? new(start, before.Length - start - end, new string(after[start..^end])) : null;
    }

    private static ReadOnlySpan<char> Read(JsonSlice text, Span<char> buffer)
    {
        var reader = new Utf8JsonReader(text.Bytes);
        reader.Read();
        return buffer[..reader.CopyString(buffer)];
    }
}
