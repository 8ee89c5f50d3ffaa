using ClusterActors.Actors.Configuration;

namespace ClusterActors.FleetTests.Life;

internal enum Fault
{
    Stop,
    Kill,
    Freeze,
    KillDuringStop,
    FreezeDuringStop,
}

/// <summary>How the nodes that have ended start again. A voter always stays the same, because any change would need an operator.</summary>
internal enum Comeback
{
    Same,
    EmptyDisk,

    /// <summary>At the same address, with an empty disk.</summary>
    NewName,
    NewAddress,
    NewNameAndAddress,

    /// <summary>At an address that another node has left.</summary>
    AddressOfAnother,
}

/// <summary>A fault that hits some nodes together, and their return.</summary>
/// <param name="Fault">The fault.</param>
/// <param name="Victims">The indexes of the nodes.</param>
/// <param name="Moment">How far a stop or a join gets before it is interrupted.</param>
/// <param name="Absence">How long the nodes stay down or frozen.</param>
/// <param name="Comeback">How they return.</param>
/// <param name="DuringJoin">What interrupts their join, if anything.</param>
internal sealed record Episode(Fault Fault, IReadOnlyList<int> Victims, TimeSpan Moment, TimeSpan Absence, Comeback Comeback, Episode? DuringJoin)
{
    public override string ToString() => $"{Fault} {string.Join('+', Victims)}, back as {Comeback}"
        + (DuringJoin is null ? "" : $"; during the join: {DuringJoin}");
}

/// <summary>A fleet and what happens to it. The seed decides all of that, but not the timing of the processes.</summary>
internal sealed record LifePlan(int Seed, bool IsOnPostgreSql, bool HasHubs, IReadOnlyList<NodeRole> Roles, IReadOnlyList<Episode> Episodes)
{
    private static readonly Fault[] Faults = [Fault.Stop, Fault.Stop, Fault.Kill, .. Enum.GetValues<Fault>()];

    public bool HasLocalStores => !IsOnPostgreSql && !HasHubs;

    /// <summary>With a secret, the links use TLS, and the members another transport.</summary>
    public bool HasSecret => Seed % 3 != 1;

    /// <summary>Four seeds in a row cover both storage modes, each with a handler and with a hub. More episodes only add to the end.</summary>
    public static LifePlan Of(int seed, int episodes)
    {
        // The first numbers of neighboring seeds would be alike.
        var random = new Random(unchecked(seed * seed * 7919) ^ seed);
        var (isOnPostgreSql, hasHubs) = (seed % 2 == 1, seed % 4 >= 2);
        NodeRole[] roles = isOnPostgreSql ? [NodeRole.Both, NodeRole.Both, NodeRole.Both]
            : seed % 8 == 0 ? [NodeRole.Manager, NodeRole.Worker, NodeRole.Worker, NodeRole.Worker]
            : [NodeRole.Both, NodeRole.Both, NodeRole.Both, NodeRole.Worker];
        var plan = new LifePlan(seed, isOnPostgreSql, hasHubs, roles, []);
        return plan with { Episodes = [.. Enumerable.Range(0, episodes).Select(_ => plan.Choose(random))] };
    }

    public bool IsVoter(int node) => !IsOnPostgreSql && Roles[node] != NodeRole.Worker;

    public override string ToString() =>
        $"seed {Seed}: {(HasHubs ? "hubs" : "handler")} on {(IsOnPostgreSql ? "PostgreSQL" : "the embedded store")}, roles {string.Join(", ", Roles)}"
        + (HasSecret ? ", with a secret" : "");

    private Episode Choose(Random random)
    {
        int[] nodes = [.. Enumerable.Range(0, Roles.Count)];
        random.Shuffle(nodes);
        var count = random.GetItems([1, 1, 2, Roles.Count - 1, Roles.Count, Roles.Count], 1)[0];
        var episode = Hit(nodes[..count]);
        if (episode.Fault == Fault.Freeze)
            return episode;
        episode = episode with
        {
            Comeback = random.GetItems(Enum.GetValues<Comeback>(), 1)[0],
            DuringJoin = random.Next(3) == 0 ? Hit([nodes[random.Next(2)]]) : null,
        };

        // A local store has one replica. Its restarted primary waits for that worker, so that name must return.
        var needsName = HasLocalStores && (count > 1 || episode.DuringJoin is not null);
        return needsName && episode.Comeback is Comeback.NewName or Comeback.NewNameAndAddress ? episode with { Comeback = Comeback.EmptyDisk } : episode;

        // Half of the absences are shorter than a lease.
        Episode Hit(int[] victims) => new(random.GetItems(Faults, 1)[0], victims, UpTo(2), UpTo(random.Next(2) == 0 ? 2 : 15), Comeback.Same, null);

        TimeSpan UpTo(int seconds) => TimeSpan.FromMilliseconds(random.Next(seconds * 1000));
    }
}
