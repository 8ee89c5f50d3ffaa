using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using ClusterActors.Protocol;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Keeps the whole numbers that JavaScript would round from reaching a page.</summary>
/// <remarks>The hub checks them and not the room, because .NET readers of the same view get them exactly.</remarks>
internal static class ExactNumbers
{
    /// <summary>The check does not block, so the stream of a watch stays one.</summary>
    private sealed class CheckedWatch(IAsyncEnumerable<RoomChange> changes) : IAsyncEnumerable<RoomChange>, IRoomStream
    {
        public void ResumeInline() => (changes as IRoomStream)?.ResumeInline();

        public IAsyncEnumerator<RoomChange> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
            ReadAsync(changes, cancellationToken).GetAsyncEnumerator(cancellationToken);
    }

    public const string Remedy = "JavaScript rounds whole numbers from 2^53. Declare the member as a string, or with "
        + "[JsonNumberHandling(JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString)].";

    private const long MaxSafeInteger = (1L << 53) - 1;
    private const int DigitsOfMax = 16;

    /// <summary>Whether a number is in the range in which JavaScript has every whole number.</summary>
    public static bool IsSafe(JsonElement number) => number.TryGetDouble(out var value) && Math.Abs(value) <= MaxSafeInteger;

    /// <summary>Parses a reply or an entry.</summary>
    /// <exception cref="RoomException">A page would round one of its whole numbers.</exception>
    public static JsonElement Parse(byte[] json)
    {
        var value = JsonElement.Parse(json, RawJson.Deep);
        if (MayHaveUnsafeNumber(json))
            Check(value, "$");
        return value;
    }

    /// <summary>Returns a watch that is refused at the first change with such a number.</summary>
    public static IAsyncEnumerable<RoomChange> Checked(IAsyncEnumerable<RoomChange> changes) => new CheckedWatch(changes);

    private static async IAsyncEnumerable<RoomChange> ReadAsync(IAsyncEnumerable<RoomChange> changes, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var change in changes.WithCancellation(cancellation).ConfigureAwait(false))
        {
            if (MayHaveUnsafeNumber(change.Utf8))
                CheckPatch(change.Utf8);
            yield return change;
        }
    }

    /// <summary>Looks for a long run of digits that begins neither a fraction nor a string. It runs for each watcher, so it skips most bytes.</summary>
    private static bool MayHaveUnsafeNumber(ReadOnlySpan<byte> json)
    {
        for (var index = DigitsOfMax - 1; index < json.Length; index += DigitsOfMax)
        {
            if (!char.IsAsciiDigit((char)json[index]))
                continue;
            var start = json[..index].LastIndexOfAnyExceptInRange((byte)'0', (byte)'9') + 1;
            var length = json[start..].IndexOfAnyExceptInRange((byte)'0', (byte)'9') is >= 0 and var end ? end : json.Length - start;
            var isLarge = length > DigitsOfMax || (length == DigitsOfMax && json[start] == '9');
            if (isLarge && (start == 0 || (char)json[start - 1] is not ('.' or '"')))
                return true;
            index = start + length;
        }

        return false;
    }

    private static void CheckPatch(ReadOnlySpan<byte> patch)
    {
        foreach (var operation in JsonElement.Parse(patch, RawJson.Deep).EnumerateArray())
        {
            if (operation.TryGetProperty("value", out var value))
                Check(value, $"${operation.GetProperty("path").GetString()!.Replace('/', '.')}");
        }
    }

    private static void Check(JsonElement value, string root)
    {
        if (FindRounded(value) is not var (path, number))
            return;
        var place = Wording.WithoutControls(Wording.Shortened(root + path, 200));
        throw RoomHub.Refusal($"The server cannot send the number {Wording.Shortened(number, 60)} at {place}. {Remedy}", InvalidInput.Range);
    }

    private static (string Path, string Number)? FindRounded(JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.Object)
        {
            foreach (var member in value.EnumerateObject())
            {
                if (FindRounded(member.Value) is var (path, number))
                    return ($".{member.Name}{path}", number);
            }
        }
        else if (value.ValueKind == JsonValueKind.Array)
        {
            foreach (var (index, item) in value.EnumerateArray().Index())
            {
                if (FindRounded(item) is var (path, number))
                    return ($"[{index}]{path}", number);
            }
        }

        return value.ValueKind == JsonValueKind.Number && !IsSafe(value) && !IsFloatingPoint(value.GetRawText()) ? ("", value.GetRawText()) : null;
    }

    // A large double has an exponent, or exactly the digits that JavaScript shows for it.
    private static bool IsFloatingPoint(string number) => number.AsSpan().ContainsAny('e', 'E')
        || double.Parse(number, CultureInfo.InvariantCulture).ToString(CultureInfo.InvariantCulture) == number;
}
