using ClusterActors.Core.Configuration;

namespace ClusterActors.FleetTests.Life;

internal enum Fault
{
    Stop,
    Kill,
    Freeze,
    KillDuringStop,
    FreezeDuringStop,

    // These need a LifeNetwork.
    Cut,

    /// <summary>The first victim receives nothing from the other victims.</summary>
    OneWayCut,
    NarrowLink,
    Loss,
    ClosedClusterPort,
    ClosedAkkaPort,
    ForgottenConnections,

    /// <summary>The victim makes so many reads together that their replies take longer than a lease.</summary>
    Burst,

    /// <summary>The victim loses two of the connections that it has dialed, and keeps the others. It needs proxies.</summary>
    LostConnections,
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
/// <param name="Absence">How long the nodes stay down or frozen, or how long the network has the fault.</param>
/// <param name="Comeback">How they return.</param>
/// <param name="DuringJoin">What interrupts their join, if anything.</param>
internal sealed record Episode(Fault Fault, IReadOnlyList<int> Victims, TimeSpan Moment, TimeSpan Absence, Comeback Comeback, Episode? DuringJoin)
{
    public bool IsOfNetwork => Fault >= Fault.Cut;

    public override string ToString() => $"{Fault} {string.Join('+', Victims)}" + (IsOfNetwork ? "" : $", back as {Comeback}")
        + (DuringJoin is null ? "" : $"; during the join: {DuringJoin}");
}

/// <summary>A fleet and what happens to it. The seed decides all of that, but not the timing of the processes.</summary>
internal sealed record LifePlan(int Seed, bool IsOnPostgreSql, bool HasHubs, IReadOnlyList<NodeRole> Roles, IReadOnlyList<Episode> Episodes)
{
    private static readonly Fault[] Faults = [Fault.Stop, Fault.Stop, Fault.Kill, .. Enum.GetValues<Fault>().Where(fault => fault < Fault.Cut)];

    public bool HasLocalStores => !IsOnPostgreSql && !HasHubs;

    /// <summary>With a secret, the links use TLS, and the members another transport.</summary>
    public bool HasSecret => Seed % 3 != 1;

    /// <summary>Whether the nodes have <see cref="Sidecars"/> when they run in a <see cref="LifeNetwork"/>.</summary>
    public bool HasProxies => Seed % 7 >= 5;

    public static IEnumerable<int> SelectedSeeds(int defaultCount) =>
        Environment.GetEnvironmentVariable("CLUSTERACTORS_LIFE_SEEDS")?.Split(',').Select(seed => int.Parse(seed, null)) ?? Enumerable.Range(1, defaultCount);

    /// <summary>Four seeds in a row cover both storage modes, each with a handler and with a hub. More episodes only add to the end.</summary>
    public static LifePlan Of(int seed, int episodes)
    {
        var random = RandomOf(seed);
        var (isOnPostgreSql, hasHubs) = (seed % 2 == 1, seed % 4 >= 2);
        NodeRole[] roles = isOnPostgreSql ? [NodeRole.Both, NodeRole.Both, NodeRole.Both]
            : seed % 8 == 0 ? [NodeRole.Manager, NodeRole.Worker, NodeRole.Worker, NodeRole.Worker]
            : [NodeRole.Both, NodeRole.Both, NodeRole.Both, NodeRole.Worker];
        var plan = new LifePlan(seed, isOnPostgreSql, hasHubs, roles, []);
        return plan with { Episodes = [.. Enumerable.Range(0, episodes).Select(_ => plan.Choose(random))] };
    }

    /// <summary>Returns rounds without end, each of which has all of these faults in a random order.</summary>
    /// <remarks>The victims are counted from the leader, which is victim 0. The first round hits the leader, and so does every second one after it.</remarks>
    public IEnumerable<Episode> Rounds(IReadOnlyList<Fault> faults)
    {
        var random = RandomOf(Seed);
        for (var hitsLeader = true; ; hitsLeader = !hitsLeader)
        {
            Fault[] round = [.. faults];
            random.Shuffle(round);
            foreach (var fault in round)
            {
                var first = hitsLeader ? 0 : random.Next(1, Roles.Count);
                var count = fault switch
                {
                    Fault.OneWayCut => random.Next(2, Roles.Count + 1),
                    Fault.NarrowLink or Fault.Loss or Fault.ForgottenConnections => random.Next(1, Roles.Count + 1),
                    _ => 1,
                };

                // A port stays closed until the failure detectors have noticed. Other faults can be shorter than a lease.
                var seconds = fault switch
                {
                    Fault.ClosedAkkaPort or Fault.ClosedClusterPort => random.Next(20, 30),
                    Fault.ForgottenConnections or Fault.LostConnections or Fault.Burst => 0,
                    _ => random.GetItems([3, 8, 12, 20, 35], 1)[0],
                };
                int[] victims = [.. Enumerable.Range(first, count).Select(index => index % Roles.Count)];
                var moment = TimeSpan.FromMilliseconds(random.Next(2000));
                yield return new Episode(fault, victims, moment, TimeSpan.FromSeconds(seconds), Comeback.Same, null);
            }
        }
    }

    public bool IsVoter(int node) => !IsOnPostgreSql && Roles[node] != NodeRole.Worker;

    public override string ToString() =>
        $"seed {Seed}: {(HasHubs ? "hubs" : "handler")} on {(IsOnPostgreSql ? "PostgreSQL" : "the embedded store")}, roles {string.Join(", ", Roles)}"
        + (HasSecret ? ", with a secret" : "");

    // The first numbers of neighboring seeds would be alike.
    private static Random RandomOf(int seed) => new(unchecked(seed * seed * 7919) ^ seed);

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
