using ClusterActors.Replication.Rules;

namespace ClusterActors.Replication.Tests.Simulation;

/// <summary>Everything that can go wrong, one thing after the other; disks are wiped only as far as what was promised allows it.</summary>
internal sealed class Mishaps(Simulation world, Random random)
{
    private readonly HashSet<string> _wiped = [];
    private Dictionary<SimulatedWorker, (SimulatedStore? Owned, SimulatedStore? Copied, OriginRegister Register)> _snapshots = [];

    /// <summary>Something goes wrong.</summary>
    /// <returns>How long until the next thing does.</returns>
    public long Strike()
    {
        if (world.IsRegisterLost &= !world.IsSteady)
            return Simulation.Lease;
        var worker = world.Workers[random.Next(world.Workers.Length)];
        if (world.Bend.DisksGoBack && (_snapshots.Count == 0 || random.Next(4) == 0))
            _snapshots = world.Workers.ToDictionary(one => one, one => (one.Owned?.Snapshot(), one.Copied?.Snapshot(), world.Register.Value));
        switch (random.Next(world.Bend.DisksGoBack ? 22 : 15))
        {
            case < 4:
                world.Crash(worker);
                break;
            case 4 when !world.Bend.DisksGoBack:
                Wipe(worker);
                break;
            case 5:
                worker.PausedUntil = world.Time + random.NextInt64(2 * Simulation.Lease);
                world.Story?.Tell(world.Time, worker.Name, "STOPS for a while");
                break;
            case < 9:
                Separate(worker);
                break;
            case 9:
                world.Register.DownUntil = world.Time + random.NextInt64(3 * Simulation.Lease);
                world.Story?.Tell(world.Time, "register", "AWAY for a while");
                break;
            case 10:
                world.Configure();
                break;
            case 11 or 12:
                world.Take(worker, true, !world.Bend.DisksGoBack && random.Next(20) == 0);
                break;
            case 13:
                CutOneLink(worker);
                break;
            case 14:
                worker.FullUntil = world.Time + random.NextInt64(2 * Simulation.Lease);
                world.Story?.Tell(world.Time, worker.Name, "HAS A FULL DISK for a while");
                break;
            default:
                GoBack(worker);
                break;
        }

        return random.Next(3) == 0 ? random.NextInt64(Simulation.Lease / 5) : random.NextInt64(2 * Simulation.Lease);
    }

    private void Wipe(SimulatedWorker worker)
    {
        string[] stores = [.. new[] { worker.Owned?.Id, worker.Copied?.Id }.OfType<string>()];
        var entries = world.Register.OnTheWay.Append(world.Register.Value).Select(value => value.Active).OfType<Ownership>();
        if (entries.Any(entry => entry.Set.Replicas.Append(entry.Primary).Count(copy => _wiped.Contains(copy.Store) || stores.Contains(copy.Store)) > entry.Set.Needed))
        {
            if (random.Next(5) > 0)
                return;
            world.IsBeyondPromise = true;
        }

        _wiped.UnionWith(stores);
        world.Crash(worker);
        (worker.Owned, worker.Copied) = (null, null);
        world.Story?.Tell(world.Time, worker.Name, "LOSES ITS DISK");
    }

    // Only after the previous incident has healed. Often all workers go down together, and start in any order.
    private void GoBack(SimulatedWorker worker)
    {
        if (!world.IsSteady || world.Register.Value.Active is not { Set.Needed: > 0 } active)
            return;
        var (owned, copied, register) = _snapshots[worker];
        _snapshots = [];
        if (random.Next(4) == 0)
        {
            // With one voter. Of three, a majority still has the value.
            world.OldDisk = null;
            world.Register.GoBack(random.Next(2) == 0 ? register : OriginRegister.Empty);
            world.Links.Heal();
            world.Register.DownUntil = 0;
            if (random.Next(2) == 0)
                world.Crash(world.Find(active.Primary.Node));
            world.IsRegisterLost = true;
            return;
        }

        foreach (var other in random.Next(2) == 0 ? world.Workers : [worker])
            world.Crash(other);
        (worker.Owned, worker.Copied, world.OldDisk) = (owned, copied, worker);
        world.Story?.Tell(world.Time, worker.Name, $"GOES BACK to {owned?.Id} at {owned?.Log.Index.Last} and {copied?.Id} at {copied?.Log.Index.Last}");
    }

    private void CutOneLink(SimulatedWorker worker)
    {
        var (other, until) = (world.Workers[random.Next(world.Workers.Length)], world.Time + random.NextInt64(8 * Simulation.Lease));
        world.Links.Cut(worker.Index, other.Index, until);
        world.Links.Cut(other.Index, worker.Index, until);
        world.Story?.Tell(world.Time, worker.Name, $"LOSES ITS LINK to {other.Name} for a while");
    }

    // From some of the others, or from all of them; in one direction or both.
    private void Separate(SimulatedWorker worker)
    {
        var (until, way) = (world.Time + random.NextInt64(4 * Simulation.Lease), random.Next(4));
        foreach (var other in world.Workers)
        {
            if (random.Next(3) == 0)
                continue;
            if (way != 0)
                world.Links.Cut(worker.Index, other.Index, until);
            if (way != 1)
                world.Links.Cut(other.Index, worker.Index, until);
        }

        world.Story?.Tell(world.Time, worker.Name, "IS CUT OFF from others for a while");
    }
}
