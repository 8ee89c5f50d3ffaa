using System.Collections.Immutable;
using ClusterActors.Core.Configuration;
using ClusterActors.Replication.Rules;

namespace ClusterActors.FleetStore.Placement;

/// <summary>What the leader knows when it plans: the workers' reports and the partitions' registers.</summary>
internal sealed record PlannerFacts
{
    public required PlannerRules Rules { get; init; }

    /// <summary>When this leader began to receive reports. A worker that has not reported is absent since then.</summary>
    public required TimeSpan StartedAt { get; init; }

    public TimeSpan Now { get; init; }

    /// <summary>The latest report of each worker.</summary>
    public ImmutableSortedDictionary<string, SeenWorker> Workers { get; init; } = ImmutableSortedDictionary.Create<string, SeenWorker>(StringComparer.Ordinal);

    /// <summary>The workers that are known to run, even if they do not report. Only explanations use it.</summary>
    public ImmutableHashSet<string> Running { get; init; } = [];

    /// <summary>The register of each partition.</summary>
    public ImmutableArray<OriginRegister> Registers { get; init; } = [];

    /// <summary>Whether the store is older than the registers, so that a partition without a register is not a new one.</summary>
    public bool IsRecovered { get; init; }

    /// <summary>Whether an operator has said that the fleet is new.</summary>
    public bool IsFleetNew { get; init; }

    /// <summary>The pairs of running workers that cannot reach each other, in both orders, and when that was last seen.</summary>
    public ImmutableDictionary<(string From, string To), TimeSpan> Cuts { get; private init; } = ImmutableDictionary<(string, string), TimeSpan>.Empty;

    /// <summary>When this leader saw each partition get another primary.</summary>
    private ImmutableDictionary<int, TimeSpan> PromotedAt { get; init; } = ImmutableDictionary<int, TimeSpan>.Empty;

    /// <summary>
    /// Whether a new leader has enough reports to plan. A failover need not wait for <see cref="PlannerRules.SettleTime"/> if all
    /// workers with partitions have reported, except for primaries that their replicas have been missing.
    /// </summary>
    public bool IsSettled()
    {
        if (Now - StartedAt >= Rules.SettleTime)
            return true;
        PartitionDraft[] drafts = [.. Registers.Select((_, number) => new PartitionDraft(this, number, isRecovering: false))];
        var absent = drafts.SelectMany(draft => draft.Members).Where(node => !IsLive(node)).ToHashSet();
        return absent.Count > 0 && absent.All(
            node => drafts.Any(draft => draft.Primary == node && draft.Survivors.Min(replica => (TimeSpan?)replica.Silence) >= Rules.FailOverAfter));
    }

    /// <summary>Whether the only voter must not create a store yet, because no worker that may have one has reported (rule B19).</summary>
    public bool AwaitsWorkers() => !IsFleetNew && Rules.SoleVoter is { } own && Workers.Keys.All(node => node == own);

    /// <summary>Adds a report that has just arrived.</summary>
    public PlannerFacts With(PartitionsReport report)
    {
        var liveSince = IsLive(report.Node) && !IsStalled(report.Node) ? Workers[report.Node].LiveSince : Now;
        var awaitingSince = ImmutableDictionary.CreateRange(report.Primaries.Where(primary => primary.AwaitsReplicas)
            .Select(primary => KeyValuePair.Create(primary.Partition, AwaitingSince(report.Node, primary.Partition))));
        var facts = this with { Workers = Workers.SetItem(report.Node, new SeenWorker(report, Now, liveSince) { AwaitingSince = awaitingSince }) };
        var silent = from primary in report.Primaries
                     from copy in primary.Copies
                     where copy is { Counts: true, IsThere: false } && ReplicaAt(copy.Node, primary.Partition)?.SilentMs >= Rules.CutAfter.TotalMilliseconds
                     select copy.Node;
        var cut = silent.Union(report.Unreachable ?? []).Where(node => facts.IsSteady(report.Node) && facts.IsSteady(node));
        return facts with { Cuts = cut.Aggregate(Cuts, (cuts, node) => cuts.SetItem((report.Node, node), Now).SetItem((node, report.Node), Now)) };
    }

    /// <summary>Replaces the registers.</summary>
    public PlannerFacts With(ImmutableArray<OriginRegister> registers) => this with
    {
        Registers = registers,
        PromotedAt = PromotedAt.SetItems(Registers.Zip(registers).Index()
            .Where(pair => pair.Item.First.Active?.Primary != pair.Item.Second.Active?.Primary)
            .Select(pair => KeyValuePair.Create(pair.Index, Now))),
    };

    /// <summary>Returns how long a replica has missed the present primary. Its report may still be about the previous one.</summary>
    public TimeSpan SilenceOf(ReplicaReport replica) =>
        TimeSpan.FromMilliseconds(replica.SilentMs) is var silence && PromotedAt.TryGetValue(replica.Partition, out var at) && Now - at < silence
            ? Now - at
            : silence;

    /// <summary>Applies <see cref="PartitionsReport.For"/> to the reports that arrived before the store was known.</summary>
    public PlannerFacts For(StoreIdentity store) => this with
    {
        Workers = Workers.SetItems(
            Workers.Values.Select(worker => KeyValuePair.Create(worker.Report.Node, new SeenWorker(worker.Report.For(store), worker.At, worker.LiveSince)))),
    };

    /// <summary>Advances the time, and forgets workers that have long been silent and links that work again.</summary>
    public PlannerFacts At(TimeSpan now) => this with
    {
        Now = now,
        Workers = Workers.RemoveRange(Workers.Where(worker => now - worker.Value.At > PlannerRules.ForgetAfter).Select(worker => worker.Key)),
        Cuts = Cuts.RemoveRange(
            Cuts.Where(cut => now - cut.Value > Rules.CutFor || !IsEligible(cut.Key.From) || !IsEligible(cut.Key.To)).Select(cut => cut.Key)),
    };

    public bool IsCut(string? from, string to) => from is not null && Cuts.ContainsKey((from, to));

    /// <summary>Returns how many running workers cannot reach a worker.</summary>
    public int CutsOf(string node) => Cuts.Keys.Count(cut => cut.From == node);

    /// <summary>Returns how long a worker has not reported to this leader.</summary>
    public TimeSpan AbsentFor(string node) => Now - (Workers.GetValueOrDefault(node)?.At ?? StartedAt);

    public bool IsLive(string node) => Workers.TryGetValue(node, out var worker) && Now - worker.At < Rules.LiveFor;

    /// <summary>Whether a worker is absent, but may only be restarting.</summary>
    public bool IsBrieflyAbsent(string node) => !IsLive(node) && AbsentFor(node) < Rules.ReplaceAfter;

    public bool IsLeaving(string node) => Workers.GetValueOrDefault(node) is { Report.IsLeaving: true };

    /// <summary>Whether a worker may be given a partition.</summary>
    public bool IsEligible(string node) => IsLive(node) && Workers[node].Report is { IsLeaving: false, IsFull: false, IsStalled: false };

    public bool IsFull(string node) => IsLive(node) && Workers[node].Report is { IsFull: true, IsStalled: false };

    public bool IsStalled(string node) => IsLive(node) && Workers[node].Report.IsStalled;

    /// <summary>Returns the machine of a worker. A worker that has not reported counts as a machine of its own.</summary>
    public string HostOf(string node) => Workers.GetValueOrDefault(node)?.Host ?? node;

    /// <summary>Returns what a live worker reports as the primary of a partition.</summary>
    public PrimaryReport? PrimaryAt(string node, int partition) => IsLive(node) ? Workers[node].Primaries.GetValueOrDefault(partition) : null;

    /// <summary>Returns what a live worker reports as a replica of a partition.</summary>
    public ReplicaReport? ReplicaAt(string node, int partition) => IsLive(node) ? Workers[node].Replicas.GetValueOrDefault(partition) : null;

    /// <summary>Whether a takeover has waited for replicas so long that it cannot start with those that it has.</summary>
    public bool LacksReplicas(string node, int partition) => Now - AwaitingSince(node, partition) >= Rules.LacksReplicasAfter;

    private TimeSpan AwaitingSince(string node, int partition) => IsLive(node) ? Workers[node].AwaitingSince.GetValueOrDefault(partition, Now) : Now;

    // A worker that has just started or is stopping is unreachable without a cut link.
    private bool IsSteady(string node) => IsEligible(node) && Now - Workers[node].LiveSince >= Rules.CutAfter;
}

/// <summary>A worker's latest report, indexed by partition.</summary>
/// <param name="Report">The report.</param>
/// <param name="At">When it arrived.</param>
/// <param name="LiveSince">Since when the worker has reported without a long pause or a stalled disk.</param>
internal sealed record SeenWorker(PartitionsReport Report, TimeSpan At, TimeSpan LiveSince)
{
    public string Host { get; } = HostAndPort.TryParse(Report.Address, out var address) ? address.Host : Report.Node;

    public IReadOnlyDictionary<int, PrimaryReport> Primaries { get; } = Report.Primaries.DistinctBy(one => one.Partition).ToDictionary(one => one.Partition);

    public IReadOnlyDictionary<int, ReplicaReport> Replicas { get; } = Report.Replicas.DistinctBy(one => one.Partition).ToDictionary(one => one.Partition);

    /// <summary>The partitions whose takeover waits for replicas, and since when.</summary>
    public ImmutableDictionary<int, TimeSpan> AwaitingSince { get; init; } = ImmutableDictionary<int, TimeSpan>.Empty;

    /// <summary>The entries that it offers for lost registers: its claims, completed with the entries of its running primaries.</summary>
    /// <exception cref="FormatException">One of those is invalid.</exception>
    public IReadOnlyDictionary<int, Ownership> Claims { get; } = (Report.Claims ?? [])
        .Concat(Report.Primaries.Select(one => OriginRegister.Parse(one.Register).Active is { } entry ? new RegisterClaim(one.Partition, entry) : null)
            .OfType<RegisterClaim>())
        .DistinctBy(claim => claim.Partition)
        .ToDictionary(claim => claim.Partition, claim => claim.Entry);

    /// <summary>Returns the rank of the newest entry that it knows; 0 if it knows none.</summary>
    public long RankOf(int partition) => Math.Max(Report.Ranks?.ElementAtOrDefault(partition) ?? 0, Claims.GetValueOrDefault(partition)?.Rank ?? 0);
}

/// <summary>The planner's limits, and its timeouts as parts of the lease L.</summary>
/// <param name="Lease">L, the setting <c>authority.lease</c>.</param>
/// <param name="Copies">The number of replicas per partition.</param>
internal sealed record PlannerRules(TimeSpan Lease, int Copies)
{
    /// <summary>How many replicas one worker builds concurrently.</summary>
    public const int MaxMovesPerWorker = 4;

    /// <summary>How many primaries one worker hands over concurrently. They share threads, so each lengthens the pause of the others.</summary>
    public const int MaxHandOvers = 2;

    /// <summary>No move that only evens the load starts while this many partitions of the fleet are changing.</summary>
    public const int MaxBalancingMoves = 4;

    /// <summary>How long a silent worker is still listed.</summary>
    public static readonly TimeSpan ForgetAfter = TimeSpan.FromMinutes(15);

    /// <summary>Whether <see cref="Copies"/> is the default, which rises to two replicas in a fleet of three workers (rule B15).</summary>
    public bool Grows { get; init; }

    /// <summary>Whether the fleet has three workers by plan, so that a new primary serves only with a replica.</summary>
    public bool KeepsReplica { get; init; }

    /// <summary>The id of this node if it is a worker and the only voter, and other machines can join it; otherwise null.</summary>
    public string? SoleVoter { get; init; }

    /// <summary>The interval between the reports of a worker.</summary>
    public TimeSpan ReportInterval => Lease / 10;

    /// <summary>The interval between reports while the store does not exist and the worker's code has not asked for it.</summary>
    public TimeSpan IdleReportInterval => Lease * 0.3;

    /// <summary>How long a new leader collects reports before it plans.</summary>
    public TimeSpan SettleTime => Lease * 0.15;

    /// <summary>How long a report shows that its worker is alive.</summary>
    public TimeSpan LiveFor => Lease * 0.4;

    /// <summary>How long a replica must miss a lost primary before it takes over. Its lease has most of L to run until then anyway.</summary>
    public TimeSpan FailOverAfter => Lease * 0.6;

    /// <summary>The same for a primary whose worker still reports, for example with a stalled disk.</summary>
    public TimeSpan FailOverStalledAfter => Lease * 1.5;

    /// <summary>How long a worker may be absent before its replicas are rebuilt elsewhere. Its partitions lack a replica meanwhile.</summary>
    public TimeSpan ReplaceAfter => Lease * 1.2;

    /// <summary>How long a takeover waits before it gets other replicas. Within <see cref="BackupRules.CatchUpTimeout"/>, they would delay it.</summary>
    public TimeSpan LacksReplicasAfter => Lease * 1.5;

    /// <summary>How long two running workers must fail to reach each other before their link counts as cut.</summary>
    public TimeSpan CutAfter => Lease * 0.6;

    /// <summary>How long a link counts as cut after the last report of it. The routers notice a cut later than the primaries.</summary>
    public TimeSpan CutFor => Lease * 3;

    /// <summary>How long one of three workers may stay shut down before the fleet counts as one of two.</summary>
    public TimeSpan ShrinkAfter => Lease * 60;

    /// <summary>How long after its creation a store yields to an older one that the voters had lost.</summary>
    public TimeSpan YieldFor => Lease * 120;

    /// <summary>How long a partition may be without service before that is a warning. A start or a failover takes less.</summary>
    public TimeSpan OutageAfter => Lease * 2;

    /// <summary>How long a partition may lack a replica before that is a warning. The restart of a worker takes less.</summary>
    public TimeSpan ShortfallAfter => Lease * 12;

    /// <summary>How long a worker must be live before partitions move to it to even the load.</summary>
    public TimeSpan BalanceAfter => Lease / 2;
}
