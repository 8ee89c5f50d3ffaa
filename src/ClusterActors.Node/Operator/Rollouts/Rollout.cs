using ClusterActors.Client;
using ClusterActors.Manager.Registry;
using ClusterActors.Node.Operator.Inventory;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator.Rollouts;

/// <summary>
/// Restarts the nodes of a fleet in turn. For each node, it waits until the fleet is whole and the node can stop, moves its clients,
/// runs the restart command, and waits for the new process. It keeps no state on disk: uptimes show what is done.
/// </summary>
/// <param name="client">Reaches any manager.</param>
/// <param name="connect">Creates a client for one manager.</param>
/// <param name="console">The output and the clock.</param>
/// <param name="options">The operator's choices.</param>
internal sealed class Rollout(ManagerClient client, Func<ServerAddress, ManagerClient> connect, OperatorConsole console, RolloutOptions options)
{
    // Then the fullest worker has at most 1.11 times the clients of the emptiest.
    private const double Tolerance = 0.05;

    private static readonly TimeSpan UndrainTimeout = TimeSpan.FromSeconds(5);

    private IReadOnlyList<RolloutNode> _nodes = [];
    private IReadOnlySet<string> _stores = new HashSet<string>();
    private int _width;

    /// <summary>Whether a restart command has run, in this rollout or in the one that it continues.</summary>
    public bool HasRestarted { get; private set; } = options.ResumesAfter is not null;

    /// <exception cref="RolloutException">Something is wrong with the fleet or the restart command.</exception>
    /// <exception cref="FleetException">A manager refused a request or did not reply.</exception>
    public async Task RunAsync(ViewReply view, bool isDryRun, CancellationToken cancellation)
    {
        if (view.Voters.Count == 0 && !options.IsForced && (await client.DataAsync(cancellation)).Schema is not null)
        {
            throw new RolloutException(
                "this fleet runs on PostgreSQL, where a restarted instance has a new id. Let your platform replace the instances, as with "
                + "'kubectl rollout restart'. If every instance has a fixed 'node', add --force");
        }

        var pending = await PlanAsync(view, cancellation);
        if (isDryRun)
        {
            foreach (var node in RolloutRules.InOrder(pending, view))
                Show(node.Name, "planned", string.Join(' ', options.Restart.For(node)));
            return;
        }

        _stores = RolloutRules.HealthyStores(await client.DataAsync(cancellation));
        for (var count = pending.Count; pending.Count > 0;)
        {
            view = await WaitUntilHealthyAsync(cancellation);
            var node = RolloutRules.InOrder(pending, view).First();
            pending.Remove(node);
            Show(node.Name, "next", $"node {count - pending.Count} of {count}");
            await RestartAsync(node, cancellation);
        }

        await BalanceAsync(await WaitUntilHealthyAsync(cancellation), cancellation);
        Show("", "done", "The rollout is complete.");
    }

    /// <summary>Returns the nodes to restart. Refuses a rollout that could not finish.</summary>
    private async Task<List<RolloutNode>> PlanAsync(ViewReply view, CancellationToken cancellation)
    {
        var start = console.Time.GetTimestamp();
        var all = RolloutRules.Nodes(view);
        if (options.Skipped.FirstOrDefault(name => all.All(node => node.Name != name) && RolloutRules.Find(view, name) is null) is { } unknown)
            throw new RolloutException($"--skip names '{unknown}', but the nodes are {string.Join(", ", all.Select(node => node.Name))}");
        _width = all.Select(node => node.Name.Length).DefaultIfEmpty().Max();
        _nodes = [.. all.Where(node => node.Exempt is null && !options.Skipped.Contains(node.Name))];
        foreach (var node in all.Except(_nodes))
            Show(node.Name, "skipped", $"skipped: {node.Exempt ?? "--skip"}");
        if (_nodes.GroupBy(node => string.Join(' ', options.Restart.For(node))).FirstOrDefault(same => same.Count() > 1) is { } shared)
            throw new RolloutException(
                $"{string.Join(" and ", shared.Select(node => node.Name))} have the same restart command, '{shared.Key}'; use {{node}} in it");
        if (!options.IsForced && view.Voters.Count is 1 or 2 && view.Voters.Any(voter => _nodes.Any(node => node.Name == voter.Node)))
            throw new RolloutException("with fewer than three voters, no client is allocated while one of them restarts; add --force to accept that");

        var pending = new List<RolloutNode>();
        foreach (var node in _nodes)
        {
            if (options.ResumesAfter is not null
                && (await ReadProgramAsync(node, cancellation)).Program?.Uptime < options.ResumesAfter + console.Time.GetElapsedTime(start))
                Show(node.Name, "skipped", "skipped: it has already restarted");
            else
                pending.Add(node);
        }

        return pending;
    }

    private async Task RestartAsync(RolloutNode node, CancellationToken cancellation)
    {
        if (!options.IsForced)
            await WaitAsync(node.Name, () => WhyNotStoppableAsync(node, cancellation), cancellation);
        var isDrained = false;
        try
        {
            if (node.IsWorker)
            {
                var noRoom = WorkerMoves.ExplainMissingCapacity(await client.ViewAsync(cancellation), node.Name);
                var drain = await client.CommandAsync(node.Name, new ServerCommand.Drain(true) { IsPaced = true }, by: console.By, cancellation: cancellation);
                isDrained = true;
                if (noRoom is null)
                    await MoveClientsAsync(node, drain.Clients ?? 0, cancellation);
                else
                    Show(node.Name, "moving", $"not moving clients: {noRoom}");
            }

            Show(node.Name, "restarting", $"restarting: {string.Join(' ', options.Restart.For(node))}");
            var start = console.Time.GetTimestamp();
            HasRestarted = true;
            await options.Restart.RunAsync(node, options.Timeout, console.Time, cancellation);

            NodeProgram? program = null;
            await WaitAsync(
                node.Name,
                async () =>
                {
                    (program, var isUnresolved) = await ReadProgramAsync(node, cancellation);
                    if (isUnresolved)
                        return $"its name '{node.Host}' cannot be resolved here, and 'rollout' must reach each manager by the name that it advertises";
                    return program is null || program.Uptime > console.Time.GetElapsedTime(start)
                        ? "it has not started again; if it has exited, its log says why"
                        : null;
                },
                cancellation);
            Show(
                node.Name,
                "restarted",
                $"restarted{(program!.Release is { } release ? $", version {release}" : "")}{(program.Handler is { } handler ? $", handler {handler}" : "")}");
        }
        catch (Exception failure) when (node.IsWorker && failure is RolloutException or FleetException or OperationCanceledException or OutputClosedException)
        {
            // A drain that failed for any other reason may have taken effect.
            if (isDrained || failure is not RequestRefusedException { Code: FailureCode.NotAuthorized })
                await UndrainAsync(node);
            throw;
        }
    }

    private async Task MoveClientsAsync(RolloutNode node, int clients, CancellationToken cancellation)
    {
        var moves = new WorkerMoves(client, console, (name, text) => Show(name, "moving", text));
        var left = await moves.EmptyAsync(node.Name, clients, options.Pace, cancellation);
        if (left.Ended is { } end)
            throw new RolloutException($"{node.Name} {end}");
        if (!left.IsEmpty)
            Show(node.Name, "moving", $"{left.Words}; the restart closes them");
    }

    /// <summary>Returns a worker to service after a failure. That also stops its move.</summary>
    private async Task UndrainAsync(RolloutNode node)
    {
        using var limit = new CancellationTokenSource(UndrainTimeout, console.Time);
        try
        {
            await client.CommandAsync(node.Name, new ServerCommand.Drain(false), by: console.By, cancellation: limit.Token);
        }
        catch (Exception failure) when (failure is FleetException or OperationCanceledException)
        {
            console.WriteError($"{node.Name} could not be undrained. If it is still running, run 'clusteractors undrain {node.Name}'.");
        }
    }

    private async Task BalanceAsync(ViewReply view, CancellationToken cancellation)
    {
        var plan = BalancePlan.Of(view.Nodes, Tolerance);
        if (plan.Moves > 0)
            plan = await RebalanceCommand.RunAsync(client, console, plan, Tolerance, options.Pace, (name, text) => Show(name, "balancing", text), cancellation);
        if (plan.Clients > 0)
            Show(
                "",
                "balancing",
                RebalanceCommand.WhyUnbalanced(plan)
                    ?? $"The workers are balanced: {string.Join(", ", plan.Workers.Select(worker => $"{worker.Node} {HumanUnits.Count(worker.Clients)}"))}.");
    }

    private async Task<string?> WhyNotStoppableAsync(RolloutNode node, CancellationToken cancellation)
    {
        var (view, data) = await ReadAsync(cancellation);
        var reasons = StopVerdict.Of(node.Name, view, data).Reasons;
        return reasons.Append(WorkerMoves.ExplainMissingCapacity(view, node.Name)).FirstOrDefault(reason => reason is not null) is { } first
            ? $"it cannot stop safely: {first}"
            : null;
    }

    /// <summary>The leader learns of a change with the next reports, so the fleet must look whole twice in a row.</summary>
    private async Task<ViewReply> WaitUntilHealthyAsync(CancellationToken cancellation)
    {
        ViewReply? whole = null;
        await WaitAsync(
            "",
            async () =>
            {
                if (await WhyNotAsync() is { } problem)
                    return problem;
                await console.PauseAsync(console.WatchInterval, cancellation);
                return await WhyNotAsync();
            },
            cancellation);
        return whole!;

        async Task<string?> WhyNotAsync()
        {
            (whole, var data) = await ReadAsync(cancellation);
            return RolloutRules.Problems(_nodes, _stores, whole, data).FirstOrDefault();
        }
    }

    /// <summary>Polls until <paramref name="whyNot"/> returns null, and prints each new reason.</summary>
    private async Task WaitAsync(string node, Func<Task<string?>> whyNot, CancellationToken cancellation)
    {
        var start = console.Time.GetTimestamp();
        var shown = new HashSet<string>();
        while (true)
        {
            string? reason;
            try
            {
                reason = await whyNot();
            }
            catch (FleetException failure) when (failure is not RequestRefusedException { Code: FailureCode.NotAuthorized })
            {
                reason = failure.Message.TrimEnd('.');
            }

            if (reason is null)
                return;
            if (console.Time.GetElapsedTime(start) >= options.Timeout)
                throw new RolloutException($"after {HumanUnits.Duration(options.Timeout)}, {(node.Length > 0 ? $"{node}: " : "")}{reason}");
            if (shown.Add(reason))
                Show(node, "waiting", $"waiting: {reason}");
            await console.PauseAsync(console.WatchInterval, cancellation);
        }
    }

    /// <summary>Returns the leader's views.</summary>
    private async Task<(ViewReply View, DataView Data)> ReadAsync(CancellationToken cancellation)
    {
        // This also connects the client to the leader.
        var data = await client.DataAsync(cancellation);
        return (await client.ViewAsync(cancellation), data);
    }

    /// <summary>Returns the program of a node that is up, or else null and whether the lookup of a dedicated manager's name has failed.</summary>
    private async Task<(NodeProgram? Program, bool IsUnresolved)> ReadProgramAsync(RolloutNode node, CancellationToken cancellation)
    {
        try
        {
            if (node.IsWorker)
            {
                return RolloutRules.Find(await client.ViewAsync(cancellation), node.Name) is { State: ServerState.Up } server
                    ? (new NodeProgram(server.Report.Release, RolloutRules.UptimeOf(server), server.Report.HandlerVersion), false)
                    : (null, false);
            }

            // The leader would show the last status that it has received, which may be that of the previous run.
            await using var manager = connect(node.Manager!.Value);
            var own = (await manager.ViewAsync(cancellation)).Voters.FirstOrDefault(voter => voter.Node == node.Name);
            return (own is null ? null : new NodeProgram(own.Release, own.Uptime is { } uptime ? TimeSpan.FromMilliseconds((double)uptime) : null), false);
        }
        catch (FleetException failure) when (failure is not RequestRefusedException)
        {
            return (null, !node.IsWorker && failure is ManagerUnreachableException { Attempts: [.., { Reason: SocketErrorText.Unresolved }] });
        }
    }

    private void Show(string node, string step, string text) => console.WriteLine(options.IsJson
        ? JsonLines.Serialize(new { Node = node.Length > 0 ? node : null, step, text })
        : node.Length > 0 ? CommandLines.Line(node, text, _width) : text);

    private sealed record NodeProgram(string? Release, TimeSpan? Uptime, string? Handler = null);
}
