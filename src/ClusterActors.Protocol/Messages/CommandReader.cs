using System.Globalization;
using System.Text;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Protocol.Messages;

/// <summary>Reads actions 2-5, 7, 8, 10-14, 32, 78 and 91 (PROTOCOL.md section 4.4).</summary>
internal static class CommandReader
{
    /// <summary>Whether <see cref="Read"/> knows the action.</summary>
    public static bool Knows(long action) => action is (>= 2 and <= 5) or 7 or 8 or (>= 10 and <= 14) or 32 or 78 or 91;

    public static Message? Read(long action, ref RequestReader given)
    {
        var (node, epoch, from, run, by) = (given.Name("node"), given.Int64("epoch"), given.Name("from"), given.Name("run"), given.Name("by"));
        return ReadCommand(action, ref given) is { } command
            ? new CommandRequest(command) { Node = node, Epoch = epoch, From = from, Run = run, By = by }
            : given.Refuse($"action {action} needs {Needed(action)}");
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

    /// <summary>Returns <see langword="null"/> if a parameter is missing.</summary>
    private static ServerCommand? ReadCommand(long action, ref RequestReader given) => action switch
    {
        2 when given.Int32("count", min: 1) is { } count => new ServerCommand.AddThreads(count),
        3 when given.Int32("count", min: 1) is { } count => new ServerCommand.RemoveThreads(count),
        4 when given.Int32("count", min: 1) is { } count => new ServerCommand.AddReaderWriters(count),
        5 when given.Int32("count", min: 1) is { } count => new ServerCommand.RemoveReaderWriters(count),
        7 when given.Int32("port") is { } port => new ServerCommand.OpenPort(port),
        8 when (given.Int32("port"), given.Int32("drain")) is ({ } port, var drain) => new ServerCommand.ClosePort(port, drain),
        10 when (given.Flag("on"), given.Flag("paced")) is ({ } on, var paced) => new ServerCommand.Drain(on) { IsPaced = paced ?? false },
        11 => ReadBackup(ref given),
        12 or 13 => ReadClientCommand(action, ref given),
        14 when (given.Name("part"), ReadLevel(ref given)) is ({ } part, { } level) => new ServerCommand.SetLogLevel(part, level),
        32 => ReadExchange(ref given),
        78 when given.Flag("on") is { } on => new ServerCommand.Decommission(on),
        91 when (given.Int32("count"), given.Int32("over"), given.Flag("all")) is ({ } count, { } over, var all) =>
            new ServerCommand.MoveClients(count, over, all ?? false),
        _ => null,
    };

    private static ServerCommand.Backup? ReadBackup(ref RequestReader given)
    {
        var (origin, force) = (given.Name("origin"), given.Flag("force") ?? false);
        return given.Word<BackupOrder>("what", "scrub, restore, adopt, keep or discard") is { } what
            && (what is BackupOrder.Scrub or BackupOrder.Restore || origin is not null)
            ? new ServerCommand.Backup(what, origin, force)
            : null;
    }

    private static PartLogLevel? ReadLevel(ref RequestReader given) =>
        PartLogLevelWords.FromWord(given.Text("level", PartLogLevelWords.All, word => PartLogLevelWords.FromWord(word) is not null));

    /// <summary>Reads action 12 or 13 (PROTOCOL.md section 4.12).</summary>
    private static ServerCommand? ReadClientCommand(long action, ref RequestReader given)
    {
        var filter = new ClientFilter { Id = given.Int64("client"), Address = given.Name("address"), User = given.Name("user") };
        if (filter.WhyNot() is { } wrong)
            given.Reject("address", wrong);
        var (before, most) = (given.Int64("before"), given.Int32("most", min: 1) ?? ClientPage.UsualClients);
        if (most > ClientPage.MaxClients)
            given.Reject("most", $"most {most} must be a whole number from 1 to {ClientPage.MaxClients}");
        var reason = given.Text(
            "reason", $"1-{ServerCommand.Disconnect.MaxReasonBytes} bytes of UTF-8 without control characters", ServerCommand.Disconnect.IsReason);

        if (action == 12)
            return new ServerCommand.ListClients(filter, before, most);
        return filter == ClientFilter.All ? null : new ServerCommand.Disconnect(filter, reason);
    }

    /// <summary>Reads action 32 (PROTOCOL.md section 4.11).</summary>
    private static ServerCommand? ReadExchange(ref RequestReader given)
    {
        var (to, ip, port) = (given.Name("to"), given.Name("ip"), given.Int32("port", min: 1));
        if (ip is not null && port is not null)
            to ??= string.Create(CultureInfo.InvariantCulture, $"{(ip.Contains(':', StringComparison.Ordinal) ? $"[{ip}]" : ip)}:{port}");
        var content = given.Text("content", "UTF-8", _ => true);
        var isData = given.Text("what", "data", what => what == "data") is not null;
        var position = ReadKey("position", ref given) ?? "";
        var which = ReadSelection(position, ref given);

        return (to, content, isData) switch
        {
            (not null, null, true) => new ServerCommand.SendEntries(to, which, position),
            (not null, not null, false) => new ServerCommand.Exchange(to, content),
            _ => null,
        };
    }

    private static EntrySelection ReadSelection(string position, ref RequestReader given)
    {
        var prefix = ReadKey("prefix", ref given);
        KeyList? keys = null;
        if (given.Text("keys", "UTF-8", _ => true) is { } text && !KeyList.TryParse(text, out keys, out var wrong))
            given.Reject("keys", $"keys {wrong}");
        if (keys is null)
            return new EntrySelection.ByPrefix(prefix ?? "");

        if (prefix is not null)
            _ = given.Refuse("prefix and keys exclude each other; give one of them");
        else if (position.Length > 0 && !keys.Keys.Contains(position))
            _ = given.Refuse($"position {Wording.Quote(position)} must be one of keys");
        return new EntrySelection.ByKeys(keys);
    }

    private static string? ReadKey(string name, ref RequestReader given) =>
        given.Text(name, $"at most {DataLimits.MaxKeyBytes} bytes of UTF-8", key => Encoding.UTF8.GetByteCount(key) <= DataLimits.MaxKeyBytes);
}
