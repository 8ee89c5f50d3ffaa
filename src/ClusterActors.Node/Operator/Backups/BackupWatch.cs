using ClusterActors.Client;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace ClusterActors.Node.Operator.Backups;

/// <summary>
/// Follows backup operations until each has completed or failed. Shows progress bars on a terminal, and otherwise a line per
/// change. Retries while the manager is unreachable.
/// </summary>
internal sealed class BackupWatch(ManagerClient client, OperatorConsole console, bool json)
{
    /// <summary>Returns the exit code. The times in <paramref name="started"/> come from <see cref="Now"/>.</summary>
    public async Task<int> RunAsync(IReadOnlyList<BackupProgress> started, CancellationToken cancellation)
    {
        try
        {
            var ended = !json && console.Out.Profile.Capabilities.Ansi
                ? await console.Out.Live(Text.Empty).StartAsync(live => LoopAsync(started, (_, now, notice) => live.UpdateTarget(Frame(now, notice)), cancellation))
                : await LoopAsync(started, ShowChanges, cancellation);
            foreach (var order in ended.Where(order => !order.IsDone))
                console.WriteError($"{order.Target.Node}  {order.Target.Title} failed: {order.Failure!.TrimEnd('.')}.");
            return ended.All(order => order.IsDone) ? ExitCodes.Left : ExitCodes.Failed;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            console.WriteError("Stopped waiting. Started operations continue; follow them with 'clusteractors backup status'.");
            return ExitCodes.Failed;
        }
    }

    /// <summary>Returns the monotonic time.</summary>
    public static TimeSpan Now(OperatorConsole console) => console.Time.GetElapsedTime(0);

    private async Task<IReadOnlyList<BackupProgress>> LoopAsync(
        IReadOnlyList<BackupProgress> started, Action<IReadOnlyList<BackupProgress>?, IReadOnlyList<BackupProgress>, string?> show, CancellationToken cancellation)
    {
        IReadOnlyList<BackupProgress>? before = null;
        var orders = started;
        while (true)
        {
            string? notice = null;
            try
            {
                var data = orders.Any(order => order.Target.IsPartition) ? await client.DataAsync(cancellation) : null;
                var view = await client.ViewAsync(cancellation);
                orders = [.. orders.Select(order => order.Target.IsPartition ? order.Update(data!, Now(console)) : order.Update(view, Now(console)))];
            }
            catch (FleetException failure)
            {
                notice = $"{failure.Message} Retrying.";
            }

            show(before, orders, notice);
            if (orders.All(order => order.HasEnded))
                return orders;
            before = orders;
            await console.PauseAsync(console.WatchInterval, cancellation);
        }
    }

    private Rows Frame(IReadOnlyList<BackupProgress> orders, string? notice)
    {
        var width = orders.Max(order => order.Target.Node.Length);
        var lines = orders.Select(order => PlainText.Show(Line(order, isLive: true, width)));
        return new Rows(notice is null ? lines : lines.Prepend<IRenderable>(PlainText.Show(notice, new Style(Color.Red))));
    }

    private void ShowChanges(IReadOnlyList<BackupProgress>? before, IReadOnlyList<BackupProgress> now, string? notice)
    {
        if (notice is not null)
            console.WriteError(notice);
        for (var i = 0; i < now.Count; i++)
        {
            var line = Line(now[i], isLive: false, 0);
            if (now[i].Failure is not null || (before is not null && Line(before[i], isLive: false, 0) == line))
                continue;
            if (!json)
                console.WriteLine(line);
            else if (now[i].Seen is { } seen)
                console.WriteLine((seen with { Owner = seen.Owner ?? now[i].Target.Node }).ToJson());
        }
    }

    private string Line(BackupProgress order, bool isLive, int width) => CommandLines.Line(
        order.Target.Node, $"{order.Target.Title}: {order.Words(isLive, console.Out.Profile.Capabilities.Unicode)}", width);
}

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
            : this with { Failure = Seen?.Why ?? (Seen is null ? "the worker does not report this store" : $"the operation ended, and the store is {Seen.State.ToWord()}") };
    }
}

/// <summary>Starts backup operations one after another, and follows those that started.</summary>
internal sealed class BackupRun(ManagerClient client, OperatorConsole console, bool json)
{
    /// <summary>
    /// Returns the exit code: success if all operations completed or, without <paramref name="wait"/>, started.
    /// </summary>
    /// <exception cref="FleetException">No manager accepts commands.</exception>
    public async Task<int> RunAsync(IReadOnlyList<BackupTarget> targets, bool wait, CancellationToken cancellation)
    {
        var started = new List<BackupProgress>();
        foreach (var target in targets)
        {
            var sentAt = BackupWatch.Now(console);
            if (await SendAsync(target, cancellation) == ExitCodes.Left)
                started.Add(new BackupProgress(target, sentAt, BackupWatch.Now(console)));
        }

        var code = started.Count == targets.Count ? ExitCodes.Left : ExitCodes.Failed;
        return wait && started.Count > 0 ? Math.Max(code, await new BackupWatch(client, console, json).RunAsync(started, cancellation)) : code;
    }

    private async Task<int> SendAsync(BackupTarget target, CancellationToken cancellation)
    {
        try
        {
            return await CommandCommand.RunOneAsync(client, console, target.Node, target.Order, null, json, cancellation);
        }
        catch (CommandUncertainException failure)
        {
            // One unresponsive worker must not block the others.
            console.WriteError(failure.Message);
            return ExitCodes.Failed;
        }
    }
}
