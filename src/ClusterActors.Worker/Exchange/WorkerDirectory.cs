using System.Collections.Immutable;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway;

namespace ClusterActors.Worker.Exchange;

/// <summary>The workers and their addresses, as the leader last listed them.</summary>
internal sealed record WorkerDirectory
{
    public static WorkerDirectory Empty { get; } = new();

    /// <summary>Cluster ports by node id.</summary>
    public ImmutableSortedDictionary<string, HostAndPort> Workers { get; private init; } =
        ImmutableSortedDictionary.Create<string, HostAndPort>(StringComparer.Ordinal);

    /// <summary>When the list arrived; <see langword="null"/> before the first one.</summary>
    public TimeSpan? ListedAt { get; private init; }

    // Workers that were unreachable at their listed address and must be looked up again.
    private ImmutableHashSet<string> StaleWorkers { get; init; } = [];

    // Unreachable workers that the leader no longer lists. They are reported as lost, not as unknown.
    private ImmutableHashSet<string> Lost { get; init; } = [];

    /// <summary>Returns a worker's address, unless it must be looked up again.</summary>
    public HostAndPort? Find(string node) => !StaleWorkers.Contains(node) ? FindAny(node) : null;

    /// <summary>Returns a worker's last known address.</summary>
    public HostAndPort? FindAny(string node) => Workers.TryGetValue(node, out var address) ? address : null;

    /// <summary>Applies the leader's list. A new leader's list may be incomplete, in which case the other workers stay.</summary>
    public WorkerDirectory With(GatewayEvents.WorkersAnswered answer, TimeSpan now)
    {
        var workers = answer.Settled ? Empty.Workers : Workers;
        foreach (var worker in answer.Workers)
        {
            if (HostAndPort.TryParse(worker.Address, out var address))
                workers = workers.SetItem(worker.Node, address);
        }

        return new WorkerDirectory { Workers = workers, ListedAt = now, Lost = Lost.Union(StaleWorkers).Except(workers.Keys) };
    }

    /// <summary>Whether a worker was reached before, and is not in the fleet now.</summary>
    public bool IsLost(string node) => Lost.Contains(node);

    /// <summary>Records that a worker is unreachable at its listed address.</summary>
    public WorkerDirectory MarkStale(string node) => Workers.ContainsKey(node) ? this with { StaleWorkers = StaleWorkers.Add(node) } : this;
}
