using System.Collections.Immutable;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Registry;

/// <summary>One worker in a <see cref="BalancePlan"/>.</summary>
/// <param name="Node">Its node id.</param>
/// <param name="Clients">Its clients.</param>
/// <param name="Share">The clients that it would have if all workers were equally full.</param>
/// <param name="Move">The clients that it should close.</param>
internal sealed record WorkerBalance(string Node, int Clients, double Share, int Move);

/// <summary>How many clients each worker must give up, so that all are equally full.</summary>
/// <param name="Workers">The workers that accept clients, ordered by node id.</param>
/// <param name="IsBalanced">Whether every worker is close enough to its share. Then nothing moves.</param>
internal sealed record BalancePlan(ImmutableArray<WorkerBalance> Workers, bool IsBalanced)
{
    /// <summary>The default for the allowed deviation from a worker's share.</summary>
    public const double Tolerance = 0.1;

    public int Moves => Workers.Sum(worker => worker.Move);

    public int Clients => Workers.Sum(worker => worker.Clients);

    /// <param name="servers">A manager's view.</param>
    /// <param name="tolerance">The allowed deviation, as a fraction of a worker's share.</param>
    /// <param name="slack">A deviation of this many clients is always allowed.</param>
    public static BalancePlan Of(IEnumerable<ServerView> servers, double tolerance = Tolerance, int slack = 1)
    {
        var workers = servers.Where(AcceptsClients).OrderBy(server => server.Node, StringComparer.Ordinal).ToList();
        var load = workers.Sum(server => (double)server.Report.ClientCount) / workers.Sum(server => (double)server.Report.MaxClientCount!);
        double ShareOf(ServerView server) => load * server.Report.MaxClientCount!.Value;
        var isBalanced = workers.TrueForAll(server => Math.Abs(server.Report.ClientCount - ShareOf(server)) <= Math.Max(slack, tolerance * ShareOf(server)));
        return new BalancePlan(
            [
                .. workers.Select(server => new WorkerBalance(
                    server.Node, server.Report.ClientCount, ShareOf(server),
                    isBalanced ? 0 : Math.Clamp((int)Math.Round(server.Report.ClientCount - ShareOf(server)), 0, server.Report.Movable ?? 0))),
            ],
            isBalanced);
    }

    // Clients that are moved toward a worker that they cannot reach would only come back.
    private static bool AcceptsClients(ServerView server) =>
        server is { State: ServerState.Up, Report: { MaxClientCount: > 0 } and ({ Port: > 0 } or { Hosted: true }) }
        && !server.Notes.Any(note => note.StartsWith(ServerNotes.Unreached, StringComparison.Ordinal));
}

/// <summary>Decides when the leader rebalances by itself (<c>allocation.rebalance = slowly</c>).</summary>
/// <param name="QuietSince">The time of the last disturbance or check, on the manager's clock.</param>
internal sealed record SlowRebalance(TimeSpan QuietSince)
{
    /// <summary>The name in the audit log.</summary>
    public const string Operator = "allocation.rebalance";

    /// <summary>Long enough for moved clients to reconnect, and for a restarted worker to return.</summary>
    public static readonly TimeSpan Quiet = TimeSpan.FromSeconds(15);

    private const int Slack = 5;
    private const double SharePerSecond = 0.005;
    private const double MaxMoveSeconds = 60;

    /// <summary>Returns the next state, and the commands to send.</summary>
    /// <param name="isLeader">Whether this manager is the leader.</param>
    /// <param name="registry">The servers.</param>
    /// <param name="view">Builds the view. Called at most once per <see cref="Quiet"/>.</param>
    /// <param name="now">The manager's clock.</param>
    public (SlowRebalance Next, ImmutableArray<CommandRequest> Commands) Tick(
        bool isLeader, ServerRegistry registry, Func<IEnumerable<ServerView>> view, TimeSpan now)
    {
        if (!isLeader || registry.MovingCount > 0 || registry.CountOf(Eligibility.Late) + registry.CountOf(Eligibility.Unreachable) > 0)
            return (new SlowRebalance(now), []);
        return now - QuietSince < Quiet
            ? (this, [])
            : (new SlowRebalance(now), [.. BalancePlan.Of(view(), slack: Slack).Workers.Where(worker => worker.Move > 0).Select(CommandFor)]);
    }

    private static CommandRequest CommandFor(WorkerBalance worker)
    {
        var rate = Math.Max(1, worker.Clients * SharePerSecond);
        var count = Math.Min(worker.Move, (int)(rate * MaxMoveSeconds));
        return new CommandRequest(new ServerCommand.MoveClients(count, (int)(1000 * count / rate), All: false)) { Node = worker.Node, By = Operator };
    }
}
