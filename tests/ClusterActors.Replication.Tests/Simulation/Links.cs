namespace ClusterActors.Replication.Tests.Simulation;

/// <summary>What lies between the workers: connections that break, directions that carry nothing for a while, messages that come late or twice.</summary>
internal sealed class Links(Simulation world, Random random)
{
    private readonly long[,] _cutUntil = new long[Simulation.MostWorkers, Simulation.MostWorkers];

    // What each said last to each: it may come once more, to an owner that has begun anew.
    private readonly Action?[,] _lastWords = new Action?[Simulation.MostWorkers, Simulation.MostWorkers];

    public void Cut(int from, int to, long until) => _cutUntil[from, to] = Math.Max(_cutUntil[from, to], until);

    public void Heal() => Array.Clear(_cutUntil);

    /// <summary>Opens a connection; what is to happen when it is there, and when it is lost or cannot be had.</summary>
    public void Dial(SimulatedWorker owner, SimulatedWorker copy, Action<Link> opened, Action lost) => world.At(owner, Delay(), () =>
    {
        if (!copy.IsUp || IsCut(owner, copy) || IsCut(copy, owner))
        {
            lost();
            return;
        }

        var link = new Link(owner, copy);
        copy.Copy?.Linked(link);
        opened(link);
        Watch(link, lost);
        if (!world.IsQuiet && (random.Next(4) == 0 || world.Bend.CountsOlderTerms) && _lastWords[copy.Index, owner.Index] is { } words)
            world.At(owner, Delay(), words);
    });

    /// <summary>Sends something to a copy. An older connection may still bring something when there is a newer one.</summary>
    public void ToCopy(Link link, Action arrives) => Send(link, 0, link.Owner, link.Copy, link.CopyLife, arrives);

    /// <summary>Sends the last thing that is said on a connection, which may come when there is another one.</summary>
    public void Late(Link link, Action arrives)
    {
        if (world.IsQuiet || random.Next(3) > 0)
            ToCopy(link, arrives);
        if (!world.IsQuiet && random.Next(3) == 0)
            Again(link.Copy, arrives);
    }

    /// <summary>Sends something to the owner.</summary>
    public void ToOwner(Link link, Action arrives)
    {
        _lastWords[link.Copy.Index, link.Owner.Index] = arrives;
        Send(link, 1, link.Copy, link.Owner, link.OwnerLife, arrives);
    }

    /// <summary>Asks something without a connection that stays.</summary>
    public void Post(SimulatedWorker from, SimulatedWorker to, Action arrives)
    {
        if (!IsCut(from, to) && (world.IsQuiet || random.Next(30) > 0) && to.IsUp)
            world.At(to, Delay(), arrives);
    }

    private bool IsCut(SimulatedWorker from, SimulatedWorker to) => _cutUntil[from.Index, to.Index] > world.Time;

    private void Send(Link link, int way, SimulatedWorker from, SimulatedWorker to, int life, Action arrives)
    {
        if (link.IsBroken)
            return;
        if (!to.IsUp || to.Life != life || IsCut(from, to))
        {
            // Nothing that is sent behind something that was lost arrives.
            link.IsBroken = true;
            return;
        }

        var at = link.Arrivals[way] = Math.Max(link.Arrivals[way] + 1, world.Time + Delay());
        world.At(to, at - world.Time, arrives);
        if (!world.IsQuiet && random.Next(50) == 0)
            Again(to, arrives);
    }

    // Some message comes once more, whenever that is, whoever runs there by then.
    private void Again(SimulatedWorker to, Action arrives) => world.After(random.NextInt64(3 * Simulation.Lease), () =>
    {
        if (to.IsUp && to.PausedUntil <= world.Time)
            arrives();
    });

    private void Watch(Link link, Action lost) => world.At(link.Owner, Simulation.Lease / 10, () =>
    {
        if (link.Copy.Life != link.CopyLife)
            link.IsBroken = true;
        if (link.IsBroken && random.Next(4) == 0)
            lost();
        else
            Watch(link, lost);
    });

    private long Delay() => world.IsQuiet || random.Next(30) > 0 ? random.NextInt64(100, 3_000) : random.NextInt64(Simulation.Lease / 2);
}
