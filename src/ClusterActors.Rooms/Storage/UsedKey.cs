using System.Text;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Storage;

/// <summary>The outcome of a call with a key.</summary>
/// <param name="key">The key.</param>
/// <param name="expires">When the room may forget it, in Unix milliseconds.</param>
/// <param name="isRefusal">Whether the room has refused the call.</param>
/// <param name="content">The reply as JSON. For a refusal, its error type, whether it may have had effects, and its reason, as lines.</param>
internal sealed class UsedKey(CallKey key, long expires, bool isRefusal, byte[] content)
{
    public CallKey Key => key;

    public byte[] Content => content;

    /// <summary>Its place in a <see cref="Keys.KeyTable"/>. A refusal applies to one call only, and leaves the key to any other.</summary>
    public UInt128 Place => isRefusal ? PlaceOfRefusal(key) : key.Id;

    public long Expires { get; set; } = expires;

    /// <summary>About how many bytes it has in the store.</summary>
    public int Bytes => (key.Session is null ? 36 : 60) + content.Length;

    /// <summary>Where it is stored; <see langword="null"/> if its table has forgotten it.</summary>
    public KeySegment? Home { get; set; }

    public static UInt128 PlaceOfRefusal(CallKey key) => ~key.Id ^ key.Fingerprint;

    public static UsedKey Of(CallKey key, RoomReply reply, long expires) => reply.Status == RoomStatus.Done
        ? new(key, expires, isRefusal: false, reply.Json)
        : new(key, expires, isRefusal: true, Encoding.UTF8.GetBytes($"{reply.ErrorType}\n{reply.MayHaveEffects}\n{reply.Error}"));

    /// <exception cref="FormatException">The bytes are malformed.</exception>
    public static List<UsedKey> ReadAll(byte[] bytes) => Binary.Read(bytes, reader =>
    {
        List<UsedKey> keys = [];
        while (reader.Remaining() > 0)
            keys.Add(new UsedKey(CallKey.Read(reader), reader.Read7BitEncodedInt64(), reader.ReadBoolean(), reader.ReadBlock()));
        return keys;
    });

    /// <summary>Throws if the keys of a record cannot be loaded, so that it counts as unreadable.</summary>
    /// <exception cref="FormatException">They are malformed.</exception>
    public static void Check(StoredKeys stored)
    {
        if (Array.IndexOf(stored.Segments, null) >= 0)
            throw new FormatException("A segment of the record's keys is null.");
        ReadAll(stored.Recent);
    }

    public static byte[] WriteAll(List<UsedKey> keys)
    {
        using var scratch = BinaryScratch.Rent();
        foreach (var used in keys)
            used.Write(scratch.Writer);
        return scratch.Written.ToArray();
    }

    /// <summary>Returns the first reply, for a repeat of the call.</summary>
    public RoomReply ReplyTo(RoomCallId id)
    {
        if (!isRefusal)
            return new RoomReply(id, RoomStatus.Done, content) { IsRecorded = true };
        var lines = Encoding.UTF8.GetString(content).Split('\n', 3);
        return new RoomReply(id, RoomStatus.Failed, [])
        {
            IsRecorded = true,
            ErrorType = lines[0],
            MayHaveEffects = lines.ElementAtOrDefault(1) == bool.TrueString,
            Error = lines[^1],
        };
    }

    private void Write(BinaryWriter writer)
    {
        key.Write(writer);
        writer.Write7BitEncodedInt64(Expires);
        writer.Write(isRefusal);
        writer.WriteBlock(content);
    }
}

/// <summary>Keys that are stored together, in a record of their own or in that of their room. Only their <see cref="Keys.KeyTable"/> changes it.</summary>
/// <param name="id">A random number that names the record.</param>
/// <param name="keys">The keys.</param>
internal sealed class KeySegment(long id, List<UsedKey> keys)
{
    public SegmentName Name { get; } = new(id, keys.Count == 0 ? 0 : keys.Max(used => used.Expires));

    /// <summary>Its keys. Some of them may have been forgotten, or have moved to another segment.</summary>
    public List<UsedKey> Keys => keys;

    public IEnumerable<UsedKey> Live => keys.Where(used => used.Home == this);

    public int LiveBytes { get; set; }

    /// <summary>No key of <see cref="Live"/> expires before this time.</summary>
    public long FirstExpiry { get; set; } = long.MaxValue;
}
