namespace ClusterActors.Protocol.Messages;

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
                parameters.AddIfAny("drain"u8, drain);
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
                parameters.Add("what"u8, WireNames.Of(what));
                parameters.AddIfAny("origin"u8, origin);
                parameters.Add("force"u8, force ? 1 : 0);
                break;
            case ServerCommand.ListClients list:
                WriteFilter(ref parameters, list.Which);
                parameters.AddIfAny("before"u8, list.Before);
                parameters.Add("most"u8, list.Most);
                break;
            case ServerCommand.Disconnect disconnect:
                WriteFilter(ref parameters, disconnect.Which);
                parameters.AddIfAny("reason"u8, disconnect.Reason);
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

        parameters.AddIfAny("node"u8, request.Node);
        parameters.AddIfAny("epoch"u8, request.Epoch);
        parameters.AddIfAny("from"u8, request.From);
        parameters.AddIfAny("run"u8, request.Run);
        parameters.AddIfAny("by"u8, request.By);
    }

    private static void WriteFilter(ref ParameterWriter parameters, ClientFilter which)
    {
        parameters.AddIfAny("client"u8, which.Id);
        parameters.AddIfAny("address"u8, which.Address);
        parameters.AddIfAny("user"u8, which.User);
    }
}
