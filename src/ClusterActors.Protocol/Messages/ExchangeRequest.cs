using System.Buffers;
using System.Globalization;
using System.Text.Unicode;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Protocol.Messages;

/// <summary>Action 31: content for another worker, which replies with content (PROTOCOL.md section 4.11).</summary>
/// <param name="IsText">Whether <paramref name="Content"/> is UTF-8 text.</param>
/// <param name="Content">The content. It must not be modified afterwards.</param>
[EditorBrowsable(Never)]
public sealed record ExchangeRequest(bool IsText, ReadOnlyMemory<byte> Content) : Message
{
    internal const int Action = 31;

    /// <summary>Parameter <c>node</c>: the sender, or <see langword="null"/>. See <see cref="CommandRequest.IsName"/>.</summary>
    public string? Node { get; init; }

    /// <summary>Parameter <c>for</c>.</summary>
    public ExchangeUse Use { get; init; }

    /// <summary>Parameter <c>stream</c>: identifies the sender's queue for this receiver across links. 0 if there is none.</summary>
    public long Stream { get; init; }

    /// <summary>Parameter <c>number</c>: the position of the request in its stream, from 1. 0 if the request is not numbered.</summary>
    public long Number { get; init; }

    /// <summary>Parameter <c>age</c>: how long a numbered request has waited at the sender, in milliseconds.</summary>
    public long Age { get; init; }

    /// <summary>
    /// Whether the request was already sent on an earlier link. Its <c>for</c> then begins with <c>again-</c>, so that a
    /// receiver that cannot detect duplicates rejects it.
    /// </summary>
    public bool IsResent { get; init; }

    /// <summary>Parameter <c>address</c>: <c>host:port</c> of the sender's cluster port, or <see langword="null"/>.</summary>
    public string? Address { get; init; }
}

/// <summary>A successful reply to action 31: action 1000 with content (PROTOCOL.md section 4.11).</summary>
/// <param name="IsText">Whether <paramref name="Content"/> is UTF-8 text.</param>
/// <param name="Content">The receiver's answer.</param>
[EditorBrowsable(Never)]
public sealed record ExchangeAnswer(bool IsText, ReadOnlyMemory<byte> Content) : Message;

/// <summary>Parameter <c>for</c>: how the receiver uses the content of an exchange (PROTOCOL.md section 4.11).</summary>
[EditorBrowsable(Never)]
public enum ExchangeUse
{
    /// <summary>The content is passed to the receiver's handler, whose answer is returned.</summary>
    Handler,

    /// <summary>The content is sent unchanged to every client of the receiver.</summary>
    Clients,

    /// <summary>The content is an <see cref="EntryPage"/>, which the receiver writes to its own store.</summary>
    Entries,

    /// <summary>The content is a <see cref="GroupContent"/>.</summary>
    Groups,

    /// <summary>
    /// The sender has dropped the requests of its stream up to this number. The content is a
    /// <see cref="GroupContent.Gap"/>, or empty if the stream does not carry group messages.
    /// </summary>
    Gap,

    /// <summary>The content is a request of a backend, which the receiver executes (PROTOCOL.md section 4.17).</summary>
    Push,
}

/// <summary>Reads the parameters that are specific to action 32 (PROTOCOL.md section 4.11).</summary>
internal ref struct ExchangeCommandReader
{
    private string? _to;
    private string? _ip;
    private int? _port;
    private string? _content;
    private bool _isData;
    private string? _prefix;
    private KeyList? _keys;
    private string? _position;

    private readonly string? To => _to ?? (_ip is null || _port is null ? null
        : string.Create(CultureInfo.InvariantCulture, $"{(_ip.Contains(':', StringComparison.Ordinal) ? $"[{_ip}]" : _ip)}:{_port}"));

    /// <summary>Whether the action has a parameter of that name.</summary>
    public static bool Knows(ReadOnlySpan<byte> name) =>
        name.SequenceEqual("to"u8) || name.SequenceEqual("ip"u8) || name.SequenceEqual("port"u8) || name.SequenceEqual("content"u8)
        || name.SequenceEqual("what"u8) || name.SequenceEqual("prefix"u8) || name.SequenceEqual("keys"u8) || name.SequenceEqual("position"u8);

    /// <summary>Reads one parameter. Returns an error message if it is invalid.</summary>
    public string? Take(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) => TakeOne(name, value) ?? Contradiction();

    /// <summary>Returns the command, or <see langword="null"/> if a parameter is missing.</summary>
    public readonly ServerCommand? Build() => (To, _content) switch
    {
        ({ } to, null) when _isData => new ServerCommand.SendEntries(
            to, _keys is null ? new EntrySelection.ByPrefix(_prefix ?? "") : new EntrySelection.ByKeys(_keys), _position ?? ""),
        ({ } to, { } content) when !_isData => new ServerCommand.Exchange(to, content),
        _ => null,
    };

    private string? TakeOne(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) => name switch
    {
        _ when name.SequenceEqual("to"u8) => CommandReader.TakeName("to", value, ref _to),
        _ when name.SequenceEqual("ip"u8) => CommandReader.TakeName("ip", value, ref _ip),
        _ when name.SequenceEqual("port"u8) => CommandReader.TakeNumber("port", value, 1, ref _port),
        _ when name.SequenceEqual("content"u8) => TakeText("content", value, int.MaxValue, ref _content),
        _ when name.SequenceEqual("prefix"u8) => TakeText("prefix", value, DataLimits.MaxKeyBytes, ref _prefix),
        _ when name.SequenceEqual("keys"u8) => TakeKeys(value),
        _ when name.SequenceEqual("position"u8) => TakeText("position", value, DataLimits.MaxKeyBytes, ref _position),
        _ => (_isData = CommandReader.Plain(value).SequenceEqual("data"u8)) ? null : $"what {Wording.Quote(value)} must be data",
    };

    private readonly string? Contradiction()
    {
        if (_keys is null)
            return null;
        if (_prefix is not null)
            return "prefix and keys exclude each other; give one of them";
        return string.IsNullOrEmpty(_position) || _keys.Keys.Contains(_position) ? null : $"position {Wording.Quote(_position)} must be one of keys";
    }

    private string? TakeKeys(ReadOnlySpan<byte> value)
    {
        string? text = null;
        if (TakeText("keys", value, int.MaxValue, ref text) is { } wrong)
            return wrong;
        return KeyList.TryParse(text!, out _keys, out var reason) ? null : $"keys {reason}";
    }

    private static string? TakeText(string name, ReadOnlySpan<byte> value, int maxBytes, ref string? target)
    {
        target = PercentCoding.DecodeText(value);
        return target is not null && CommandReader.Plain(value).Length <= maxBytes
            ? null
            : $"{name} {Wording.Quote(value)} must be {(maxBytes == int.MaxValue ? "" : $"at most {maxBytes} bytes of ")}UTF-8";
    }
}

/// <summary>
/// Reads and writes exchange messages (PROTOCOL.md section 4.11). A text message has the parameter <c>content</c>. A binary
/// message has the other parameters, LF and the raw content: <c>action=31&amp;seq=5&amp;node=worker-1&lt;LF&gt;&lt;bytes&gt;</c>.
/// </summary>
[EditorBrowsable(Never)]
public static class ExchangeCodec
{
    /// <summary>Maximum size of an exchange message without its content, in bytes.</summary>
    public const int MaxOverhead = 4096;

    // Text whose escapes add more bytes is sent in a binary message, so that text has the same size limit as other content.
    private const int MaxEscapeBytes = 2048;

    private static ReadOnlySpan<byte> Again => "again-"u8;

    /// <summary>Writes a request.</summary>
    /// <returns>Whether it must be sent as a binary message rather than as text.</returns>
    public static bool Write(IBufferWriter<byte> writer, ExchangeRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        var parameters = Begin(writer, ExchangeRequest.Action, request.Seq);
        if (request.Node is { } node)
            parameters.Add("node"u8, node);
        if (request.IsResent)
            parameters.AddUtf8("for"u8, (byte[])[.. Again, .. ToWord(request.Use)]);
        else if (request.Use != ExchangeUse.Handler)
            parameters.AddUtf8("for"u8, ToWord(request.Use));
        if (request.Stream != 0)
            parameters.Add("stream"u8, request.Stream);
        if (request.Number != 0)
            parameters.Add("number"u8, request.Number);
        if (request.Age != 0)
            parameters.Add("age"u8, request.Age);
        if (request.Address is { } address)
            parameters.Add("address"u8, address);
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
            refusal = Reply.Failed(FailureCode.BadRequest, "requests and reports must be text messages, not binary ones; only action 31 may carry content after a line of parameters");
            return false;
        }

        if (!MessageReader.TryReadHead(payload[..end], out message, out refusal))
            return false;
        var content = payload[(end + 1)..];
        var isText = IsText(payload[..end]);
        if (isText && !Utf8.IsValid(content))
        {
            refusal = message is Reply ? null : Reply.Failed(FailureCode.BadRequest, "the content is not UTF-8, but text=1 declares it as text") with { Seq = message!.Seq };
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
        long stream = 0, number = 0, age = 0;
        var position = 0;
        while (ParameterReader.TrySplit(payload, ref position, out var name, out var value) == ReadStatus.Done)
        {
            if (name.SequenceEqual("node"u8))
            {
                if (CommandReader.TakeName("node", value, ref node) is { } wrong)
                    return (null, wrong);
            }
            else if (name.SequenceEqual("for"u8))
            {
                var word = CommandReader.Plain(value);
                isResent = word.StartsWith(Again);
                if (ToUse(isResent ? word[Again.Length..] : word) is not { } given)
                    return (null, $"for {Wording.Quote(value)} must be handler, clients, entries or groups");
                use = given;
            }
            else if (name.SequenceEqual("stream"u8) || name.SequenceEqual("number"u8) || name.SequenceEqual("age"u8))
            {
                ref var target = ref name[0] == 's' ? ref stream : ref name[0] == 'n' ? ref number : ref age;
                if (!long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out target))
                    return (null, $"{System.Text.Encoding.UTF8.GetString(name)} {Wording.Quote(value)} must be a number from 0 to 2^63-1");
            }
            else if (name.SequenceEqual("address"u8))
            {
                address = PercentCoding.DecodeText(value);
            }
            else if (name.SequenceEqual("content"u8))
            {
                content = CommandReader.Plain(value).ToArray();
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
        if (seq is not null)
            parameters.Add("seq"u8, seq);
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
