using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Requests;

/// <summary>Derives the keys of calls. The hashes are stored, and all workers must agree on them, so they must never change.</summary>
internal static class KeyHashes
{
    private enum Subject : byte
    {
        Text = 0,
        Page = 1,
        Slot = 2,
        Stream = 3,
        Position = 4,
        NestedCall = 5,
        NestedSession = 6,
        Arguments = 7,
        Values = 8,
        Alias = 9,
        Alarm = 10,
        JournalEntry = 12,
    }

    /// <summary>A member of a JSON object or, without a name, an item of an array.</summary>
    private readonly record struct Part(string? Name, Range Value);

    /// <summary>Returns the key for a text that the application has given. One of the form <c>command(PAGE,NUMBER,OLDEST)</c> has a session.</summary>
    public static CallKey Given(Caller caller, string text, SerializedCall call)
    {
        var isCommand = CommandKey.TryParse(text, out var command);
        using var scratch = Begin(isCommand ? Subject.Page : Subject.Text);
        Write(scratch.Writer, caller);
        Write(scratch.Writer, isCommand ? command.Page : text);
        var id = End(scratch);
        var key = isCommand
            ? InSession(KeyOrigin.Given, new KeySession(id, command.Number, Math.Min(command.Oldest, command.Number)), FingerprintOf(call))
            : new CallKey(KeyOrigin.Given, id, FingerprintOf(call), Session: null);
        return ValuesOf(call) is { } values ? key.WithAlias(AliasOf(key.Id, values)) : key;
    }

    public static bool IsCommand(string key) => CommandKey.TryParse(key, out _);

    /// <summary>Returns what identifies a request each time that it runs, which its nested calls derive their keys from.</summary>
    public static CallKey Outer(RoomRequest request) => request.Body switch
    {
        { Envelope.Key: { } key } => key,
        OneWayRequest oneWay => OfStream(oneWay.Position, oldest: oneWay.Position.Sequence),
        _ => OfSlot(request.Id),
    };

    /// <summary>Returns what identifies a one-way call.</summary>
    /// <param name="position">Its first position.</param>
    /// <param name="oldest">No call of the stream with a lower sequence number will run again.</param>
    public static CallKey OfStream(CallPosition position, long oldest)
    {
        using var scratch = Begin(Subject.Stream);
        scratch.Writer.Write(position.Stream);
        return InSession(KeyOrigin.OneWay, new KeySession(End(scratch), position.Sequence, oldest));
    }

    /// <summary>Returns what identifies an alarm through all of its attempts. It has the origin of a one-way call, which every version can read.</summary>
    public static CallKey OfAlarm(string name, Alarm alarm)
    {
        using var scratch = Begin(Subject.Alarm);
        scratch.Writer.Write(name);
        scratch.Writer.Write(alarm.Id);
        return new CallKey(KeyOrigin.OneWay, End(scratch), Fingerprint: 0, Session: null);
    }

    /// <summary>Returns what identifies the key or the alias of a nested call in the journal of its outer call.</summary>
    public static UInt128 InJournal(RoomKey target, UInt128 id)
    {
        using var scratch = Begin(Subject.JournalEntry);
        scratch.Writer.Write(target.ToString());
        scratch.Writer.WriteUInt128(id);
        return End(scratch);
    }

    /// <summary>Returns the key of a nested call.</summary>
    /// <param name="outer">The key of the outer call.</param>
    /// <param name="room">The room that runs the outer call.</param>
    /// <param name="caller">The caller of the nested call.</param>
    /// <param name="fingerprint">That of the nested call.</param>
    /// <param name="earlier">How many such calls the outer call has made to the same target before.</param>
    public static CallKey Nested(CallKey outer, RoomKey room, Caller caller, ulong fingerprint, int earlier)
    {
        using var scratch = Begin(Subject.NestedCall);
        scratch.Writer.WriteUInt128(outer.Id);
        scratch.Writer.Write(room.ToString());
        Write(scratch.Writer, caller);
        scratch.Writer.Write(fingerprint);
        scratch.Writer.Write(earlier);
        var session = outer.Session is null ? null : NestedSession(outer.Session, room);
        return new CallKey(outer.Origin == KeyOrigin.Given ? KeyOrigin.Inherited : outer.Origin, End(scratch), fingerprint, session);
    }

    /// <summary>Returns the alias of a nested call. The parameters are those of <see cref="Nested"/>, with <see cref="ValuesOf"/> for the JSON.</summary>
    public static UInt128 NestedAlias(CallKey outer, RoomKey room, Caller caller, ulong values, int earlier) =>
        AliasOf(Nested(MayVary(outer) ? outer with { Id = outer.Alias!.Id } : outer, room, caller, values, earlier).Id, values);

    /// <summary>Whether the id of a key may differ when its call is repeated. That of a given key does not depend on the arguments.</summary>
    public static bool MayVary(CallKey key) => key is { Alias: not null, Origin: not KeyOrigin.Given };

    /// <summary>Hashes the name and the values of a call whose JSON may vary; otherwise returns <see langword="null"/>.</summary>
    public static ulong? ValuesOf(SerializedCall call)
    {
        if (call is not { Shared: null, Carrier: { MayVary: true } carrier } || carrier.HashOfValue(call.Json) is not { } hash)
            return null;
        using var scratch = Begin(Subject.Values);
        scratch.Writer.Write(call.Name);
        scratch.Writer.WriteUInt128(hash);
        return (ulong)End(scratch);
    }

    /// <summary>Hashes the name and the arguments of a call.</summary>
    /// <remarks>
    /// It ignores the order of members, because that of a dictionary differs between processes. It also ignores members that are null,
    /// so that a release can add an optional argument.
    /// </remarks>
    public static ulong FingerprintOf(SerializedCall call) => FingerprintOf(call, keepsNulls: false);

    /// <summary>Also hashes the members that are null. It is not stored, and is <see langword="null"/> if there certainly are none.</summary>
    public static ulong? FingerprintWithNulls(SerializedCall call) =>
        call.Escaped.AsSpan().IndexOf("null"u8) < 0 ? null : FingerprintOf(call, keepsNulls: true);

    private static ulong FingerprintOf(SerializedCall call, bool keepsNulls)
    {
        using var scratch = Begin(Subject.Arguments);
        scratch.Writer.Write(call.Name);
        WriteJson(scratch.Writer, call.Escaped, keepsNulls);
        return (ulong)End(scratch);
    }

    private static UInt128 AliasOf(UInt128 id, ulong values)
    {
        using var scratch = Begin(Subject.Alias);
        scratch.Writer.WriteUInt128(id);
        scratch.Writer.Write(values);
        return End(scratch);
    }

    private static CallKey OfSlot(RoomCallId id)
    {
        using var scratch = Begin(Subject.Slot);
        scratch.Writer.Write(id.Caller);
        scratch.Writer.Write(id.Slot);
        return InSession(KeyOrigin.Attempts, new KeySession(End(scratch), id.Sequence, id.Sequence));
    }

    private static CallKey InSession(KeyOrigin origin, KeySession session, ulong fingerprint = 0)
    {
        using var scratch = Begin(Subject.Position);
        scratch.Writer.WriteUInt128(session.Id);
        scratch.Writer.Write(session.Number);
        return new CallKey(origin, End(scratch), fingerprint, session);
    }

    private static KeySession NestedSession(KeySession outer, RoomKey room)
    {
        using var scratch = Begin(Subject.NestedSession);
        scratch.Writer.WriteUInt128(outer.Id);
        scratch.Writer.Write(room.ToString());
        return outer with { Id = End(scratch) };
    }

    private static BinaryScratch Begin(Subject subject)
    {
        var scratch = BinaryScratch.Rent();
        scratch.Writer.Write((byte)subject);
        return scratch;
    }

    private static UInt128 End(BinaryScratch scratch)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(scratch.Written, hash);
        return BinaryPrimitives.ReadUInt128LittleEndian(hash);
    }

    // A reference that names no caller shares its keys with the server, so that adding AsServer to a program changes no key.
    private static void Write(BinaryWriter writer, Caller caller)
    {
        writer.Write(caller.Kind == CallerKind.User);
        writer.Write(caller.User ?? "");
    }

    // As BinaryWriter writes a string.
    private static void Write(BinaryWriter writer, ReadOnlySpan<char> text)
    {
        writer.Write7BitEncodedInt(Encoding.UTF8.GetByteCount(text));
        writer.Write(text);
    }

    /// <summary>Writes the kind of a value, and then the number and the content of its members, items or bytes.</summary>
    private static void WriteJson(BinaryWriter writer, ReadOnlySpan<byte> json, bool keepsNulls)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = RawJson.Deep.MaxDepth });
        reader.Read();
        var kind = KindOf(reader.TokenType);
        writer.Write((byte)kind);
        if (kind is not (JsonValueKind.Object or JsonValueKind.Array))
        {
            var text = json[Skip(ref reader)];
            writer.Write(text.Length);
            writer.Write(text);
            return;
        }

        List<Part> parts = [];
        while (reader.Read() && reader.CurrentDepth > 0)
        {
            var name = kind == JsonValueKind.Object ? reader.GetString() : null;
            if (name is null || (reader.Read() && (keepsNulls || reader.TokenType != JsonTokenType.Null)))
                parts.Add(new Part(name, Skip(ref reader)));
        }

        if (kind == JsonValueKind.Object)
            parts.Sort(ByName);
        writer.Write(parts.Count);
        foreach (var (name, value) in parts)
        {
            if (name is not null)
                writer.Write(name);
            WriteJson(writer, json[value], keepsNulls);
        }
    }

    /// <summary>Skips the current value, and returns where it is.</summary>
    private static Range Skip(ref Utf8JsonReader reader)
    {
        var start = (int)reader.TokenStartIndex;
        reader.Skip();
        return start..(int)reader.BytesConsumed;
    }

    // Members with the same name keep their order.
    private static int ByName(Part first, Part second) =>
        string.CompareOrdinal(first.Name, second.Name) is not 0 and var order ? order : first.Value.Start.Value - second.Value.Start.Value;

    private static JsonValueKind KindOf(JsonTokenType token) => token switch
    {
        JsonTokenType.StartObject => JsonValueKind.Object,
        JsonTokenType.StartArray => JsonValueKind.Array,
        JsonTokenType.String => JsonValueKind.String,
        JsonTokenType.Number => JsonValueKind.Number,
        JsonTokenType.True => JsonValueKind.True,
        JsonTokenType.False => JsonValueKind.False,
        _ => JsonValueKind.Null,
    };
}
