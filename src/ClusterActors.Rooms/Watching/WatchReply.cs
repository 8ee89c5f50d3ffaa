using System.Buffers.Binary;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Watching;

/// <summary>Writes and reads the reply to a <see cref="WatchPoll"/>. A value travels as its difference from the one that the feed has.</summary>
/// <remarks>
/// The reply is empty if the feed must begin again. Otherwise it has its sender, and for each changed topic, as <see cref="BinaryWriter"/>
/// writes them: its number, its error plus 1, its code, the lengths of the unchanged start and end and of the new middle, and that middle.
/// A middle that is too long for one reply is cut, and has <see cref="Incomplete"/> as its error. The next difference builds on that result.
/// A denial follows an empty change of the topic <see cref="DenialMark"/>, which no feed has, so version 0.10 skips it.
/// </remarks>
internal static class WatchReply
{
    /// <summary>The longest middle, which leaves room in a frame of Akka.Remote. A worker of version 0.9 takes no larger value.</summary>
    public const int MaxPartBytes = 100_000;

    private const int MaxBytes = 64 * 1024;
    private const byte Incomplete = byte.MaxValue;
    private const long DenialMark = -1;

    /// <summary>Writes the first of the changes, and as many more as fit.</summary>
    /// <param name="sender">A random number for the room's side of the feed. Two instances of a room can both answer a feed's first poll.</param>
    /// <param name="changes">The number of each topic, the value that the feed has, and the new one.</param>
    /// <param name="written">What the feed then has of each topic that was written.</param>
    public static byte[] Write(long sender, IEnumerable<(long Number, TopicValue? Before, TopicValue After)> changes, out List<TopicValue> written)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(sender);
        written = [];
        foreach (var (number, known, value) in changes)
        {
            ReadOnlySpan<byte> before = known?.Bytes, after = value.Bytes;
            var start = before.CommonPrefixLength(after);
            var end = 0;
            while (end < Math.Min(before.Length, after.Length) - start && before[^(end + 1)] == after[^(end + 1)])
                end++;
            var middle = after[start..^end];
            if (written.Count > 0 && stream.Length + middle.Length > MaxBytes)
                break;
            var isCut = middle.Length > MaxPartBytes;
            middle = isCut ? middle[..MaxPartBytes] : middle;
            if (value.IsDenial)
                WriteChange(writer, DenialMark, error: 0, code: null, start: 0, end: 0, middle: []);
            WriteChange(writer, number, isCut ? Incomplete : (byte)((int?)value.Error + 1 ?? 0), value.Code, start, end, middle);
            written.Add(isCut ? new TopicValue([.. after[..start], .. middle, .. after[^end..]]) { IsIncomplete = true } : value);
        }

        return stream.ToArray();
    }

    public static long SenderOf(byte[] reply) => BinaryPrimitives.ReadInt64LittleEndian(reply);

    /// <summary>Reads a reply that is not empty.</summary>
    /// <param name="reply">The reply.</param>
    /// <param name="known">Returns the bytes that the feed has of a topic; <see langword="null"/> to skip the topic.</param>
    public static IEnumerable<(long Number, TopicValue Value)> Read(byte[] reply, Func<long, byte[]?> known)
    {
        using var reader = new BinaryReader(new MemoryStream(reply, sizeof(long), reply.Length - sizeof(long)));
        for (long number = 0; reader.BaseStream.Position < reader.BaseStream.Length;)
        {
            var isDenial = number == DenialMark;
            number = reader.Read7BitEncodedInt64();
            var error = reader.ReadByte();
            var code = reader.ReadString();
            var start = reader.Read7BitEncodedInt();
            var end = reader.Read7BitEncodedInt();
            var middle = reader.ReadBytes(reader.Read7BitEncodedInt());
            if (known(number) is not { } before)
                continue;
            byte[] bytes = [.. before.AsSpan(0, start), .. middle, .. before.AsSpan(^end)];
            var failure = error is 0 or Incomplete ? default(RoomError?) : (RoomError)(error - 1);
            yield return (number, new TopicValue(bytes, failure, code.Length == 0 ? null : code) { IsIncomplete = error == Incomplete, IsDenial = isDenial });
        }
    }

    private static void WriteChange(BinaryWriter writer, long number, byte error, string? code, int start, int end, ReadOnlySpan<byte> middle)
    {
        writer.Write7BitEncodedInt64(number);
        writer.Write(error);
        writer.Write(code ?? "");
        foreach (var length in (ReadOnlySpan<int>)[start, end, middle.Length])
            writer.Write7BitEncodedInt(length);
        writer.Write(middle);
    }
}
