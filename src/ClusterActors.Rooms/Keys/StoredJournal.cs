using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Keys;

/// <summary>Reads and writes a <see cref="Journal"/> among the keys of its room. After its creation, only the room's actor changes it.</summary>
/// <remarks>
/// Each write adds a <i>part</i>, which is a key that no call has. A journal therefore has the segments, the expiry and the session of keys, and
/// version 0.17 keeps it without reading it. All parts expire together. A journal that replaces another one expires later, which tells their
/// parts apart. The ids of the parts and their content are part of the stored format:
/// <code>
/// part:  format 1, round, entries
/// entry: id, fields, [id by key, alias], [started, ended], [call, sent at, delay], [result], [error type, reason]
/// </code>
/// </remarks>
/// <param name="place">The result of <see cref="PlaceOf(RoomRequest)"/>.</param>
internal sealed class StoredJournal(UInt128 place)
{
    [Flags]
    private enum Fields : byte
    {
        None = 0,
        Change = 1,
        Result = 2,
        Refusal = 4,
        Denial = 8,
        Alias = 16,
        Overlap = 32,
        FollowsEqual = 64,
        Reopened = 128,
    }

    private const byte Format = 1;
    private const int MaxPartBytes = 64 * 1024;

    private static readonly UInt128 Series = new(0x6A6F_7572_6E61_6C00, 0x9E37_79B9_7F4A_7C15);

    // No run can repeat it, so a damaged journal fails its retries.
    private static readonly JournalEntry Unreadable = new(Id: 0, new JournalChange("a call whose record cannot be read", SentAt: 0, Delay: 0), Reply: null);

    private uint _parts;

    /// <summary>A random number that all runs of this journal share. See <see cref="CallKey.InRound"/>.</summary>
    public ulong Round { get; private set; } = (ulong)Random.Shared.NextInt64();

    /// <summary>When it expires, in Unix milliseconds; 0 if nothing is stored.</summary>
    public long Expires { get; private set; }

    /// <summary>Returns where the journal of a request is. A plain call needs no hash for that.</summary>
    public static UInt128 PlaceOf(RoomRequest request) => request.Body is { Envelope.Key: not null } or OneWayRequest
        ? PlaceOf(KeyHashes.Outer(request))
        : Series ^ new UInt128((ulong)(request.Id.Caller ^ request.Id.Slot), (ulong)request.Id.Sequence << 24);

    /// <summary>Returns where the journal of the request or alarm with a key is.</summary>
    public static UInt128 PlaceOf(CallKey outer) => Series ^ (KeyHashes.MayVary(outer) ? outer.Alias!.Id : outer.Id);

    /// <summary>Reads the journal that earlier runs have left; <see langword="null"/> if they have changed no room.</summary>
    public static (StoredJournal Stored, Journal Journal)? Find(KeyTable table, UInt128 place, long now)
    {
        if (table.Get(place, now) is not { } first)
            return null;
        var stored = new StoredJournal(place) { Expires = first.Expires };
        List<JournalEntry> entries = [];
        for (; table.Get(place ^ stored._parts, now) is { } part && part.Expires == first.Expires; stored._parts++)
            entries.AddRange(stored.Read(part.Content));
        return new Journal(entries) is { MayHaveEffects: true } journal ? (stored, journal) : null;
    }

    /// <summary>Lets the journal of a nested call expire early, like its key. See <see cref="KeyTable.Release"/>.</summary>
    public static void Release(KeyTable table, UInt128 keyId, long now, long expires)
    {
        var place = Series ^ keyId;
        var current = table.Get(place, now)?.Expires;
        for (var index = 0u; table.Get(place ^ index, now) is { } part && part.Expires == current; index++)
            table.Release(part.Place, expires);
    }

    /// <summary>Adds entries to the room's next write.</summary>
    /// <param name="table">The room's keys.</param>
    /// <param name="outer">The key of the request or alarm.</param>
    /// <param name="entries">The entries.</param>
    /// <param name="now">The current time.</param>
    /// <param name="expires">When a journal expires that begins now.</param>
    public void Append(KeyTable table, CallKey outer, List<JournalEntry> entries, long now, long expires)
    {
        if (_parts == 0)
            Expires = Math.Max(expires, (table.Get(place, now)?.Expires ?? 0) + 1);

        // It must not count as one of the keys that the application has given.
        var origin = outer.IsRequired ? KeyOrigin.Inherited : outer.Origin;
        var next = 0;
        do
        {
            using var scratch = BinaryScratch.Rent();
            scratch.Writer.Write(Format);
            scratch.Writer.Write(Round);
            while (next < entries.Count && scratch.Written.Length < MaxPartBytes)
                Write(scratch.Writer, entries[next++]);
            table.Add(new UsedKey(new CallKey(origin, place ^ _parts++, Fingerprint: 0, outer.Session), Expires, isRefusal: false, scratch.Written.ToArray()));
        }
        while (next < entries.Count);
    }

    /// <summary>Replaces all entries. Unlike <see cref="Remove"/>, that also holds for the room's next actor.</summary>
    public void Replace(KeyTable table, CallKey outer, List<JournalEntry> entries, long now)
    {
        Remove(table);
        Append(table, outer, entries, now, Expires + 1);
    }

    /// <summary>Frees the space of a journal that has no further run. The next actor can find parts of it in segments, until they expire.</summary>
    public void Remove(KeyTable table)
    {
        while (_parts > 0)
            table.Remove(place ^ --_parts);
    }

    private static void Write(BinaryWriter writer, JournalEntry entry)
    {
        var (id, change, reply) = entry;
        var outcome = reply switch
        {
            null => Fields.None,
            { Status: RoomStatus.Done } => Fields.Result,
            _ => Fields.Refusal | (reply.IsDenial ? Fields.Denial : Fields.None),
        };
        writer.WriteUInt128(id);
        var optional = (entry.Alias is null ? Fields.None : Fields.Alias) | (entry.Overlap is null ? Fields.None : Fields.Overlap)
            | (entry.FollowsEqual ? Fields.FollowsEqual : Fields.None) | (entry.IsReopened ? Fields.Reopened : Fields.None);
        writer.Write((byte)(outcome | (change is null ? Fields.None : Fields.Change) | optional));
        if (entry.Alias is { } alias)
        {
            writer.WriteUInt128(alias.ByKey);
            writer.WriteUInt128(alias.Id);
        }

        if (entry.Overlap is { } overlap)
        {
            writer.Write7BitEncodedInt(overlap.Started);
            writer.Write7BitEncodedInt(overlap.Ended);
        }

        if (change is not null)
        {
            writer.Write(change.Call);
            writer.Write7BitEncodedInt64(change.SentAt);
            writer.Write7BitEncodedInt64(change.Delay);
        }

        if (outcome == Fields.Result)
        {
            writer.WriteBlock(reply!.Json);
        }
        else if (reply is not null)
        {
            writer.Write(reply.ErrorType!);
            writer.Write(reply.Error ?? "");
        }
    }

    private static JournalEntry ReadEntry(BinaryReader reader)
    {
        var id = reader.ReadUInt128();
        var fields = (Fields)reader.ReadByte();
        var alias = fields.HasFlag(Fields.Alias) ? new JournalAlias(reader.ReadUInt128(), reader.ReadUInt128()) : null;
        var overlap = fields.HasFlag(Fields.Overlap) ? new JournalOverlap(reader.Read7BitEncodedInt(), reader.Read7BitEncodedInt()) : null;
        var change = fields.HasFlag(Fields.Change)
            ? new JournalChange(reader.ReadString(), reader.Read7BitEncodedInt64(), reader.Read7BitEncodedInt64())
            : null;
        var entry = new JournalEntry(id, change, Reply: null)
        {
            Alias = alias,
            Overlap = overlap,
            FollowsEqual = fields.HasFlag(Fields.FollowsEqual),
            IsReopened = fields.HasFlag(Fields.Reopened),
        };
        if (fields.HasFlag(Fields.Result))
            return entry with { Reply = new RoomReply(Id: default, RoomStatus.Done, reader.ReadBlock()) };
        var refusal = fields.HasFlag(Fields.Refusal)
            ? new RoomReply(Id: default, RoomStatus.Failed, []) { ErrorType = reader.ReadString(), Error = reader.ReadString() }
            : null;
        return entry with { Reply = fields.HasFlag(Fields.Denial) && refusal is not null ? refusal with { IsDenial = true } : refusal };
    }

    private List<JournalEntry> Read(byte[] part)
    {
        try
        {
            return Binary.Read<List<JournalEntry>>(part, reader =>
            {
                if (reader.ReadByte() != Format)
                    return [Unreadable];
                Round = reader.ReadUInt64();
                List<JournalEntry> entries = [];
                while (reader.Remaining() > 0)
                    entries.Add(ReadEntry(reader));
                return entries;
            });
        }
        catch (FormatException)
        {
            return [Unreadable];
        }
    }
}
