using ClusterActors.Client;
using ClusterActors.Node.Run;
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
                ? await console.Out.Live(Text.Empty)
                    .StartAsync(live => LoopAsync(started, (_, now, notice) => live.UpdateTarget(Frame(now, notice)), cancellation))
                : await LoopAsync(started, ShowChanges, cancellation);
            foreach (var order in ended.Where(order => !order.IsDone))
                console.WriteError($"{order.Target.Node}  {order.Target.Title} failed: {order.Failure!.TrimEnd('.')}.");
            return ended.All(order => order.IsDone) ? ExitCodes.Success : ExitCodes.Failed;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return console.Fail("Stopped waiting. Started operations continue; follow them with 'clusteractors backup status'.");
        }
    }

    /// <summary>Returns the monotonic time.</summary>
    public static TimeSpan Now(OperatorConsole console) => console.Time.GetElapsedTime(0);

    private async Task<IReadOnlyList<BackupProgress>> LoopAsync(
        IReadOnlyList<BackupProgress> started,
        Action<IReadOnlyList<BackupProgress>?, IReadOnlyList<BackupProgress>, string?> show,
        CancellationToken cancellation)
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

/// <summary>Starts backup operations one after another, and follows those that started.</summary>
internal sealed class BackupRun(OperatorCall call)
{
    /// <summary>
    /// Returns the exit code: success if all operations completed or, without <paramref name="wait"/>, started.
    /// </summary>
    /// <exception cref="FleetException">No manager accepts commands.</exception>
    public async Task<int> RunAsync(IReadOnlyList<BackupTarget> targets, bool wait)
    {
        var started = new List<BackupProgress>();
        foreach (var target in targets)
        {
            var sentAt = BackupWatch.Now(call.Console);
            if (await SendAsync(target) == ExitCodes.Success)
                started.Add(new BackupProgress(target, sentAt, BackupWatch.Now(call.Console)));
        }

        var code = started.Count == targets.Count ? ExitCodes.Success : ExitCodes.Failed;
        var watch = new BackupWatch(call.Client, call.Console, call.IsJson);
        return wait && started.Count > 0 ? Math.Max(code, await watch.RunAsync(started, call.Cancellation)) : code;
    }

    private async Task<int> SendAsync(BackupTarget target)
    {
        try
        {
            return await call.SendAsync(target.Node, target.Order);
        }
        catch (CommandUncertainException failure)
        {
            // One unresponsive worker must not block the others.
            return call.Console.Fail(failure.Message);
        }
    }
}
