using System.Globalization;

namespace ClusterActors.Protocol.Backup;

/// <summary>
/// Reads backup messages (PROTOCOL.md section 4.10): <c>action=N&amp;name=value...&amp;check=xxxxxxxx</c>, LF, body. Use one
/// reader per link, because it caches the peer's store ids.
/// </summary>
internal sealed class BackupMessageReader
{
    private const int CheckBytes = 15;

    // A shared link carries the acknowledgements of many stores. Each channel has a place, which it may share with others.
    private const int CachedStores = 64;

    private readonly string[] _stores = [.. Enumerable.Repeat("", CachedStores)];

    private static ReadOnlySpan<byte> Check => "&check="u8;

    /// <summary>Reads the payload of one binary message.</summary>
    /// <param name="payload">The whole payload. The records are copied out of it.</param>
    /// <param name="message">The message, if it is valid.</param>
    /// <param name="reason">The error otherwise. Close the link with <see cref="Frames.CloseCode.ProtocolError"/>.</param>
    /// <returns><see cref="ReadStatus.Done"/> or <see cref="ReadStatus.Violation"/>.</returns>
    public ReadStatus Read(ReadOnlySpan<byte> payload, out BackupMessage? message, out string? reason) =>
        Read(payload, isShared: false, out message, out _, out reason);

    /// <summary>Reads a message that begins with its channel if the link is a shared one.</summary>
    internal ReadStatus Read(ReadOnlySpan<byte> payload, bool isShared, out BackupMessage? message, out long channel, out string? reason)
    {
        (message, channel) = (null, 0);
        reason = Split(payload, out var parameters, out var body);
        if (reason is not null)
            return ReadStatus.Violation;

        var line = new BackupLine(parameters, body);
        channel = isShared ? line.Number("channel"u8) : 0;
        var read = ReadMessage(ref line, isShared, ref _stores[channel % CachedStores]);
        line.End();
        reason = line.Error;
        if (reason is not null)
            return ReadStatus.Violation;
        message = read;
        return ReadStatus.Done;
    }

    /// <summary>Splits the parameter line from the body and verifies the checksum.</summary>
    private static string? Split(ReadOnlySpan<byte> payload, out ReadOnlySpan<byte> parameters, out ReadOnlySpan<byte> body)
    {
        parameters = body = default;
        var end = payload[..Math.Min(payload.Length, BackupMessage.MaxLineBytes)].IndexOf((byte)'\n');
        if (end < CheckBytes || !payload[(end - CheckBytes)..end].StartsWith(Check))
            return $"a backup message must begin with a line of parameters that ends in {System.Text.Encoding.ASCII.GetString(Check)[1..]}, "
                + $"not with {Wording.Quote(payload)}";
        parameters = payload[..(end - CheckBytes)];
        body = payload[(end + 1)..];
        var sum = Crc32C.Of(parameters, body);
        Span<byte> digits = stackalloc byte[8];
        _ = sum.TryFormat(digits, out _, "x8", CultureInfo.InvariantCulture);
        return digits.SequenceEqual(payload[(end - digits.Length)..end])
            ? null
            : $"check {Wording.Quote(payload[(end - digits.Length)..end])} must be {sum:x8}: the message was corrupted in transit";
    }

    private static BackupMessage? ReadMessage(ref BackupLine line, bool isShared, ref string store)
    {
        var action = line.Number("action"u8);
        switch (action)
        {
            case 41:
                return new BackupMessage.Append(
                    line.Term("term"u8), line.Point("after"u8), line.Number("commit"u8), line.Number("sent"u8), line.Records());
            case 42:
                return ReadAck(ref line, ref store);
            case 43:
                return new BackupMessage.Snapshot(
                    line.Term("term"u8), line.Point("point"u8), line.Number("part"u8), line.Flag("last"u8), line.Number("sent"u8), line.Records());
            case 44:
                return new BackupMessage.Release(line.Term("term"u8), line.Store("store"u8, ref store));
            case 45 when line.IsNext("store"u8):
                return new BackupMessage.Scrubbed(
                    line.Store("store"u8, ref store), line.Point("point"u8), line.Key("after"u8), line.Flag("same"u8), line.Text("why"u8));
            case 45:
                return new BackupMessage.Scrub(
                    line.Term("term"u8), line.Point("point"u8), line.Key("after"u8), line.Key("through"u8), line.Number("count"u8), line.Hash("hash"u8));
            case 46 when line.IsNext("store"u8):
                return new BackupMessage.Fenced(line.Store("store"u8, ref store), line.Term("promised"u8), line.Point("last"u8), line.Number("commit"u8))
                {
                    WaitMs = line.IsNext("wait"u8) ? line.Number("wait"u8) : null,
                    Refused = line.Text("refused"u8),
                };
            case 46:
                return new BackupMessage.Fence(line.Number("ownership"u8)) { By = line.IsNext("by"u8) ? line.Term("by"u8) : null };
            case 47:
                return ReadFetch(ref line);
            case 50:
                return new BackupMessage.Forwarded(line.Number("received"u8), line.Records());
            case 51 when isShared:
                return ReadOpenChannel(ref line);
            case 52 when isShared:
                return new BackupMessage.ChannelOpened();
            case 53 when isShared:
                return new BackupMessage.CloseChannel(line.Text("why"u8));
            case 54 when !isShared:
                return new BackupMessage.Pause();
            case 55 when !isShared:
                return new BackupMessage.Resume();
            case 56 when !isShared:
                return new BackupMessage.Paused(line.Text("refused"u8));
            default:
                line.Fail($"action {action} is not valid on a backup stream; expected 41 to 47, or 50{(isShared ? " to 53" : ", or 54 to 56")}");
                return null;
        }
    }

    private static BackupMessage.Ack ReadAck(ref BackupLine line, ref string store)
    {
        var ack = new BackupMessage.Ack(line.Term("term"u8), line.Store("store"u8, ref store), line.Number("through"u8), line.Number("sent"u8));
        return line.IsAtEnd
            ? ack
            : ack with
            {
                Refused = line.IsNext("refused"u8) ? line.Word<AckRefusal>("refused"u8, "fenced, behind, waits or broken") : null,
                Promised = line.IsNext("promised"u8) ? line.Term("promised"u8) : null,
                Last = line.IsNext("last"u8) ? line.Point("last"u8) : null,
                Why = line.Text("why"u8),
            };
    }

    private static BackupMessage.OpenChannel? ReadOpenChannel(ref BackupLine line)
    {
        var origin = "";
        origin = line.Store("origin"u8, ref origin);
        var word = line.Value("use"u8);
        if (WireNames.Parse<StreamUse>(word) is { } use and (StreamUse.Copy or StreamUse.Forward))
            return new BackupMessage.OpenChannel(origin, use);
        line.Fail("use"u8, word, "copy or forward");
        return null;
    }

    private static BackupMessage? ReadFetch(ref BackupLine line)
    {
        if (line.Word<FetchKind>("what"u8, "entries or log") is not { } what)
            return null;
        if (line.IsNext("point"u8))
            return new BackupMessage.Fetched(what, line.Point("point"u8), line.Flag("more"u8), line.Records());
        return what == FetchKind.Entries
            ? new BackupMessage.FetchEntries(line.Key("after"u8), (int)line.Number("most"u8, int.MaxValue))
            : new BackupMessage.FetchLog(line.Number("after"u8), (int)line.Number("most"u8, int.MaxValue));
    }
}
