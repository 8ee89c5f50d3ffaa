using System.Buffers;
using System.Text.Unicode;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Data;

/// <summary>
/// Writes messages of the <c>data</c> handler (PROTOCOL.md section 8): <c>ok=1&amp;seq=...</c>,
/// <c>ok=0&amp;seq=...&amp;code=...&amp;msg=...</c> and <c>event=...</c>. The caller chooses text or binary; see
/// <see cref="IsText"/>.
/// </summary>
internal static class DataReplyWriter
{
    /// <summary>Returns whether a value fits a text message: it is UTF-8 and stays within the size limit when escaped.</summary>
    public static bool IsText(ReadOnlySpan<byte> value) =>
        Utf8.IsValid(value) && (value.Length <= DataLimits.MaxValueBytes / 3 || PercentCoding.EncodedLength(value) <= DataLimits.MaxValueBytes);

    /// <summary>Writes a success reply without values.</summary>
    public static void WriteDone(IBufferWriter<byte> writer, DataMark mark) => Begin(writer, true, mark);

    /// <summary>Writes the reply to a successful write.</summary>
    public static void WriteWritten(IBufferWriter<byte> writer, DataMark mark, EntryVersion version, AckLevel acks)
    {
        var parameters = Begin(writer, true, mark);
        WriteVersion(writer, ref parameters, version);
        parameters.AddUtf8("acks"u8, DataWireNames.Of(acks));
    }

    /// <summary>Writes the reply to a successful read.</summary>
    public static void WriteEntry(IBufferWriter<byte> writer, DataMark mark, EntryVersion version, ReadOnlySpan<byte> value, bool isText)
    {
        var parameters = Begin(writer, true, mark);
        WriteVersion(writer, ref parameters, version);
        WriteValue(writer, ref parameters, value, isText);
    }

    /// <summary>
    /// Writes a key list: <c>keys</c>, <c>count</c> and <c>more</c>. If the escaped keys are too long, the list ends early
    /// as if <paramref name="more"/> were set.
    /// </summary>
    public static void WriteKeys(IBufferWriter<byte> writer, DataMark mark, IReadOnlyList<ReadOnlyMemory<byte>> keys, bool more)
    {
        ArgumentNullException.ThrowIfNull(keys);
        var parameters = Begin(writer, true, mark);
        parameters.AddName("keys"u8);
        var (count, bytes) = (0, 0);
        for (; count < keys.Count && bytes < DataLimits.MaxListedBytes; count++)
        {
            if (count > 0)
                writer.Write(","u8);
            bytes += WriteListed(writer, keys[count].Span);
        }

        parameters.Add("count"u8, count);
        parameters.Add("more"u8, more || count < keys.Count ? 1 : 0);
    }

    /// <summary>Writes an error reply.</summary>
    public static void WriteFailed(IBufferWriter<byte> writer, DataMark mark, string code, string msg)
    {
        var parameters = Begin(writer, false, mark);
        parameters.Add("code"u8, code);
        parameters.Add("msg"u8, msg);
    }

    /// <summary>Writes the reply to a failed <c>if</c> condition.</summary>
    /// <param name="writer">The destination.</param>
    /// <param name="mark">The <c>seq</c> of the request.</param>
    /// <param name="present">The current version; <see langword="null"/> (written as <c>none</c>) if there is no entry.</param>
    public static void WriteConflict(IBufferWriter<byte> writer, DataMark mark, EntryVersion? present)
    {
        var parameters = Begin(writer, false, mark);
        parameters.Add("code"u8, DataCode.Conflict);
        if (present is { } version)
        {
            WriteVersion(writer, ref parameters, version);
            parameters.Add("msg"u8, "the if condition failed; see version for the current version");
        }
        else
        {
            parameters.AddUtf8("version"u8, "none"u8);
            parameters.Add("msg"u8, "the if condition failed; the entry does not exist");
        }
    }

    /// <summary>Writes a change notification for a watched entry.</summary>
    /// <param name="writer">The destination.</param>
    /// <param name="kind">What happened to it.</param>
    /// <param name="key">Its key.</param>
    /// <param name="version">Version of the change.</param>
    /// <param name="value">Its new value, if it has one.</param>
    /// <param name="isText">Whether to write the value for a text message.</param>
    /// <param name="origin">The local store, if it is not the worker's own.</param>
    public static void WriteChange(
        IBufferWriter<byte> writer,
        DataChangeKind kind,
        ReadOnlySpan<byte> key,
        EntryVersion version,
        ReadOnlySpan<byte> value,
        bool isText,
        string? origin = null)
    {
        ArgumentNullException.ThrowIfNull(writer);
        var parameters = new ParameterWriter(writer);
        parameters.AddUtf8("event"u8, DataWireNames.Of(kind));
        parameters.AddIfAny("origin"u8, origin);
        parameters.AddUtf8("key"u8, key);
        WriteVersion(writer, ref parameters, version);
        if (kind == DataChangeKind.Put)
            WriteValue(writer, ref parameters, value, isText);
    }

    /// <summary>Writes a reset. <paramref name="interruption"/> says why the watch receives no changes, and is null if it is active.</summary>
    public static void WriteReset(IBufferWriter<byte> writer, ReadOnlySpan<byte> name, bool isPrefix, string? interruption)
    {
        ArgumentNullException.ThrowIfNull(writer);
        var parameters = new ParameterWriter(writer);
        parameters.AddUtf8("event"u8, "reset"u8);
        parameters.AddUtf8(isPrefix ? "prefix"u8 : "key"u8, name);
        parameters.AddIfAny("interruption"u8, interruption);
    }

    private static ParameterWriter Begin(IBufferWriter<byte> writer, bool ok, DataMark mark)
    {
        ArgumentNullException.ThrowIfNull(writer);
        var parameters = new ParameterWriter(writer);
        parameters.Add("ok"u8, ok ? 1 : 0);
        if (mark.IsGiven)
            parameters.AddUtf8("seq"u8, mark.Seq);
        return parameters;
    }

    private static void WriteVersion(IBufferWriter<byte> writer, ref ParameterWriter parameters, EntryVersion version)
    {
        parameters.AddName("version"u8);
        version.Write(writer);
    }

    private static void WriteValue(IBufferWriter<byte> writer, ref ParameterWriter parameters, ReadOnlySpan<byte> value, bool isText)
    {
        if (isText)
        {
            parameters.AddUtf8("value"u8, value);
            return;
        }

        writer.Write("\n"u8);
        writer.Write(value);
    }

    /// <summary>A key of a list: <c>%</c> and the comma are written <c>%XX</c>, and the result is encoded like every value.</summary>
    /// <returns>Bytes written.</returns>
    private static int WriteListed(IBufferWriter<byte> writer, ReadOnlySpan<byte> key)
    {
        var length = PercentCoding.EncodedLength(key);
        int special;
        while ((special = key.IndexOfAny((byte)'%', (byte)',')) >= 0)
        {
            PercentCoding.Encode(writer, key[..special]);
            var escape = key[special] == '%' ? "%2525"u8 : "%252C"u8;
            writer.Write(escape);
            length += escape.Length - 1;
            key = key[(special + 1)..];
        }

        PercentCoding.Encode(writer, key);
        return length;
    }
}
