using System.Text;
using System.Text.Unicode;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Data;

/// <summary>Reads replies (<c>ok=</c>) and pushes (<c>event=</c>) from the <c>data</c> handler (PROTOCOL.md section 8).</summary>
internal static class DataReplyReader
{
    /// <summary>Reads a message; never throws.</summary>
    /// <param name="isBinary">Whether the message is binary, in which case the value follows a line feed.</param>
    /// <param name="payload">The message.</param>
    /// <param name="reply">The reply, if the message is one.</param>
    /// <param name="push">The push, if the message is one.</param>
    /// <param name="reason">The error, on failure.</param>
    public static bool TryRead(
        bool isBinary, ReadOnlySpan<byte> payload, out DataReply? reply, out DataPush? push, out string? reason)
    {
        (reply, push) = (null, null);
        var end = isBinary ? payload.IndexOf((byte)'\n') : -1;
        reason = ReadParameters(end < 0 ? payload : payload[..end], out var given);
        var body = end < 0 ? null : payload[(end + 1)..].ToArray();
        if (reason is null && given.TryGetValue("event", out var word))
            push = ReadPush(given, word, body, out reason);
        else if (reason is null)
            reply = ReadReply(given, body, out reason);
        return reason is null;
    }

    private static string? ReadParameters(ReadOnlySpan<byte> head, out Dictionary<string, string> given)
    {
        given = [];
        var reader = new ParameterReader(head);
        while (reader.TryRead(out var name, out var value))
        {
            if (!Utf8.IsValid(name) || !ParameterReader.TryDecode(value, out var text))
                return $"{Wording.Quote(name)} is not UTF-8";
            given[Encoding.UTF8.GetString(name)] = text;
        }

        return reader.Error;
    }

    private static DataReply? ReadReply(Dictionary<string, string> given, byte[]? body, out string? reason)
    {
        reason = null;
        if (!given.TryGetValue("ok", out var ok) || ok is not ("0" or "1"))
        {
            reason = ok is null ? "there is neither ok nor event" : $"ok {Wording.Quote(ok)} must be 0 or 1";
            return null;
        }

        EntryVersion? version = null;
        if (given.TryGetValue("version", out var text) && text != "none")
        {
            if (!TryReadVersion(text, out var read))
                reason = $"version {Wording.Quote(text)} must be like 1.1.17";
            version = read;
        }

        List<string> keys = [];
        if (given.GetValueOrDefault("keys", "") is { Length: > 0 } list)
        {
            keys = KeyList.Split(list, out var wrong);
            reason = wrong is null ? reason : $"keys {wrong}";
        }

        return new DataReply(ok == "1")
        {
            Seq = given.GetValueOrDefault("seq"),
            Code = given.GetValueOrDefault("code"),
            Msg = given.GetValueOrDefault("msg"),
            Version = version,
            Acks = WireNames.Parse<AckLevel>(given.GetValueOrDefault("acks")),
            Value = body ?? Encoding.UTF8.GetBytes(given.GetValueOrDefault("value", "")),
            Keys = keys,
            More = given.GetValueOrDefault("more") == "1",
        };
    }

    private static DataPush? ReadPush(Dictionary<string, string> given, string word, byte[]? body, out string? reason)
    {
        reason = null;
        if (word == "reset")
            return ReadReset(given, out reason);
        if (WireNames.Parse<DataChangeKind>(word) is not { } kind)
            reason = $"event {Wording.Quote(word)} is not known";
        else if (!given.TryGetValue("key", out var key) || !TryReadVersion(given.GetValueOrDefault("version", ""), out var version))
            reason = "an event must have key and version";
        else
            return new DataPush(
                kind, key, version, body ?? Encoding.UTF8.GetBytes(given.GetValueOrDefault("value", "")))
            {
                Origin = given.GetValueOrDefault("origin"),
            };
        return null;
    }

    private static DataPush? ReadReset(Dictionary<string, string> given, out string? reason)
    {
        var isPrefix = !given.TryGetValue("key", out var name) && given.TryGetValue("prefix", out name);
        reason = name is null ? "a reset must have key or prefix" : null;
        return name is null
            ? null
            : new DataPush(DataChangeKind.Reset, name, default, default) { IsPrefix = isPrefix, Interruption = given.GetValueOrDefault("interruption") };
    }

    private static bool TryReadVersion(string text, out EntryVersion version) =>
        EntryVersion.TryParse(Encoding.UTF8.GetBytes(text), out version);
}
