using System.CommandLine;
using ClusterActors.Node.Run;

namespace ClusterActors.Node.Operator.Inventory;

/// <summary><c>backup retire ORIGIN [--yes]</c> (action 77).</summary>
internal static class RetireCommand
{
    public static Command Create(OperatorConsole console)
    {
        var origin = CommandTarget.Create(
            ArgumentArity.ExactlyOne, "Name of the store: the node id of its original worker, as shown by 'backup status'.", "ORIGIN");
        var yes = new Option<bool>("--yes", "-y") { Description = "Skip the confirmation prompt." };
        var command = new Command("retire", "Give up a local store whose worker is gone. The fleet deletes its copies and stops reporting it.") { origin, yes };
        return command.Runs(console, async call =>
        {
            var name = call.Get(origin)!;
            if (!call.Get(yes))
            {
                console.WriteError($"All copies of the local store {name} on other workers will be deleted permanently.");
                if (await Confirmation.AskAsync(console, name, "use --yes to accept the loss", call.Cancellation) is { } no)
                    return console.Fail(no);
            }

            await call.Client.RetireAsync(name, console.By, call.Cancellation);
            console.WriteLine(call.IsJson ? JsonLines.Serialize(new { Origin = name, Retired = true }) : $"The local store {name} is retired.");
            return ExitCodes.Success;
        });
    }
}
