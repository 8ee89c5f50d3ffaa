using System.CommandLine;
using System.Globalization;
using ClusterActors.Client;
using ClusterActors.Manager.Registry;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator;

/// <summary><c>rebalance [--within 10%] [--over 2m | --rate N] [--dry-run | --stop]</c> (action 91).</summary>
internal static class RebalanceCommand
{
    // Some clients leave for their own reasons meanwhile.
    private const double ReturningShare = 0.95;

    public static Command Create(OperatorConsole console)
    {
        var pace = new MoveOptions("the clients", hasDefault: true);
        var within = new Option<double?>("--within")
        {
            Description = "How far a worker may be from its share of the clients. Default: 10%.",
            HelpName = "percent",
            CustomParser = result =>
            {
                var text = result.Tokens[0].Value;
                if (!double.TryParse(text.TrimEnd('%'), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var percent)
                    || percent is not (>= 1 and <= 100))
                    result.AddError($"--within '{text}' must be a percentage from 1% to 100%.");
                return percent / 100;
            },
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "Print the plan, and move no client." };
        var stop = new Option<bool>("--stop") { Description = "Stop a rebalance that is in progress." };
        var command = new Command("rebalance", "Move clients from the fullest workers to the emptiest. Ctrl-C stops it.") { within, dryRun, stop };
        pace.AddTo(command);
        command.Validators.Add(result =>
        {
            if (result.GetValue(stop) && (result.GetValue(dryRun) || result.GetResult(within) is not null || pace.IsGiven(result)))
                result.AddError("--stop cannot be combined with --dry-run, --within, --over or --rate.");
        });
        return command.Runs(console, async call =>
        {
            var (json, tolerance) = (call.IsJson, call.Get(within) ?? BalancePlan.Tolerance);
            if (call.Get(stop))
                return await StopAsync(call);
            var plan = BalancePlan.Of((await call.Client.ViewAsync(call.Cancellation)).Nodes, tolerance);
            Print(plan, console, json, isResult: false);
            if (call.Get(dryRun))
                return ExitCodes.Success;
            if (plan.Moves > 0)
            {
                plan = await RunAsync(call.Client, console, plan, tolerance, pace.Read(call.Parsed), WorkerMoves.Printer(console, json), call.Cancellation);
                Print(plan, console, json, isResult: true);
            }

            return WhyUnbalanced(plan) is { } reason ? console.Fail(reason) : ExitCodes.Success;
        });
    }

    /// <summary>Executes a plan, and returns the balance afterwards. Stops the moves if it is interrupted.</summary>
    public static async Task<BalancePlan> RunAsync(
        ManagerClient client,
        OperatorConsole console,
        BalancePlan plan,
        double tolerance,
        MovePace pace,
        Action<string, string> show,
        CancellationToken cancellation)
    {
        var moves = new WorkerMoves(client, console, show);
        try
        {
            var (milliseconds, moving) = (pace.MillisecondsFor(plan.Moves), 0);
            foreach (var worker in plan.Workers.Where(worker => worker.Move > 0))
                moving += await moves.StartAsync(worker.Node, new ServerCommand.MoveClients(worker.Move, milliseconds, All: false), cancellation);
            var last = await moves.FollowAsync(
                view => BalancePlan.Of(view.Nodes, tolerance) is { Moves: 0 } now && now.Clients >= plan.Clients - (moving * (1 - ReturningShare)),
                cancellation);
            return BalancePlan.Of(last.Nodes, tolerance);
        }
        catch (Exception failure) when (failure is OperationCanceledException or FleetException or OutputClosedException)
        {
            await moves.StopAsync();
            console.WriteError("The rebalance was stopped. Clients that have moved stay where they are.");
            throw;
        }
    }

    /// <summary>Returns null if the workers are balanced, otherwise the explanation.</summary>
    public static string? WhyUnbalanced(BalancePlan plan) => plan switch
    {
        { Workers.IsEmpty: true } => "No worker is up. See 'clusteractors status'.",
        { IsBalanced: true } => null,
        { Moves: > 0 } => "The workers are not balanced yet, because clients came or left meanwhile. Run 'clusteractors rebalance' again.",
        _ => "The workers are not balanced, but no more clients can move. A client stays if it has a key or an origin, or if it did not ask a manager.",
    };

    private static async Task<int> StopAsync(OperatorCall call)
    {
        var workers = (await call.Client.ViewAsync(call.Cancellation)).Nodes.Where(server => server is { State: ServerState.Up, Report.Moving: > 0 }).ToList();
        if (workers.Count == 0 && !call.IsJson)
            call.Console.WriteLine("No rebalance is in progress.");
        var code = ExitCodes.Success;
        foreach (var worker in workers)
            code = Math.Max(code, await call.SendAsync(worker.Node, ServerCommand.MoveClients.Stop));
        return code;
    }

    private static void Print(BalancePlan plan, OperatorConsole console, bool json, bool isResult)
    {
        var width = plan.Workers.Select(worker => worker.Node.Length).DefaultIfEmpty().Max();
        foreach (var worker in plan.Workers)
        {
            var (share, move) = ((long)Math.Round(worker.Share), isResult ? 0 : worker.Move);
            console.WriteLine(json
                ? JsonLines.Serialize(new { worker.Node, ClientCount = worker.Clients, share, move, Final = isResult })
                : CommandLines.Line(
                    worker.Node,
                    $"{CommandLines.Clients(worker.Clients)}, share {HumanUnits.Count(share)}{(move > 0 ? $", move {HumanUnits.Count(move)}" : "")}",
                    width));
        }

        if (!json && plan is { IsBalanced: true, Workers.IsEmpty: false })
            console.WriteLine("The workers are balanced.");
    }
}
