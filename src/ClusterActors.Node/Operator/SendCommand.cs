using System.CommandLine;
using System.Text;
using ClusterActors.Client;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Push;

namespace ClusterActors.Node.Operator;

/// <summary><c>send --user NAME TEXT</c>: the push API on the console (PROTOCOL.md section 4.17).</summary>
internal sealed class SendCommand(OperatorConsole console)
{
    private readonly Argument<string?> _text = new("TEXT")
    {
        Description = "The message. With --hub, the JSON array of the arguments. With --disconnect, the reason.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _user = new("--user") { Description = "Select all connections of this user.", HelpName = "name" };
    private readonly Option<string?> _group = new("--group") { Description = "Select the members of this group.", HelpName = "name" };
    private readonly Option<string?> _connection = new("--connection") { Description = "Select one connection. --who lists the ids.", HelpName = "id" };
    private readonly Option<bool> _everyone = new("--everyone") { Description = "Select all clients, or all clients of the hub." };
    private readonly Option<string?> _hub = new("--hub") { Description = "Path of a SignalR hub, such as /auction.", HelpName = "path" };
    private readonly Option<string?> _method = new("--method") { Description = "The method to call on the hub's clients.", HelpName = "name" };
    private readonly Option<bool> _who = new("--who") { Description = "Send nothing, and list the selected connections." };
    private readonly Option<bool> _disconnect = new("--disconnect") { Description = "Disconnect the user or the connection, on any worker." };

    public static Command Create(OperatorConsole console) => new SendCommand(console).Build();

    private Command Build()
    {
        var command = new Command("send", "Send a message to a user, a group, a connection or everyone.")
        {
            _text, _user, _group, _connection, _everyone, _hub, _method, _who, _disconnect,
        };
        return command.Runs(console, async call =>
        {
            var request = RequestOf(call.Parsed);
            if ((UsageError(call.Parsed) ?? request.WhyInvalid()) is { } error)
            {
                console.WriteError($"{error} Run '{Banner.ProgramName} send --help' for usage.");
                return ExitCodes.Configuration;
            }

            using var relay = new PushRelay(call.Client.ViewAsync, call.Settings, console.Time);
            if (request.Action == PushAction.Presence)
                Show(await relay.ExecuteAsync<Presence>(request, call.Cancellation), call.IsJson);
            else
                Show(request, await relay.ExecuteAsync<PushResult>(request, call.Cancellation), call.IsJson);
            return ExitCodes.Success;
        });
    }

    private string? UsageError(ParseResult parsed) => (parsed.GetValue(_who), parsed.GetValue(_disconnect), parsed.GetValue(_text)) switch
    {
        (true, true, _) => "Specify --who or --disconnect, not both.",
        (true, _, not null) => "--who sends nothing, so leave out the text.",
        (true, _, _) or (_, true, _) => parsed.GetValue(_method) is null ? null : "--method applies only to a message.",
        (_, _, null) when parsed.GetValue(_hub) is null => "Specify the text to send.",

        // A mistyped option would otherwise be sent to the clients.
        (_, _, ['-', '-', ..] text) when parsed.Tokens.All(token => token.Value != "--") =>
            $"'{text}' is not an option. To send it as a text, write -- before it.",
        _ => null,
    };

    private PushRequest RequestOf(ParseResult parsed)
    {
        var action = parsed.GetValue(_who) ? PushAction.Presence : parsed.GetValue(_disconnect) ? PushAction.Disconnect : PushAction.Send;
        return new PushRequest(action)
        {
            User = parsed.GetValue(_user),
            Group = parsed.GetValue(_group),
            Connection = parsed.GetValue(_connection),
            Everyone = parsed.GetValue(_everyone),
            Hub = parsed.GetValue(_hub),
            Method = parsed.GetValue(_method),
            Reason = action == PushAction.Disconnect ? parsed.GetValue(_text) : null,
            IsText = true,
            Payload = action == PushAction.Send ? Encoding.UTF8.GetBytes(parsed.GetValue(_text) ?? "[]") : [],
        };
    }

    private void Show(PushRequest request, PushResult result, bool json)
    {
        console.WriteLine(json ? Encoding.UTF8.GetString(PushJson.Write(result)) : request.Action == PushAction.Send ? "Sent." : "Disconnected.");
        if (!result.IsConfirmed)
            console.WriteError(
                $"These workers have not confirmed, so their clients may be affected later or not at all: {string.Join(", ", result.Unconfirmed)}.");
    }

    private void Show(Presence presence, bool json)
    {
        if (json)
        {
            console.WriteLine(Encoding.UTF8.GetString(PushJson.Write(presence)));
            return;
        }

        foreach (var connection in presence.Connections)
            console.WriteLine($"{connection.Id}  {connection.User}".TrimEnd());
        var unlisted = presence.Count - presence.Connections.Count;
        console.WriteLine($"{CommandLines.Counted(presence.Count, "connection")}{(unlisted > 0 ? $", {unlisted} not listed" : "")}.");
        if (presence.Unanswered.Count > 0)
            console.WriteError($"These workers did not reply and may have more: {string.Join(", ", presence.Unanswered)}.");
    }
}
