using System.Buffers;
using System.Globalization;
using System.Text.Unicode;

namespace ClusterActors.Protocol.Messages;

/// <summary>
/// Reads and writes exchange messages (PROTOCOL.md section 4.11). A text message has the parameter <c>content</c>. A binary
/// message has the other parameters, LF and the raw content: <c>action=31&amp;seq=5&amp;node=worker-1&lt;LF&gt;&lt;bytes&gt;</c>.
/// </summary>
internal static class ExchangeCodec
{
    /// <summary>Maximum size of an exchange message without its content, in bytes.</summary>
    public const int MaxOverhead = 4096;

    // Text whose escapes add more bytes is sent in a binary message, so that text has the same size limit as other content.
    private const int MaxEscapeBytes = 2048;

    private static ReadOnlySpan<byte> ResendPrefix => "again-"u8;

    /// <summary>Writes a request.</summary>
    /// <returns>Whether it must be sent as a binary message rather than as text.</returns>
    public static bool Write(IBufferWriter<byte> writer, ExchangeRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        var parameters = Begin(writer, ExchangeRequest.Action, request.Seq);
        parameters.AddIfAny("node"u8, request.Node);
        if (request.IsResent)
            parameters.AddUtf8("for"u8, (byte[])[.. ResendPrefix, .. ToWord(request.Use)]);
        else if (request.Use != ExchangeUse.Handler)
            parameters.AddUtf8("for"u8, ToWord(request.Use));
        if (request.Stream != 0)
            parameters.Add("stream"u8, request.Stream);
        if (request.Number != 0)
            parameters.Add("number"u8, request.Number);
        if (request.Age != 0)
            parameters.Add("age"u8, request.Age);
        if (request.MissedAge is { } missed)
            parameters.Add("missed"u8, missed);
        parameters.AddIfAny("address"u8, request.Address);
        return End(writer, parameters, request.IsText, request.Content.Span);
    }

    /// <summary>Writes a successful reply.</summary>
    /// <returns>Whether it must be sent as a binary message rather than as text.</returns>
    public static bool Write(IBufferWriter<byte> writer, ExchangeAnswer answer)
    {
        ArgumentNullException.ThrowIfNull(answer);
        return End(writer, Begin(writer, 1000, answer.Seq), answer.IsText, answer.Content.Span);
    }

    /// <summary>Reads the payload of a binary message.</summary>
    /// <param name="payload">The payload.</param>
    /// <param name="message">An <see cref="ExchangeRequest"/>, an <see cref="ExchangeAnswer"/> or a failure
    /// <see cref="Reply"/>.</param>
    /// <param name="refusal">The reply to send if the payload is invalid, as for <see cref="MessageReader.TryRead"/>.</param>
    public static bool TryReadBinary(ReadOnlySpan<byte> payload, out Message? message, out Reply? refusal)
    {
        var end = payload.IndexOf((byte)'\n');
        if (end is < 0 or > MaxOverhead || !(payload.StartsWith("action=31&"u8) || payload.StartsWith("action=1000&"u8)))
        {
            message = null;
            refusal = Reply.Failed(
                FailureCode.BadRequest,
                "requests and reports must be text messages, not binary ones; only action 31 may carry content after a line of parameters");
            return false;
        }

        if (!MessageReader.TryReadHead(payload[..end], out message, out refusal))
            return false;
        var content = payload[(end + 1)..];
        var isText = IsText(payload[..end]);
        if (isText && !Utf8.IsValid(content))
        {
            refusal = message is Reply
                ? null
                : Reply.Failed(FailureCode.BadRequest, "the content is not UTF-8, but text=1 declares it as text") with { Seq = message!.Seq };
            message = null;
            return false;
        }

        message = message is ExchangeRequest request
            ? request with { IsText = isText, Content = content.ToArray() }
            : new ExchangeAnswer(isText, content.ToArray()) { Seq = message!.Seq };
        return true;
    }

    /// <summary>Converts a text reply to an answer. Missing content becomes empty text.</summary>
    public static ExchangeAnswer ToAnswer(Reply reply)
    {
        ArgumentNullException.ThrowIfNull(reply);
        return new ExchangeAnswer(true, System.Text.Encoding.UTF8.GetBytes(reply.Find("content") ?? "")) { Seq = reply.Seq };
    }

    /// <summary>Reads action 31 from a well-formed message, or returns the reason why it is invalid.</summary>
    /// <param name="payload">The message, or the line before the content.</param>
    /// <param name="isHead">Whether the content follows the payload.</param>
    internal static (Message? Message, string? Reason) Read(ReadOnlySpan<byte> payload, bool isHead)
    {
        string? node = null;
        byte[]? content = null;
        string? address = null;
        var (use, isResent) = (ExchangeUse.Handler, false);
        long stream = 0, number = 0, age = 0, missed = -1;
        var position = 0;
        while (ParameterReader.TrySplit(payload, ref position, out var name, out var value) == ReadStatus.Done)
        {
            if (name.SequenceEqual("node"u8))
            {
                if ((node = PercentCoding.DecodeName(value)) is null)
                    return (null, $"node {Wording.Quote(value)} must be {CommandRequest.NameForm}");
            }
            else if (name.SequenceEqual("for"u8))
            {
                var word = PercentCoding.Decode(value);
                isResent = word.StartsWith(ResendPrefix);
                if (ToUse(isResent ? word[ResendPrefix.Length..] : word) is not { } given)
                    return (null, $"for {Wording.Quote(value)} must be handler, clients, entries or groups");
                use = given;
            }
            else if (name.SequenceEqual("stream"u8) || name.SequenceEqual("number"u8) || name.SequenceEqual("age"u8) || name.SequenceEqual("missed"u8))
            {
                ref var target = ref name[0] == 's' ? ref stream : ref name[0] == 'n' ? ref number : ref name[0] == 'a' ? ref age : ref missed;
                if (!long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out target))
                    return (null, $"{System.Text.Encoding.UTF8.GetString(name)} {Wording.Quote(value)} must be a number from 0 to 2^63-1");
            }
            else if (name.SequenceEqual("address"u8))
            {
                address = PercentCoding.DecodeText(value);
            }
            else if (name.SequenceEqual("content"u8))
            {
                content = PercentCoding.Decode(value).ToArray();
                if (!Utf8.IsValid(content))
                    return (null, "content is not UTF-8; send other content in a binary message, after a line with the other parameters");
            }
        }

        if (isHead == content is not null)
            return (null, isHead ? "content must follow the line of parameters in a binary message" : "action 31 needs content");
        if ((number != 0 && stream == 0) || (number == 0 && (isResent || use == ExchangeUse.Gap)))
            return (null, "for=gap and for=again-... need number, and number needs stream");
        return (new ExchangeRequest(true, content ?? [])
        {
            Node = node,
            Use = use,
            Stream = stream,
            Number = number,
            Age = age,
            MissedAge = missed < 0 ? null : missed,
            IsResent = isResent,
            Address = address,
        }, null);
    }

    private static ExchangeUse? ToUse(ReadOnlySpan<byte> value) => value switch
    {
        var word when word.SequenceEqual("handler"u8) => ExchangeUse.Handler,
        var word when word.SequenceEqual("clients"u8) => ExchangeUse.Clients,
        var word when word.SequenceEqual("entries"u8) => ExchangeUse.Entries,
        var word when word.SequenceEqual("groups"u8) => ExchangeUse.Groups,
        var word when word.SequenceEqual("gap"u8) => ExchangeUse.Gap,
        var word when word.SequenceEqual("push"u8) => ExchangeUse.Push,
        _ => null,
    };

    private static ReadOnlySpan<byte> ToWord(ExchangeUse use) => use switch
    {
        ExchangeUse.Clients => "clients"u8,
        ExchangeUse.Entries => "entries"u8,
        ExchangeUse.Groups => "groups"u8,
        ExchangeUse.Gap => "gap"u8,
        ExchangeUse.Push => "push"u8,
        _ => "handler"u8,
    };

    private static bool IsText(ReadOnlySpan<byte> head)
    {
        var position = 0;
        while (ParameterReader.TrySplit(head, ref position, out var name, out var value) == ReadStatus.Done)
        {
            if (name.SequenceEqual("text"u8))
                return value.SequenceEqual("1"u8);
        }

        return false;
    }

    private static ParameterWriter Begin(IBufferWriter<byte> writer, long action, string? seq)
    {
        ArgumentNullException.ThrowIfNull(writer);
        var parameters = new ParameterWriter(writer);
        parameters.Add("action"u8, action);
        parameters.AddIfAny("seq"u8, seq);
        return parameters;
    }

    private static bool End(IBufferWriter<byte> writer, ParameterWriter parameters, bool isText, ReadOnlySpan<byte> content)
    {
        if (isText && PercentCoding.EncodedLength(content) <= content.Length + MaxEscapeBytes)
        {
            parameters.AddUtf8("content"u8, content);
            return false;
        }

        parameters.Add("text"u8, isText ? 1 : 0);
        writer.Write("\n"u8);
        writer.Write(content);
        return true;
    }
}
