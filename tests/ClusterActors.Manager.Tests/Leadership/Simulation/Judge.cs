using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Tests.Leadership.Simulation;

/// <summary>Watches over what must always hold, in true time.</summary>
internal sealed class Judge(SimulatedNode[] nodes, Bend bend)
{
    private readonly Dictionary<long, ManagerRun> _holders = [];
    private readonly Dictionary<long, long> _renewedAt = [];
    private readonly Dictionary<long, long> _leases = [];
    private readonly long[] _actsUntil = new long[nodes.Length];
    private readonly (long Epoch, ManagerRun Holder)[] _accepted = new (long, ManagerRun)[nodes.Length];

    /// <summary>After each step of a node.</summary>
    public void Look(SimulatedNode node, long time)
    {
        var holding = node.State?.LeaderState;
        if (holding is not null)
            Hold(holding.Epoch, node.State!.Self);
        var until = holding?.ValidUntil is { } valid ? node.True(valid) : 0;
        _actsUntil[node.Index] = until;
        if (until <= time)
            return;

        // The other bent rules must be noticed by what they are there to prevent.
        if (bend.Name == Bend.None.Name || bend.TakesHandoverForExpiry)
            CheckSuccession(node, holding!, time);
        foreach (var other in nodes)
        {
            if (other != node && _actsUntil[other.Index] > time)
                throw new Violation($"{node.Name} (epoch {holding!.Epoch}) and {other.Name} (epoch {other.State?.LeaderState?.Epoch}) may act at once");
        }
    }

    /// <summary>A worker acknowledged, let in or executed something.</summary>
    public void Accept(SimulatedNode worker, long epoch, ManagerRun holder, string what)
    {
        var (newest, other) = _accepted[worker.Index];
        if (epoch < newest)
            throw new Violation($"{worker.Name} accepted {what} of epoch {epoch} after one of epoch {newest}");
        if (epoch == newest && holder != other)
            throw new Violation($"{worker.Name} accepted {what} of epoch {epoch} from {holder} and from {other}");
        _accepted[worker.Index] = (epoch, holder);
    }

    /// <summary>A command that waited at a worker has its turn.</summary>
    /// <returns>Whether the worker executes it.</returns>
    public bool LetsRun(SimulatedNode worker, WorkerRequest.Command command)
    {
        if (!worker.State!.MayRun(command.From, command.Epoch))
            return false;
        Accept(worker, command.Epoch, command.From, command.Token);
        return true;
    }

    /// <summary>A holder commands a worker only while it may act, and the worker acknowledged its take.</summary>
    public static void Command(SimulatedNode node, WorkerRequest.Command command, long time)
    {
        if (!node.State!.MayAct(node.Local(time)) || command.Epoch != node.State.LeaderState!.Epoch)
            throw new Violation($"{node.Name} sent {command.Token} of epoch {command.Epoch}, which it does not hold");
    }

    // The previous leader's own member relies on this (M3). The fastest clock counts a lease in five sixths of it.
    private void CheckSuccession(SimulatedNode node, LeaderState leader, long time)
    {
        var renewedAt = node.True(leader.RenewedAt(node.State!.Settings)!.Value);
        _renewedAt[leader.Epoch] = Math.Max(_renewedAt.GetValueOrDefault(leader.Epoch, renewedAt), renewedAt);
        _leases[leader.Epoch] = (long)node.State.Settings.Lease.TotalMicroseconds;
        if (leader.ExpiredEpoch is not { } expired)
            return;
        for (var between = expired + 1; between < leader.Epoch; between++)
        {
            if (_renewedAt.ContainsKey(between))
                throw new Violation($"{node.Name} believes that it follows epoch {expired}, but {_holders[between]} has acted at epoch {between}");
        }
        if (_renewedAt.TryGetValue(expired, out var renewed) && _holders[expired] != node.State.Self && time < renewed + (_leases[expired] * 5 / 6) - 10)
            throw new Violation($"{node.Name} takes the lease of epoch {expired} for expired {time - renewed} µs after its last renewal");
    }

    private void Hold(long epoch, ManagerRun holder)
    {
        if (!_holders.TryAdd(epoch, holder) && _holders[epoch] != holder)
            throw new Violation($"epoch {epoch} is held by {holder} and by {_holders[epoch]}");
    }
}
