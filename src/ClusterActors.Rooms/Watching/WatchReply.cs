using System.Buffers.Binary;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Watching;

/// <summary>A new value of a topic for one feed.</summary>
/// <param name="Number">The number of the topic in the feed.</param>
/// <param name="Before">What the feed has of it.</param>
/// <param name="After">The new value.</param>
internal readonly record struct TopicChange(long Number, TopicValue? Before, TopicValue After)
{
    /// <summary>The <see cref="RoomVersion.Count"/> of a value that is no longer the newest, because it has travelled in parts.</summary>
    public long? OlderCount { get; init; }
}

/// <summary>The versions in a reply to a poll. Each number after the epoch is a <see cref="RoomVersion.Count"/>.</summary>
/// <param name="Epoch">The <see cref="RoomVersion.Epoch"/>.</param>
/// <param name="Latest">That of the room's last call, which may not be durable yet.</param>
/// <param name="Shown">That of the values in the reply.</param>
/// <param name="Floor">After the reply, each value of the feed was the newest at this count or at a later one.</param>
internal readonly record struct ReplyVersions(long Epoch, long Latest, long Shown, long Floor = 0);

/// <summary>Writes and reads the replies to a <see cref="WatchPoll"/>. A value travels as its <see cref="ByteDelta"/> from the one that the feed has.</summary>
/// <remarks>
/// <para>
/// A reply is empty if the feed must begin again. Otherwise it has its sender, and for each changed topic, as <see cref="BinaryWriter"/>
/// writes them: its number, its error plus 1, its code, the lengths of the unchanged start and end and of the new middle, and that middle.
/// A middle that is too long for one reply is cut, and has <see cref="Incomplete"/> as its error. The next difference builds on that result.
/// A denial follows an empty change of the topic <see cref="DenialMark"/>, which no feed has.
/// </para>
/// <para>These changes have a special form:</para>
/// <list type="bullet">
/// <item>Each further reply to a poll begins with an empty change of <see cref="NumberMark"/>, which has the reply's number as its start.</item>
/// <item>A reply with <see cref="ReplyVersions"/> always begins with that mark, whose middle has them.</item>
/// <item>A further such mark has the <see cref="TopicChange.OlderCount"/> of the next change as its middle.</item>
/// <item>A change with the error <see cref="WithRuns"/> is followed by the number of its runs, and by the offsets and the length of each.</item>
/// <item>A change with the error <see cref="Repeated"/> equals an earlier one of the reply. Its start counts the other changes before that one.</item>
/// </list>
/// </remarks>
internal static class WatchReply
{
    /// <summary>A change that has been read, with its result once a topic has needed that.</summary>
    private sealed class Change(ByteDelta delta, byte error, string code, bool isDenial, RoomVersion? version)
    {
        private TopicValue? _result;

        public TopicValue ApplyTo(byte[] before) =>
            _result ??= new TopicValue(delta.ApplyTo(before), error is 0 or >= WithRuns ? null : (RoomError)(error - 1), code.Length == 0 ? null : code)
            {
                IsIncomplete = error == Incomplete,
                IsDenial = isDenial,
                Version = version,
            };
    }

    /// <summary>The longest middle, which leaves room in a frame of Akka.Remote.</summary>
    public const int MaxPartBytes = 100_000;

    private const int MaxBytes = 64 * 1024;
    private const byte Incomplete = byte.MaxValue;
    private const byte Repeated = Incomplete - 1;
    private const byte WithRuns = Incomplete - 2;
    private const long DenialMark = -1;

    // A feed numbers its topics from 1.
    private const long NumberMark = 0;
    private const int VersionBytes = 4 * sizeof(long);

    /// <summary>Writes the first of the changes, and as many more as fit.</summary>
    /// <param name="sender">A random number for the room's side of the feed. Two actors of a room can both answer a feed's first poll.</param>
    /// <param name="number">Counts the replies to one poll from 1.</param>
    /// <param name="changes">The changes.</param>
    /// <param name="written">What the feed then has of each topic that was written.</param>
    /// <param name="versions">The versions, without the floor. That depends on what was written, so <see cref="SetFloor"/> adds it.</param>
    public static byte[] Write(long sender, int number, ReadOnlySpan<TopicChange> changes, out List<TopicValue> written, ReplyVersions? versions = null)
    {
        using var scratch = BinaryScratch.Rent();
        var writer = scratch.Writer;
        writer.Write(sender);
        if (versions is { } known)
            WriteMark(writer, number, known.Epoch, known.Latest, known.Shown, known.Floor);
        else if (number > 1)
            WriteEmpty(writer, NumberMark, error: 0, start: number);
        written = new(changes.Length);
        List<TopicChange>? distinct = changes.Length == 1 ? null : [];
        foreach (var change in changes)
        {
            if (IndexOfSame(distinct, change) is >= 0 and var same && scratch.Written.Length <= MaxBytes)
            {
                WriteEmpty(writer, change.Number, Repeated, start: same);
                written.Add(change.After);
                continue;
            }

            var delta = ByteDelta.Between(change.Before?.Bytes, change.After.Bytes, findsRuns: change.After.Error is null);
            if (written.Count > 0 && scratch.Written.Length + delta.New.Length > MaxBytes)
                break;
            if (change.OlderCount is { } count)
                WriteMark(writer, start: 0, count);
            written.Add(delta.New.Length > MaxPartBytes ? WritePart(writer, change) : WriteWhole(writer, change, delta));
            distinct?.Add(change);
        }

        return scratch.Written.ToArray();
    }

    public static long SenderOf(byte[] reply) => BinaryPrimitives.ReadInt64LittleEndian(reply);

    /// <summary>Returns the number of a reply among those to its poll.</summary>
    public static int NumberOf(byte[] reply)
    {
        if (reply.Length == sizeof(long) || reply[sizeof(long)] != NumberMark)
            return 1;

        // The topic, the error and the code have a byte each.
        using var reader = ReaderOf(reply, sizeof(long) + 3);
        return reader.Read7BitEncodedInt();
    }

    public static void SetFloor(byte[] reply, long floor) => BinaryPrimitives.WriteInt64LittleEndian(VersionBytesOf(reply)[^sizeof(long)..], floor);

    /// <summary>Returns the versions of a reply; <see langword="null"/> if it only ends its poll.</summary>
    public static ReplyVersions? VersionsOf(byte[] reply) => VersionBytesOf(reply) is { IsEmpty: false } bytes
        ? new ReplyVersions(NumberAt(bytes, 0), NumberAt(bytes, 1), NumberAt(bytes, 2), NumberAt(bytes, 3))
        : null;

    /// <summary>Reads a reply that is not empty. Topics that have changed in the same way get the same object.</summary>
    /// <param name="reply">The reply.</param>
    /// <param name="known">Returns the bytes that the feed has of a topic; <see langword="null"/> to skip the topic.</param>
    public static IEnumerable<(long Number, TopicValue Value)> Read(byte[] reply, Func<long, byte[]?> known)
    {
        using var reader = ReaderOf(reply, sizeof(long));
        List<Change> distinct = [];
        var shown = VersionsOf(reply) is { } versions ? new RoomVersion(versions.Epoch, versions.Shown) : null;
        var version = shown;
        for (long number = 0; reader.BaseStream.Position < reply.Length;)
        {
            var isDenial = number == DenialMark;
            number = reader.Read7BitEncodedInt64();
            var error = reader.ReadByte();
            var code = reader.ReadString();
            var delta = ReadDelta(reader, reply, hasRuns: error == WithRuns);
            if (number == NumberMark && delta.New.Length == sizeof(long))
                version = shown! with { Count = NumberAt(delta.New.Span, 0) };
            if (number is DenialMark or NumberMark)
                continue;
            if (error != Repeated)
                distinct.Add(new Change(delta, error, code, isDenial, version));
            version = shown;
            if (known(number) is { } before)
                yield return (number, distinct[error == Repeated ? delta.Start : ^1].ApplyTo(before));
        }
    }

    private static BinaryReader ReaderOf(byte[] reply, int position) => new(new MemoryStream(reply) { Position = position });

    private static long NumberAt(ReadOnlySpan<byte> bytes, int index) => BinaryPrimitives.ReadInt64LittleEndian(bytes[(index * sizeof(long))..]);

    // The first mark has three bytes, the reply's number, and a byte each for its end and its length.
    private static Span<byte> VersionBytesOf(byte[] reply)
    {
        if (reply.Length == sizeof(long) || reply[sizeof(long)] != NumberMark)
            return [];
        var rest = reply.AsSpan(sizeof(long) + 3);
        rest = rest[(rest.IndexOfAnyInRange((byte)0, (byte)0x7F) + 2)..];
        return rest[0] == VersionBytes ? rest.Slice(1, VersionBytes) : [];
    }

    private static void WriteMark(BinaryWriter writer, int start, params ReadOnlySpan<long> middle)
    {
        writer.Write7BitEncodedInt64(NumberMark);
        writer.Write((byte)0);
        writer.Write("");
        WriteNumbers(writer, start, 0, middle.Length * sizeof(long));
        foreach (var number in middle)
            writer.Write(number);
    }

    private static int IndexOfSame(List<TopicChange>? earlier, TopicChange change)
    {
        if (earlier is null || change.After.Error is not null)
            return -1;
        for (var index = earlier.Count - 1; index >= Math.Max(0, earlier.Count - TopicValue.MaxShared); index--)
        {
            if (earlier[index].OlderCount != change.OlderCount)
                continue;
            var (_, before, after) = earlier[index];
            if (after.IsSameAs(change.After) && (before?.Bytes).AsSpan().SequenceEqual(change.Before?.Bytes))
                return index;
        }

        return -1;
    }

    private static TopicValue WriteWhole(BinaryWriter writer, TopicChange change, ByteDelta delta)
    {
        var value = change.After;
        if (value.IsDenial)
            WriteEmpty(writer, DenialMark, error: 0, start: 0);
        WriteChange(writer, change.Number, delta.Runs.Count > 0 ? WithRuns : (byte)((int?)value.Error + 1 ?? 0), value.Code, delta);
        return value;
    }

    private static TopicValue WritePart(BinaryWriter writer, TopicChange change)
    {
        var whole = ByteDelta.Between(change.Before?.Bytes, change.After.Bytes, findsRuns: false);
        var part = whole with { New = whole.New[..MaxPartBytes] };
        WriteChange(writer, change.Number, Incomplete, code: null, part);
        return new TopicValue(part.ApplyTo(change.Before?.Bytes)) { IsIncomplete = true };
    }

    private static void WriteEmpty(BinaryWriter writer, long number, byte error, int start) =>
        WriteChange(writer, number, error, code: null, new ByteDelta(start, End: 0, Runs: [], New: default));

    private static void WriteChange(BinaryWriter writer, long number, byte error, string? code, ByteDelta delta)
    {
        writer.Write7BitEncodedInt64(number);
        writer.Write(error);
        writer.Write(code ?? "");
        WriteNumbers(writer, delta.Start, delta.End, delta.New.Length);
        writer.BaseStream.Write(delta.New.Span);
        if (error != WithRuns)
            return;
        WriteNumbers(writer, delta.Runs.Count);
        foreach (var run in delta.Runs)
            WriteNumbers(writer, run.Before, run.After, run.Length);
    }

    private static void WriteNumbers(BinaryWriter writer, params ReadOnlySpan<int> numbers)
    {
        foreach (var number in numbers)
            writer.Write7BitEncodedInt(number);
    }

    private static ByteDelta ReadDelta(BinaryReader reader, byte[] reply, bool hasRuns)
    {
        var start = reader.Read7BitEncodedInt();
        var end = reader.Read7BitEncodedInt();
        var length = reader.Read7BitEncodedInt();
        var middle = reply.AsMemory((int)reader.BaseStream.Position, length);
        reader.BaseStream.Position += length;
        var runs = hasRuns ? new ByteRun[reader.Read7BitEncodedInt()] : [];
        for (var index = 0; index < runs.Length; index++)
            runs[index] = new ByteRun(reader.Read7BitEncodedInt(), reader.Read7BitEncodedInt(), reader.Read7BitEncodedInt());
        return new ByteDelta(start, end, runs, middle);
    }
}
