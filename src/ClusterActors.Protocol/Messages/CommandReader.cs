using System.Text;

namespace ClusterActors.Protocol.Messages;

/// <summary>Reads actions 2-5, 7, 8, 10-14, 32, 78 and 91 (PROTOCOL.md section 4.4) from a well-formed message.</summary>
internal ref struct CommandReader
{
    private int? _count;
    private int? _port;
    private int? _drain;
    private int? _over;
    private bool? _on;
    private bool? _all;
    private bool? _paced;
    private BackupOrder? _what;
    private bool? _force;
    private long? _epoch;
    private string? _node;
    private string? _from;
    private string? _run;
    private string? _by;
    private string? _origin;
    private string? _part;
    private PartLogLevel? _level;
    private ExchangeCommandReader _exchange;
    private ClientCommandReader _clients;

    /// <summary>Whether <see cref="Read"/> knows the action.</summary>
    public static bool Knows(long action) => action is (>= 2 and <= 5) or 7 or 8 or (>= 10 and <= 14) or 32 or 78 or 91;

    /// <summary>Returns the command, or an error message.</summary>
    public static (Message? Message, string? Reason) Read(long action, ReadOnlySpan<byte> payload)
    {
        var reader = new CommandReader();
        var position = 0;
        while (ParameterReader.TrySplit(payload, ref position, out var name, out var value) == ReadStatus.Done)
        {
            if (reader.Take(action, name, value) is { } wrong)
                return (null, wrong);
        }

        return reader.Build(action) is { } command
            ? (new CommandRequest(command) { Node = reader._node, Epoch = reader._epoch, From = reader._from, Run = reader._run, By = reader._by }, null)
            : (null, $"action {action} needs {Needed(action)}");
    }

    private static string Needed(long action) => action switch
    {
        7 or 8 => "port",
        10 or 78 => "on",
        11 => "what, and origin to adopt",
        13 => "client, address or user",
        14 => "part and level",
        32 => "to (or ip and port), and content or what=data",
        91 => "count and over",
        _ => "count",
    };

    private readonly ServerCommand? Build(long action) => action switch
    {
        2 when _count is { } count => new ServerCommand.AddThreads(count),
        3 when _count is { } count => new ServerCommand.RemoveThreads(count),
        4 when _count is { } count => new ServerCommand.AddReaderWriters(count),
        5 when _count is { } count => new ServerCommand.RemoveReaderWriters(count),
        7 when _port is { } port => new ServerCommand.OpenPort(port),
        8 when _port is { } port => new ServerCommand.ClosePort(port, _drain),
        10 when _on is { } on => new ServerCommand.Drain(on) { IsPaced = _paced ?? false },
        11 when _what is { } what && (what is BackupOrder.Scrub or BackupOrder.Restore || _origin is not null) =>
            new ServerCommand.Backup(what, _origin, _force ?? false),
        12 or 13 => _clients.Build(action),
        14 when _part is { } part && _level is { } level => new ServerCommand.SetLogLevel(part, level),
        32 => _exchange.Build(),
        78 when _on is { } on => new ServerCommand.Decommission(on),
        91 when (_count, _over) is ({ } count, { } over) => new ServerCommand.MoveClients(count, over, _all ?? false),
        _ => null,
    };

    /// <summary>Reads a parameter of this action. Parameters of other actions are ignored like unknown ones.</summary>
    private string? Take(long action, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        if (action <= 5 && name.SequenceEqual("count"u8))
            return TakeNumber("count", value, 1, ref _count);
        if (action == 91 && name.SequenceEqual("count"u8))
            return TakeNumber("count", value, 0, ref _count);
        if (action == 91 && name.SequenceEqual("over"u8))
            return TakeNumber("over", value, 0, ref _over);
        if (action == 91 && name.SequenceEqual("all"u8))
            return TakeSwitch("all", value, ref _all);
        if (action is 7 or 8 && name.SequenceEqual("port"u8))
            return TakeNumber("port", value, 0, ref _port);
        if (action == 8 && name.SequenceEqual("drain"u8))
            return TakeNumber("drain", value, 0, ref _drain);
        if (action is 10 or 78 && name.SequenceEqual("on"u8))
            return TakeSwitch("on", value, ref _on);
        if (action == 10 && name.SequenceEqual("paced"u8))
            return TakeSwitch("paced", value, ref _paced);
        if (action == 11 && name.SequenceEqual("what"u8))
            return TakeOrder(value);
        if (action == 11 && name.SequenceEqual("origin"u8))
            return TakeName("origin", value, ref _origin);
        if (action == 11 && name.SequenceEqual("force"u8))
            return TakeSwitch("force", value, ref _force);
        if (action is 12 or 13 && ClientCommandReader.Knows(name))
            return _clients.Take(name, value);
        if (action == 14 && name.SequenceEqual("part"u8))
            return TakeName("part", value, ref _part);
        if (action == 14 && name.SequenceEqual("level"u8))
            return TakeLevel(value);
        if (action == 32 && ExchangeCommandReader.Knows(name))
            return _exchange.Take(name, value);
        if (name.SequenceEqual("epoch"u8))
            return TakeEpoch(value);
        if (name.SequenceEqual("node"u8))
            return TakeName("node", value, ref _node);
        if (name.SequenceEqual("from"u8))
            return TakeName("from", value, ref _from);
        if (name.SequenceEqual("run"u8))
            return TakeName("run", value, ref _run);
        return name.SequenceEqual("by"u8) ? TakeName("by", value, ref _by) : null;
    }

    public static string? TakeNumber(string name, ReadOnlySpan<byte> value, int min, ref int? target)
    {
        if (!NumberReading.TryReadWhole(Plain(value), int.MaxValue, out var number) || number < min)
            return $"{name} {Wording.Quote(value)} must be a whole number from {min} to {int.MaxValue}";
        target = (int)number;
        return null;
    }

    private static string? TakeSwitch(string name, ReadOnlySpan<byte> value, ref bool? target)
    {
        var plain = Plain(value);
        target = plain.SequenceEqual("1"u8);
        return target.Value || plain.SequenceEqual("0"u8) ? null : $"{name} {Wording.Quote(value)} must be 0 or 1";
    }

    private string? TakeOrder(ReadOnlySpan<byte> value)
    {
        _what = Plain(value) switch
        {
            var word when word.SequenceEqual("scrub"u8) => BackupOrder.Scrub,
            var word when word.SequenceEqual("restore"u8) => BackupOrder.Restore,
            var word when word.SequenceEqual("adopt"u8) => BackupOrder.Adopt,
            var word when word.SequenceEqual("keep"u8) => BackupOrder.Keep,
            var word when word.SequenceEqual("discard"u8) => BackupOrder.Discard,
            _ => null,
        };
        return _what is null ? $"what {Wording.Quote(value)} must be scrub, restore, adopt, keep or discard" : null;
    }

    private string? TakeLevel(ReadOnlySpan<byte> value)
    {
        _level = PartLogLevelWords.FromWord(Encoding.UTF8.GetString(Plain(value)));
        return _level is null ? $"level {Wording.Quote(value)} must be {PartLogLevelWords.All}" : null;
    }

    private string? TakeEpoch(ReadOnlySpan<byte> value)
    {
        if (!NumberReading.TryReadWhole(Plain(value), long.MaxValue, out var epoch))
            return $"epoch {Wording.Quote(value)} must be a whole number from 0 to {long.MaxValue}";
        _epoch = epoch;
        return null;
    }

    public static string? TakeName(string name, ReadOnlySpan<byte> value, ref string? target)
    {
        target = value.Length <= CommandRequest.MaxNameBytes * 3 ? PercentCoding.DecodeText(value) : null;
        return CommandRequest.IsName(target)
            ? null
            : $"{name} {Wording.Quote(value)} must be 1-{CommandRequest.MaxNameBytes} bytes of UTF-8 without control characters";
    }

    /// <summary>The value without its escapes.</summary>
    public static ReadOnlySpan<byte> Plain(ReadOnlySpan<byte> value) =>
        value.Contains((byte)'%') ? PercentCoding.Decode(value, new byte[value.Length]) : value;
}
