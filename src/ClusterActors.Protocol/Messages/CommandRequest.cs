using System.Text;

namespace ClusterActors.Protocol.Messages;

/// <summary>Actions 2-5, 7, 8, 10-14, 32, 78 and 91: a command for a worker (PROTOCOL.md section 4.4).</summary>
/// <param name="Command">The command.</param>
[EditorBrowsable(Never)]
public sealed record CommandRequest(ServerCommand Command) : Message
{
    /// <summary>The maximum length of <see cref="Node"/>, <see cref="From"/>, <see cref="Run"/> and <see cref="By"/>, in bytes.</summary>
    public const int MaxNameBytes = 128;

    /// <summary>Parameter <c>node</c>: the target worker; <see langword="null"/> when a manager forwards the command to it.</summary>
    public string? Node { get; init; }

    /// <summary>Parameter <c>epoch</c>: the epoch of the leader that sends the command, or <see langword="null"/>.</summary>
    public long? Epoch { get; init; }

    /// <summary>
    /// Parameter <c>from</c>: the advertised address of that leader; <see langword="null"/> if an operator sends the
    /// command.
    /// </summary>
    public string? From { get; init; }

    /// <summary>Parameter <c>run</c>: the random id of that manager's current run, because a restart ends its leadership.</summary>
    public string? Run { get; init; }

    /// <summary>Parameter <c>by</c> (extension): who gave the command, for the logs of every server that handles it.</summary>
    public string? By { get; init; }

    /// <summary>Returns whether a text is a valid name: 1 to <see cref="MaxNameBytes"/> bytes without control characters.</summary>
    public static bool IsName(string? text) =>
        text is { Length: > 0 } && Encoding.UTF8.GetByteCount(text) <= MaxNameBytes && !text.Any(char.IsControl);
}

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
        11 when _what is { } what && (what is BackupOrder.Scrub or BackupOrder.Restore || _origin is not null) => new ServerCommand.Backup(what, _origin, _force ?? false),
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

/// <summary>Writes actions 2-5, 7, 8, 10-14, 32, 78 and 91 (PROTOCOL.md section 4.4).</summary>
internal static class CommandWriter
{
    public static long ActionOf(ServerCommand command) => command switch
    {
        ServerCommand.AddThreads => 2,
        ServerCommand.RemoveThreads => 3,
        ServerCommand.AddReaderWriters => 4,
        ServerCommand.RemoveReaderWriters => 5,
        ServerCommand.OpenPort => 7,
        ServerCommand.ClosePort => 8,
        ServerCommand.Drain => 10,
        ServerCommand.Backup => 11,
        ServerCommand.ListClients => 12,
        ServerCommand.Disconnect => 13,
        ServerCommand.SetLogLevel => 14,
        ServerCommand.Exchange or ServerCommand.SendEntries => 32,
        ServerCommand.Decommission => 78,
        ServerCommand.MoveClients => 91,
        _ => throw new ArgumentException($"{command.GetType().Name} has no wire format.", nameof(command)),
    };

    /// <summary>Writes what follows action and seq.</summary>
    public static void Write(ParameterWriter parameters, CommandRequest request)
    {
        switch (request.Command)
        {
            case ServerCommand.AddThreads(var count):
                parameters.Add("count"u8, count);
                break;
            case ServerCommand.RemoveThreads(var count):
                parameters.Add("count"u8, count);
                break;
            case ServerCommand.AddReaderWriters(var count):
                parameters.Add("count"u8, count);
                break;
            case ServerCommand.RemoveReaderWriters(var count):
                parameters.Add("count"u8, count);
                break;
            case ServerCommand.OpenPort(var port):
                parameters.Add("port"u8, port);
                break;
            case ServerCommand.ClosePort(var port, var drain):
                parameters.Add("port"u8, port);
                if (drain is { } seconds)
                    parameters.Add("drain"u8, seconds);
                break;
            case ServerCommand.Drain(var on) { IsPaced: var isPaced }:
                parameters.Add("on"u8, on ? 1 : 0);
                if (isPaced)
                    parameters.Add("paced"u8, 1);
                break;
            case ServerCommand.Decommission(var on):
                parameters.Add("on"u8, on ? 1 : 0);
                break;
            case ServerCommand.MoveClients(var count, var milliseconds, var all):
                parameters.Add("count"u8, count);
                parameters.Add("over"u8, milliseconds);
                parameters.Add("all"u8, all ? 1 : 0);
                break;
            case ServerCommand.Backup(var what, var origin, var force):
                parameters.Add("what"u8, what.ToWord());
                if (origin is not null)
                    parameters.Add("origin"u8, origin);
                parameters.Add("force"u8, force ? 1 : 0);
                break;
            case ServerCommand.ListClients list:
                ClientCommandWriter.Write(ref parameters, list);
                break;
            case ServerCommand.Disconnect disconnect:
                ClientCommandWriter.Write(ref parameters, disconnect);
                break;
            case ServerCommand.SetLogLevel(var part, var level):
                parameters.Add("part"u8, part);
                parameters.Add("level"u8, level.ToWord());
                break;
            case ServerCommand.Exchange(var to, var content):
                parameters.Add("to"u8, to);
                parameters.Add("content"u8, content);
                break;
            case ServerCommand.SendEntries(var to, var which, var position):
                parameters.Add("to"u8, to);
                parameters.Add("what"u8, "data");
                if (which is EntrySelection.ByPrefix(var prefix))
                    parameters.Add("prefix"u8, prefix);
                else if (which is EntrySelection.ByKeys(var keys))
                    parameters.Add("keys"u8, keys.Text);
                parameters.Add("position"u8, position);
                break;
        }

        if (request.Node is { } node)
            parameters.Add("node"u8, node);
        if (request.Epoch is { } epoch)
            parameters.Add("epoch"u8, epoch);
        if (request.From is { } from)
            parameters.Add("from"u8, from);
        if (request.Run is { } run)
            parameters.Add("run"u8, run);
        if (request.By is { } by)
            parameters.Add("by"u8, by);
    }
}

/// <summary>An operation on a local store and its replicas: parameter <c>what</c> of action 11 (PROTOCOL.md section 4.4).</summary>
[EditorBrowsable(Never)]
public enum BackupOrder
{
    /// <summary>Compare the replicas with the primary and repair differences.</summary>
    Scrub,

    /// <summary>Restore this worker's local store from its replicas or its current primary.</summary>
    Restore,

    /// <summary>Become the primary for another worker's local store.</summary>
    Adopt,

    /// <summary>Become the custodian of another worker's local store: its primary, without serving clients.</summary>
    Keep,

    /// <summary>Delete a store that is in custody here, because it was retired.</summary>
    Discard,
}
