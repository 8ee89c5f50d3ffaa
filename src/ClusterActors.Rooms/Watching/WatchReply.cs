using System.Buffers.Binary;

namespace ClusterActors.Rooms.Watching;

/// <summary>Writes and reads the reply to a <see cref="WatchPoll"/>. A value travels as its difference from the one that the feed has.</summary>
/// <remarks>
/// The reply is empty if the feed must begin again. Otherwise it has its sender, and for each changed topic, as <see cref="BinaryWriter"/>
/// writes them: its number, its error plus 1, its code, the lengths of the unchanged start and end and of the new middle, and that middle.
/// </remarks>
internal static class WatchReply
{
    private const int MaxBytes = 64 * 1024;

    /// <summary>Writes the first of the changes, and as many more as fit.</summary>
    /// <param name="sender">A random number for the room's side of the feed. Two instances of a room can both answer a feed's first poll.</param>
    /// <param name="changes">The number of each topic, the value that the feed has, and the new one.</param>
    /// <param name="count">How many were written.</param>
    public static byte[] Write(long sender, IEnumerable<(long Number, TopicValue? Before, TopicValue After)> changes, out int count)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(sender);
        count = 0;
        foreach (var (number, known, value) in changes)
        {
            ReadOnlySpan<byte> before = known?.Bytes, after = value.Bytes;
            var start = before.CommonPrefixLength(after);
            var end = 0;
            while (end < Math.Min(before.Length, after.Length) - start && before[^(end + 1)] == after[^(end + 1)])
                end++;
            var middle = after[start..^end];
            if (count > 0 && stream.Length + middle.Length > MaxBytes)
                break;
            writer.Write7BitEncodedInt64(number);
            writer.Write((byte)((int?)value.Error + 1 ?? 0));
            writer.Write(value.Code ?? "");
            foreach (var length in (ReadOnlySpan<int>)[start, end, middle.Length])
                writer.Write7BitEncodedInt(length);
            writer.Write(middle);
            count++;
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
        while (reader.BaseStream.Position < reader.BaseStream.Length)
        {
            var number = reader.Read7BitEncodedInt64();
            var error = reader.ReadByte();
            var code = reader.ReadString();
            var start = reader.Read7BitEncodedInt();
            var end = reader.Read7BitEncodedInt();
            var middle = reader.ReadBytes(reader.Read7BitEncodedInt());
            if (known(number) is not { } before)
                continue;
            byte[] bytes = [.. before.AsSpan(0, start), .. middle, .. before.AsSpan(^end)];
            yield return (number, new TopicValue(bytes, error == 0 ? null : (RoomError)(error - 1), code.Length == 0 ? null : code));
        }
    }
}
