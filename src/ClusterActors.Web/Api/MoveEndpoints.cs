using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Messages;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>Starts a rebalance. The workers' reports show its progress.</summary>
internal sealed class MoveEndpoints(ManagerPool managers)
{
    /// <summary>The longest move, in seconds.</summary>
    public const int MaxSeconds = 7 * 24 * 3600;

    public void Map(IEndpointRouteBuilder routes) => routes.MapCommand<RebalanceBody, RebalanceJson>(
        "/api/v1/rebalance", new("rebalance", "Starts to move clients from the fullest workers to the emptiest."), RebalanceAsync);

    private async Task<RebalanceJson?> RebalanceAsync(HttpContext context, RebalanceBody body)
    {
        var (over, within, isDryRun) = (body.Over.Required(1, MaxSeconds), body.Within.Optional(1, 100), body.DryRun.IsSet());
        var plan = BalancePlan.Of((await managers.ViewAsync(events: 0, context.RequestAborted)).Nodes, (within / 100.0) ?? BalancePlan.Tolerance);
        foreach (var worker in plan.Workers.Where(worker => worker.Move > 0 && !isDryRun))
        {
            var move = new ServerCommand.MoveClients(worker.Move, (int)(over * 1000), All: false);
            await managers.AskAsync(
                client => client.CommandAsync(worker.Node, move, by: ApiEndpoints.By(context), cancellation: context.RequestAborted), context.RequestAborted);
        }

        return new RebalanceJson(
            plan.IsBalanced,
            [.. plan.Workers.Select(worker => new WorkerShareJson(worker.Node, worker.Clients, (long)Math.Round(worker.Share), worker.Move))],
            FormattableString.Invariant($"rebalance --over {over}s{(within is null ? "" : $" --within {within}%")}{(isDryRun ? " --dry-run" : "")}"));
    }
}

internal sealed record RebalanceBody(
    [Required, Description("Seconds over which to move the clients."), Range(1, MoveEndpoints.MaxSeconds)] Input<long?> Over,
    [Description("How far a worker may be from its share, in percent. The default is 10."), Range(1, 100)] Input<long?> Within,
    [Description("Returns the plan, and moves no client.")] Input<bool?> DryRun);

internal sealed record RebalanceJson(
    [Description("True if the workers were already balanced, so that nothing moves.")] bool Balanced,
    WorkerShareJson[] Shares,
    [Description("The arguments of clusteractors that have the same effect.")] string CommandLine);

internal sealed record WorkerShareJson(
    string Node,
    int ClientCount,
    [Description("The clients that it would have if all workers were equally full.")] long Share,
    [Description("The clients that it closes.")] int Move);
