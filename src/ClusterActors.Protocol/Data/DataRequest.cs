using System.Buffers;
using System.Text;
using System.Text.Unicode;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Data;

/// <summary>
/// A request to the <c>data</c> handler (PROTOCOL.md section 8). The text form is <c>op=put&amp;key=K&amp;value=V</c>. The
/// binary form omits <c>value</c> and appends LF and the value's bytes. The spans point into the message or into pooled
/// memory that <see cref="Dispose"/> returns.
/// </summary>
internal ref struct DataRequest
{
    private byte[]? _scratch;
    private int _used;

    /// <summary>The requested operation.</summary>
    public DataOperation Operation { get; private set; }

    /// <summary>The <c>seq</c>, which may be set even if the request is invalid.</summary>
    public DataMark Mark { get; private set; }

    /// <summary>The local store, named by its worker's node id; <see langword="null"/> for the receiver's own store.</summary>
    public string? Origin { get; private set; }

    /// <summary>The kind of store that the client means. Only a local store has an <see cref="Origin"/>.</summary>
    public DataStoreKind Store { get; private set; }

    /// <summary>Put, get, remove: the key. Watch, unwatch: the key, when <see cref="HasKey"/>.</summary>
    public ReadOnlySpan<byte> Key { get; private set; }

    /// <summary>Whether a key is given.</summary>
    public bool HasKey { get; private set; }

    /// <summary>Put: the value.</summary>
    public ReadOnlySpan<byte> Value { get; private set; }

    /// <summary>Put, remove: the precondition.</summary>
    public EntryCondition Condition { get; private set; }

    /// <summary>Put: the time to live in seconds; 0 for no expiry.</summary>
    public int Expires { get; private set; }

    /// <summary>List, watch, unwatch: the key prefix; empty for all keys.</summary>
    public ReadOnlySpan<byte> Prefix { get; private set; }

    /// <summary>Whether a prefix is given.</summary>
    public bool HasPrefix { get; private set; }

    /// <summary>List: return only keys after this one.</summary>
    public ReadOnlySpan<byte> After { get; private set; }

    /// <summary>List: the maximum number of keys.</summary>
    public int Limit { get; private set; }

    /// <summary>The validation error. If set, only <see cref="Mark"/> is valid.</summary>
    public DataFailure? Failure { get; private set; }

    /// <summary>Reads a request; never throws.</summary>
    /// <param name="isBinary">Whether the message is binary.</param>
    /// <param name="payload">The message.</param>
    public static DataRequest Read(bool isBinary, ReadOnlySpan<byte> payload)
    {
        var end = isBinary ? payload.IndexOf((byte)'\n') : -1;
        var head = end < 0 ? payload : payload[..end];
        var body = end < 0 ? default : new OptionalBytes(payload[(end + 1)..]);
        var given = new DataParameters();
        var request = new DataRequest();
        if (ParseParameters(head, ref given) is { } malformed)
            request.Fail(malformed);
        request.TakeSeq(given.Seq, head.Length);
        if (request.Failure is null)
            request.Take(given, isBinary, body, head.Length);
        return request;
    }

    /// <summary>Returns the decoding buffer to the pool.</summary>
    public void Dispose()
    {
        if (_scratch is not null)
            ArrayPool<byte>.Shared.Return(_scratch);
        _scratch = null;
    }

    private static string? ParseParameters(ReadOnlySpan<byte> head, ref DataParameters given)
    {
        var reader = new ParameterReader(head);
        while (reader.TryRead(out var name, out var value))
            given.Take(name, value);
        if (reader.Error is null)
            return null;

        // The reply to a malformed request still carries its seq, if that is readable.
        var position = 0;
        for (var i = 0; i < ParameterReader.MaxParameters && !given.Seq.IsGiven; i++)
        {
            var status = ParameterReader.TrySplit(head, ref position, out var name, out var value);
            if (status == ReadStatus.NeedMore)
                break;
            if (name.SequenceEqual("seq"u8) && PercentCoding.IsWellFormed(value))
                given.Take(name, value);
        }

        return reader.Error;
    }

    private void TakeSeq(OptionalBytes seq, int room)
    {
        if (!seq.IsGiven)
            return;

        // A character takes at most nine bytes, as three escapes.
        var decoded = seq.Bytes.Length <= Message.MaxSeqLength * 9 ? Decode(seq.Bytes, room) : default;
        if (seq.Bytes.Length <= Message.MaxSeqLength * 9 && Utf8.IsValid(decoded) && Encoding.UTF8.GetCharCount(decoded) <= Message.MaxSeqLength)
            Mark = new DataMark(decoded);
        else if (Failure is null)
            Fail($"seq {Wording.Quote(seq.Bytes)} must be at most {Message.MaxSeqLength} characters of UTF-8");
    }

    private void Take(in DataParameters given, bool isBinary, OptionalBytes body, int room)
    {
        if (!given.Op.IsGiven)
        {
            Fail($"there is no op; it must be one of {DataWireNames.Operations}");
            return;
        }

        Operation = DataWireNames.ToOperation(given.Op.Bytes);
        if (Operation == DataOperation.None)
            Failure = new DataFailure(
                DataCode.UnknownAction, $"op {Wording.Quote(given.Op.Bytes)} is not known here; it must be one of {DataWireNames.Operations}");
        else if (Operation != DataOperation.Put && !body.Bytes.IsEmpty)
            Fail($"{DataWireNames.Of(Operation)} takes no value, but {body.Bytes.Length} bytes follow the line feed");
        else
            TakeParameters(given, isBinary, body, room);
        if (given.Origin.IsGiven)
            TakeOrigin(given.Origin.Bytes);
        if (given.Store.IsGiven)
            TakeStore(given.Store.Bytes);
    }

    private void TakeStore(ReadOnlySpan<byte> store)
    {
        if (store.SequenceEqual("local"u8))
            Store = DataStoreKind.Local;
        else if (!store.SequenceEqual("fleet"u8))
            Fail($"store {Wording.Quote(store)} must be fleet or local");
        else if (Origin is not null)
            Fail("the fleet store has no origins; omit origin or store");
        else
            Store = DataStoreKind.Fleet;
    }

    private void TakeOrigin(ReadOnlySpan<byte> origin)
    {
        Origin = PercentCoding.DecodeName(origin);
        if (Origin is null)
            Fail($"origin {Wording.Quote(origin)} must be a node id: {CommandRequest.NameForm}");
        Store = DataStoreKind.Local;
    }

    private void TakeParameters(in DataParameters given, bool isBinary, OptionalBytes body, int room)
    {
        switch (Operation)
        {
            case DataOperation.Put:
                TakeKey(given.Key, room);
                TakeValue(given.Value, isBinary, body, room);
                TakeCondition(given.If, room);
                Expires = TakeNumber("expires", given.Expires, room, DataLimits.MaxExpirySeconds, " of seconds") ?? 0;
                break;
            case DataOperation.Get:
                TakeKey(given.Key, room);
                break;
            case DataOperation.Remove:
                TakeKey(given.Key, room);
                TakeCondition(given.If, room);
                break;
            case DataOperation.List:
                TakePrefix(given.Prefix, room);
                After = TakeText("after", given.After, room);
                Limit = TakeNumber("limit", given.Limit, room, DataLimits.MaxListed, "") ?? DataLimits.DefaultListed;
                break;
            default:
                TakeWatched(given, room);
                break;
        }
    }

    private void TakeWatched(in DataParameters given, int room)
    {
        if (given.Key.IsGiven && given.Prefix.IsGiven)
            Fail($"{DataWireNames.Of(Operation)} takes key or prefix, not both");
        else if (Operation == DataOperation.Watch && !given.Key.IsGiven && !given.Prefix.IsGiven)
            Fail("watch needs key or prefix; an empty prefix matches every key");
        else if (given.Key.IsGiven)
            TakeKey(given.Key, room);
        else
            TakePrefix(given.Prefix, room);
    }

    private void TakeKey(OptionalBytes key, int room)
    {
        HasKey = true;
        Key = TakeText("key", key, room);
        if (!key.IsGiven)
            Fail($"{DataWireNames.Of(Operation)} needs key");
        else if (Key.IsEmpty)
            Fail($"key '' must be 1-{DataLimits.MaxKeyBytes} bytes of UTF-8");
    }

    private void TakePrefix(OptionalBytes prefix, int room)
    {
        HasPrefix = prefix.IsGiven;
        Prefix = TakeText("prefix", prefix, room);
    }

    /// <summary>Reads a key, a prefix or a lower bound.</summary>
    private ReadOnlySpan<byte> TakeText(string name, OptionalBytes given, int room)
    {
        var text = Decode(given.Bytes, room);
        if (!Utf8.IsValid(text))
            Fail($"{name} {Wording.Quote(given.Bytes)} must be UTF-8");
        else if (text.Length > DataLimits.MaxKeyBytes)
            Fail(DataCode.TooLarge, $"{name} {Wording.Quote(given.Bytes)} has {text.Length} bytes; it must have at most {DataLimits.MaxKeyBytes}");
        return text;
    }

    private void TakeValue(OptionalBytes value, bool isBinary, OptionalBytes body, int room)
    {
        if (isBinary && value.IsGiven)
            Fail("a binary message must not carry parameter value; put the value after a line feed");
        else if (isBinary && !body.IsGiven)
            Fail("put needs a value: in a binary message it follows a line feed");
        else if (!isBinary && !value.IsGiven)
            Fail("put needs value; it may be empty");
        Value = isBinary ? body.Bytes : Decode(value.Bytes, room);
        if (!isBinary && !Utf8.IsValid(Value))
            Fail($"value {Wording.Quote(value.Bytes)} must be UTF-8; send other bytes in a binary message, after a line feed");
        else if (Value.Length > DataLimits.MaxValueBytes)
            Fail(DataCode.TooLarge, $"the value has {Value.Length} bytes; it must have at most {DataLimits.MaxValueBytes}");
    }

    private void TakeCondition(OptionalBytes condition, int room)
    {
        var text = Decode(condition.Bytes, room);
        if (Operation == DataOperation.Put && text.SequenceEqual("none"u8))
            Condition = EntryCondition.Absent;
        else if (EntryVersion.TryParse(text, out var version))
            Condition = EntryCondition.Of(version);
        else if (condition.IsGiven)
            Fail($"if {Wording.Quote(condition.Bytes)} must be {(Operation == DataOperation.Put ? "none or " : "")}a version such as 1.1.17");
    }

    private int? TakeNumber(string name, OptionalBytes given, int room, int max, string unit)
    {
        if (!given.IsGiven)
            return null;
        if (!NumberReading.TryReadWhole(Decode(given.Bytes, room), max, out var number) || number < 1)
            Fail($"{name} {Wording.Quote(given.Bytes)} must be a whole number{unit} from 1 to {max}");
        return (int)number;
    }

    /// <summary>Decodes a well-formed value, copying only if it has escapes. All values together are no longer than the message.</summary>
    private ReadOnlySpan<byte> Decode(ReadOnlySpan<byte> value, int room)
    {
        if (!value.Contains((byte)'%'))
            return value;
        _scratch ??= ArrayPool<byte>.Shared.Rent(room);
        var decoded = PercentCoding.Decode(value, _scratch.AsSpan(_used));
        _used += decoded.Length;
        return decoded;
    }

    private void Fail(string msg) => Fail(DataCode.BadRequest, msg);

    // Only the first error is reported.
    private void Fail(string code, string msg) => Failure ??= new DataFailure(code, msg);
}

/// <summary>The operation of a data request (PROTOCOL.md section 8, parameter <c>op</c>).</summary>
internal enum DataOperation
{
    /// <summary>Missing or unknown.</summary>
    None,

    /// <summary>Create or replace an entry.</summary>
    Put,

    /// <summary>Read an entry.</summary>
    Get,

    /// <summary>Remove an entry.</summary>
    Remove,

    /// <summary>List keys.</summary>
    List,

    /// <summary>Subscribe to changes of a key or a key prefix.</summary>
    Watch,

    /// <summary>Unsubscribe from changes.</summary>
    Unwatch,
}

/// <summary>The kind of store that a data request means (PROTOCOL.md section 8, parameter <c>store</c>).</summary>
internal enum DataStoreKind
{
    /// <summary>Whichever the worker serves.</summary>
    Any,

    /// <summary>The fleet store, which the handler <c>store</c> serves.</summary>
    Fleet,

    /// <summary>A worker's local store, which the handler <c>data</c> serves.</summary>
    Local,
}

/// <summary>The precondition of a write (PROTOCOL.md section 8, parameter <c>if</c>). The default is unconditional.</summary>
public readonly record struct EntryCondition
{
    private EntryCondition(bool isAbsent, EntryVersion? version) => (IsAbsent, Version) = (isAbsent, version);

    /// <summary>Write unconditionally.</summary>
    public static EntryCondition Any => default;

    /// <summary>Write only when there is no entry: <c>if=none</c>.</summary>
    public static EntryCondition Absent => new(true, null);

    /// <summary>Whether there must be no entry.</summary>
    public bool IsAbsent { get; }

    /// <summary>The expected version, or <see langword="null"/>.</summary>
    public EntryVersion? Version { get; }

    /// <summary>Whether the write is unconditional.</summary>
    public bool IsAny => !IsAbsent && Version is null;

    /// <summary>Write only if the entry has this version: <c>if=VERSION</c>.</summary>
    public static EntryCondition Of(EntryVersion version) => new(false, version);

    /// <summary>Returns whether the condition is met.</summary>
    /// <param name="present">The current version; <see langword="null"/> if the entry is missing or expired.</param>
    public bool Holds(EntryVersion? present) => IsAny || (IsAbsent ? present is null : present == Version);
}

/// <summary>Distinguishes a missing value from an empty one.</summary>
internal readonly ref struct OptionalBytes(ReadOnlySpan<byte> bytes)
{
    public bool IsGiven { get; } = true;

    public ReadOnlySpan<byte> Bytes { get; } = bytes;
}

/// <summary>The <c>seq</c> of a request, which its reply repeats (PROTOCOL.md section 3). The default means no <c>seq</c>.</summary>
internal readonly ref struct DataMark
{
    /// <summary>Wraps a decoded <c>seq</c>, which may be empty.</summary>
    public DataMark(ReadOnlySpan<byte> seq)
    {
        Seq = seq;
        IsGiven = true;
    }

    /// <summary>Whether the request has a <c>seq</c>.</summary>
    public bool IsGiven { get; }

    /// <summary>UTF-8 of at most 32 characters.</summary>
    public ReadOnlySpan<byte> Seq { get; }

    /// <summary>Wraps the result of <see cref="Keep"/>.</summary>
    public static DataMark Of(byte[]? kept) => kept is null ? default : new DataMark(kept);

    /// <summary>Copies the <c>seq</c> for later use; <see langword="null"/> if there is none.</summary>
    public byte[]? Keep() => IsGiven ? Seq.ToArray() : null;
}
