using ClusterActors.FleetStore.Placement;

namespace ClusterActors.FleetStore.Partitions;

/// <summary>A worker has at most one report in flight.</summary>
internal enum ReportPhase
{
    /// <summary>The next report is sent when it is due.</summary>
    Waiting,

    /// <summary>A report is in flight. The gateway always replies, if only with a failure.</summary>
    Asking,
}

/// <summary>Decides when a worker reports its partitions to the leader. Times are those of the lease clock. Pure.</summary>
/// <param name="AnsweredAt">When the leader last answered, or else when the worker started.</param>
internal sealed record ReportSchedule(TimeSpan AnsweredAt)
{
    /// <summary>The shortest time between an answer and the next report.</summary>
    public static readonly TimeSpan ExpeditedInterval = TimeSpan.FromMilliseconds(50);

    public ReportPhase Phase { get; private init; }

    /// <summary>When the next report is sent; <see cref="TimeSpan.MaxValue"/> if none is planned. It is never postponed.</summary>
    public TimeSpan DueAt { get; private init; } = TimeSpan.MaxValue;

    /// <summary>Whether there is news that the latest report lacks.</summary>
    public bool IsExpedited { get; init; }

    /// <summary>Whether a request has ever waited for the store, so that the leader should create it.</summary>
    public bool IsStoreWanted { get; init; }

    /// <summary>Whether the latest report was sent during the hand-over, so that the leader's reply takes that into account.</summary>
    public bool HasAnnouncedHandOver { get; private init; }

    /// <summary>Brings the next report forward. While one is in flight, <see cref="PlanNext"/> does that after the reply.</summary>
    public ReportSchedule Expedite() => (Phase == ReportPhase.Waiting ? DueBy(AnsweredAt + ExpeditedInterval) : this) with { IsExpedited = true };

    public ReportSchedule Sent(bool isHandingOver) =>
        this with { Phase = ReportPhase.Asking, DueAt = TimeSpan.MaxValue, IsExpedited = false, HasAnnouncedHandOver = isHandingOver };

    public ReportSchedule Replied() => this with { Phase = ReportPhase.Waiting };

    /// <summary>Plans the report that follows a reply.</summary>
    /// <param name="isAnswered">Whether the leader has sent its table, or confirmed the previous one.</param>
    /// <param name="hasStore">Whether the table in use has a store.</param>
    /// <param name="isStoreUsed">Whether this worker uses the fleet store.</param>
    /// <param name="rules">The planner's timing.</param>
    /// <param name="now">The lease clock.</param>
    public ReportSchedule PlanNext(bool isAnswered, bool hasStore, bool isStoreUsed, PlannerRules rules, TimeSpan now)
    {
        if (IsExpedited || (IsStoreWanted && !hasStore))
            return DueBy(now + ExpeditedInterval);
        if (isAnswered && !hasStore && !isStoreUsed)
            return DueBy(now + rules.IdleReportInterval);
        return DueBy(now + (isAnswered ? rules.ReportInterval : rules.ReportInterval / 2));
    }

    private ReportSchedule DueBy(TimeSpan time) => time < DueAt ? this with { DueAt = time } : this;
}
