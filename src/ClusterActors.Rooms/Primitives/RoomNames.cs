using System.Buffers;
using System.Text;
using ClusterActors.Protocol;

namespace ClusterActors.Rooms.Primitives;

/// <summary>Checks the ids and names that rooms store and send.</summary>
internal static class RoomNames
{
    public const int MaxIdBytes = 256;

    public const int MaxNameLength = 64;

    /// <summary>The room type of schedules, which every worker with rooms has.</summary>
    public const string ScheduleType = "fleet.schedule";

    /// <summary>Whether a text is a valid name of a room type or code of a refusal.</summary>
    public static bool IsName(string name) =>
        name.Length is > 0 and <= MaxNameLength && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_');

    /// <summary>Whether a text is a valid id. Half a surrogate pair is not, because two such ids would be stored as one.</summary>
    public static bool IsId(ReadOnlySpan<char> id)
    {
        if (!id.ContainsAnyExceptInRange(' ', '~'))
            return id.Length is > 0 and <= MaxIdBytes;
        var bytes = 0;
        for (int used; !id.IsEmpty; id = id[used..])
        {
            if (Rune.DecodeFromUtf16(id, out var letter, out used) != OperationStatus.Done || Rune.IsControl(letter))
                return false;
            bytes += letter.Utf8SequenceLength;
        }

        return bytes <= MaxIdBytes;
    }

    /// <exception cref="ArgumentException">The text is not a valid id of a room.</exception>
    public static void CheckId(string id)
    {
        if (IsId(id))
            return;
        var problem = $"The room id {Describe(id)} must have 1-{MaxIdBytes} bytes of UTF-8 without control characters.";
        throw new InvalidInput(InvalidInput.Id, problem).For(id, nameof(id));
    }

    /// <summary>Quotes an invalid text for a sentence that continues with "must".</summary>
    public static string Describe(string? text) => text is null ? "is null, and" : Wording.Quote(text);
}
