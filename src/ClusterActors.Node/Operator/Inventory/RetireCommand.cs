using System.CommandLine;
using ClusterActors.Client;
using ClusterActors.Node.Run;

namespace ClusterActors.Node.Operator.Inventory;

/// <summary><c>backup retire ORIGIN [--yes]</c> (action 77).</summary>
internal static class RetireCommand
{
    public static Command Create(OperatorConsole console)
    {
        var options = new OperatorOptions();
        var origin = CommandTarget.Create(
            ArgumentArity.ExactlyOne, "Name of the store: the node id of its original worker, as shown by 'backup status'.", "ORIGIN");
        var yes = new Option<bool>("--yes", "-y") { Description = "Skip the confirmation prompt." };
        var command = new Command("retire", "Give up a local store whose worker is gone. The fleet deletes its copies and stops reporting it.") { origin, yes };
        options.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var name = parsed.GetValue(origin)!;
            if (!parsed.GetValue(yes))
            {
                console.WriteError($"All copies of the local store {name} on other workers will be deleted permanently.");
                if (await Confirmation.AskAsync(console, name, "use --yes to accept the loss", cancellation) is { } no)
                {
                    console.WriteError(no);
                    return ExitCodes.Failed;
                }
            }

            await using var client = options.Client(parsed, console);
            await client.RetireAsync(name, console.By, cancellation);
            console.WriteLine(parsed.GetValue(options.Json) ? Json(name) : $"The local store {name} is retired.");
            return ExitCodes.Success;
        });
        return command;
    }

    private static string Json(string origin) => ReplyJson.Write(json =>
    {
        json.WriteString("origin", origin);
        json.WriteBoolean("retired", true);
    });
}
