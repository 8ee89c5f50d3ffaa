using System.Collections.Immutable;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Gateway;

namespace ClusterActors.Actors.Exchange;

/// <summary>The workers of the fleet and where they are, as the holder of management authority last said.</summary>
internal sealed record WorkerDirectory
{
    /// <summary>Before anybody was asked.</summary>
    public static WorkerDirectory Empty { get; } = new();

    /// <summary>Cluster ports by node id.</summary>
    public ImmutableSortedDictionary<string, HostAndPort> Workers { get; private init; } =
        ImmutableSortedDictionary.Create<string, HostAndPort>(StringComparer.Ordinal);

    /// <summary>When that was said; <see langword="null"/>: never.</summary>
    public TimeSpan? ToldAt { get; private init; }

    // Those that could not be reached where they were said to be: to be asked for again.
    private ImmutableHashSet<string> Doubtful { get; init; } = [];

    // Those of them that the holder does not see either: they are lost, and no names that nobody has.
    private ImmutableHashSet<string> Lost { get; init; } = [];

    /// <summary>Where a worker is, as far as there is no reason to ask again.</summary>
    public HostAndPort? Find(string node) => !Doubtful.Contains(node) ? FindAny(node) : null;

    /// <summary>Where a worker was when it was last heard of.</summary>
    public HostAndPort? FindAny(string node) => Workers.TryGetValue(node, out var address) ? address : null;

    /// <summary>Takes an answer of the holder. A new one may not know all workers yet: then the others stay.</summary>
    public WorkerDirectory With(GatewayEvents.WorkersAnswered answer, TimeSpan now)
    {
        var workers = answer.Settled ? Empty.Workers : Workers;
        foreach (var worker in answer.Workers)
        {
            if (HostAndPort.TryParse(worker.Address, out var address))
                workers = workers.SetItem(worker.Node, address);
        }

        return new WorkerDirectory { Workers = workers, ToldAt = now, Lost = Lost.Union(Doubtful).Except(workers.Keys) };
    }

    /// <summary>Whether a worker was reached before, and is not in the fleet now.</summary>
    public bool IsLost(string node) => Lost.Contains(node);

    /// <summary>A worker is not where it was said to be.</summary>
    public WorkerDirectory Doubt(string node) => Workers.ContainsKey(node) ? this with { Doubtful = Doubtful.Add(node) } : this;
}
