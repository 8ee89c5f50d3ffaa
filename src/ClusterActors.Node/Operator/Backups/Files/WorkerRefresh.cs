using System.Collections.Concurrent;
using ClusterActors.Client;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>Ends an import into the fleet store: each worker reads again what it holds in memory, such as rooms and Data Protection keys.</summary>
internal sealed class WorkerRefresh(TransferFleet fleet)
{
    private const int MaxConcurrent = 16;

    // The workers that have confirmed.
    private readonly ConcurrentDictionary<string, bool> _replied = new(StringComparer.Ordinal);

    /// <summary>Asks each live worker until it has confirmed or has left the fleet.</summary>
    /// <returns>What has failed when the wait ended, or null.</returns>
    public async Task<string?> RunAsync(CancellationToken cancellation)
    {
        var since = fleet.Console.Time.GetTimestamp();
        while (await AskAllAsync(cancellation) is { } problem)
        {
            if (!await fleet.PauseAsync(since, cancellation))
                return problem;
        }

        return null;
    }

    private async Task<string?> AskAllAsync(CancellationToken cancellation)
    {
        DataView view;
        try
        {
            view = await fleet.DataAsync(cancellation);
        }
        catch (FleetException failure)
        {
            return failure.Message;
        }

        var problems = new ConcurrentQueue<string>();
        await Parallel.ForEachAsync(
            view.StoreWorkers.Where(worker => worker.IsLive && !_replied.ContainsKey(worker.Node)),
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrent, CancellationToken = cancellation },
            async (worker, stop) =>
            {
                if (await AskAsync(worker, stop) is { } problem)
                    problems.Enqueue($"{worker.Node}: {problem.TrimEnd('.')}.");
            });
        return problems.IsEmpty ? null : string.Join(' ', problems.Order(StringComparer.Ordinal));
    }

    private async Task<string?> AskAsync(DataWorkerView worker, CancellationToken cancellation)
    {
        if (!ServerAddress.TryParse(worker.Address ?? "", out var address, out _))
            return "The leader does not know its cluster port";
        await using var client = new ManagerClient([address], fleet.Settings, fleet.Console.Time);
        try
        {
            await client.RefreshAsync(new RefreshRequest(fleet.Console.By), cancellation);
            _replied[worker.Node] = true;
        }
        catch (FleetException failure)
        {
            return failure.Message;
        }

        return null;
    }
}
