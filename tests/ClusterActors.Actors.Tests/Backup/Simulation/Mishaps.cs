using ClusterActors.Actors.Backup.Rules;

namespace ClusterActors.Actors.Tests.Backup.Simulation;

/// <summary>Everything that can go wrong, one thing after the other; disks are wiped only as far as what was promised allows it.</summary>
internal sealed class Mishaps(Simulation world, Random random)
{
    private readonly HashSet<string> _wiped = [];

    /// <summary>Something goes wrong.</summary>
    /// <returns>How long until the next thing does.</returns>
    public long Strike()
    {
        var worker = world.Workers[random.Next(world.Workers.Length)];
        switch (random.Next(13))
        {
            case < 4:
                world.Crash(worker);
                break;
            case 4:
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
            default:
                world.Take(worker, true, random.Next(20) == 0);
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
