using System.CommandLine;
using ClusterActors.Node.Operator.Backups.Files;
using ClusterActors.Node.Operator.Inventory;
using ClusterActors.Node.Run;

namespace ClusterActors.Node.Operator.Backups;

/// <summary><c>backup</c>: the commands for local stores and their replicas.</summary>
internal static class BackupCommand
{
    public static Command Create(OperatorConsole console) => new("backup", "Inspect, verify, restore, move, export and import the workers' local stores.")
    {
        BackupStatusCommand.Create(console),
        BackupOrderCommands.CreateScrub(console),
        BackupOrderCommands.CreateRestore(console),
        BackupOrderCommands.CreateAdopt(console),
        RetireCommand.Create(console),
        ExportCommand.Create(console),
        ImportCommand.Create(console),
    };
}

/// <summary><c>backup status [NODE] [--watch]</c>: shows the primary and the replicas of each store (actions 9 and 75).</summary>
internal static class BackupStatusCommand
{
    public static Command Create(OperatorConsole console)
    {
        var options = new OperatorOptions();
        var node = CommandTarget.Create(
            ArgumentArity.ZeroOrOne, "Show only this worker's own store and the stores and partitions for which it is the primary or a replica.");
        var watch = new Option<bool>("--watch", "-w") { Description = "Refresh every second until you press Ctrl-C." };
        var command = new Command(
            "status",
            "Show the local stores and the fleet store. Exits with 0 if all are healthy, and with 1 if one is degraded or not served.")
        {
            node,
            watch,
        };
        options.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var reader = new FleetReader(options, parsed, console);
            var (name, json) = (parsed.GetValue(node), parsed.GetValue(options.Json));
            if (parsed.GetValue(watch))
            {
                await new StatusWatch(reader, console, seen => new BackupReport(seen, name).Render(console), seen => new BackupReport(seen, name).ToJson())
                    .RunAsync(json, cancellation);
                return ExitCodes.Success;
            }

            var status = await reader.ReadAsync(0, cancellation);
            var report = new BackupReport(status, name);
            if (name is not null && report.IsEmpty && status.DataError is null)
            {
                console.WriteError($"Manager {status.View.Manager} knows of no store or replica on {name}.");
                return ExitCodes.Failed;
            }

            if (json)
                console.WriteLine(report.ToJson());
            else
                console.Out.Write(report.Render(console));
            return report.IsHealthy ? ExitCodes.Success : ExitCodes.Failed;
        });
        return command;
    }
}
