using ClusterActors.Replication.Rules;

namespace ClusterActors.FleetStore.Placement;

/// <summary>
/// Checks the partitions' registers against what the workers remember, because the voters' disks can be lost or go back in
/// time too (rule B14). The highest entry wins. Pure.
/// </summary>
internal sealed class RegisterRecovery
{
    private readonly PlannerFacts _facts;
    private readonly SeenWorker[] _live;
    private readonly long[] _known;

    public RegisterRecovery(PlannerFacts facts)
    {
        _facts = facts;
        _live = [.. facts.Workers.Values.Where(worker => facts.IsLive(worker.Report.Node))];
        _known = [.. Enumerable.Range(0, facts.Registers.Length).Select(partition => _live.Select(worker => worker.RankOf(partition)).DefaultIfEmpty().Max())];
    }

    /// <summary>Whether a worker knows a newer entry than the register has. Nothing may be ordered until it is restored.</summary>
    public bool IsLost(int partition) => _known[partition] > (_facts.Registers[partition].Active?.Rank ?? 0);

    /// <summary>
    /// Returns the register's entry if a worker has had it confirmed. The leader sees a value before it is durable, and one that
    /// is then lost must never be restored.
    /// </summary>
    public Ownership? Confirmed(int partition) => _facts.Registers[partition].Active is { } active && active.Rank == _known[partition] ? active : null;

    /// <summary>
    /// Returns the absent workers that may know a newer entry than the others. None is awaited once more than half of the workers
    /// with partitions agree. A worker with an empty or older disk therefore does not count. All are awaited for a doubted entry.
    /// </summary>
    public string[] Awaited(int partition)
    {
        var named = Named();
        var agreeing = named.Count(node => _facts.IsLive(node) && _facts.Workers[node].RankOf(partition) == _known[partition]);
        return agreeing * 2 > named.Length && !IsDoubted(partition) ? [] : [.. named.Where(node => !_facts.IsLive(node))];
    }

    /// <summary>Whether the newest entry is doubted, and its primary is the only worker that any entry names. Its successor is then unknown.</summary>
    public bool AwaitsStranger(int partition) => IsDoubted(partition) && Named().Length < 2;

    /// <summary>Returns the value to write to a register; null if there is none yet.</summary>
    public OriginRegister? Restore(int partition)
    {
        if (!IsLost(partition)
            || _live.Select(worker => worker.Claims.GetValueOrDefault(partition)).FirstOrDefault(claim => claim?.Rank == _known[partition]) is not { } best)
            return null;

        // A primary that still serves cannot have been replaced. Nor can one that needed no replica, unless its store says otherwise.
        var register = _facts.Registers[partition];
        var isCurrent = _facts.IsLive(best.Primary.Node) && _facts.Workers[best.Primary.Node].RankOf(partition) == best.Rank
            && ((best.Set.Needed == 0 && !IsDoubted(partition)) || _facts.PrimaryAt(best.Primary.Node, partition) is { IsServed: true });
        if (isCurrent || (Awaited(partition).Length == 0 && !AwaitsStranger(partition)))
            return register.RestoredFrom(best);

        // Meanwhile a forced takeover must get a higher number.
        return register.Issued < best.Number ? register with { Issued = best.Number } : null;
    }

    private string[] Named() => [.. _live.Where(worker => worker.Claims.Count > 0).SelectMany(worker => worker.Report.Named ?? []).Distinct()];

    private bool IsDoubted(int partition) => _live.SelectMany(worker => worker.Report.Claims ?? [])
        .Any(claim => claim.IsDoubted && claim.Partition == partition && claim.Entry.Rank == _known[partition]);
}
