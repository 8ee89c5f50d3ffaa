using System.Buffers;
using System.Globalization;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Backup;

/// <summary>
/// Writes backup messages as whole frames (PROTOCOL.md section 4.10): <c>action=N&amp;name=value...&amp;check=xxxxxxxx</c>,
/// LF, body. Use one writer per link, because it reuses its line buffer.
/// </summary>
internal sealed class BackupMessageWriter
{
    private readonly ArrayBufferWriter<byte> _line = new();

    /// <summary>Writes one message. The records are copied once.</summary>
    /// <exception cref="ArgumentException">The message exceeds the size limit.</exception>
    public void Write(IBufferWriter<byte> output, BackupMessage message) => Write(output, message, channel: 0);

    /// <summary>Writes a message for a channel of a shared link, or with 0 for a link of its own.</summary>
    internal void Write(IBufferWriter<byte> output, BackupMessage message, long channel)
    {
        ArgumentNullException.ThrowIfNull(output);
        ArgumentNullException.ThrowIfNull(message);
        var body = message.Body.Span;
        _line.ResetWrittenCount();
        var parameters = new ParameterWriter(_line);
        if (channel != 0)
            parameters.Add("channel"u8, channel);
        WriteParameters(parameters, message);
        var check = Crc32C.Of(_line.WrittenSpan, body);
        _line.Write("&check="u8);
        _ = check.TryFormat(_line.GetSpan(8), out var digits, "x8", CultureInfo.InvariantCulture);
        _line.Advance(digits);
        _line.Write("\n"u8);
        if (_line.WrittenCount > BackupMessage.MaxLineBytes || body.Length > BackupMessage.MaxBodyBytes)
        {
            throw new ArgumentException(
                $"A backup message may have at most {BackupMessage.MaxLineBytes} bytes of parameters and {BackupMessage.MaxBodyBytes} of records, "
                    + $"not {_line.WrittenCount} and {body.Length}.",
                nameof(message));
        }

        var header = new FrameHeader(Opcode.Binary, true, _line.WrittenCount + body.Length, null);
        var frame = output.GetSpan(header.Length + (int)header.PayloadLength);
        var length = FrameWriter.WriteHeader(frame, header);
        _line.WrittenSpan.CopyTo(frame[length..]);
        body.CopyTo(frame[(length + _line.WrittenCount)..]);
        output.Advance(length + (int)header.PayloadLength);
    }

    private void WriteParameters(ParameterWriter line, BackupMessage message)
    {
        switch (message)
        {
            case BackupMessage.Append append:
                line.Add("action"u8, 41);
                Add(ref line, "term"u8, append.Term);
                Add(ref line, "after"u8, append.After);
                line.Add("commit"u8, append.Commit);
                line.Add("sent"u8, append.Sent);
                break;
            case BackupMessage.Ack ack:
                WriteAck(line, ack);
                break;
            case BackupMessage.Snapshot snapshot:
                line.Add("action"u8, 43);
                Add(ref line, "term"u8, snapshot.Term);
                Add(ref line, "point"u8, snapshot.Point);
                line.Add("part"u8, snapshot.Part);
                line.Add("last"u8, snapshot.IsLast ? 1 : 0);
                line.Add("sent"u8, snapshot.Sent);
                break;
            case BackupMessage.Release release:
                line.Add("action"u8, 44);
                Add(ref line, "term"u8, release.Term);
                line.Add("store"u8, release.Store);
                break;
            case BackupMessage.Scrub scrub:
                WriteScrub(line, scrub);
                break;
            case BackupMessage.Scrubbed scrubbed:
                line.Add("action"u8, 45);
                line.Add("store"u8, scrubbed.Store);
                Add(ref line, "point"u8, scrubbed.Point);
                line.AddUtf8("after"u8, scrubbed.After.Span);
                line.Add("same"u8, scrubbed.IsSame ? 1 : 0);
                AddText(ref line, "why"u8, scrubbed.Why);
                break;
            case BackupMessage.Fence fence:
                line.Add("action"u8, 46);
                line.Add("ownership"u8, fence.Ownership);
                if (fence.By is { } by)
                    Add(ref line, "by"u8, by);
                break;
            case BackupMessage.Fenced fenced:
                line.Add("action"u8, 46);
                line.Add("store"u8, fenced.Store);
                Add(ref line, "promised"u8, fenced.Promised);
                Add(ref line, "last"u8, fenced.Last);
                line.Add("commit"u8, fenced.Commit);
                line.AddIfAny("wait"u8, fenced.WaitMs);
                AddText(ref line, "refused"u8, fenced.Refused);
                break;
            case BackupMessage.FetchEntries fetch:
                line.Add("action"u8, 47);
                line.Add("what"u8, WireNames.Of(FetchKind.Entries));
                line.AddUtf8("after"u8, fetch.After.Span);
                line.Add("most"u8, fetch.Most);
                break;
            case BackupMessage.FetchLog fetch:
                line.Add("action"u8, 47);
                line.Add("what"u8, WireNames.Of(FetchKind.Log));
                line.Add("after"u8, fetch.After);
                line.Add("most"u8, fetch.Most);
                break;
            case BackupMessage.Fetched fetched:
                line.Add("action"u8, 47);
                line.Add("what"u8, WireNames.Of(fetched.What));
                Add(ref line, "point"u8, fetched.Point);
                line.Add("more"u8, fetched.HasMore ? 1 : 0);
                break;
            case BackupMessage.Forwarded forwarded:
                line.Add("action"u8, 50);
                line.Add("received"u8, forwarded.Received);
                break;
            case BackupMessage.OpenChannel open:
                line.Add("action"u8, 51);
                line.Add("origin"u8, open.Origin);
                line.Add("use"u8, WireNames.Of(open.Use));
                break;
            case BackupMessage.ChannelOpened:
                line.Add("action"u8, 52);
                break;
            case BackupMessage.CloseChannel close:
                line.Add("action"u8, 53);
                AddText(ref line, "why"u8, close.Why);
                break;
            case BackupMessage.Pause:
                line.Add("action"u8, 54);
                break;
            case BackupMessage.Resume:
                line.Add("action"u8, 55);
                break;
            case BackupMessage.Paused paused:
                line.Add("action"u8, 56);
                AddText(ref line, "refused"u8, paused.Refused);
                break;
        }
    }

    private void WriteAck(ParameterWriter line, BackupMessage.Ack ack)
    {
        line.Add("action"u8, 42);
        Add(ref line, "term"u8, ack.Term);
        line.Add("store"u8, ack.Store);
        line.Add("through"u8, ack.Through);
        line.Add("sent"u8, ack.Sent);
        if (ack.Refused is { } refused)
            line.Add("refused"u8, WireNames.Of(refused));
        if (ack.Promised is { } promised)
            Add(ref line, "promised"u8, promised);
        if (ack.Last is { } last)
            Add(ref line, "last"u8, last);
        AddText(ref line, "why"u8, ack.Why);
    }

    private void WriteScrub(ParameterWriter line, BackupMessage.Scrub scrub)
    {
        line.Add("action"u8, 45);
        Add(ref line, "term"u8, scrub.Term);
        Add(ref line, "point"u8, scrub.Point);
        line.AddUtf8("after"u8, scrub.After.Span);
        line.AddUtf8("through"u8, scrub.Through.Span);
        line.Add("count"u8, scrub.Count);
        line.AddName("hash"u8);
        _ = scrub.Hash.TryFormat(_line.GetSpan(32), out var digits, "x32", CultureInfo.InvariantCulture);
        _line.Advance(digits);
    }

    private void Add(ref ParameterWriter line, ReadOnlySpan<byte> name, PeerTerm term)
    {
        line.AddName(name);
        term.Write(_line);
    }

    private void Add(ref ParameterWriter line, ReadOnlySpan<byte> name, EntryVersion point)
    {
        line.AddName(name);
        point.Write(_line);
    }

    private static void AddText(ref ParameterWriter line, ReadOnlySpan<byte> name, string? text)
    {
        if (text is not null)
            line.Add(name, Wording.Cut(text, BackupMessage.MaxWords));
    }
}
