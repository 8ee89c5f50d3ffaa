using System.Buffers;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Data;

/// <summary>
/// Writes requests to the <c>data</c> handler (PROTOCOL.md section 8) as binary payloads, which can carry any value and get
/// binary replies. The server checks the limits.
/// </summary>
internal static class DataRequestWriter
{
    /// <summary>Writes an entry.</summary>
    /// <param name="writer">The destination.</param>
    /// <param name="seq">The request id, at most 32 characters, or <see langword="null"/>.</param>
    /// <param name="key">1-1,024 bytes of UTF-8.</param>
    /// <param name="value">Up to 1 MiB.</param>
    /// <param name="condition">The precondition.</param>
    /// <param name="expires">The time to live in seconds; 0 for no expiry.</param>
    /// <param name="origin">The local store, as in every request; <see langword="null"/> for the receiver's own.</param>
    /// <param name="store">The kind of store, as in every request.</param>
    public static void WritePut(
        IBufferWriter<byte> writer,
        string? seq,
        string key,
        ReadOnlySpan<byte> value,
        EntryCondition condition = default,
        int expires = 0,
        string? origin = null,
        DataStoreKind store = default)
    {
        var parameters = Begin(writer, DataOperation.Put, seq, origin, store);
        parameters.Add("key"u8, key);
        WriteCondition(ref parameters, condition);
        if (expires != 0)
            parameters.Add("expires"u8, expires);
        writer.Write("\n"u8);
        writer.Write(value);
    }

    /// <summary>Reads an entry.</summary>
    public static void WriteGet(IBufferWriter<byte> writer, string? seq, string key, string? origin = null, DataStoreKind store = default) =>
        Begin(writer, DataOperation.Get, seq, origin, store).Add("key"u8, key);

    /// <summary>Removes an entry.</summary>
    public static void WriteRemove(
        IBufferWriter<byte> writer, string? seq, string key, EntryCondition condition = default, string? origin = null, DataStoreKind store = default)
    {
        var parameters = Begin(writer, DataOperation.Remove, seq, origin, store);
        parameters.Add("key"u8, key);
        WriteCondition(ref parameters, condition);
    }

    /// <summary>Lists keys.</summary>
    /// <param name="writer">The destination.</param>
    /// <param name="seq">The request id.</param>
    /// <param name="prefix">The key prefix.</param>
    /// <param name="after">List only keys after this one; empty for the first page.</param>
    /// <param name="limit">The maximum number of keys, 1-1,000.</param>
    /// <param name="origin">The local store.</param>
    /// <param name="store">The kind of store.</param>
    public static void WriteList(
        IBufferWriter<byte> writer, string? seq, string prefix, string after, int limit, string? origin = null, DataStoreKind store = default)
    {
        var parameters = Begin(writer, DataOperation.List, seq, origin, store);
        parameters.Add("prefix"u8, prefix);
        if (after.Length > 0)
            parameters.Add("after"u8, after);
        parameters.Add("limit"u8, limit);
    }

    /// <summary>Watches a key, or every key that begins with a prefix.</summary>
    public static void WriteWatch(
        IBufferWriter<byte> writer, string? seq, string name, bool isPrefix, string? origin = null, DataStoreKind store = default) =>
        Begin(writer, DataOperation.Watch, seq, origin, store).Add(isPrefix ? "prefix"u8 : "key"u8, name);

    /// <summary>Cancels one watch, or all watches if the name is <see langword="null"/>.</summary>
    public static void WriteUnwatch(
        IBufferWriter<byte> writer, string? seq, string? name, bool isPrefix, string? origin = null, DataStoreKind store = default)
    {
        var parameters = Begin(writer, DataOperation.Unwatch, seq, origin, store);
        if (name is not null)
            parameters.Add(isPrefix ? "prefix"u8 : "key"u8, name);
    }

    private static ParameterWriter Begin(IBufferWriter<byte> writer, DataOperation operation, string? seq, string? origin, DataStoreKind store)
    {
        ArgumentNullException.ThrowIfNull(writer);
        var parameters = new ParameterWriter(writer);
        parameters.Add("op"u8, DataWireNames.Of(operation));
        parameters.AddIfAny("seq"u8, seq);
        parameters.AddIfAny("origin"u8, origin);

        // An origin implies a local store.
        if (origin is null)
            parameters.AddIfAny("store"u8, DataWireNames.Of(store));
        return parameters;
    }

    private static void WriteCondition(ref ParameterWriter parameters, EntryCondition condition)
    {
        if (condition.IsAbsent)
            parameters.AddUtf8("if"u8, "none"u8);
        else if (condition.Version is { } version)
            parameters.Add("if"u8, version.ToString());
    }
}
