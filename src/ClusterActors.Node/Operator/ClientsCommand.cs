using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using ClusterActors.Client;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Messages;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace ClusterActors.Node.Operator;

/// <summary>
/// <c>clients NODE</c> lists a worker's clients (action 12). <c>disconnect NODE CLIENT</c> closes them (action 13).
/// </summary>
internal static class ClientsCommand
{
    public static Command CreateList(OperatorConsole console)
    {
        var (options, filter) = (new OperatorOptions(), new ClientOptions());
        var node = CommandTarget.Create(ArgumentArity.ExactlyOne);
        var count = new Option<int>("--count", "-n")
        {
            Description = "Maximum number of clients to list, newest first.",
            HelpName = "N",
            CustomParser = result => (int)ClientOptions.ParseNumber(result, "--count", 1, ClientPage.MaxClients),
            DefaultValueFactory = _ => ClientPage.UsualClients,
        };
        var before = new Option<long?>("--before")
        {
            Description = "List only clients that connected before the client with this id. Use it to get the next page.",
            HelpName = "id",
            CustomParser = result => ClientOptions.ParseNumber(result, "--before", 0, long.MaxValue),
        };
        var command = new Command("clients", "List the clients of a worker.") { node, filter.Address, filter.User, count, before };
        options.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = options.Client(parsed, console);
            var which = new ClientFilter { Address = parsed.GetValue(filter.Address), User = parsed.GetValue(filter.User) };
            return await ShowAsync(
                client,
                console,
                parsed.GetValue(node)!,
                new ServerCommand.ListClients(which, parsed.GetValue(before), parsed.GetValue(count)),
                "",
                parsed.GetValue(options.Json),
                cancellation);
        });
        return command;
    }

    public static Command CreateDisconnect(OperatorConsole console)
    {
        var (options, filter) = (new OperatorOptions(), new ClientOptions());
        var node = CommandTarget.Create(ArgumentArity.ExactlyOne);
        var id = new Argument<long?>("CLIENT")
        {
            Description = "Id of the client, as shown by 'clients'.",
            Arity = ArgumentArity.ZeroOrOne,
            CustomParser = result => ClientOptions.ParseNumber(result, "CLIENT", 0, long.MaxValue),
        };
        var reason = new Option<string?>("--reason")
        {
            Description = "Close reason to send to the clients. By default, it states that an operator disconnected them.",
            HelpName = "text",
            CustomParser = ParseReason,
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "List the matching clients without disconnecting them." };
        var command = new Command("disconnect", "Disconnect clients from a worker. They can reconnect.")
        {
            node, id, filter.Address, filter.User, reason, dryRun,
        };
        options.AddTo(command);
        command.Validators.Add(result =>
        {
            if (result.GetResult(id) is not { Tokens.Count: > 0 } && result.GetResult(filter.Address) is null && result.GetResult(filter.User) is null)
                result.AddError("Specify the clients with CLIENT, --address or --user.");
        });
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = options.Client(parsed, console);
            var (name, json) = (parsed.GetValue(node)!, parsed.GetValue(options.Json));
            var which = new ClientFilter { Id = parsed.GetValue(id), Address = parsed.GetValue(filter.Address), User = parsed.GetValue(filter.User) };
            return parsed.GetValue(dryRun)
                ? await ShowAsync(client, console, name, new ServerCommand.ListClients(which), " would be disconnected", json, cancellation)
                : await CommandCommand.RunOneAsync(
                    client, console, name, new ServerCommand.Disconnect(which, parsed.GetValue(reason)), null, json, cancellation);
        });
        return command;
    }

    private static string ParseReason(ArgumentResult result)
    {
        var reason = result.Tokens[0].Value;
        if (!ServerCommand.Disconnect.IsReason(reason))
            result.AddError($"--reason must have 1 to {ServerCommand.Disconnect.MaxReasonBytes} bytes and no control characters.");
        return reason;
    }

    private static async Task<int> ShowAsync(
        ManagerClient client, OperatorConsole console, string node, ServerCommand.ListClients list, string what, bool json, CancellationToken cancellation)
    {
        try
        {
            var page = await client.ClientsAsync(node, list.Which, list.Before, list.Most, console.By, cancellation);
            if (json)
                console.WriteLine(ReplyJson.Of(node, page));
            else
                console.Out.Write(ClientTable.Of(node, list.Which, page, what));
            return ExitCodes.Success;
        }
        catch (RequestRefusedException refusal)
        {
            if (json)
                console.WriteLine(ReplyJson.Of(node, refusal));
            console.WriteError(CommandLines.Of(node, refusal));
            return ExitCodes.Failed;
        }
    }
}

/// <summary>The options that select clients.</summary>
internal sealed class ClientOptions
{
    public Option<string?> Address { get; } = new("--address")
    {
        Description = "Select the clients that connected from this IP address.",
        HelpName = "ip",
        CustomParser = result => Check(result, "--address", text => new ClientFilter { Address = text }),
    };

    public Option<string?> User { get; } = new("--user")
    {
        Description = "Select the clients of this user, as identified by a token or by the handler.",
        HelpName = "name",
        CustomParser = result => Check(result, "--user", text => new ClientFilter { User = text }),
    };

    /// <summary>Parses an integer in a range, or adds an error to the result.</summary>
    public static long ParseNumber(ArgumentResult result, string name, long min, long max)
    {
        var text = result.Tokens[0].Value;
        if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number < min || number > max)
            result.AddError($"{name} '{text}' must be a whole number from {min} to {max}.");
        return number;
    }

    private static string Check(ArgumentResult result, string option, Func<string, ClientFilter> filter)
    {
        var text = result.Tokens[0].Value;
        if (filter(text).WhyNot() is { } wrong)
            result.AddError($"{option}: {wrong}.");
        return text;
    }
}

/// <summary>Renders a page of clients: a summary line, then one row per client.</summary>
internal static class ClientTable
{
    public static IRenderable Of(string node, ClientFilter which, ClientPage page, string what)
    {
        var parts = new List<IRenderable> { PlainText.Show($"{node}  {CommandLines.Clients(page.Count)}{what}", new Style(decoration: Decoration.Bold)) };
        if (page.Clients.Count > 0)
            parts.Add(Table(page.Clients));
        if (page.HasMore)
        {
            var again = new ServerCommand.ListClients(which).ToWords().Split(' ', 2) is [_, var filter] ? $" {filter}" : "";
            parts.Add(
                PlainText.Show(string.Create(CultureInfo.InvariantCulture, $"Next page: clusteractors clients {node}{again} --before {page.Clients[^1].Id}")));
        }

        return new Rows(parts);
    }

    private static Table Table(IReadOnlyList<ClientView> clients)
    {
        var table = new Table { Border = TableBorder.None, ShowHeaders = true };
        foreach (var title in (string[])["id", "user", "address", "port", "connected", "protocol"])
        {
            _ = table.AddColumn(new TableColumn(PlainText.Show(title, new Style(Color.Grey)))
            {
                NoWrap = true,
                Padding = new Padding(0, 0, title == "protocol" ? 0 : StatusColumn.Gap, 0),
                Alignment = title is "id" or "port" or "connected" ? Justify.Right : Justify.Left,
            });
        }

        foreach (var client in clients)
        {
            string[] cells =
            [
                client.Id.ToString(CultureInfo.InvariantCulture),
                client.User ?? HumanUnits.Unknown,
                client.Address,
                client.Port.ToString(CultureInfo.InvariantCulture),
                HumanUnits.Duration(TimeSpan.FromMilliseconds(client.SinceMs)),
                (client.IsWebSocket ? "WebSocket" : "raw") + (client.IsEncrypted ? ", TLS" : ""),
            ];
            _ = table.AddRow(cells.Select(cell => PlainText.Cell(cell)));
        }

        return table;
    }
}
