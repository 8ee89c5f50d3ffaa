using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using ClusterActors.Client;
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
        var filter = new ClientOptions();
        var node = CommandTarget.Create(ArgumentArity.ExactlyOne);
        var count = new Option<int>("--count", "-n")
        {
            Description = "Maximum number of clients to list, newest first.",
            HelpName = "N",
            CustomParser = result => WholeNumber.Parse(result, "--count", 1, ClientPage.MaxClients),
            DefaultValueFactory = _ => ClientPage.UsualClients,
        };
        var before = new Option<long?>("--before")
        {
            Description = "List only clients that connected before the client with this id. Use it to get the next page.",
            HelpName = "id",
            CustomParser = result => WholeNumber.Parse(result, "--before", 0, long.MaxValue),
        };
        var command = new Command("clients", "List the clients of a worker.") { node, filter.Address, filter.User, count, before };
        return command.Runs(console, async call =>
        {
            var which = new ClientFilter { Address = call.Get(filter.Address), User = call.Get(filter.User) };
            return await ShowAsync(call, call.Get(node)!, new ServerCommand.ListClients(which, call.Get(before), call.Get(count)), "");
        });
    }

    public static Command CreateDisconnect(OperatorConsole console)
    {
        var filter = new ClientOptions();
        var node = CommandTarget.Create(ArgumentArity.ExactlyOne);
        var id = new Argument<long?>("CLIENT")
        {
            Description = "Id of the client, as shown by 'clients'.",
            Arity = ArgumentArity.ZeroOrOne,
            CustomParser = result => WholeNumber.Parse(result, "CLIENT", 0, long.MaxValue),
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
        command.Validators.Add(result =>
        {
            if (result.GetResult(id) is not { Tokens.Count: > 0 } && result.GetResult(filter.Address) is null && result.GetResult(filter.User) is null)
                result.AddError("Specify the clients with CLIENT, --address or --user.");
        });
        return command.Runs(console, async call =>
        {
            var name = call.Get(node)!;
            var which = new ClientFilter { Id = call.Get(id), Address = call.Get(filter.Address), User = call.Get(filter.User) };
            return call.Get(dryRun)
                ? await ShowAsync(call, name, new ServerCommand.ListClients(which), " would be disconnected")
                : await call.SendAsync(name, new ServerCommand.Disconnect(which, call.Get(reason)));
        });
    }

    private static string ParseReason(ArgumentResult result)
    {
        var reason = result.Tokens[0].Value;
        if (!ServerCommand.Disconnect.IsReason(reason))
            result.AddError($"--reason must have 1 to {ServerCommand.Disconnect.MaxReasonBytes} bytes and no control characters.");
        return reason;
    }

    private static Task<int> ShowAsync(OperatorCall call, string node, ServerCommand.ListClients list, string what) =>
        call.ShowAsync(node, call.Client.ClientsAsync(node, list.Which, list.Before, list.Most, call.Console.By, call.Cancellation), page =>
        {
            if (call.IsJson)
                call.Console.WriteLine(ReplyJson.Of(node, page));
            else
                call.Console.Out.Write(ClientTable.Of(node, list.Which, page, what));
        });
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
        var table = PlainTable.Create(["id", "user", "address", "port", "connected", "protocol"], numbers: ["id", "port", "connected"]);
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
