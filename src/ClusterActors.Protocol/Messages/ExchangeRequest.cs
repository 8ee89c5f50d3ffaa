using System.Globalization;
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
