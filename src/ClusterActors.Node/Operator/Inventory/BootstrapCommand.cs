using System.CommandLine;
using ClusterActors.Node.Run;

namespace ClusterActors.Node.Operator.Inventory;

/// <summary><c>bootstrap [--yes]</c> (action 88).</summary>
internal static class BootstrapCommand
{
    public static Command Create(OperatorConsole console)
    {
        var yes = new Option<bool>("--yes", "-y") { Description = "Skip the prompt. You confirm that no other machine has data of this fleet." };
        var command = new Command(
            "bootstrap",
            "Declare that a fleet is new. Its only manager needs this once, if it is also its only worker and has a network address. "
                + "Never put it into a start script: after a lost disk, it would serve an empty store.") { yes };
        return command.Runs(console, async call =>
        {
            if (!call.Get(yes))
            {
                console.WriteError("The fleet will start with empty stores. If this node replaces a lost one, start the other workers instead.");
                if (await Confirmation.AskAsync(console, "new", "use --yes if the fleet is new", call.Cancellation) is { } no)
                    return console.Fail(no);
            }

            await call.Client.BootstrapAsync(console.By, call.Cancellation);
            console.WriteLine(call.IsJson ? JsonLines.Serialize(new { Bootstrapped = true }) : "The fleet no longer waits for data from other workers.");
            return ExitCodes.Success;
        });
    }
}
