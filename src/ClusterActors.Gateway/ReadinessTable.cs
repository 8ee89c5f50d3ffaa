using System.Collections.Immutable;

namespace ClusterActors.Gateway;

/// <summary>Something that keeps a part of this node from doing its work.</summary>
/// <param name="Reason">The cause, for an operator.</param>
/// <param name="IsLocal">
/// Whether other instances can do the work, so that this one is not ready. Otherwise the outage may hit all alike, and health is only degraded.
/// </param>
internal sealed record Impairment(string Reason, bool IsLocal)
{
    /// <summary>Whether the node still takes clients although it is not ready, because it can serve most and all nodes may share the fault.</summary>
    public bool KeepsClients { get; init; }
}

/// <summary>What the parts of a node have reported to its <see cref="Readiness"/>. A text is the reason of a problem, and null means none.</summary>
internal sealed record ReadinessFacts
{
    public string? PortProblem { get; init; }

    public bool IsLeaving { get; init; }

    public WorkerFacts Worker { get; init; }

    public string? StoreProblem { get; init; }

    public string? MemberProblem { get; init; }

    public string? FleetProblem { get; init; }

    public string? ShapeProblem { get; init; }

    public ImmutableSortedDictionary<string, Impairment> Impairments { get; init; } =
        ImmutableSortedDictionary.Create<string, Impairment>(StringComparer.Ordinal);
}

/// <summary>The state of a worker and its local store.</summary>
/// <param name="IsDrained">Whether an operator has drained the worker.</param>
/// <param name="AwaitsWrites">Whether the store is starting, and has not accepted writes yet.</param>
/// <param name="RejectsWrites">Whether the store has stopped accepting writes.</param>
/// <param name="DiskStall">Why the store's disk counts as stalled.</param>
/// <param name="HasStore">Whether the store has been served here, and has neither moved nor been given up since.</param>
internal readonly record struct WorkerFacts(
    bool IsDrained = false, bool AwaitsWrites = false, bool RejectsWrites = false, string? DiskStall = null, bool HasStore = false);

/// <summary>The fields of a worker's report that decide about allocations (PROTOCOL.md section 4.1).</summary>
internal readonly record struct ReportedReadiness(bool Draining, bool NotReady, bool LastResort, bool Starting);

/// <summary>Whether a node takes clients, in the form that each reader needs.</summary>
/// <param name="NotReady">The reasons with which <c>/readyz</c> and the health check fail; empty if they pass.</param>
/// <param name="Elsewhere">Why new clients should go elsewhere. <c>/healthz</c> then fails, and negotiating clients are redirected.</param>
/// <param name="Refusal">Why a negotiating client is refused if no worker can be allocated.</param>
/// <param name="Report">What the managers are told.</param>
internal sealed record ReadinessVerdict(ImmutableArray<string> NotReady, string? Elsewhere, string? Refusal, ReportedReadiness Report);

/// <summary>Decides whether a node takes clients. The probes, the report and the redirects all follow this table. Pure.</summary>
internal static class ReadinessTable
{
    /// <summary>What a problem means for clients. Each level includes those before it.</summary>
    private enum Effect
    {
        /// <summary>A rollout waits for the node, which still takes clients.</summary>
        HoldsRollout,

        /// <summary>Clients go to other workers. If all have such a problem, they are still allocated and served.</summary>
        Avoided,

        /// <summary>A negotiating client needs an allocation, because it would wait or move again soon.</summary>
        OnlyIfAllocated,

        /// <summary>The node gets no allocations.</summary>
        Closed,
    }

    private readonly record struct Row(string? Reason, Effect Effect, bool IsPartOfStart = false);

    public static ReadinessVerdict Judge(ReadinessFacts facts)
    {
        var rows = RowsOf(facts).Where(row => row.Reason is not null).ToList();
        var avoiding = rows.FindAll(row => row.Effect >= Effect.Avoided);
        var refusal = rows.Find(row => row.Effect >= Effect.OnlyIfAllocated);

        // On the wire, an operator's drain is "draining" without any other field.
        var isNotReady = avoiding.Count > 0 && !facts.Worker.IsDrained;
        var report = new ReportedReadiness(
            Draining: avoiding.Count > 0,
            NotReady: isNotReady,
            LastResort: isNotReady && avoiding.TrueForAll(row => row.Effect != Effect.Closed),
            Starting: isNotReady && avoiding.TrueForAll(row => row.IsPartOfStart));

        // One refusal often causes the next, so only the first is shown.
        var shown = rows.Where(row => row.Effect < Effect.OnlyIfAllocated || row == refusal);
        return new ReadinessVerdict([.. shown.Select(row => row.Reason!)], avoiding.FirstOrDefault().Reason, refusal.Reason, report);
    }

    // All workers can have a full or stalled disk together, and their clients still need a server.
    private static Effect EffectOfStoreFault(WorkerFacts worker) => worker.HasStore ? Effect.OnlyIfAllocated : Effect.Closed;

    private static Row[] RowsOf(ReadinessFacts facts) =>
    [
        new(facts.PortProblem, Effect.HoldsRollout),
        new(facts.IsLeaving ? "this server is leaving" : null, Effect.OnlyIfAllocated),
        new(facts.Worker.DiskStall, EffectOfStoreFault(facts.Worker)),
        new(facts.Worker.IsDrained ? "this server is draining" : null, Effect.Closed),
        new(facts.Worker.AwaitsWrites ? "this server is starting, and its store accepts no writes yet" : null, Effect.Closed, IsPartOfStart: true),
        new(facts.Worker.RejectsWrites ? "this server is not accepting writes" : null, EffectOfStoreFault(facts.Worker)),
        new(facts.StoreProblem, Effect.OnlyIfAllocated, IsPartOfStart: true),
        new(facts.MemberProblem, Effect.OnlyIfAllocated, IsPartOfStart: true),
        new(facts.FleetProblem, Effect.HoldsRollout),

        // The check waits for the store, so the cause of that wait comes first.
        new((facts.StoreProblem ?? facts.MemberProblem ?? facts.FleetProblem) is null ? facts.ShapeProblem : null, Effect.HoldsRollout),
        .. facts.Impairments.Values.Where(impairment => impairment.IsLocal)
            .Select(impairment => new Row(impairment.Reason, impairment.KeepsClients ? Effect.HoldsRollout : Effect.Avoided)),
    ];
}
