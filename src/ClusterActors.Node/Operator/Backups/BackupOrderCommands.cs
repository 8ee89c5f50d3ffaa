using System.CommandLine;
using ClusterActors.Client;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Node.Operator.Backups;

/// <summary><c>backup scrub</c>, <c>backup restore</c> and <c>backup adopt</c> (action 11).</summary>
internal static class BackupOrderCommands
{
    /// <summary><c>scrub NODE|--all</c>.</summary>
    public static Command CreateScrub(OperatorConsole console)
    {
        var noWait = NoWait();
        var node = CommandTarget.Create(
            ArgumentArity.ZeroOrOne, "Name of the store: the node id of its original worker, even if it has moved, or a partition such as fleet/7.");
        var all = new Option<bool>("--all") { Description = "Scrub every store that is being served, instead of NODE." };
        var command = new Command(
            "scrub", "Compare the replicas of a store with its primary and repair differences. The store stays online.") { node, all, noWait };
        command.Validators.Add(result =>
        {
            if (result.GetValue(all) == CommandTarget.TextOf(result.GetResult(node)) is not null)
                result.AddError(result.GetValue(all) ? "Specify NODE or --all, not both." : "Specify a worker as NODE, or use --all.");
        });
        return command.Runs(console, async call =>
        {
            await using var reader = new FleetReader(call);
            var status = await reader.ReadAsync(0, call.Cancellation);
            var origins = FleetData.Of(status.View, status.Data, null).Concat(FleetData.Partitions(status.Data, null).Select(FleetData.AsOrigin));
            var targets = call.Get(node) is { } name
                ? [BackupTarget.Scrub(name, origins.FirstOrDefault(origin => origin.Origin == name)?.Owner ?? name)]
                : origins.Where(origin => origin.State is OriginState.Serving or OriginState.Degraded)
                    .Select(origin => BackupTarget.Scrub(origin.Origin, origin.Owner!)).ToList();
            if (targets.Count == 0)
                return console.Fail("No worker serves a store. See 'clusteractors backup status'.");
            return await new BackupRun(call).RunAsync(targets, !call.Get(noWait));
        });
    }

    /// <summary><c>restore NODE [--force]</c>.</summary>
    public static Command CreateRestore(OperatorConsole console)
    {
        var node = CommandTarget.Create(ArgumentArity.ExactlyOne, "Node id of the worker whose store to restore.");
        var command = new Command(
            "restore",
            "Restore a worker's own store from its replicas or from its current primary. If the primary is running, writes pause "
            + "briefly.") { node };
        return Forcible(command, console, (call, force) => new BackupTarget(
            call.Get(node)!, new ServerCommand.Backup(BackupOrder.Restore, Origin: null, force)));
    }

    /// <summary><c>adopt ORIGIN --by NODE [--force]</c>.</summary>
    public static Command CreateAdopt(OperatorConsole console)
    {
        var origin = CommandTarget.Create(
            ArgumentArity.ExactlyOne,
            "Name of the store, as shown by 'backup status': the node id of its original worker, or a partition such as fleet/7.",
            "ORIGIN");
        var by = new Option<string?>("--by")
        {
            Description = "Node id of the new primary.",
            HelpName = "NODE",
            Required = true,
            CustomParser = result => CommandTarget.Parse(result, "--by"),
        };
        var command = new Command(
            "adopt",
            "Make another worker the primary of a store, after a failure or to move the store. If the primary is running, writes "
            + "pause briefly.") { origin, by };
        return Forcible(command, console, (call, force) => new BackupTarget(
            call.Get(by)!, new ServerCommand.Backup(BackupOrder.Adopt, call.Get(origin), force)));
    }

    private static Command Forcible(Command command, OperatorConsole console, Func<OperatorCall, bool, BackupTarget> target)
    {
        var noWait = NoWait();
        var force = new Option<bool>("--force") { Description = "Continue even if too few replicas respond. Acknowledged writes may be lost." };
        var yes = new Option<bool>("--yes", "-y") { Description = "Skip the confirmation prompt of --force." };
        command.Options.Add(force);
        command.Options.Add(yes);
        command.Options.Add(noWait);
        command.Validators.Add(result =>
        {
            if (result.GetValue(yes) && !result.GetValue(force))
                result.AddError("--yes requires --force.");
        });
        return command.Runs(console, async call =>
        {
            var order = target(call, call.Get(force));
            if (order.Order.Force && !call.Get(yes) && await AskAsync(console, order, call.Cancellation) is { } no)
                return console.Fail(no);
            return await new BackupRun(call).RunAsync([order], !call.Get(noWait));
        });
    }

    private static Task<string?> AskAsync(OperatorConsole console, BackupTarget target, CancellationToken cancellation)
    {
        console.WriteError(
            $"{target.Node} will serve the store of {target.Origin} with the data that is reachable now. "
                + "Acknowledged writes that exist only on unreachable disks will be lost permanently.");
        return Confirmation.AskAsync(console, "yes", "use --yes to accept the loss", cancellation);
    }

    private static Option<bool> NoWait() => new("--no-wait")
    {
        Description = "Return as soon as the operation has started. Follow it with 'backup status'. The operation also continues after "
            + "Ctrl-C.",
    };
}

/// <summary>A backup operation and the worker that runs it.</summary>
internal sealed record BackupTarget(string Node, ServerCommand.Backup Order)
{
    /// <summary>The name of the store.</summary>
    public string Origin => Order.Origin ?? Node;

    /// <summary>Whether the store is a partition, which only the leader's view shows.</summary>
    public bool IsPartition => FleetPartitions.NumberOf(Origin) is not null;

    public string Title => CommandLines.TitleOf(Order);

    /// <summary>Creates a scrub of a store, addressed to its primary.</summary>
    public static BackupTarget Scrub(string origin, string primary) =>
        new(primary, new ServerCommand.Backup(BackupOrder.Scrub, origin == primary ? null : origin, Force: false));
}
