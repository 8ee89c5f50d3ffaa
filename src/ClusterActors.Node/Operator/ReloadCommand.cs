using System.CommandLine;
using ClusterActors.Client;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Reloading;

namespace ClusterActors.Node.Operator;

/// <summary>
/// <c>reload [NODE]... [--dry-run]</c>: makes nodes read their configuration again (action 100). It connects to each node itself,
/// so it also reaches managers without a worker, and needs no leader.
/// </summary>
internal static class ReloadCommand
{
    /// <summary>A node and, once it was asked, its result or the reason why there is none.</summary>
    private sealed record Target(string Name, ServerAddress Address)
    {
        public ReloadResult? Result { get; init; }

        public string? Failure { get; init; }
    }

    private const int MaxConcurrent = 16;

    public static Command Create(OperatorConsole console)
    {
        var nodes = new Argument<string[]>("NODE")
        {
            Description = "Node ids, or host:port of cluster ports. Default: all nodes.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "Only show what would change, and which secrets each node accepts." };
        var command = new Command(
            "reload",
            "Apply changed settings to running nodes, and list the changes that need a restart. It needs no leader.") { nodes, dryRun };
        return command.Runs(console, async call =>
        {
            if (await FindAsync(call.Client, call.Get(nodes) ?? [], console, call.Cancellation) is not { } targets)
                return ExitCodes.Failed;
            var (settings, request) = (call.Settings, new ReloadRequest { By = console.By, IsDryRun = true });

            // Check every node first, so that an error in one file does not leave the fleet half changed.
            targets = await AskAsync(targets, request, settings, console.Time, call.Cancellation);
            var isApplied = !call.Get(dryRun) && !HasErrors(targets);
            if (isApplied)
                targets = await AskAsync(targets, request with { IsDryRun = false }, settings, console.Time, call.Cancellation);
            foreach (var target in targets)
                Print(console, target, isApplied, call.IsJson);
            if (HasErrors(targets) && !isApplied)
                console.WriteError("Nothing has changed on any node. Fix the errors and reload again.");
            return HasErrors(targets) ? ExitCodes.Configuration : targets.Any(target => target.Failure is not null) ? ExitCodes.Failed : ExitCodes.Success;
        });
    }

    private static bool HasErrors(Target[] targets) => targets.Any(target => target.Result is { Errors.Count: > 0 });

    /// <summary>Returns the nodes to reload; <see langword="null"/> after it has reported an unknown name.</summary>
    private static async Task<Target[]?> FindAsync(ManagerClient manager, string[] names, OperatorConsole console, CancellationToken cancellation)
    {
        var known = names.Length > 0 && names.All(name => AtAddress(name) is not null)
            ? []
            : NodesOf(await manager.ViewAsync(0, cancellation), manager.Managers);
        if (names.Length == 0)
            return known;
        var found = names.Distinct(StringComparer.Ordinal)
            .Select(name => (Name: name, Target: Array.Find(known, node => node.Name == name) ?? AtAddress(name)))
            .ToArray();
        foreach (var (name, _) in found.Where(node => node.Target is null))
            console.WriteError($"The fleet has no running node named '{name}'. Its nodes are: {string.Join(", ", known.Select(node => node.Name))}.");
        return found.Any(node => node.Target is null) ? null : [.. found.Select(node => node.Target!)];

        static Target? AtAddress(string name) =>
            name.Contains(':', StringComparison.Ordinal) && ServerAddress.TryParse(name, out var address, out _) ? new Target(name, address) : null;
    }

    // Managers without a worker do not report, so they appear only as voters. Java servers report no version.
    private static Target[] NodesOf(ViewReply view, IReadOnlyList<ServerAddress> managers)
    {
        var workers = view.Nodes
            .Where(server => server is { State: not ServerState.Gone, ClustersPort: > 0, Report.Version: not null })
            .Select(server => new Target(server.Node, new ServerAddress(server.Ip, server.ClustersPort)));
        var voters = view.Voters.SelectMany(voter =>
            ServerAddress.TryParse(voter.Address, out var address, out _) ? [new Target(voter.Node ?? voter.Address, address)] : Array.Empty<Target>());
        Target[] all =
            [.. workers.Concat(voters).DistinctBy(node => node.Name).DistinctBy(node => node.Address).OrderBy(node => node.Name, StringComparer.Ordinal)];
        return all.Length > 0 ? all : [.. managers.Select(address => new Target(address.ToString(), address))];
    }

    private static async Task<Target[]> AskAsync(
        Target[] targets, ReloadRequest request, ClientSettings settings, TimeProvider time, CancellationToken cancellation)
    {
        var asked = new Target[targets.Length];
        await Parallel.ForAsync(0, targets.Length, new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrent, CancellationToken = cancellation }, async (
            index, stop) =>
            asked[index] = targets[index].Failure is null ? await AskAsync(targets[index], request, settings, time, stop) : targets[index]);

        // One node can have several addresses.
        return [.. asked.DistinctBy(target => target.Result?.Node ?? target.Name)];
    }

    private static async Task<Target> AskAsync(Target target, ReloadRequest request, ClientSettings settings, TimeProvider time, CancellationToken cancellation)
    {
        await using var client = new ManagerClient([target.Address], settings, time);
        try
        {
            return target with { Result = await client.ReloadAsync(request, cancellation) };
        }
        catch (FleetException failure)
        {
            return target with { Result = null, Failure = failure.Message };
        }
    }

    private static void Print(OperatorConsole console, Target target, bool isApplied, bool json)
    {
        if (json)
        {
            console.WriteLine(ReplyJson.Write(writer =>
            {
                if (target.Result is null)
                {
                    writer.WriteString("node", target.Name);
                    writer.WriteString("msg", target.Failure);
                    return;
                }

                ReplyJson.WriteMembers(writer, target.Result.ToJson());
                writer.WriteBoolean("dryRun", !isApplied);
            }));
        }
        else if (target.Result is { } result)
        {
            Print(console, result, isApplied);
        }
        else
        {
            console.WriteError($"{target.Name}: {target.Failure}");
        }
    }

    private static void Print(OperatorConsole console, ReloadResult result, bool isApplied)
    {
        foreach (var error in result.Errors)
            console.WriteError($"{result.Node}: {error}");
        if (result.Errors.Count == 0 && result.Applied.Count + result.NeedRestart.Count == 0)
            console.WriteLine($"{result.Node}: no change");
        foreach (var change in result.Applied)
            console.WriteLine($"{result.Node}: {(isApplied ? "applied" : "would apply")} {change}");
        foreach (var change in result.NeedRestart)
            console.WriteLine($"{result.Node}: restart needed for {change}");
        if (!isApplied && result.Secrets.Count > 0)
            console.WriteLine($"{result.Node}: accepts {string.Join(", ", result.Secrets.Select(secret => $"{secret.Key} {secret.Value}"))}");
    }
}
