using System.CommandLine;
using ClusterActors.Node.Operator.Backups.Files;
using ClusterActors.Node.Operator.Inventory;
using ClusterActors.Node.Run;

namespace ClusterActors.Node.Operator.Backups;

/// <summary><c>backup</c>: the commands for local stores and their replicas.</summary>
internal static class BackupCommand
{
    public static Command Create(OperatorConsole console) => new(
        "backup",
        "Inspect, verify, restore, move, export and import the fleet store, with its rooms, and the local stores.")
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
        return command.Runs(console, async call =>
        {
            await using var reader = new FleetReader(call);
            var (name, json) = (call.Get(node), call.IsJson);
            if (call.Get(watch))
            {
                await new StatusWatch(reader, console, seen => new BackupReport(seen, name).Render(console), seen => new BackupReport(seen, name).ToJson())
                    .RunAsync(json, call.Cancellation);
                return ExitCodes.Success;
            }

            var status = await reader.ReadAsync(0, call.Cancellation);
            var report = new BackupReport(status, name);
            if (name is not null && report.IsEmpty && status.DataError is null)
                return console.Fail($"Manager {status.View.Manager} knows of no store or replica on {name}.");
            if (json)
                console.WriteLine(report.ToJson());
            else
                console.Out.Write(report.Render(console));
            return report.IsHealthy ? ExitCodes.Success : ExitCodes.Failed;
        });
    }
}
