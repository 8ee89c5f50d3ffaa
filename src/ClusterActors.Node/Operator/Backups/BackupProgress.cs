using ClusterActors.Client;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator.Backups;

/// <summary>The progress of a backup operation, derived from successive views.</summary>
/// <remarks>
/// The command was sent at <paramref name="SentAt"/>, and the worker confirmed its start at <paramref name="StartedAt"/>.
/// </remarks>
internal sealed record BackupProgress(BackupTarget Target, TimeSpan SentAt, TimeSpan StartedAt)
{
    /// <summary>How long a started operation can be missing from the worker's reports before it counts as failed.</summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The worker's last report on the store, or null.</summary>
    public OriginView? Seen { get; private init; }

    public bool IsDone { get; private init; }

    /// <summary>Why the operation failed, or null.</summary>
    public string? Failure { get; private init; }

    public bool HasEnded => IsDone || Failure is not null;

    /// <summary>Why the progress is unknown, or empty.</summary>
    private string Silence { get; init; } = "";

    /// <summary>Since when the operation has been missing from the worker's reports.</summary>
    private TimeSpan? IdleSince { get; init; }

    /// <summary>Whether the partition was seen without service. The planner may move it on as soon as it is served again.</summary>
    private bool WasUnserved { get; init; }

    /// <summary>Applies a newer view of the leader to an operation on a partition.</summary>
    public BackupProgress Update(DataView data, TimeSpan now)
    {
        if (HasEnded)
            return this;
        if (data.Partitions.FirstOrDefault(partition => partition.Name == Target.Origin) is not { } store)
            return this with { Failure = "the fleet store has no such partition" };
        var (seen, isScrub) = (FleetData.AsOrigin(store), Target.Order.What == BackupOrder.Scrub);
        var next = this with
        {
            Seen = seen,
            WasUnserved = WasUnserved || !store.IsServed,
            IsDone = isScrub ? IsScrubbed(seen, TimeSpan.Zero, now) : store.IsServed && (store.Primary == Target.Node || WasUnserved),
        };
        var isRunning = isScrub ? store.ProgressDone is not null : store.State == OriginState.Restoring || store.Move is not null;
        return next.IsDone || isRunning ? next with { IdleSince = null } : next.Idle(now);
    }

    /// <summary>Applies a newer view to an operation on a local store.</summary>
    public BackupProgress Update(ViewReply view, TimeSpan now)
    {
        if (HasEnded)
            return this;
        if (view.Nodes.FirstOrDefault(server => server.Node == Target.Node) is not { } server)
            return this with { Silence = "the manager does not know this worker" };
        if (server.State == ServerState.Gone)
            return this with { Failure = "the worker has left" };
        if (server.State is ServerState.Late or ServerState.Unreachable)
            return this with { Silence = $"the worker is {server.State.ToString().ToLowerInvariant()}" };

        var age = TimeSpan.FromMilliseconds(server.LastReport);
        var seen = server.Report.Origins.FirstOrDefault(origin => origin.Origin == Target.Origin);
        if (now - age < StartedAt && !IsScrubbed(seen, age, now))
            return this with { Silence = "" };
        var next = this with { Seen = seen, Silence = "", IsDone = IsEnd(seen, age, now) };
        return next.IsDone || IsInProgress(seen) ? next with { IdleSince = null } : next.Idle(now);
    }

    /// <summary>
    /// Formats the progress: exactly and with a bar if <paramref name="isLive"/> is set, otherwise in steps of 10 %.
    /// </summary>
    public string Words(bool isLive, bool unicode) => this switch
    {
        { IsDone: true } => $"done, {Result}",
        { Failure: not null } => "failed",
        { Silence.Length: > 0 } => Silence,
        { Seen: { State: OriginState.Waiting, Why: { } why } } => $"waiting: {why}",
        { Seen.ProgressDone: null } => "in progress",
        { Seen: { } seen } when isLive => BackupNotes.Progress(seen, unicode)!,
        { Seen: { ProgressDone: { } done, ProgressAll: > 0 and var all } } => $"{BackupNotes.Percent(done, all) / 10 * 10} %",
        _ => "in progress",
    };

    private string Result => (Target.Order.What, Seen) switch
    {
        (BackupOrder.Scrub, { Repaired: > 0 and var copies }) => BackupNotes.DescribeRepairs(copies),
        (BackupOrder.Scrub, _) => "all replicas match",
        (_, { State: OriginState.Degraded }) => "the data is served, with fewer replicas than configured",
        _ => "the data is served",
    };

    private bool IsScrubbed(OriginView? seen, TimeSpan age, TimeSpan now) =>
        Target.Order.What == BackupOrder.Scrub && seen?.ScrubbedMs is { } ago && now - age - TimeSpan.FromMilliseconds(ago) >= SentAt;

    private bool IsEnd(OriginView? seen, TimeSpan age, TimeSpan now) => Target.Order.What == BackupOrder.Scrub
        ? IsScrubbed(seen, age, now)
        : seen?.State is OriginState.Serving or OriginState.Degraded;

    private bool IsInProgress(OriginView? seen) => Target.Order.What == BackupOrder.Scrub
        ? seen?.ProgressDone is not null
        : seen?.State is OriginState.Restoring or OriginState.Waiting;

    private BackupProgress Idle(TimeSpan now)
    {
        var since = IdleSince ?? now;
        return now - since < IdleTimeout
            ? this with { IdleSince = since }
            : this with
            {
                Failure = Seen?.Why
                    ?? (Seen is null ? "the worker does not report this store" : $"the operation ended, and the store is {Seen.State.ToWord()}"),
            };
    }
}
