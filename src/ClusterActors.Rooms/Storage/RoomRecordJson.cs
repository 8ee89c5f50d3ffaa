using System.Runtime.InteropServices;
using System.Text.Json;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Storage;

/// <summary>Reads and writes the stored form of a room.</summary>
/// <remarks>
/// <code>
/// { "format": 5, "state": ..., "stateVersion": 1, "naming": sample, "version": number, "trace": origin, "published": time,
///   "alarms": { "name": [due, failures, origin] }, "alarmIds": { "name": [id, safeUntil] }, "indexed": [due, token],
///   "relations": { "outgoing": [...], "incoming": [...], "forgottenUpTo": time, "subscriptions": [...], "removed": [...], "isDeleted": true },
///   "history": { "id": ..., "recent": [...], ... }, "tables": { ... }, "jobs": { "name": { ... } }, "marker": [due, token], "unfinished": { ... },
///   "keys": { "required": true, "lifetime": ms, "recent": base64, "segments": [...] }, "forgotten": [sentAt, resentAt],
///   "calls": [[caller, slot, sequence, sentAt, resentAt, 0, reply], [..., status, error, errorType, mayHaveEffects]],
///   "dropped": { "forgotten": [sentAt, resentAt], "calls": [[caller, slot, sequence, sentAt, resentAt]] } }
/// </code>
/// All properties but the first are optional, and so is an alarm's <see cref="TraceOrigin"/>. Times are Unix milliseconds.
/// <para>
/// The formats 1 to 4 are subsets of format 5. A record with <c>tables</c> has format 6, so that version 0.17 refuses it and cannot drop its rows.
/// The outer <c>forgotten</c> also covers the calls in <c>dropped</c>.
/// </para>
/// </remarks>
internal static class RoomRecordJson
{
    private const int OldestFormat = 1;
    private const int Format = 5;
    private const int FormatWithTables = 6;

    private static readonly long MaxTime = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    [ThreadStatic]
    private static Utf8JsonWriter? _writer;

    public static ReadOnlyMemory<byte> Write(RoomRecord record, CallReceipts receipts)
    {
        using var buffer = new RecordBuffer();
        Write(buffer, record, receipts);
        return buffer.Written.ToArray();
    }

    public static void Write(RecordBuffer buffer, RoomRecord record, CallReceipts receipts)
    {
        var json = _writer ??= new Utf8JsonWriter(buffer, new JsonWriterOptions { SkipValidation = true, Encoder = RoomRelations.Format.Encoder });
        json.Reset(buffer);
        json.WriteStartObject();
        json.WriteNumber("format"u8, record.Tables.IsInUse ? FormatWithTables : Format);
        if (record.State is { } state)
        {
            json.WritePropertyName("state"u8);
            json.WriteRawValue(state, skipInputValidation: true);
        }

        if (record.StateVersion is { } version)
            json.WriteNumber("stateVersion"u8, version);
        if (record.Naming is { } naming)
            json.WriteString("naming"u8, naming);
        if (record.Version != 0)
            json.WriteNumber("version"u8, record.Version);
        WriteUnless(json, "trace", record.Trace, none: null);
        if (record.PublishedAt != 0)
            json.WriteNumber("published"u8, record.PublishedAt);
        if (!record.Alarms.IsEmpty)
        {
            json.WriteStartObject("alarms"u8);
            foreach (var (name, alarm) in record.Alarms)
                WriteAlarm(json, name, alarm);
            json.WriteEndObject();
            WriteAlarmIds(json, record);
        }

        if (record.Indexed is { } indexed)
            WritePair(json, "indexed", indexed.Due, indexed.Token);
        WriteUnless(json, "relations", record.Relations, RoomRelations.None);
        WriteUnless(json, "history", record.History, HistoryLog.Empty);
        if (record.Tables.IsInUse)
            TableLogJson.Write(json, record.Tables);
        WriteUnless(json, "jobs", record.Jobs.IsEmpty ? Job.None : record.Jobs, Job.None);
        if (record.Marker is { } marker)
            WritePair(json, "marker", marker.Due, marker.Token);
        WriteUnless(json, "unfinished", record.Unfinished.IsEmpty ? UnfinishedTurn.None : record.Unfinished, UnfinishedTurn.None);
        if (record.Keys is { } keys)
            WriteKeys(json, keys);
        WriteReceipts(json, receipts);
        json.WriteEndObject();
        json.Flush();
    }

    /// <exception cref="JsonException">The bytes are not a record that this version can read.</exception>
    public static RoomRecord Read(ReadOnlyMemory<byte> bytes, out CallReceipts receipts)
    {
        var part = "format";
        try
        {
            using var document = JsonDocument.Parse(bytes, RawJson.Deep);
            var root = document.RootElement;
            if (root.GetProperty(part).GetInt32() is (< OldestFormat or > FormatWithTables) and var format)
                throw new JsonException($"The record has format {format}, and this version reads only formats {OldestFormat} to {FormatWithTables}.");
            var record = RoomRecord.Empty;
            receipts = new CallReceipts();
            if (root.TryGetProperty(part = "state", out var state))
                record = record with { State = Raw(state) };
            if (root.TryGetProperty(part = "stateVersion", out var version))
                record = record with { StateVersion = version.GetInt32() };
            if (root.TryGetProperty(part = "naming", out var naming))
                record = record with { Naming = naming.GetString() };
            if (root.TryGetProperty(part = "version", out var saved))
                record = record with { Version = saved.GetInt64() };
            if (root.TryGetProperty(part = "trace", out var trace))
                record = record with { Trace = Read<TraceOrigin>(trace) };
            if (root.TryGetProperty(part = "published", out var published))
                record = record with { PublishedAt = Time(published) };
            if (root.TryGetProperty(part = "alarms", out var alarms))
                record = record with { Alarms = record.Alarms.SetItems(alarms.EnumerateObject().Select(ReadAlarm)) };
            if (root.TryGetProperty(part = "alarmIds", out var ids))
                record = ids.EnumerateObject().Aggregate(record, WithAlarmId);
            if (root.TryGetProperty(part = "indexed", out var indexed))
                record = record with { Indexed = new IndexPosition(Time(indexed[0]), indexed[1].GetInt64()) };
            if (root.TryGetProperty(part = "relations", out var relations))
                record = record with { Relations = Read<RoomRelations>(relations) };
            if (root.TryGetProperty(part = "history", out var history))
                record = record with { History = Read<HistoryLog>(history) };
            if (root.TryGetProperty(part = "tables", out var tables))
                record = record with { Tables = TableLogJson.Read(tables) };
            if (root.TryGetProperty(part = "jobs", out var jobs))
                record = record with { Jobs = Job.None.SetItems(ReadNamed<Job>(jobs)) };
            if (root.TryGetProperty(part = "marker", out var marker))
                record = record with { Marker = new IndexPosition(marker[0].GetInt64(), marker[1].GetInt64()) };
            if (root.TryGetProperty(part = "unfinished", out var unfinished))
                record = record with { Unfinished = UnfinishedTurn.None.SetItems(ReadNamed<UnfinishedTurn>(unfinished)) };
            if (root.TryGetProperty(part = "keys", out var keys))
                record = record with { Keys = Read<StoredKeys>(keys) };
            ReadReceipts(root, receipts, ref part);
            if (root.TryGetProperty(part = "dropped", out var dropped))
                ReadReceipts(dropped, receipts, ref part);
            return record;
        }
        catch (Exception failure) when (failure is InvalidOperationException or FormatException or KeyNotFoundException or IndexOutOfRangeException)
        {
            throw new JsonException($"The property \"{part}\" of the record is missing or invalid: {failure.Message}", failure);
        }
    }

    private static void WriteUnless<T>(Utf8JsonWriter json, string name, T? value, T? none)
        where T : class
    {
        if (Equals(value, none))
            return;
        json.WritePropertyName(name);
        JsonSerializer.Serialize(json, value, RoomRelations.Format);
    }

    private static T Read<T>(JsonElement value) => value.Deserialize<T>(RoomRelations.Format) ?? throw new FormatException("It is null.");

    private static IEnumerable<KeyValuePair<string, T>> ReadNamed<T>(JsonElement items) =>
        items.EnumerateObject().Select(item => KeyValuePair.Create(item.Name, Read<T>(item.Value)));

    private static void WritePair(Utf8JsonWriter json, string name, long first, long second)
    {
        json.WriteStartArray(name);
        json.WriteNumberValue(first);
        json.WriteNumberValue(second);
        json.WriteEndArray();
    }

    private static void WriteAlarm(Utf8JsonWriter json, string name, Alarm alarm)
    {
        json.WriteStartArray(name);
        json.WriteNumberValue(alarm.Due);
        json.WriteNumberValue(alarm.Failures);
        if (alarm.Trace is { } trace)
            JsonSerializer.Serialize(json, trace, RoomRelations.Format);
        json.WriteEndArray();
    }

    // Version 0.16 cannot read an alarm that has further items and no trace.
    private static void WriteAlarmIds(Utf8JsonWriter json, RoomRecord record)
    {
        var hasBegun = false;
        foreach (var (name, alarm) in record.Alarms.Where(alarm => alarm.Value.Id != alarm.Value.Due || alarm.Value.SafeUntil != 0))
        {
            if (!hasBegun)
                json.WriteStartObject("alarmIds"u8);
            hasBegun = true;
            WritePair(json, name, alarm.Id, alarm.SafeUntil);
        }

        if (hasBegun)
            json.WriteEndObject();
    }

    private static RoomRecord WithAlarmId(RoomRecord record, JsonProperty id) => record.Alarms.TryGetValue(id.Name, out var alarm)
        ? record with { Alarms = record.Alarms.SetItem(id.Name, alarm with { Id = id.Value[0].GetInt64(), SafeUntil = Time(id.Value[1]) }) }
        : record;

    // Each call with a key changes them, and the serializer would allocate for that.
    private static void WriteKeys(Utf8JsonWriter json, StoredKeys keys)
    {
        json.WriteStartObject("keys"u8);
        json.WriteBoolean("required"u8, keys.Required);
        json.WriteNumber("lifetime"u8, keys.Lifetime);
        json.WriteBase64String("recent"u8, keys.Recent);
        json.WriteStartArray("segments"u8);
        foreach (var segment in keys.Segments)
        {
            json.WriteStartObject();
            json.WriteNumber("id"u8, segment.Id);
            json.WriteNumber("expires"u8, segment.Expires);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    private static void WriteReceipts(Utf8JsonWriter json, CallReceipts receipts)
    {
        var forgotten = receipts.ForgottenUpTo;
        var resends = receipts.ResendsForgottenUpTo;
        var hasDropped = false;
        foreach (var receipt in receipts.All)
        {
            if (!receipt.HasReply)
            {
                forgotten = Math.Max(forgotten, receipt.SentAt);
                resends = Math.Max(resends, receipt.ResentAt);
                hasDropped = true;
            }
        }

        if (forgotten > 0)
            WritePair(json, "forgotten", forgotten, resends);
        WriteCalls(json, receipts, withReply: true);
        if (!hasDropped)
            return;
        json.WriteStartObject("dropped"u8);
        WritePair(json, "forgotten", receipts.ForgottenUpTo, receipts.ResendsForgottenUpTo);
        WriteCalls(json, receipts, withReply: false);
        json.WriteEndObject();
    }

    private static void WriteCalls(Utf8JsonWriter json, CallReceipts receipts, bool withReply)
    {
        json.WriteStartArray("calls"u8);
        foreach (var receipt in receipts.All)
        {
            if (receipt.HasReply == withReply)
                WriteReceipt(json, receipt);
        }

        json.WriteEndArray();
    }

    private static void ReadReceipts(JsonElement parent, CallReceipts receipts, ref string part)
    {
        if (parent.TryGetProperty(part = "forgotten", out var forgotten))
        {
            receipts.ForgottenUpTo = Time(forgotten[0]);
            receipts.ResendsForgottenUpTo = Time(forgotten[1]);
        }

        if (!parent.TryGetProperty(part = "calls", out var calls))
            return;
        foreach (var call in calls.EnumerateArray())
            receipts.Add(ReadReceipt(call));
    }

    private static void WriteReceipt(Utf8JsonWriter json, Receipt receipt)
    {
        var reply = receipt.Reply;
        json.WriteStartArray();
        foreach (var number in (ReadOnlySpan<long>)[reply.Id.Caller, reply.Id.Slot, reply.Id.Sequence, receipt.SentAt, receipt.ResentAt])
            json.WriteNumberValue(number);
        if (receipt.HasReply)
            json.WriteNumberValue((long)reply.Status);
        if (receipt.HasReply && reply.Status != RoomStatus.Done)
        {
            json.WriteStringValue(reply.Error);
            json.WriteStringValue(reply.ErrorType);
            if (reply.MayHaveEffects)
                json.WriteBooleanValue(true);
        }
        else if (reply.Json.Length > 0)
        {
            json.WriteRawValue(reply.Json, skipInputValidation: true);
        }

        json.WriteEndArray();
    }

    private static Receipt ReadReceipt(JsonElement call)
    {
        var id = new RoomCallId(call[0].GetInt64(), call[1].GetInt32(), call[2].GetInt64());
        if (call.GetArrayLength() == 5)
            return new Receipt(Receipt.DroppedReply(id), Time(call[3]), Time(call[4]));
        var status = (RoomStatus)call[5].GetByte();
        var reply = status == RoomStatus.Done
            ? new RoomReply(id, status, call.GetArrayLength() > 6 ? Raw(call[6]) : []) { IsRecorded = true }
            : new RoomReply(id, status, []) { IsRecorded = true, Error = call[6].GetString(), ErrorType = call[7].GetString() };
        if (call.GetArrayLength() > 8)
            reply = reply with { MayHaveEffects = call[8].GetBoolean() };
        return new Receipt(reply, Time(call[3]), Time(call[4]));
    }

    private static KeyValuePair<string, Alarm> ReadAlarm(JsonProperty alarm)
    {
        var items = alarm.Value;
        return new(alarm.Name, new Alarm(Time(items[0]), items[1].GetUInt16(), items.GetArrayLength() > 2 ? Read<TraceOrigin>(items[2]) : null));
    }

    private static long Time(JsonElement number) =>
        number.GetInt64() is >= 0 and var time && time <= MaxTime ? time : throw new FormatException($"{number} is not a time.");

    private static byte[] Raw(JsonElement value) => JsonMarshal.GetRawUtf8Value(value).ToArray();
}
